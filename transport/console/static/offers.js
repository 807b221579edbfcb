// Open offers, grouped by the framework that must answer them.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amounts, count, percent, sentence } from "./format.js";
import { line, link, more, note, table } from "./parts.js";

export const offers = {
  draw({ head, view }, hash) {
    const title = h("h2", {}, "Open offers");
    if (view.refused) return [title, h("p", { class: "empty" }, sentence(view.refused))];

    return [
      title,
      h("p", { class: "note" }, "Nobody else can use what a framework has on offer, until it answers."),
      table({
        caption: "Frameworks with open offers",
        rows: view.rows.map((o) => ({ ...o, part: view.total > 1 && percent(o.offers / Math.max(head.offers, o.offers)) })),
        key: (o) => `${o.framework} ${o.role}`,
        empty: "There are no open offers.",
        columns: [
          ["Framework", "name", (o) => [h("a", { href: link("tasks", { framework: o.framework }) }, o.name), line(o.role)]],
          ["Offers", "number", (o) => [count(o.offers), line(o.part)]],
          ["Oldest", "number", (o) => since(o.oldest)],
          ["Holds back", "", (o) => amounts(o.resources)],
          ["On", "", (o) => o.agents && o.agents.join(", ") + (o.offers > o.agents.length ? " …" : "")],
          ["Others who want it", "", (o) => o.deprived.join(", ") || note("nobody")],
        ],
      }),
      more(view, hash),
    ];
  },
};
