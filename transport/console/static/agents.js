// The view of agents, with their total and free resources.
import { h } from "./dom.js";
import { amount, amounts, count, noun, resourceName } from "./format.js";
import { agentName, fill, filter, folded, legend, line, link, more, note, state, stateFilter, table, tools } from "./parts.js";

/** agentStates has the words for each state. An agent in any state can also be in trouble. */
export const agentStates = {
  active: "active", trouble: "in trouble", sick: "sick", draining: "draining", drained: "drained", disconnected: "disconnected",
  unreachable: "unreachable", awaited: "awaited", gone: "gone",
};

export const agents = {
  draw({ head, view }, hash) {
    const groups = Object.entries(agentStates).map(([name, text]) => [name, text, head.agents[name]?.count ?? 0]);
    const all = groups.reduce((sum, [name, , n]) => sum + (name === "trouble" ? 0 : n), 0);
    const freeColumn = ({ name }) => [`${resourceName(name)} free`, "gauge", (a) => gauge(a.resources?.find((r) => r.name === name))];

    return [
      h("h2", {}, "Agents"),
      tools(stateFilter(hash, [["", "all", all], ...groups]), filter(hash, "Filter by host, id, function or attribute")),
      legend(),
      table({
        caption: "Agents",
        rows: view.rows,
        key: (a) => a.id,
        kind: (a) => !a.resources && "away",
        empty: all > 0 ? "There is no such agent." : "No agent has registered yet.",
        columns: [
          ["Host", "name reason", title],
          ...head.resources.slice(0, 4).map(freeColumn),
          ["Reserved", "", reserved],
          ["Tasks", "number", (a) => a.resources && count(a.tasks)],
        ],
      }),
      more(view, hash),
    ];
  },
};

const title = (a) => [
  h("a", { href: link("tasks", { agent: a.id }) }, agentName(a.host, a.id)),
  a.state !== "active" && h("div", {}, state("failed", a.state)),
  line(a.maintained && "maintenance is planned"),
  line(a.trouble, "refused"),
  folded(a.functions && `functions: ${a.functions.join(", ")}`, "functions"),
  folded(a.attributes, "attributes"),
];

const gauge = (r) => r && [
  h("span", { class: "figure" }, amount(r.name, r.free)), note(` of ${amount(r.name, r.total)}`),
  fill(r),
  line(r.over > 0 && `tasks hold ${amount(r.name, r.over)} more until some have ended`),
];

function reserved(a) {
  return a.forRoles?.map((r) => {
    const hasPlain = Object.keys(r.amounts).length > 0 || Boolean(r.sets);
    const volumes = r.volumes && h("a", { href: link("volumes", { agent: a.id }) }, `${count(r.volumes)} ${noun(r.volumes, "volume")}`);
    return h("div", { "data-key": r.role }, note(`${r.role}: `), hasPlain && amounts(r.amounts, r.sets), hasPlain && volumes && ", ", volumes);
  });
}
