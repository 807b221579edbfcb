// Previews a change on a copy of the cluster. The cluster changes only if the user confirms, and only by the call in the preview.
import { since } from "./clock.js";
import { h } from "./dom.js";
import { amounts, count, noun, percent, sentence, short } from "./format.js";
import { line, link, picker, table } from "./parts.js";
import { noAnswer, request } from "./sources.js";

const kinds = { weight: "a role has another weight", quota: "a role has another quota", agent: "there is one more agent", loss: "an agent is lost" };

// Each field is [name, label, placeholder]. The first one of a kind says what the question is about.
const fields = {
  weight: [["role", "Role", "eng/web"], ["weight", "Weight", "2"]],
  quota: [["role", "Role", "eng/web"], ["guarantee", "Guarantee, such as cpus:4;mem:8Gi", "none"], ["limit", "Limit, such as cpus:16", "none"]],
  agent: [["resources", "Resources", "cpus:16;mem:64Gi"]],
  loss: [["agent", "Agent", "its host or id"]],
};

let edited = {}; // what the user has typed since the question in the URL
let failure = ""; // of the last change

const kindOf = (hash) => (Object.hasOwn(kinds, hash.query.change) ? hash.query.change : "weight");

/** given returns the fields that the user has set. The others are not sent, so the master keeps their values. */
function given(hash) {
  const all = { ...hash.query, ...edited };
  return Object.fromEntries(fields[kindOf(hash)].filter(([name]) => name in all).map(([name]) => [name, all[name]]));
}

const questionOf = (hash) => String(new URLSearchParams({ change: kindOf(hash), ...given(hash) }));

/** isAsked tells whether the form has the question of the URL. */
const isAsked = (hash) => fields[kindOf(hash)][0][0] in hash.query && Object.keys(edited).length === 0;

export const whatif = {
  follows: (hash) => ({ role: given(hash).role ?? "", agent: given(hash).agent ?? "" }),

  sources: ({ view }, hash) => ({ answer: !view.refused && isAsked(hash) && [`console/whatif?${questionOf(hash)}`, Infinity] }),

  draw({ view, readOnly }, hash, { answer }) {
    const title = h("h2", {}, "What would each role get?");
    if (view.refused) return [title, h("p", { class: "empty" }, sentence(view.refused))];

    return [title, form(view, hash), failure && h("p", { class: "refused", role: "alert" }, failure), told(answer, readOnly)];
  },

  leave() {
    edited = {};
    failure = "";
  },

  on: {
    input({ target }, { update, followSoon }) {
      if (!target.name) return;

      edited[target.name] = target.value;
      failure = "";
      if (target.list) followSoon();
      update();
    },

    submit(event, { hash, sources, update }) {
      event.preventDefault();

      const to = `#whatif?${questionOf(hash())}`;
      if (to !== location.hash) {
        location.hash = to;
        return;
      }

      whatif.leave();
      sources.forget("answer");
      update();
    },

    async click({ target }, { sources, update }) {
      if (!("set" in target.dataset)) return;

      const answer = sources.all.answer;
      if (!await confirmed(answer.data.change)) return;

      failure = await apply(answer);
      if (failure) update();
      else location.hash = "#overview";
    },
  },
};

function form(view, hash) {
  const kind = kindOf(hash);
  const typed = given(hash);
  const present = typed.role && view.role === typed.role ? view.present : {};
  const choices = { role: view.roles, agent: view.agents };

  const field = ([name, label, placeholder], i) => h("label", { class: "filter", "data-key": `${kind} ${name}` },
    h("span", {}, label),
    h("input", { name, value: typed[name] ?? present[name] ?? "", placeholder, list: name in choices && `known-${name}`, required: i === 0, autocomplete: "off" }));

  return h("form", { class: "ask", "data-key": "form" },
    picker("If", Object.entries(kinds).map(([change, text]) => [link("whatif", { change }), text, change === kind])),
    fields[kind].map(field),
    Object.entries(choices).map(([name, all]) => h("datalist", { id: `known-${name}`, "data-key": name }, all.map((value) => h("option", { value })))),
    h("button", { "data-key": "ask" }, "Try it on a copy"));
}

