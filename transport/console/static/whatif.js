// Previews the offers after a change. The preview uses a copy; the cluster changes only if the user confirms.
import { h } from "./dom.js";
import { amounts, count, short } from "./format.js";
import { table } from "./parts.js";

const kinds = { weight: "a role has another weight", quota: "a role has another quota", agent: "there is one more agent" };
const fields = {
  weight: [["role", "Role", "eng/web"], ["weight", "Weight", "2"]],
  quota: [["role", "Role", "eng/web"], ["guarantee", "Guarantee", "cpus:4;mem:8192"], ["limit", "Limit", "cpus:16"]],
  agent: [["resources", "Resources", "cpus:16;mem:65536"]],
};

/** question returns the query from the URL, or "" if there is no query yet. */
export const question = (hash) => (hash.view === "whatif" && Object.keys(hash.query).length > 1 ? String(new URLSearchParams(hash.query)) : "");

export function whatif({ view, readOnly }, hash, now, answer) {
  const kind = fields[hash.query.change] ? hash.query.change : "weight";
  return [
    h("h2", {}, "What would be offered to whom, if …"),
    h("form", { class: "ask", "data-view": "whatif" },
      h("label", { class: "filter" }, h("span", {}, "If"), h("select", { name: "change", "data-kind": true }, Object.entries(kinds).map(([value, text]) =>
        h("option", { "data-key": value, value, selected: value === kind }, text)))),
      fields[kind].map(([name, label, example]) => h("label", { class: "filter", "data-key": `${kind} ${name}` }, h("span", {}, label),
        h("input", { name, value: hash.query[name] ?? "", placeholder: example, list: name === "role" && "roles-known", required: name !== "guarantee" && name !== "limit", autocomplete: "off" }))),
      h("datalist", { id: "roles-known" }, view.roles.rows.map((r) => h("option", { value: r.role }))),
      h("button", {}, "Try it on a copy")),
    ...(answer ? told(answer, kind, hash, readOnly) : [h("p", { class: "note" }, "The answer counts everything that no task uses, as if it were offered anew. Nothing changes in the cluster.")]),
  ];
}

function told(answer, kind, hash, readOnly) {
  if (answer.error) return [h("p", { class: "refused", role: "alert" }, answer.error)];
  const settable = kind !== "agent" && h("p", {}, h("button", { "data-set": kind }, kind === "weight" ? `Set this weight of ${hash.query.role} …` : `Set this quota of ${hash.query.role} …`));
  return [
    h("h3", {}, answer.total === 0 ? "Nobody would be offered anything else." : `${count(answer.total)} ${answer.total === 1 ? "offer" : "offers"} would be different`),
    answer.total > 0 && table("Offers that would be different", [["Framework", "name"], ["Agent", "wide"], ["Now", ""], ["Then", ""]], answer.rows.map((c) => ({
      key: `${c.framework} ${c.role} ${c.agent}`,
      cells: [[c.name || short(c.framework), h("div", { class: "note" }, c.role)], c.agent, amounts(c.before), h("b", {}, amounts(c.after))],
    }))),
    settable && readOnly ? h("p", { class: "note" }, "This page is read-only. To change the cluster, its program must set console.Options.AllowChanges.") : settable,
  ].filter(Boolean);
}

/** ask tries a change. */
export async function ask(query) {
  const response = await fetch(`console/whatif?${query}`);
  return response.ok ? response.json() : { error: await response.text() };
}

const quantities = (text) => Object.fromEntries((text ?? "").split(";").filter((part) => part.trim()).map((part) => {
  const [name, value] = part.split(":");
  return [name.trim(), { value: Number(value) }];
}));

/** change sets a weight or a quota, by the HTTP API. It returns what went wrong, or "". */
export async function change(kind, query) {
  const call = kind === "weight" ?
    { type: "UPDATE_WEIGHTS", update_weights: { weight_infos: [{ role: query.role, weight: Number(query.weight) }] } } :
    { type: "UPDATE_QUOTA", update_quota: { force: false, quota_configs: [{ role: query.role, guarantees: quantities(query.guarantee), limits: quantities(query.limit) }] } };
  const response = await fetch("api/v1", { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(call) });
  return response.ok ? "" : response.text();
}
