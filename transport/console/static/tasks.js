// Tasks, the latest change first.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amounts, frameworkTag, short, words } from "./format.js";
import { agentName, filter, line, link, more, state, stateFilter, table, tools } from "./parts.js";

const groups = {
  running: "running", waiting: "starting", failed: "failed", unreachable: "out of contact", preempted: "preempted", killed: "killed",
  finished: "finished",
};

export const tasks = {
  draw({ head, view, embedded }, hash) {
    const all = Object.values(head.tasks).reduce((sum, n) => sum + n, 0);
    const states = Object.entries(groups).map(([name, text]) => [name, text, head.tasks[name]]);

    return [
      h("h2", {}, "Tasks"),
      tools(stateFilter(hash, [["", "all", all], ...states]), filter(hash, "Filter by name, function, user, role or host")),
      chosen(hash),
      taskTable(view.rows),
      more(view, hash),
      !embedded && h("p", { class: "more" }, "The master forgets old tasks, and ended ones at a restart. ",
        h("a", { href: link("runs", { state: "failed" }) }, "Runs with failures"), " keep theirs."),
    ];
  },
};

/** chosen describes the other filters of the list. */
function chosen(hash) {
  const by = ["framework", "agent", "role"].filter((name) => hash.query[name]);
  const title = (name, id) => (name === "framework" && !frameworkTag(id) ? "one user's submitted runs" : `${name} ${short(id)}`);
  return by.length > 0 && h("p", {}, `Only those of ${by.map((name) => title(name, hash.query[name])).join(", ")}. `,
    h("a", { href: link("tasks", { q: hash.query.q, state: hash.query.state }) }, "Show all"));
}

/** taskTitle prefers the function to a name that only repeats the id. */
export const taskTitle = (t) => (t.id.startsWith(t.name) && t.function) || t.name || t.id;

export const taskTable = (rows) => table({
  caption: "Tasks",
  rows,
  key: (t) => `${t.framework} ${t.agent} ${t.id}`,
  empty: "There is no such task.",
  columns: [
    ["Task", "name", title],
    ["State", "reason", (t) => [isUnhealthy(t) ? state("failed", "unhealthy") : state(t.group, words(t.state)), line(why(t))]],
    ["User", "", (t) => t.user],
    ["Framework", "", (t) => [t.by, h("span", { class: "note", title: t.framework }, frameworkTag(t.framework, t.by))]],
    ["Role", "", (t) => t.role],
    ["Agent", "", (t) => t.agent && agentName(t.host, t.agent)],
    ["Has", "", (t) => [amounts(t.resources, t.sets), line(t.borrows && "borrowed", "borrowed")]],
    ["Changed", "number", (t) => since(t.changed)],
  ],
});

const title = (t) => [
  h("a", { href: link("task", { framework: t.framework, agent: t.agent, task: t.id }) }, taskTitle(t)),
  [t.function, t.id].map((text) => line(text !== taskTitle(t) && text)),
  line(t.command !== t.name && t.command, "command"),
];

/** isUnhealthy tells whether a task runs, but fails its health check. */
const isUnhealthy = (t) => t.state === "TASK_RUNNING" && t.healthy === false;

/** why tells the reason of a state, where it says more than the state. */
function why(t) {
  if (t.cause) return t.cause;
  if (isUnhealthy(t)) return t.message;
  return t.group !== "running" && t.group !== "finished" && (t.message || (t.reason && words(t.reason)));
}
