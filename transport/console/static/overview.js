// The first view: how full the cluster is, who holds what, and what went wrong.
import { agentStates } from "./agents.js";
import { chart } from "./chart.js";
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amount, amounts, count, frameworkTag, noun, percent, resourceName } from "./format.js";
import { bar, fill, filter, legend, line, link, more, note, table, tools } from "./parts.js";
import { latestRuns, runTable } from "./runs.js";
import { taskTable } from "./tasks.js";
import { usageSection, usageSource, usageTeams } from "./usage.js";
import { backlogsOf, backlogSource, reasons, waitingRuns } from "./waiting.js";

const fewRoles = 12; // they need no filter

export const overview = {
  sources: (page) => ({
    history: ["console/history", 5000],
    backlogs: backlogSource(page),
    runs: !page.embedded && [latestRuns, 5000],
    usage: !page.embedded && usageSource(),
  }),

  draw({ head, view, embedded }, hash, sources) {
    const history = sources.history.data;
    const backlogs = backlogsOf(sources.backlogs);
    const failedRuns = (sources.runs?.data ?? []).filter((r) => r.commands.failed > 0).slice(-3).reverse();
    const hasFilter = view.roles.total > fewRoles || Boolean(hash.query.q) || Boolean(document.activeElement?.matches("[data-filter]"));

    // A team has one colour in all plots. The order of the names changes less often than that of the shares.
    const teams = [...new Set([...usageTeams(sources.usage?.data), ...history?.roles ?? []].map((t) => t.name))].sort();
    const colour = (team) => `line${teams.indexOf(team.name)}`;

    return [
      section("full", "How full it is", fills(head, embedded), legend(), counts(head, embedded ? view.waiting : 0)),
      section("roles", "Roles", hasFilter && tools(filter(hash, "Filter by name")), roleTable(view.roles, backlogs, hash.query.q), more(view.roles, hash)),
      view.failed.total > 0 && section("failed", "Tasks that failed last", taskTable(view.failed.rows)),
      failedRuns.length > 0 && section("failed-runs", "Latest runs with failures", runTable(failedRuns, backlogs)),
      history?.times.length > 1 && h("section", { class: "charts", "data-key": "history", "aria-label": "The last hour" },
        chart("Used, of the cluster", history.times, history.use.map((r) => ({ ...r, name: resourceName(r.name) }))),
        history.roles.length > 0 && chart("Shares of roles", history.times, history.roles, colour)),
      usageSection(sources.usage, hash, colour),
    ];
  },
};

const section = (id, title, ...children) => h("section", { "data-key": id, "aria-labelledby": id }, h("h2", { id }, title), children);

function fills(head, embedded) {
  if (head.resources.length === 0) {
    return h("p", { class: "empty" }, "No agent has registered yet.", !embedded && " Start one: proffer agent --master ADDRESS --work-dir DIR");
  }

  const others = {
    borrowed: "borrowed", over: head.lends ? "held by preempted tasks that are ending" : "used beyond the total", offered: "offered",
    idle: "reserved and idle", closed: "on agents that take no tasks",
  };

  return h("dl", { class: "usage" }, head.resources.map((r) => h("div", { "data-key": r.name },
    h("dt", {}, resourceName(r.name)),
    h("dd", {},
      h("span", { class: "figure" }, percent(r.used / r.total)),
      fill(r),
      note(`${amount(r.name, r.used)} of ${amount(r.name, r.total)} used`,
        Object.entries(others).map(([kind, text]) => r[kind] > 0 && `, ${amount(r.name, r[kind])} ${text}`))))));
}

/** counts lists what there is. waiting is 0 for the daemon, whose runs hint at only some of their commands. */
function counts(head, waiting) {
  const item = (href, n, one, text = "", kind = null) => h("li", { class: kind }, h("a", { href }, h("b", {}, count(n)), ` ${noun(n, one)} ${text}`));
  const tasks = (group, text) => head.tasks[group] > 0 && item(link("tasks", { state: group }), head.tasks[group], "task", text, group);

  const warnings = Object.entries(agentStates).filter(([state]) => state !== "active" && state !== "gone").map(([state, text]) => {
    const group = head.agents[state];
    return Boolean(group) && item(link("agents", { state }), group.count, "agent", group.only ? `${text}: ${group.only}` : text, "failed");
  });

  return h("ul", { class: "counts" },
    item("#agents", head.agents.active?.count ?? 0, "agent", "active"),
    warnings,
    item("#frameworks", head.frameworks, "framework"),
    waiting > 0 && item("#why", waiting, "task", "waiting"),
    tasks("running", "running"), tasks("waiting", "starting"), tasks("failed", "failed"), tasks("preempted", "preempted"),
    tasks("unreachable", "out of contact"),
    item("#offers", head.offers, "open offer"));
}

