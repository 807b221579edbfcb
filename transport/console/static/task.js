// One task, and its output.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amount, amounts, frameworkTag, sentence, words } from "./format.js";
import { output, outputSource } from "./output.js";
import { agentName, facts, link, note, state } from "./parts.js";
import { taskTitle } from "./tasks.js";
import { access } from "./volumes.js";

const noOutput = "The output of a task needs the daemon, proffer master. This master runs inside a program.";

export const task = {
  sources: (page, hash) => ({ output: !page.embedded && page.view.total > 0 && outputSource("console/output", hash) }),

  draw({ view, embedded }, hash, sources) {
    const t = view.rows[0];
    if (!t) return [h("h2", {}, hash.query.task ?? "Task"), h("p", { class: "empty" }, "This task is not known any more.")];

    return [h("h2", {}, taskTitle(t)), summary(t), embedded ? h("p", { class: "note" }, noOutput) : output(sources.output, hash)];
  },
};

const summary = (t) => facts([
  ["State", [state(t.group, words(t.state)), note(" for ", since(t.changed))]],
  ["Reason", t.cause ? sentence(t.cause) : t.reason && words(t.reason)],
  ["Health", t.healthy !== undefined && (t.healthy ? "healthy" : state("failed", "unhealthy"))],
  ["Function", t.function],
  ["User", t.user],
  ["Framework", h("a", { href: link("tasks", { framework: t.framework }) }, t.by + frameworkTag(t.framework, t.by) || t.framework)],
  ["Role", t.role],
  ["Agent", t.agent && h("a", { href: link("tasks", { agent: t.agent }) }, agentName(t.host, t.agent))],
  ["Has", amounts(t.resources, t.sets) + (t.borrows ? ", borrowed" : "")],
  ["Volumes", t.volumes?.map((v) => h("div", {},
    h("a", { href: link("volumes", { agent: t.agent, q: v.id }) }, v.id), note(` of ${v.role}, ${amount("disk", v.mib)}, ${access(v)}`)))],
  ["Launched", t.launched && [`${new Date(t.launched).toLocaleString()}, `, since(t.launched), " ago"]],
  ["Id", t.id],
  ["Command", t.command && h("code", {}, t.command), "long"],
  ["Message", t.message && h("pre", { tabindex: "0" }, t.message), "long"],
]);
