// Frameworks: what they hold, and what they wait for.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amounts, count, idTag } from "./format.js";
import { filter, line, link, more, state, table, tools } from "./parts.js";
import { settings } from "./runs.js";
import { backlogsOf, backlogSource, status } from "./waiting.js";

export const frameworks = {
  sources: (page) => ({ backlogs: backlogSource(page) }),

  draw: ({ view }, hash, { backlogs }) => [
    h("h2", {}, "Frameworks"),
    tools(filter(hash, "Filter by name, id or user")),
    table({
      caption: "Frameworks",
      rows: view.rows.map((f) => ({ ...f, backlog: backlogsOf(backlogs)[f.id] })),
      key: (f) => f.id,
      empty: hash.query.q ? "There is no such framework." : "No framework has subscribed.",
      columns: [
        ["Framework", "name", title],
        ["Roles", "reason", roles],
        ["Holds", "", (f) => amounts(f.held)],
        ["Tasks", "number", (f) => count(f.tasks)],
        ["Offers", "number", (f) => count(f.offers)],
        ["Since", "number", (f) => since(f.registered)],
      ],
    }),
    more(view, hash),
  ],
};

const title = (f) => [
  h("a", { href: link("tasks", { framework: f.id }) }, f.name || f.id),
  h("span", { class: "note", title: f.id }, idTag(f.id, f.name || f.id)),
  line(settings(f)),
  f.state !== "connected" && h("div", {}, state("failed", f.state)),
];

const roles = (f) => [
  f.roles.map((c) => h("div", { "data-key": c.role }, c.role, " ", status(c, f.backlog))),
  f.moreRoles > 0 && h("a", { href: "#overview" }, `and ${count(f.moreRoles)} more`),
];
