// Parts that several views are made of.
import { h, svg } from "./dom.js";
import { amount, count, resourceName } from "./format.js";

/** bar draws shares of a whole, from 0 to 1, side by side: [class, share]. mark is a line across, such as a fair share. */
export function bar(label, parts, mark) {
  let x = 0;
  const drawn = parts.map(([kind, share]) => {
    const width = Math.max(0, Math.min(share * 100, 100 - x));
    const part = svg("rect", { class: kind, x, y: 0, width, height: 10 });
    x += width;
    return part;
  });
  if (mark) drawn.push(svg("rect", { class: "mark", x: Math.min(mark * 100, 99.5), y: 0, width: 0.8, height: 10 }));
  return svg("svg", { class: "bar", viewBox: "0 0 100 10", preserveAspectRatio: "none", role: "img", "aria-label": label }, drawn);
}

/** fill draws how much of a resource is used, offered, and kept by reservations. */
export function fill(name, total, used, offered, idle) {
  const of = (n) => (total > 0 ? (n ?? 0) / total : 0);
  const label = `${resourceName(name)}: ${amount(name, used ?? 0)} of ${amount(name, total)} used, ${amount(name, offered ?? 0)} offered`;
  return bar(label, [["used", of(used)], ["offered", of(offered)], ["idle", of(idle)]]);
}

/** table makes a table. columns: [heading, class]; rows: {key, cells, kind}. */
export function table(caption, columns, rows, empty) {
  if (rows.length === 0) return h("p", { class: "empty" }, empty);
  return h("div", { class: "scroll" }, h("table", {},
    h("caption", { class: "unseen" }, caption),
    h("thead", {}, h("tr", {}, columns.map(([heading, kind]) => h("th", { scope: "col", class: kind }, heading)))),
    h("tbody", {}, rows.map((row) => h("tr", { "data-key": row.key, class: row.kind },
      row.cells.map((cell, i) => h("td", { class: columns[i][1] }, cell)))))));
}

/** more returns a note about the rows that a list omits. */
export const more = (list, hash, limit) => list.total > list.rows.length &&
  h("p", { class: "more" }, `${count(list.rows.length)} of ${count(list.total)} are shown. `,
    limit < 1000 && h("a", { href: link(hash.view, { ...hash.query, limit: 1000 }) }, "Show more"), limit >= 1000 && "Filter to see others.");

/** link writes an address within the page. */
export function link(view, query = {}) {
  const set = Object.entries(query).filter(([, value]) => value !== "" && value !== undefined);
  return `#${view}${set.length ? `?${new URLSearchParams(set)}` : ""}`;
}

/** filter is a field for text that rows must contain. page.js puts the text into the URL. */
export const filter = (hash, label) => h("label", { class: "filter" }, h("span", {}, label),
  h("input", { type: "search", "data-query": "q", value: hash.query.q ?? "", autocomplete: "off", spellcheck: "false" }));

/** state writes a word with a dot of its colour. */
export const state = (kind, text) => h("span", { class: `state ${kind}` }, text);

/** legend explains the colours of fill. */
export const legend = () => h("p", { class: "legend" }, ["used", "offered", "idle", "free"].map((kind) =>
  h("span", { class: kind }, { used: "used by tasks", offered: "offered, not answered yet", idle: "reserved, idle", free: "free" }[kind])));
