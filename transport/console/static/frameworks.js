// Frameworks: what they hold, and what they wait for.
import { h } from "./dom.js";
import { age, amounts, count, idTag, sentence, withoutOffer } from "./format.js";
import { filter, link, more, state, table } from "./parts.js";
import { settings } from "./runs.js";

export const frameworks = ({ view }, hash, now, _, backlogs) => [
  h("h2", {}, "Frameworks"),
  h("div", { class: "tools" }, filter(hash, "Filter by name, id or user")),
  table("Frameworks", [["Framework", "name"], ["Roles", ""], ["Holds", "wide"], ["Tasks", "number"], ["Offers", "number"], ["Since", "number wide"]],
    view.rows.map((f) => ({
      key: f.id,
      cells: [
        [h("a", { href: link("tasks", { framework: f.id }) }, f.name || f.id), h("span", { class: "note", title: f.id }, idTag(f.id, f.name || f.id)),
          settings(f) && h("div", { class: "note" }, settings(f)), f.state !== "connected" && h("div", {}, state("failed", f.state))],
        [f.roles.map((c) => h("div", { "data-key": c.role }, c.role, " ", status(c, now), reason(c, backlogs[f.id]))),
          f.moreRoles > 0 && h("a", { href: "#overview" }, `and ${count(f.moreRoles)} more`)],
        amounts(f.held), count(f.tasks), count(f.offers), age(f.registered, now),
      ],
    })), "There is no such framework."),
  more(view, hash, Number(hash.query.limit ?? 100)),
].filter(Boolean);

/** status tells what a framework does in a role. */
export function status(c, now) {
  const since = withoutOffer(c.since, now);
  const text = { away: "", content: "wants no offers", decides: "has offers", declined: "declined its offers", limit: `waits${since}`, waits: `waits${since}` }[c.state];
  return c.state === "waits" || c.state === "limit" ? h("a", { class: "state waiting", href: link("why", { framework: c.framework, role: c.role }) }, text) : h("span", { class: "note" }, text);
}

/** reason tells why a framework waits. backlog has its submitted runs, if it has any. */
export function reason(c, backlog) {
  const why = c.reason ? sentence(c.reason) : c.state === "limit" && "Its role is at its limit";
  return why && h("span", { class: c.never ? "why refused" : "why note" },
    backlog ? backlog.commands > 1 && `${count(backlog.commands)} commands. ` : c.tasks > 1 && `${count(c.tasks)} tasks. `, c.never && "It cannot start. ", why);
}
