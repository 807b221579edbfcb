// Why a framework gets nothing from an agent.
import { h } from "./dom.js";
import { amounts, count, sentence, short } from "./format.js";
import { agentName, filter, link, picker, state, table, tools } from "./parts.js";
import { backlogsOf, backlogSource, status } from "./waiting.js";

const name = (c) => `${c.name || short(c.framework)} in ${c.role}`;

export const why = {
  sources: (page) => ({ backlogs: backlogSource(page) }),

  draw({ view }, hash, { backlogs }) {
    const title = h("h2", {}, "Why does a framework get no offer?");
    if (view.refused) return [title, h("p", { class: "empty" }, sentence(view.refused))];

    const { chosen, clients, verdicts } = view;
    if (!chosen) return [title, h("p", { class: "empty" }, "No framework is subscribed.")];

    const isChosen = (c) => c.framework === chosen.framework && c.role === chosen.role;
    const option = (c) => [link("why", { ...hash.query, framework: c.framework, role: c.role }), name(c), isChosen(c)];

    return [
      title,
      tools(picker("Framework", clients.rows.map(option)), filter(hash, "Filter agents by host, id or attribute")),
      view.ended && h("p", { class: "note" }, "The framework that you chose has ended, or has left that role. This is another one."),
      h("div", { class: "narrow" }, h("b", {}, name(chosen)), " ", status(chosen, backlogsOf(backlogs)[chosen.framework], Infinity)),
      h("h3", {}, "On each agent"),
      table({
        caption: "Agents and what stands in between",
        rows: verdicts.rows,
        key: (v) => v.agent,
        empty: hash.query.q ? "There is no such agent." : "No agent has registered yet.",
        columns: [
          ["Agent", "name", (v) => agentName(v.host, v.agent)],
          ["Answer", "answer", (v) => (v.free ? state("finished", `Nothing prevents an offer of ${amounts(v.offer)}`) : sentence(v.reason))],
        ],
      }),
      verdicts.total > verdicts.rows.length &&
        h("p", { class: "more" }, `${count(verdicts.rows.length)} of ${count(verdicts.total)} agents are shown. Filter to see others.`),
    ];
  },
};
