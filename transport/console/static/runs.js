// The runs of proffer submit, the latest first.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amounts, count } from "./format.js";
import { filter, line, link, more, note, state, stateFilter, table, tools, trouble } from "./parts.js";
import { backlogsOf, backlogSource, cause } from "./waiting.js";

const most = 500;

/** latestRuns reads the latest runs, also those that have ended. */
export const latestRuns = `runs?all&last=${most}`;

/** limit writes seconds as 2d, 1h30m or 90.5s. */
function limit(seconds) {
  if (seconds % 60) return `${seconds}s`;
  const parts = [[seconds / 86400, "d"], [seconds / 3600 % 24, "h"], [seconds / 60 % 60, "m"]];
  return parts.map(([n, unit]) => (n >= 1 ? Math.floor(n) + unit : "")).join("");
}

/** some lists the first ids. */
const some = (ids) => ids.slice(0, 5).join(", ") + (ids.length > 5 ? ", …" : "");

/** settings lists what is set for a run. */
export const settings = (r) => [
  r.preemptible && "preemptible",
  r.priority && `priority ${r.priority}`,
  r.time_limit && `time limit ${limit(r.time_limit)}`,
  r.nodes && `members: ${count(r.nodes)}`,
  r.retries && `retries: up to ${r.retries}`,
  (r.restart || r.restarts) && `restarts: ${count(r.restarts)}`,
  r.after && `after ${some(r.after)}`,
  r.after_end && `after the end of ${some(r.after_end)}`,
].filter(Boolean).join(" · ");

export const runState = (name) => state({ succeeded: "finished", launched: "waiting" }[name] ?? name, name);

export const runs = {
  sources: (page) => ({ open: [`runs?last=${most}`, 1000], latest: [latestRuns, 1000], backlogs: backlogSource(page) }),

  draw(page, hash, { open, latest, backlogs }) {
    const title = h("h2", {}, "Submitted runs");
    if (latest.error?.status === 404) return [title, h("p", { class: "problem" }, "This master keeps no submitted runs.")];
    if (!latest.data) return [title, trouble(latest)];

    const byID = new Map([...open.data ?? [], ...latest.data].map((r) => [r.id, r]));
    const all = [...byID.values()].sort((a, b) => b.id.slice(1) - a.id.slice(1));
    const having = (name) => all.filter((r) => !name || r.commands[name] > 0);

    const found = having(hash.query.state).filter((r) => matches(r, hash.query.q));
    const list = { rows: found.slice(0, Number(hash.query.limit) || 100), total: found.length };
    const states = [["", "all"], ["waiting", "waiting"], ["running", "running"], ["failed", "with failures"]];

    return [
      title,
      tools(stateFilter(hash, states.map(([name, text]) => [name, text, having(name).length])), filter(hash, "Filter by id, name, user or role")),
      trouble(latest),
      runTable(list.rows, backlogsOf(backlogs), all.length > 0 ? "There is no such run." : "There is no submitted run. proffer submit stores one."),
      more(list, hash),
      all.length >= most && h("p", { class: "more" }, "Older runs may be left out. proffer ps --all lists all."),
    ];
  },
};

/** matches compares an id as a whole, so that r1 does not find r10. */
function matches(r, search = "") {
  const text = search.trim().toLowerCase();
  if (/^r\d+$/.test(text)) return r.id === text || r.name === text;
  return [r.id, r.name, r.user, r.role].some((field) => field.toLowerCase().includes(text));
}

export function runTable(rows, backlogs, empty) {
  const withReason = (r) => {
    const { reason, never } = backlogs[r.framework]?.first.find((first) => first.id === r.id) ?? {};
    return { ...r, reason, never };
  };

  return table({
    caption: "Runs",
    rows: rows.map(withReason),
    key: (r) => r.id,
    empty,
    columns: [
      ["Run", "name", title],
      ["State", "reason", (r) => [runState(r.state), r.commands.waiting > 0 && why(r)]],
      ["Waiting", "number", (r) => count(r.commands.waiting)],
      ["Running", "number", (r) => count(r.commands.running)],
      ["Succeeded", "number", (r) => count(r.commands.succeeded)],
      ["Failed", "number", failures],
      ["User", "", (r) => [r.user, line(`in ${r.role}`)]],
      ["Each needs", "", (r) => amounts(r.needs)],
      ["Since", "number", (r) => since(Date.parse(r.submitted))],
    ],
  });
}

const title = (r) => [
  h("a", { href: link("run", { id: r.id }) }, r.name, note(` ${r.id}`)),
  line(r.command, "command"),
  line(settings(r)),
  line(r.last_cause && `last cause: ${r.last_cause}`, "command"),
];

const why = (r) => cause(r) || h("a", { class: "why", href: link("run", { id: r.id }) }, "Why does it wait?");

const failures = ({ id, commands: { failed } }) =>
  (failed > 0 ? h("a", { href: link("run", { id, state: "failed" }), "aria-label": `${failed} failed in ${id}` }, count(failed)) : "0");
