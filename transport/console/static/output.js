// The output of a task, or of a command of a run. The URL selects the file, and the part of it.
import { h } from "./dom.js";
import { amount, noun } from "./format.js";
import { link, trouble } from "./parts.js";

/** outputSource reads the output at a path. An earlier part does not change, so it is read less often. */
export function outputSource(path, hash) {
  const isEarlier = hash.query.before || hash.query.from;
  return [`${path}?${new URLSearchParams(hash.query)}`, isEarlier ? 10_000 : 1000];
}

export function output(source, hash) {
  const part = source?.data;
  const file = hash.query.file ?? part?.file ?? "stdout";
  const to = (query) => link(hash.view, { ...hash.query, file, before: "", from: "", ...query });
  const step = (text, query) => h("a", { "data-key": text, href: to(query) }, text);

  return [
    h("nav", { class: "choice", "data-key": "files", "aria-label": "Output" }, ["stdout", "stderr"].map((name) =>
      h("a", { "data-key": name, href: to({ file: name }), "aria-current": name === file && "true" }, name))),
    trouble(source),
    part && h("p", { class: "choice", "data-key": "parts" },
      h("span", { class: "note" }, size(part)),
      part.offset > 0 && [step("First", { from: 0 }), step("Earlier", { before: part.offset })],
      part.end < part.size && [step("Later", { from: part.end }), step("Latest", {})]),
    part && h("pre", { id: "output", "data-key": source.url, tabindex: "0", "aria-label": file }, part.text),
  ];
}

function size(part) {
  if (part.size === 0) return `It has written nothing to ${part.file}.`;
  if (part.end < part.size) return `From ${bytes(part.offset)} to ${bytes(part.end)} of ${bytes(part.size)}`;
  return part.offset > 0 ? `The last ${bytes(part.size - part.offset)} of ${bytes(part.size)}` : bytes(part.size);
}

const bytes = (n) => (n < 1024 ? `${n} ${noun(n, "byte")}` : n < 1 << 20 ? `${Math.round(n / 1024)} KiB` : amount("mem", n / (1 << 20)));
