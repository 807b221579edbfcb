// A plot of the use by team over the last 30 days.
import { h, svg } from "./dom.js";
import { amount } from "./format.js";

const days = 30;
const named = 5; // further teams share one colour
const kinds = [["cpu_hours", "CPU hours"], ["gpu_hours", "GPU hours"]];

/** readUsage fetches the use of each team on each day. It gives nothing for a master that does not count it. */
export async function readUsage(now) {
  const dates = Array.from({ length: days }, (_, i) => new Date(now - (days - 1 - i) * 86_400_000).toISOString().slice(0, 10));
  const response = await fetch(`usage?${new URLSearchParams({ since: dates[0], until: dates.at(-1), by: "team,day" })}`);
  return response.ok ? { dates, rows: (await response.json()).rows } : null;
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

/** usagePlots draws the cpus, and the gpus if any were used. colour gives a team its class. */
export function usagePlots(usage, colour) {
  const teams = usageTeams(usage);
  return teams.length > 0 && h("section", { class: "charts", "data-key": "usage", "aria-label": "The last 30 days" }, usedKinds(usage).map(([kind, title]) =>
    plot(title, usage.dates, teams.map((t) => ({ name: t.name, colour: colour(t), total: sum(t.rows, kind), values: usage.dates.map((d) => sum(t.rows.filter((r) => r.day === d), kind)) })))));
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