const none = () => h("span", { class: "none" }, "–");
const unbroken = (set) => amounts(set).split(/(?<=,) /).map((text) => [h("span", { class: "amount" }, text), " "]);
const quota = (set) => (Object.keys(set).length > 0 ? unbroken(set) : none());

/** ofRole makes a cell that is empty in the rows of users. */
const ofRole = (cell) => (row) => !row.user && cell(row);

function roleTable(list, backlogs, search) {
  const byRole = Map.groupBy(Object.values(backlogs), (backlog) => backlog.first[0].role);

  return table({
    caption: "Roles, their shares and who waits",
    rows: list.rows.flatMap((r) => [{ ...r, search, backlogs: byRole.get(r.role) ?? [] }, ...userRows(r)]),
    key: (r) => (r.user ? `${r.role} ${r.user.text}` : r.role),
    kind: (r) => r.user && "user",
    empty: search ? "There is no such role." : "No framework has subscribed yet, and no role has quota.",
    columns: [
      ["Role", "", (r) => (r.user ? userName(r) : roleName(r))],
      ["Share of the cluster", "share", (r) => (r.user ? r.allocated && percent(r.share) : share(r))],
      ["Fair", "number", ofRole((r) => (r.fair > 0 ? percent(r.fair) : none()))],
      ["Weight", "number", ofRole((r) => String(Math.round(r.weight * 1000) / 1000))],
      ["Holds", "", (r) => r.allocated && unbroken(r.allocated)],
      ["Guarantee", "", ofRole((r) => quota(r.guarantee))],
      ["Limit", "", ofRole((r) => quota(r.limit))],
      ["Who waits", "reason waits", ofRole(whoWaits)],
    ],
  });
}

const indented = (depth, kind, ...children) => h("span", { class: `${kind} depth${Math.min(depth, 6)}` }, children);

const roleName = (r) => (r.search ? r.role : indented(r.depth, "role", r.role.slice(r.role.lastIndexOf("/") + 1)));

function share(r) {
  const parts = [["used", r.used], ["offered", r.offered - r.used], ["idle", r.share - r.offered], ["borrowed", r.withLoans - r.used]];
  const lending = [r.borrowed && `borrowed: ${amounts(r.borrowed)}`, r.preemptions && `${count(r.preemptions)} ${noun(r.preemptions, "task")} preempted`];

  return [
    h("span", { class: "figure" }, percent(r.share)),
    bar(`${r.role} has ${percent(r.share)}; its fair share is ${percent(r.fair)}`, parts, r.fair),
    line(Object.keys(r.reserved).length > 0 && `reserved: ${amounts(r.reserved)}`),
    line(lending.filter(Boolean).join("; "), "borrowed"),
    line(r.excess && `above its limit by ${amounts(r.excess)}`, "refused"),
  ];
}

/** userRows returns the rows below a role: what each of its users holds. */
function userRows({ role, depth, users: { rows, total } }) {
  const all = rows.map((u) => ({ ...u, role, depth, user: { name: u.name, text: `user ${u.name || "unnamed"}` } }));
  return total > rows.length ? [...all, { role, depth, user: { text: `and ${count(total - rows.length)} more users` } }] : all;
}

const userName = ({ role, depth, user }) => indented(depth + 1, "note", h("a", { href: link("tasks", { role, q: user.name }) }, user.text));

function whoWaits({ frameworks, declining, waiting, backlogs }) {
  if (waiting.total + backlogs.length + declining === 0) return frameworks > 0 && note("nobody");

  const mostBacklogs = 5;
  const others = waiting.rows.filter((c) => !backlogs.some((backlog) => backlog.first[0].framework === c.framework));
  const rest = Math.max(waiting.total - waiting.rows.length, backlogs.length - mostBacklogs);

  const isOneTask = (c) => Boolean(c) && !(c.tasks > 1) && !c.kinds;
  const sharesReason = (c, next) => isOneTask(c) && isOneTask(next) && c.reason === next.reason; // it follows the last one

  return [
    backlogs.slice(0, mostBacklogs).map((backlog) => waitingRuns(backlog)),
    others.map((c, i) => h("div", { "data-key": c.framework },
      h("a", { href: link("why", { framework: c.framework, role: c.role }) }, c.name || c.framework),
      h("span", { class: "note", title: c.framework }, frameworkTag(c.framework, c.name || c.framework), since(c.since, "withoutOffer")),
      !sharesReason(c, others[i + 1]) && reasons(c))),
    rest > 0 && h("a", { href: "#frameworks" }, `and ${count(rest)} more`),
    declining > 0 && h("div", {}, h("a", { class: "note", href: "#frameworks" }, `${count(declining)} ${noun(declining, "framework")} declined offers`)),
  ];
}
