// The runs of proffer submit, the latest first.
import { h } from "./dom.js";
import { age, amounts, count } from "./format.js";
import { state, table } from "./parts.js";

const most = 500;

/** readRuns fetches the latest runs, and those that have not ended. A master without submitted runs gives a problem. */
export async function readRuns() {
  const all = new Map();
  for (const query of [`last=${most}`, `all&last=${most}`]) {
    const response = await fetch(`runs?${query}`);
    if (!response.ok) return { problem: response.status === 404 ? "This master keeps no submitted runs." : await response.text() };
    for (const run of await response.json()) all.set(run.id, run);
  }
  return { rows: [...all.values()].sort((a, b) => b.id.slice(1) - a.id.slice(1)) };
}

/** readBacklogs fetches, by framework, the runs that wait for resources. A master without submitted runs has none. */
export async function readBacklogs() {
  const response = await fetch("runs/waiting");
  return response.ok ? response.json() : {};
}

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

export const runs = (page, hash, now, data) => [
  h("h2", {}, "Submitted runs"),
  data?.problem && h("p", { class: "problem" }, data.problem),
  data?.rows && table("Runs", [["Run", "name"], ["State", ""], ["Waiting", "number"], ["Running", "number"], ["Succeeded", "number"], ["Failed", "number"],
    ["User", "wide"], ["Role", "wide"], ["Each needs", "wide"], ["Since", "number wide"]],
  data.rows.map((r) => ({
    key: r.id,
    cells: [
      [r.name, h("span", { class: "note" }, ` ${r.id}`), r.command && h("div", { class: "note command", title: r.command }, r.command),
        settings(r) && h("div", { class: "note" }, settings(r)),
        r.last_cause && h("div", { class: "note command", title: r.last_cause }, `last cause: ${r.last_cause}`)],
      state(r.state === "succeeded" ? "finished" : r.state, r.state),
      ...["waiting", "running", "succeeded", "failed"].map((name) => count(r.commands[name])),
      r.user, r.role, amounts(r.needs), age(Date.parse(r.submitted), now),
    ],
  })), "There is no submitted run. proffer submit stores one."),
  data?.rows?.length >= most && h("p", { class: "more" }, "Older runs may be left out. proffer ps --all lists all."),
].filter(Boolean);
