// Open offers, grouped by the framework that must answer them.
import { h } from "./dom.js";
import { age, amounts, count, percent } from "./format.js";
import { link, table } from "./parts.js";

export function offers({ head, view }, hash, now) {
  if (view.refused) return [h("h2", {}, "Open offers"), h("p", { class: "empty" }, view.refused)];
  return [
    h("h2", {}, "Open offers"),
    h("p", { class: "note" }, "Nobody else can use what a framework has on offer, until it answers."),
    table("Frameworks with open offers", [["Framework", "name"], ["Offers", "number"], ["Oldest", "number"], ["Holds back", ""], ["On", "wide"], ["Others who want it", ""]],
      view.rows.map((o) => ({
        key: `${o.framework} ${o.role}`,
        cells: [
          [h("a", { href: link("tasks", { framework: o.framework }) }, o.name), h("div", { class: "note" }, o.role)],
          [count(o.offers), view.total > 1 && h("div", { class: "note" }, percent(o.offers / head.offers))],
          age(o.oldest, now), amounts(o.resources), o.agents.join(", ") + (o.offers > o.agents.length ? " …" : ""),
          o.deprived.join(", ") || h("span", { class: "note" }, "nobody"),
        ],
      })), "There are no open offers."),
  ];
}
