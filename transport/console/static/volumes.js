// The volumes of all agents, as proffer volume list prints them.
import { h } from "./dom.js";
import { amount, short } from "./format.js";
import { agentName, filter, link, more, note, state, table, tools } from "./parts.js";

export const volumes = {
  draw: ({ view }, hash) => [
    h("h2", {}, "Volumes"),
    tools(filter(hash, "Filter by name, role or host")),
    hash.query.agent && h("p", {}, `Only those of agent ${short(hash.query.agent)}. `, h("a", { href: "#volumes" }, "Show all")),
    table({
      caption: "Volumes",
      rows: view.rows,
      key: (v) => `${v.agent} ${v.role} ${v.id}`,
      empty: hash.query.q || hash.query.agent ? "There is no such volume." : "No agent has a volume.",
      columns: [
        ["Volume", "name", (v) => v.id],
        ["Role", "", (v) => v.role],
        ["Agent", "", (v) => [agentName(v.host, v.agent), v.state !== "active" && h("div", {}, state("failed", v.state))]],
        ["Size", "number", (v) => amount("disk", v.mib)],
        ["Access", "", access],
        ["Use", "", (v) => (v.in_use ? h("a", { href: link("tasks", { agent: v.agent, state: "running" }) }, "in use") : note("not in use"))],
      ],
    }),
    more(view, hash),
  ],
};

export const access = (v) => (v.shared ? "shared" : "exclusive");
