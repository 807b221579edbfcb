// One task, and the end of its output.
import { h } from "./dom.js";
import { age, amount, amounts, frameworkTag, noun, short, words } from "./format.js";
import { link, state } from "./parts.js";
import { taskTitle } from "./tasks.js";

export function task({ view, embedded }, hash, now, output) {
  const t = view.rows[0];
  if (!t) return [h("h2", {}, hash.query.task ?? "Task"), h("p", { class: "empty" }, "This task is not known any more.")];
  const facts = [
    ["State", [state(t.group, words(t.state)), h("span", { class: "note" }, ` for ${age(t.changed, now)}`)]],
    t.reason && ["Reason", words(t.reason)], t.message && ["Message", t.message],
    t.healthy !== undefined && ["Health", t.healthy ? "healthy" : state("failed", "unhealthy")],
    t.function && ["Function", t.function], t.command && ["Command", h("code", {}, t.command)], t.user && ["User", t.user],
    ["Framework", h("a", { href: link("tasks", { framework: t.framework }) }, t.by + frameworkTag(t.framework, t.by) || t.framework)], ["Role", t.role],
    ["Agent", h("a", { href: link("tasks", { agent: t.agent }) }, `${t.host} ${short(t.agent)}`)], ["Has", amounts(t.resources, t.sets)],
    ["Launched", `${new Date(t.launched).toLocaleString()}, ${age(t.launched, now)} ago`], ["Id", t.id],
  ].filter(Boolean);
  const file = hash.query.file ?? "stdout";
  const summary = [
    h("h2", {}, taskTitle(t)),
    h("dl", { class: "facts" }, facts.map(([name, value]) => h("div", { "data-key": name }, h("dt", {}, name), h("dd", {}, value)))),
  ];
  if (embedded) return [...summary, h("p", { class: "note" }, "The output of a task needs the daemon, proffer master. This master runs inside a program.")];
  return [
    ...summary,
    h("nav", { class: "choice", "aria-label": "Output" }, ["stdout", "stderr"].map((f) =>
      h("a", { "data-key": f, href: link("task", { ...hash.query, file: f }), "aria-current": f === file && "true" }, f))),
    output?.error ? h("p", { class: "empty" }, output.error) : output && h("p", { class: "note" }, size(output)),
    h("pre", { id: "output", tabindex: "0", "aria-label": file }, output?.text ?? ""),
  ].filter(Boolean);
}

const size = (o) => o.size === 0 ? "It has written nothing." : o.offset > 0 ? `The last ${bytes(o.size - o.offset)} of ${bytes(o.size)}` : bytes(o.size);
const bytes = (n) => (n < 1024 ? `${n} ${noun(n, "byte")}` : n < 1 << 20 ? `${Math.round(n / 1024)} KiB` : amount("mem", n / (1 << 20)));

/** read gets the end of the output. */
export async function read(query) {
  const response = await fetch(`console/output?${new URLSearchParams({ file: "stdout", ...query })}`);
  return response.ok ? response.json() : { error: await response.text() };
}
