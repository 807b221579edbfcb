// The first view: how full the cluster is, who holds what, and what went wrong.
import { h } from "./dom.js";
import { amount, amounts, count, frameworkTag, noun, percent, resourceName, withoutOffer } from "./format.js";
import { chart } from "./chart.js";
import { reason } from "./frameworks.js";
import { bar, fill, filter, legend, link, more, table } from "./parts.js";
import { taskTable } from "./tasks.js";
import { usagePlots, usageTeams } from "./usage.js";

const fewRoles = 12; // they need no filter

export function overview(page, hash, now, history, backlogs, used) {
  const { head, view } = page;
  const search = hash.query?.q;
  const filtering = Boolean(search) || Boolean(document.activeElement?.dataset.query);
  // A team has one colour in all plots. The order of the names changes less often than that of the shares.
  const teams = [...new Set([...usageTeams(used), ...history?.roles ?? []].map((t) => t.name))].sort();
  const colour = (team) => `line${teams.indexOf(team.name)}`;
  return [
    h("section", { "aria-labelledby": "full" }, h("h2", { id: "full" }, "How full it is"), usage(head, page.embedded), legend()),
    h("section", { "aria-labelledby": "counts" }, h("h2", { id: "counts", class: "unseen" }, "What there is"), counts(head, page.embedded ? view.waiting : 0)),
    h("section", { "aria-labelledby": "roles" }, h("h2", { id: "roles" }, "Roles"),
      (view.roles.total > fewRoles || filtering) && h("div", { class: "tools", "data-key": "tools" }, filter(hash, "Filter by name")),
      roles(view.roles, now, backlogs, search),
      more(view.roles, hash, Number(hash.query?.limit ?? 100))),
    history?.times.length > 1 && h("section", { class: "charts", "aria-label": "The last hour" },
      chart("Used, of the cluster", history.times, history.use.map((r) => ({ ...r, name: resourceName(r.name) })), now),
      history.roles.length > 0 && chart("Shares of roles", history.times, history.roles, now, colour)),
    usagePlots(used, colour),
    view.failed.total > 0 && h("section", { "aria-labelledby": "failed" },
      h("h2", { id: "failed" }, "Tasks that failed last"), taskTable(view.failed.rows, now)),
  ].filter(Boolean);
}

const usage = (head, embedded) => head.resources.length === 0 ? h("p", { class: "empty" }, "No agent has registered yet.", !embedded && " Start one: proffer agent --master ADDRESS --work-dir DIR") :
  h("dl", { class: "usage" }, head.resources.map((r) => h("div", { "data-key": r.name },
    h("dt", {}, resourceName(r.name)),
    h("dd", {},
      h("span", { class: "figure" }, percent(r.total ? r.used / r.total : 0)),
      fill(r.name, r.total, r.used, r.offered, r.idle),
      h("span", { class: "note" }, `${amount(r.name, r.used)} of ${amount(r.name, r.total)} used`,
        r.offered > 0 && `, ${amount(r.name, r.offered)} offered`, r.idle > 0 && `, ${amount(r.name, r.idle)} reserved and idle`)))));

/** counts lists what there is. waiting is 0 for the daemon, whose runs hint at only some of their commands. */
function counts(head, waiting) {
  const tasks = (group, text) => head.tasks[group] > 0 && h("li", { class: group }, h("a", { href: link("tasks", { state: group }) }, h("b", {}, count(head.tasks[group])), ` ${noun(head.tasks[group], "task")} ${text}`));
  return h("ul", { class: "counts" },
    h("li", {}, h("a", { href: "#agents" }, h("b", {}, count(head.agents)), head.agents === 1 ? " agent" : " agents")),
    head.sick > 0 && h("li", { class: "failed" }, h("a", { href: "#agents" }, h("b", {}, count(head.sick)), ` ${noun(head.sick, "agent")} sick`)),
    head.away > 0 && h("li", { class: "failed" }, h("a", { href: "#agents" }, h("b", {}, count(head.away)), head.away === 1 ? " agent away" : " agents away")),
    h("li", {}, h("a", { href: "#frameworks" }, h("b", {}, count(head.frameworks)), head.frameworks === 1 ? " framework" : " frameworks")),
    waiting > 0 && h("li", {}, h("a", { href: "#why" }, h("b", {}, count(waiting)), ` ${noun(waiting, "task")} waiting`)),
    tasks("running", "running"), tasks("waiting", "starting"), tasks("failed", "failed"), tasks("unreachable", "out of contact"),
    h("li", {}, h("a", { href: "#offers" }, h("b", {}, count(head.offers)), head.offers === 1 ? " open offer" : " open offers")));
}

