// Parts that several views are made of.
import { since } from "./clock.js";
import { h, lazy, svg } from "./dom.js";
import { amount, count, resourceName, sentence, short } from "./format.js";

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

const fillParts = { used: "used by tasks", offered: "offered, not answered yet", idle: "reserved, idle", closed: "on agents that take no tasks", free: "free" };

/** fill draws how a resource is divided. */
export function fill(r) {
  const kinds = Object.keys(fillParts).filter((kind) => r[kind] > 0);
  const label = `${resourceName(r.name)}: ${kinds.map((kind) => `${amount(r.name, r[kind])} ${fillParts[kind]}`).join("; ")}`;
  return bar(label, kinds.filter((kind) => kind !== "free").map((kind) => [kind, r[kind] / r.total]));
}

/** legend explains the colours of fill. */
export const legend = () => h("p", { class: "legend" }, Object.entries(fillParts).map(([kind, text]) => h("span", { class: kind }, text)));

/**
 * table makes a table. A column is [heading, class, cell], and cell(row) returns its content. A row is drawn again only if its data has
 * changed, so cell must use no other data. On a narrow screen each row is a card, with the headings above the cells.
 */
export function table({ caption, columns, rows, key, kind = () => null, empty }) {
  if (rows.length === 0) return h("p", { class: "empty" }, empty);

  const cells = (row) => columns.map(([heading, style, cell]) => h("td", { class: style, "data-label": heading }, cell(row) || null));

  return h("div", { class: "scroll", "data-key": [caption, ...columns.map(([heading]) => heading)].join() }, h("table", {},
    h("caption", { class: "unseen" }, caption),
    h("thead", {}, h("tr", {}, columns.map(([heading, style]) => h("th", { scope: "col", class: style }, heading)))),
    h("tbody", {}, rows.map((row) => lazy(h("tr", { "data-key": key(row), class: kind(row) }), row, () => cells(row))))));
}

const mostRows = 1000;

/** more returns a note about the rows that a list omits. */
export const more = (list, hash) => list.total > list.rows.length &&
  h("p", { class: "more" }, `${count(list.rows.length)} of ${count(list.total)} are shown. `,
    list.rows.length < mostRows ? h("a", { href: link(hash.view, { ...hash.query, limit: mostRows }) }, "Show more") : "Filter to see others.");

/** link writes an address within the page. */
export function link(view, query = {}) {
  const set = Object.entries(query).filter(([, value]) => value !== "" && value !== undefined);
  return `#${view}${set.length ? `?${new URLSearchParams(set)}` : ""}`;
}

/** tools holds the filters of a list. */
export const tools = (...children) => h("div", { class: "tools", "data-key": "tools" }, children);

/** filter is a field for text that rows must contain. page.js puts the text into the URL. */
export const filter = (hash, label) => h("label", { class: "filter", "data-key": label }, h("span", {}, label),
  h("input", { type: "search", "data-filter": true, value: hash.query.q ?? "", autocomplete: "off", spellcheck: "false" }));

/** stateFilter has a link for each [state, text, number]. The state "" selects all. */
export const stateFilter = (hash, states) => h("nav", { class: "choice", "data-key": "states", "aria-label": "States" },
  states.filter(([name, , n]) => !name || n > 0 || name === hash.query.state).map(([name, text, n]) => h("a", {
    "data-key": name,
    href: link(hash.view, { ...hash.query, state: name, limit: "", from: "" }),
    "aria-current": (hash.query.state ?? "") === name && "true",
  }, `${text} `, note(count(n ?? 0)))));

/** picker is a list to choose from. Each option is [address within the page, text, whether it is chosen]. */
export const picker = (label, options) => h("label", { class: "filter" }, h("span", {}, label),
  h("select", { "data-go": true }, options.map(([to, text, selected]) => h("option", { "data-key": text, value: to, selected }, text))));

/** state writes a word with a dot of its colour. */
export const state = (kind, text) => h("span", { class: `state ${kind}` }, text);

export const note = (...children) => h("span", { class: "note" }, children);

/** line is a note on a line of its own. Without a text there is none. */
export const line = (text, kind = "") => Boolean(text) && h("div", { class: `note ${kind}` }, text);

/** folded is like line, but shows a long text only on demand. */
export function folded(text, title) {
  if (!text || text.length <= 100) return line(text);
  return h("details", { class: "note" }, h("summary", {}, title), text);
}

/** facts lists each [name, value, class]. It leaves out those without a value. */
export const facts = (all) => h("dl", { class: "facts" }, all.filter(([, value]) => value).map(([name, value, kind]) =>
  h("div", { "data-key": name, class: kind }, h("dt", {}, name), h("dd", {}, value))));

/** trouble tells why a source has no current data, and how old its data is. */
export const trouble = (source) => Boolean(source?.error) && h("p", { class: "refused" }, sentence(source.error.message),
  source.data && [" This was read ", since(source.at), " ago."]);

/** agentName writes the host and the end of the id. */
export const agentName = (host, id) => [host || short(id), Boolean(host) && h("span", { class: "note", title: id }, ` ${short(id)}`)];
