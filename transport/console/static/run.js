// One submitted run with its commands, and one command with its output. The master stores these, so they outlive its restarts.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amounts, count } from "./format.js";
import { output, outputSource } from "./output.js";
import { agentName, facts, line, link, stateFilter, table, trouble } from "./parts.js";
import { runState, settings } from "./runs.js";
import { cause } from "./waiting.js";

const pathOf = (hash) => `runs/${encodeURIComponent(hash.query.id || "none")}`;

export const run = {
  sources: (page, hash) => ({
    report: [`${pathOf(hash)}?why`, 2000],
    list: [`${pathOf(hash)}/${hash.query.state === "failed" ? "failures" : "commands"}?from=${Number(hash.query.from) || 0}`, 2000],
  }),

  draw(page, hash, { report, list }) {
    const r = report.data;
    if (!r) return [h("h2", {}, `Run ${hash.query.id ?? ""}`), trouble(report)];

    const { running, succeeded, failed } = r.commands;
    const pageLink = (text, from) => h("a", { href: link("run", { ...hash.query, from }) }, text);

    return [
      h("h2", {}, `${r.id} ${r.name}`),
      trouble(report),
      summary(r),
      h("h3", {}, "Commands that have started"),
      stateFilter(hash, [["", "all", running + succeeded + failed], ["failed", "failed", failed]]),
      !report.error && trouble(list),
      list.data && commandTable(r.id, list.data),
      h("p", { class: "choice" }, hash.query.from > 0 && pageLink("First commands", ""), list.data?.next > 0 && pageLink("Next commands", list.data.next)),
    ];
  },
};

const summary = (r) => facts([
  ["State", runState(r.state)],
  ["Commands", Object.entries(r.commands).filter(([, n]) => n > 0).map(([name, n]) => `${count(n)} ${name}`).join(", ")],
  ["User", r.user],
  ["Role", r.role],
  ["Each needs", amounts(r.needs)],
  ["Submitted", [since(Date.parse(r.submitted)), " ago"]],
  ["Settings", settings(r)],
  ["Command", r.command && h("code", {}, r.command), "long"],
  ["Why it waits", cause(r), "long"],
  ["Report", r.lines?.length > 0 && h("pre", { tabindex: "0" }, r.lines.join("\n")), "long"],
]);

/** nameOf names a command, or one of its members. */
const nameOf = ({ index, rank }) => `Command${index === undefined ? "" : ` ${index}`}${rank === undefined ? "" : `, member ${rank}`}`;

const endOf = (c) => c.text || (c.status && `it failed with status ${c.status}`);

function commandTable(id, { commands, many }) {
  const rowsOf = (c) => {
    const index = many ? c.index : undefined;
    return c.members?.map((member, rank) => ({ ...member, id, index, rank })) ?? [{ ...c, id, index }];
  };

  return table({
    caption: "Commands",
    rows: (commands ?? []).flatMap(rowsOf),
    key: nameOf,
    empty: "There is no such command.",
    columns: [
      ["Command", "name", (c) => (c.task ? h("a", { href: link("command", { id: c.id, index: c.index, rank: c.rank }) }, nameOf(c)) : nameOf(c))],
      ["State", "reason", (c) => [runState(c.state), line(endOf(c))]],
      ["Agent", "", (c) => c.agent && agentName(c.host, c.agent)],
    ],
  });
}

export const command = {
  sources: (page, hash) => ({
    list: [`${pathOf(hash)}/commands?waiting${hash.query.index ? `&index=${Number(hash.query.index)}` : ""}`, 2000],
    output: outputSource(`${pathOf(hash)}/output`, hash),
  }),

  draw(page, hash, sources) {
    const { id, rank } = hash.query;
    const title = h("h2", {}, `${nameOf(hash.query)} of `, h("a", { href: link("run", { id }) }, id));

    const whole = sources.list.data?.commands?.[0];
    if (!whole) return [title, trouble(sources.list) || (sources.list.data && h("p", { class: "empty" }, "This command has never started."))];

    const c = whole.members?.[rank ?? 0] ?? whole;
    return [
      title,
      facts([["State", runState(c.state)], ["Agent", c.agent && agentName(c.host, c.agent)], ["Task", c.task], ["Cause", endOf(c), "long"]]),
      output(sources.output, hash),
    ];
  },
};
