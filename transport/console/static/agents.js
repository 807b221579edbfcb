// The view of agents, with their total and free resources.
import { h } from "./dom.js";
import { amount, amounts, count, resourceName, short } from "./format.js";
import { fill, filter, legend, link, more, state, table } from "./parts.js";

export function agents(page, hash) {
  const { head, view } = page;
  const names = head.resources.map((r) => r.name).slice(0, 4);
  return [
    h("h2", {}, "Agents"),
    h("div", { class: "tools" }, filter(hash, "Filter by host, id, function or attribute")),
    legend(),
    table("Agents", [["Host", "name"], ...names.map((name) => [`${resourceName(name)} free`, name === "cpus" || name === "mem" ? "gauge" : "gauge wide"]), ["Reserved", "wide"], ["Tasks", "number wide"]],
      view.rows.map((a) => ({
        key: a.id,
        kind: a.total === null && "away",
        cells: [
          [h("a", { href: link("tasks", { agent: a.id }) }, a.host || short(a.id)), a.host && h("span", { class: "note", title: a.id }, ` ${short(a.id)}`), a.state && h("div", {}, state("failed", a.state)),
            a.trouble?.split("\n").map((line) => h("div", { class: "note" }, line)),
            a.functions && h("div", { class: "note" }, `functions: ${a.functions.join(", ")}`),
            a.attributes && h("div", { class: "note" }, a.attributes)],
          ...names.map((name) => a.total?.[name] !== undefined && [
            h("span", { class: "figure" }, amount(name, free(a, name))), h("span", { class: "note" }, ` of ${amount(name, a.total[name])}`),
            fill(name, a.total[name], a.used[name], a.offered[name], a.idle[name])]),
          a.forRoles?.map((r) => h("div", { "data-key": r.role }, h("span", { class: "note" }, `${r.role}: `), amounts(r.amounts, r.sets))) ?? "–",
          a.total && count(a.tasks),
        ],
      })), "There is no such agent."),
    more(view, hash, Number(hash.query.limit ?? 100)),
  ].filter(Boolean);
}

const free = (a, name) => Math.max(0, a.total[name] - (a.used[name] ?? 0) - (a.offered[name] ?? 0));
