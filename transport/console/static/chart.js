// A line chart of the last hour.
import { now as masterTime } from "./clock.js";
import { h, svg } from "./dom.js";
import { age, percent } from "./format.js";

/** chart draws a line for each row {name, values}. Values are from 0 to 1, one for each of times. colour gives a row its class. */
export function chart(title, times, rows, colour = (_, i) => `line${i}`) {
  const now = masterTime();
  const from = Math.min(times[0], now - 5 * 60_000);
  const x = (time) => ((time - from) / (now - from)) * 600;
  const y = (value) => 100 - value * 100;
  const lines = rows.map((row, i) => svg("polyline", { "data-key": row.name, class: colour(row, i), points: [...row.values, row.values.at(-1)].map((v, n) => `${x(times[n] ?? now).toFixed(1)},${y(v).toFixed(1)}`).join(" ") }));
  const grid = [0, 25, 50, 75, 100].map((at) => svg("line", { class: "grid", x1: 0, x2: 600, y1: at, y2: at }));
  return h("figure", { class: "chart" },
    h("figcaption", {}, title),
    h("div", { class: "plot" },
      h("span", { class: "top note" }, "100 %"),
      svg("svg", { viewBox: "0 -1 600 102", preserveAspectRatio: "none", role: "img", "aria-label": `${title}: ${rows.map((r) => `${r.name} ${percent(r.values.at(-1))}`).join(", ")}` }, grid, lines),
      h("span", { class: "from note" }, `${age(from, now)} ago`), h("span", { class: "now note" }, "now")),
    h("ul", {}, rows.map((row, i) => h("li", { "data-key": row.name, class: colour(row, i) }, row.name, " ", h("b", {}, percent(row.values.at(-1)))))));
}