const roles = (list, now, backlogs, search) => table("Roles, their shares and who waits",
  [["Role", ""], ["Share of the cluster", "share"], ["Fair", "number"], ["Weight", "number wide"], ["Holds", "wide"], ["Guarantee", "wide"], ["Limit", "wide"], ["Who waits", "reason"]],
  list.rows.flatMap((r) => [{
    key: r.role,
    cells: [
      search ? r.role : h("span", { class: `role depth${Math.min(r.depth, 6)}` }, r.depth > 0 ? r.role.slice(r.role.lastIndexOf("/") + 1) : r.role),
      [h("span", { class: "figure" }, percent(r.share)),
        bar(`${r.role} uses ${percent(r.share)}; its fair share is ${percent(r.fair)}`,
          [["used", r.regular], ["borrowed", r.share - r.regular], ["offered", r.offered - r.share]], r.fair),
        lending(r), excess(r)],
      r.fair > 0 ? percent(r.fair) : "–",
      String(Math.round(r.weight * 1000) / 1000),
      amounts(r.allocated),
      Object.keys(r.guarantee).length ? amounts(r.guarantee) : "–",
      Object.keys(r.limit).length ? amounts(r.limit) : "–",
      clients(r, now, backlogs),
    ],
  }, ...users(r)]), search ? "There is no such role." : "No framework has subscribed yet, and no role has quota.");

/** excess marks use above the role's limit. It stands below the share, because narrow screens hide the limit's column. */
const excess = (r) => Boolean(r.excess) && h("div", {
  class: "note excess",
  title: "Running tasks outlive a lowered limit. Under Mesos's rules, a limit does not bind sub-roles: use --offer-rules v2.",
}, `above its limit by ${amounts(r.excess)}`);

/** lending tells what a role has borrowed, and how often its tasks were stopped. */
const lending = (r) => Boolean(r.borrowed || r.preemptions) && h("div", { class: "note borrowed" },
  [r.borrowed && `borrowed: ${amounts(r.borrowed)}`, r.preemptions && `${count(r.preemptions)} ${noun(r.preemptions, "task")} preempted`].filter(Boolean).join("; "));

/** users returns the rows below a role: what each of its users holds. */
function users({ role, depth, users: { rows, total } }) {
  const row = (key, name, share, holds) => ({
    key: `${role} ${key}`,
    kind: "user",
    cells: [h("span", { class: `note depth${Math.min(depth + 1, 6)}` }, name), share, "", "", holds, "", "", ""],
  });
  const tasks = (text, q) => h("a", { href: link("tasks", { role, q }) }, text);
  const all = rows.map((u) => row(`user ${u.name}`, ["user ", tasks(u.name || "unnamed", u.name)], percent(u.share), amounts(u.allocated)));
  return total > rows.length ? [...all, row("more", tasks(`and ${count(total - rows.length)} more users`), "", "")] : all;
}

function clients({ frameworks, declining, waiting }, now, backlogs) {
  if (waiting.total === 0 && declining > 0) return h("a", { class: "note", href: "#frameworks" }, `${count(declining)} ${noun(declining, "framework")} declined offers`);
  if (waiting.total === 0) return frameworks > 0 ? h("span", { class: "note" }, "nobody") : "";
  const rest = waiting.total - waiting.rows.length;
  return [
    waiting.rows.map((c, i) => h("div", { "data-key": c.framework },
      h("a", { href: link("why", { framework: c.framework, role: c.role }) }, c.name || c.framework),
      h("span", { class: "note", title: c.framework }, frameworkTag(c.framework, c.name || c.framework), withoutOffer(c.since, now)),
      backlogs[c.framework] && waitingRuns(backlogs[c.framework]),
      (c.tasks > 1 || backlogs[c.framework] || !c.reason || c.reason !== waiting.rows[i + 1]?.reason) && reason(c, backlogs[c.framework]))), // a shared reason follows the last one
    rest > 0 && h("a", { href: "#frameworks" }, `and ${count(rest)} more`),
  ];
}

/** waitingRuns names the first runs of a backlog, each with its waiting commands. */
function waitingRuns({ runs, first }) {
  const names = first.map((r) => `${r.id} ${r.name} (${count(r.commands.waiting)})`);
  if (runs > first.length) names.push(`and ${count(runs - first.length)} more`);
  return h("div", {}, h("a", { href: "#runs" }, names.join(", ")));
}
