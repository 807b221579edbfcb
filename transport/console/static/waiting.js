// Why work waits. The sentences are those of proffer why.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amounts, count, noun, sentence } from "./format.js";
import { link, note } from "./parts.js";

/** backlogSource reads the waiting runs of proffer submit, by framework. The master knows only a part of their commands. */
export const backlogSource = (page) => !page.embedded && ["runs/waiting", 2000];

/** backlogsOf returns no runs after a failed read, because old reasons would look current. */
export const backlogsOf = (source) => (source?.error ? null : source?.data) ?? {};

/** cause writes the reason of a run, or of some tasks. */
export const cause = ({ reason, never }, prefix = "") => Boolean(reason) &&
  h("span", { class: never ? "why refused" : "why note" }, prefix, never && "It cannot start. ", sentence(reason));

const tasks = (n) => `${count(n)} ${noun(n, "task")}`;

const mostKinds = 5; // that the master sends

function kindName(k) {
  const needs = Object.keys(k.needs).length > 0 ? ` of ${amounts(k.needs)}` : "";
  return `${tasks(k.tasks)}${needs}${k.first ? `, ${k.tasks > 1 ? "first " : ""}job ${k.first}` : ""}`;
}

/** reasons tells why a framework waits in a role, for each kind of its tasks. */
export function reasons(c) {
  if (c.kinds) {
    const others = c.kinds.reduce((rest, k) => rest - k.tasks, c.tasks);
    return [c.kinds.map((k) => cause(k, `${kindName(k)}. `)), c.kinds.length >= mostKinds && others > 0 && note(`and ${tasks(others)} of other kinds`)];
  }

  const reason = c.reason || (c.state === "limit" && "its role is at its limit");
  return cause({ reason, never: c.never }, c.tasks > 1 && `${tasks(c.tasks)}. `);
}

/** waitingRuns lists the first runs of a backlog, and all that cannot start. Each has its own reason. */
export function waitingRuns(backlog, most = 3) {
  const shown = backlog.first.filter((r, i) => i < most || r.never);
  const rest = backlog.runs - shown.length;

  return [
    shown.map((r) => h("div", { "data-key": r.id },
      h("a", { href: link("run", { id: r.id }) }, `${r.id} ${r.name}`),
      note(` of ${r.user}, ${count(r.commands.waiting)} ${noun(r.commands.waiting, "command")}`),
      cause(r))),
    rest > 0 && h("div", {}, h("a", { href: link("runs", { state: "waiting" }) }, `and ${count(rest)} more ${noun(rest, "run")}`)),
  ];
}

const calmStates = { away: "", content: "wants no offers", decides: "has offers", declined: "declined its offers" };

/** status tells what a framework does in a role, and why. backlog has its submitted runs, if some wait. */
export function status(c, backlog, most) {
  if (!backlog && c.state in calmStates) return note(calmStates[c.state]);

  return [
    h("a", { class: "state waiting", href: link("why", { framework: c.framework, role: c.role }) }, "waits", since(c.since, "withoutOffer")),
    backlog ? waitingRuns(backlog, most) : reasons(c),
  ];
}
