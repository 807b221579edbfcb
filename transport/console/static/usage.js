// The use by team over the last 30 days: plots, and a table of all teams. Days begin at midnight UTC, as in proffer usage.
import { now } from "./clock.js";
import { h, svg } from "./dom.js";
import { amount } from "./format.js";
import { link, picker, table, trouble } from "./parts.js";

const days = 30;
const named = 5; // further teams share one colour
const kinds = [["cpu_hours", "CPU hours"], ["gpu_hours", "GPU hours"]];

function lastDates() {
  const today = now();
  return Array.from({ length: days }, (_, i) => new Date(today - (days - 1 - i) * 86_400_000).toISOString().slice(0, 10));
}

/** usageSource reads the use of each team on each day. Its URL changes at midnight. */
export function usageSource() {
  const dates = lastDates();
  return [`usage?${new URLSearchParams({ since: dates[0], until: dates.at(-1), by: "team,day" })}`, 10_000];
}

const sum = (rows, kind) => rows.reduce((all, r) => all + r[kind], 0);
const usedKinds = (usage) => kinds.filter(([kind]) => sum(usage.rows, kind) > 0);

/** usageTeams returns the teams of the plots, the largest first. */
export function usageTeams(usage) {
  if (!usage) return [];
  const used = usedKinds(usage);
  const totals = used.map(([kind]) => sum(usage.rows, kind));
  const teams = [...Map.groupBy(usage.rows, (r) => r.role)]
    .map(([name, rows]) => ({ name, rows, part: Math.max(...used.map(([kind], i) => sum(rows, kind) / totals[i])) }))
    .sort((a, b) => b.part - a.part);
  if (teams.length > named + 1) teams.push({ name: "other teams", rows: teams.splice(named).flatMap((t) => t.rows) });
  return teams;
}

/** usageSection plots the cpus, and the gpus if any were used. colour gives a team its class. */
export function usageSection(source, hash, colour) {
  const usage = source?.data;
  const teams = usageTeams(usage);
  if (teams.length === 0 || usedKinds(usage).length === 0) return null;

  const dates = lastDates();
  const lineOf = (team, kind) => {
    const byDay = Map.groupBy(team.rows, (r) => r.day);
    return { name: team.name, colour: colour(team), total: sum(team.rows, kind), values: dates.map((day) => sum(byDay.get(day) ?? [], kind)) };
  };

  return h("section", { "data-key": "usage", "aria-label": "The last 30 days" },
    h("div", { class: "charts" }, usedKinds(usage).map(([kind, title]) => plot(title, dates, teams.map((team) => lineOf(team, kind))))),
    figures(usage, dates, hash),
    trouble(source));
}

/** figures lists all teams, for all days or for the one in the URL. */
function figures(usage, dates, hash) {
  const chosen = hash.query.day ?? "";
  const option = (day) => [link("overview", { ...hash.query, day }), day || "the last 30 days", day === chosen];

  const columns = usedKinds(usage);
  const rows = [...Map.groupBy(usage.rows.filter((r) => !chosen || r.day === chosen), (r) => r.role)]
    .map(([name, ofTeam]) => ({ name, sums: columns.map(([kind]) => sum(ofTeam, kind)) }))
    .sort((a, b) => b.sums[0] - a.sums[0]);

  return h("details", { class: "figures", "data-key": "figures", open: Boolean(chosen) },
    h("summary", {}, "Figures of all teams, by day"),
    picker("Day (UTC)", ["", ...dates.toReversed()].map(option)),
    table({
      caption: "Use by team",
      rows,
      key: (team) => team.name,
      empty: "Nothing was used on that day.",
      columns: [["Team", "name", (team) => team.name], ...columns.map(([, title], i) => [title, "number", (team) => hours(team.sums[i])])],
    }));
}

const hours = (n) => (n > 0 && n < 0.1 ? "< 0.1" : amount("", Math.round(n * 10) / 10));

function plot(title, dates, teams) {
  const top = Math.max(...dates.map((_, d) => teams.reduce((all, t) => all + t.values[d], 0)));
  const bars = dates.map((date, d) => {
    let y = 100;
    return teams.map((t) => {
      const height = (t.values[d] / top) * 85; // the label is above the highest bar
      y -= height;
      return height > 0 && svg("rect", { class: t.colour, x: d * 20 + 2, y, width: 16, height }, svg("title", {}, `${date}, ${t.name}: ${hours(t.values[d])}`));
    });
  });
  return h("figure", { class: "chart" },
    h("figcaption", {}, `${title} by team, last 30 days`),
    h("div", { class: "plot" },
      h("span", { class: "top note" }, `${hours(top)} a day`),
      svg("svg", { viewBox: "0 -1 600 102", preserveAspectRatio: "none", role: "img", "aria-label": `${title}: ${teams.map((t) => `${t.name} ${hours(t.total)}`).join(", ")}` },
        [15, 100].map((at) => svg("line", { class: "grid", x1: 0, x2: 600, y1: at, y2: at })), bars),
      h("span", { class: "from note" }, dates[0]), h("span", { class: "now note" }, "today")),
    h("ul", {}, teams.map((t) => t.total > 0 && h("li", { "data-key": t.name, class: t.colour }, t.name, " ", h("b", {}, hours(t.total))))));
}
