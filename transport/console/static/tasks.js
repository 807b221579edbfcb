// Tasks, the latest change first, and one task with its output.
import { h } from "./dom.js";
import { age, amounts, count, frameworkTag, short, words } from "./format.js";
import { filter, link, more, state, table } from "./parts.js";

const groups = ["", "running", "waiting", "failed", "unreachable", "killed", "finished"];
const names = { "": "all", waiting: "starting", unreachable: "out of contact" };

export function tasks(page, hash, now) {
  const { head, view } = page;
  const all = Object.values(head.tasks).reduce((sum, n) => sum + n, 0);
  return [
    h("h2", {}, "Tasks"),
    h("div", { class: "tools" },
      h("nav", { class: "choice", "aria-label": "States" }, groups.filter((g) => !g || head.tasks[g] || g === hash.query.state).map((g) =>
        h("a", { "data-key": g, href: link("tasks", { ...hash.query, state: g, limit: "" }), "aria-current": (hash.query.state ?? "") === g && "true" },
          `${names[g] ?? g} `, h("span", { class: "note" }, count(g ? head.tasks[g] ?? 0 : all))))),
      filter(hash, "Filter by name, function, user, role or host")),
    chosen(hash),
    taskTable(view.rows, now),
    more(view, hash, Number(hash.query.limit ?? 100)),
  ].filter(Boolean);
}

/** chosen describes the other filters of the list. */
function chosen(hash) {
  const by = ["framework", "agent", "role"].filter((name) => hash.query[name]);
  const title = (name, id) => (name === "framework" && !frameworkTag(id) ? "one user's submitted runs" : `${name} ${short(id)}`);
  return by.length > 0 && h("p", {}, `Only those of ${by.map((name) => title(name, hash.query[name])).join(", ")}. `,
    h("a", { href: link("tasks", { q: hash.query.q, state: hash.query.state }) }, "Show all"));
}

/** taskTitle prefers the function to a name that only repeats the id. */
export const taskTitle = (t) => (t.id.startsWith(t.name) && t.function) || t.name || t.id;

export const taskTable = (rows, now) => table("Tasks", [["Task", "name"], ["State", "reason"], ["User", "wide"], ["Framework", "wide"], ["Role", "wide"], ["Agent", "wide"], ["Has", "wide"], ["Changed", "number"]],
  rows.map((t) => ({
    key: `${t.framework} ${t.agent} ${t.id}`,
    cells: [
      [h("a", { href: link("task", { framework: t.framework, agent: t.agent, task: t.id }) }, taskTitle(t)),
        [t.function, t.id].map((text) => Boolean(text) && text !== taskTitle(t) && h("div", { class: "note" }, text)),
        t.command && t.command !== t.name && h("div", { class: "note command", title: t.command }, t.command)],
      [isUnhealthy(t) ? state("failed", "unhealthy") : state(t.group, words(t.state)), why(t)],
      t.user, [t.by, h("span", { class: "note", title: t.framework }, frameworkTag(t.framework, t.by))],
      t.role, `${t.host} ${short(t.agent)}`, amounts(t.resources, t.sets), age(t.changed, now),
    ],
  })), "There is no such task.");

/** isUnhealthy tells whether a task runs, but fails its health check. */
const isUnhealthy = (t) => t.state === "TASK_RUNNING" && t.healthy === false;

/** why tells the reason of a state, where it says more than the state. */
function why(t) {
  const hasReason = t.group !== "running" && t.group !== "finished";
  const text = isUnhealthy(t) ? t.message : hasReason && (t.message || (t.reason && words(t.reason)));
  return Boolean(text) && h("div", { class: "note", title: t.message }, text);
}