function told(source, readOnly) {
  if (!source) return h("p", { class: "note" }, "Nothing changes in the cluster until you confirm it.");
  if (source.error) return h("p", { class: "refused", role: "alert" }, sentence(source.error.message));
  if (!source.data) return h("p", { class: "note" }, "Asking …");

  const { at, change, loss, shares, offers } = source.data;
  return [
    h("p", { class: "note" }, "This answer is ", since(at), " old. Ask again for a new one."),
    change?.unknown && h("p", { class: "refused" }, `There is no role ${change.role} yet. Check its spelling.`),
    change && h("div", { "data-key": "change" }, differences(change).map((text) => h("div", {}, text)), setButton(change, readOnly)),
    loss && h("p", {}, `${loss.place} has `,
      h("a", { href: link("tasks", { agent: loss.agent }) }, `${count(loss.tasks)} ${noun(loss.tasks, "task")}`), " and ",
      h("a", { href: link("volumes", { agent: loss.agent }) }, `${count(loss.volumes)} ${noun(loss.volumes, "volume")}`), ", which would be lost."),

    h("h3", {}, "Fair shares"),
    h("p", { class: "note" }, "They follow from today's demand. Roles approach them as tasks end: no regular task is stopped."),
    shareTable(shares.rows),
    shares.total > shares.rows.length && h("p", { class: "more" }, `The ${shares.rows.length} roles with the largest changes are shown.`),

    offers.total > 0 && [h("h3", {}, `${count(offers.total)} ${noun(offers.total, "offer")} would be different at once`), offerTable(offers.rows)],
  ];
}

const settingNames = { weight: "Weight", guarantee: "Guarantee", limit: "Limit" };

/** differences says what becomes of each setting, also of those that stay. */
const differences = ({ before, after }) => Object.entries(settingNames).map(([name, title]) => {
  const [from, to] = [before[name] || "none", after[name] || "none"];
  return from === to ? `${title}: stays ${to}` : `${title}: from ${from} to ${to}`;
});

function setButton(change, readOnly) {
  if (change.refusal) return h("p", { class: "refused" }, `The page cannot make this change: ${change.refusal}`);
  if (readOnly) return h("p", { class: "note" }, "This page is read-only. To change the cluster, its program must set console.Options.AllowChanges.");

  return h("p", {}, h("button", { "data-set": true }, `Set this ${change.call.update_weights ? "weight" : "quota"} of ${change.role} …`));
}

const fairShare = (fair) => (fair.share > 0 ? [h("b", {}, percent(fair.share)), line(amounts(fair.amounts))] : "nothing");

const shareTable = (rows) => table({
  caption: "Fair shares before and after",
  rows,
  key: (r) => r.role,
  empty: "There is no role yet.",
  columns: [["Role", "name", (r) => r.role], ["Now", "", (r) => fairShare(r.before)], ["Then", "", (r) => fairShare(r.after)]],
});

const offerTable = (rows) => table({
  caption: "Offers that would be different",
  rows,
  key: (c) => `${c.framework} ${c.role} ${c.agent}`,
  columns: [
    ["Framework", "name", (c) => [c.name || short(c.framework), line(c.role)]],
    ["Agent", "answer", (c) => c.agent],
    ["Now", "", (c) => amounts(c.before)],
    ["Then", "", (c) => amounts(c.after)],
  ],
});

function confirmed(change) {
  const dialog = document.getElementById("confirm");
  dialog.querySelector("p").textContent = [`Change the role ${change.role}?`, ...differences(change)].join("\n");
  dialog.returnValue = "";
  dialog.showModal();

  // The event comes late, so that of an earlier question may arrive now.
  return new Promise((resolve) => {
    dialog.onclose = () => dialog.open || resolve(dialog.returnValue === "yes");
  });
}

/** apply makes the change of an answer, unless its role has changed since. It returns what went wrong, or "". */
async function apply(source) {
  const previewed = source.data.change;

  try {
    source.data = await request(source.url);
  } catch (error) {
    return `Nothing was changed. ${sentence(error.message)}`;
  }

  if (JSON.stringify(source.data.change.before) !== JSON.stringify(previewed.before)) {
    return `Nothing was changed, because somebody has changed ${previewed.role} meanwhile. Here is a new preview.`;
  }

  try {
    await request("api/v1", { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(previewed.call) });
    return "";
  } catch (error) {
    const isRefused = error.status >= 400 && error.status < 500 && error.message !== noAnswer;
    return `${isRefused ? "Nothing was changed." : "It is not known whether the change was made; look at Overview."} ${sentence(error.message)}`;
  }
}
