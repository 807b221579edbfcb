// Why a framework gets nothing from an agent.
import { h } from "./dom.js";
import { amounts, count, sentence, short } from "./format.js";
import { filter, link, state, table } from "./parts.js";
import { reason, status } from "./frameworks.js";

export function why({ view }, hash, now) {
  if (view.refused) return [h("h2", {}, "Why not?"), h("p", { class: "empty" }, view.refused)];
  const title = h("h2", {}, "Why does a framework get no offer?");
  if (!view.chosen) return [title, h("p", { class: "empty" }, "No framework has subscribed.")];
  const c = view.chosen;
  const name = (x) => `${x.name || short(x.framework)} in ${x.role}`;
  return [
    title,
    h("div", { class: "tools" },
      h("label", { class: "filter" }, h("span", {}, "Framework"), h("select", { "data-go": true }, view.clients.rows.map((x) => {
        const to = link("why", { ...hash.query, framework: x.framework, role: x.role });
        return h("option", { "data-key": to, value: to, selected: x.framework === c.framework && x.role === c.role }, name(x));
      }))),
      filter(hash, "Filter agents by host, id or attribute")),
    h("p", {}, h("b", {}, name(c)), " ", status(c, now), reason(c)),
    table("Agents and what stands in between", [["Agent", "name"], ["Answer", "answer"]], view.verdicts.rows.map((v) => ({
      key: v.agent,
      cells: [[v.host || short(v.agent), v.host && h("span", { class: "note", title: v.agent }, ` ${short(v.agent)}`)],
        v.free ? state("finished", `Nothing prevents an offer of ${amounts(v.offer)}`) : sentence(v.reason)],
    })), "There is no such agent."),
    view.verdicts.total > view.verdicts.rows.length && h("p", { class: "more" }, `${count(view.verdicts.rows.length)} of ${count(view.verdicts.total)} agents are shown. Filter to see others.`),
  ].filter(Boolean);
}
