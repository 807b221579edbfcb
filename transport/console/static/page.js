// The page: it selects the current view and renders it with the master's data.
import { h, morph } from "./dom.js";
import { Live } from "./live.js";
import { agents } from "./agents.js";
import { frameworks } from "./frameworks.js";
import { offers } from "./offers.js";
import { overview } from "./overview.js";
import { readBacklogs, readRuns, runs } from "./runs.js";
import { read, task } from "./task.js";
import { tasks } from "./tasks.js";
import { readUsage } from "./usage.js";
import { ask, change, question, whatif } from "./whatif.js";
import { why } from "./why.js";

const views = { overview, agents, frameworks, runs, tasks, task, offers, why, whatif };
const tabs = { overview: "Overview", agents: "Agents", frameworks: "Frameworks", runs: "Runs", tasks: "Tasks", offers: "Offers", why: "Why not?", whatif: "What if?" };

let hash = readHash();
let shown = null; // the master's last document, and the view that it belongs to
const extra = {}; // data that is loaded separately: the history, the runs, the output of a task, the answer to a question
let backlogs = {}; // the submitted runs that wait, by framework
let usage = null; // by team and day

const content = document.getElementById("content");
const connection = document.getElementById("connection");

/** readHash parses the URL fragment, such as #tasks?state=failed. */
function readHash() {
  const [view, query] = location.hash.slice(1).split("?");
  return { view: Object.hasOwn(views, view) ? view : "overview", query: Object.fromEntries(new URLSearchParams(query)) };
}

const live = new Live((page) => {
  shown = { page, of: followed };
  render();
  load();
  loadBacklogs();
  loadUsage();
}, (state) => {
  connection.className = state;
  connection.textContent = { connected: "Live", lost: "Connection lost. Trying again …", paused: "Paused" }[state];
  document.body.classList.toggle("stale", state === "lost");
});

let followed = "";

function follow() {
  followed = hash.view;
  live.follow(new URLSearchParams({ ...hash.query, view: hash.view }));
}

function render() {
  const tab = hash.view === "task" ? "tasks" : hash.view;
  morph(document.getElementById("tabs"), Object.entries(tabs).filter(([view]) => view !== "runs" || !shown?.page.embedded).map(([view, name]) =>
    h("a", { "data-key": view, href: `#${view}`, "aria-current": view === tab && "page" }, name)));
  if (!shown || shown.of !== hash.view) return;
  const { page } = shown;
  const output = document.getElementById("output");
  const atEnd = !output || output.scrollHeight - output.scrollTop - output.clientHeight < 5;
  morph(content, page.problem ? [h("p", { class: "problem" }, page.problem, page.standby && !page.embedded && [" ", h("a", { href: "redirect" }, "Go to the master that leads")])] : views[hash.view](page, hash, Date.now(), extra[hash.view], backlogs, usage));
  content.dataset.view = hash.view;
  if (atEnd) document.getElementById("output")?.scrollTo(0, 1e9);
}

let loaded = ""; // the history or question that extra has
let reading = false;

let counting = false;

/** loadBacklogs fetches the waiting runs for the views that show them, at most once a second. A hint does not count all their commands. */
async function loadBacklogs() {
  if (counting || !["overview", "frameworks"].includes(hash.view) || !JSON.stringify(shown.page.view ?? "").includes('"runs-')) return;
  counting = true;
  const page = shown.page;
  backlogs = await readBacklogs().catch(() => ({}));
  render();
  setTimeout(() => {
    counting = false;
    if (shown.page !== page) loadBacklogs();
  }, 1000);
}

let usageRead = 0;

/** loadUsage fetches the use of the last days for the overview, at most once a minute. */
async function loadUsage() {
  if (hash.view !== "overview" || shown.page.embedded || Date.now() - usageRead < 60_000) return;
  usageRead = Date.now();
  usage = await readUsage(usageRead).catch(() => null);
  render();
}

/** load fetches the data that a view needs in addition to the cluster's state. */
async function load() {
  const { view, query } = hash;
  if (view === "overview" && shown.page.view && loaded !== `history ${shown.page.view.sample}`) {
    loaded = `history ${shown.page.view.sample}`;
    const response = await fetch("console/history");
    if (response.ok) extra.overview = await response.json();
  } else if (view === "whatif" && question(hash) !== loaded) {
    loaded = question(hash);
    extra.whatif = loaded && (await ask(loaded));
  } else if (view === "task" && !shown.page.embedded && !reading) {
    reading = true;
    const output = await read(query).catch((error) => ({ error: String(error) }));
    reading = false;
    if (hash.query !== query) return load();
    extra.task = output;
  } else if (view === "runs" && !reading) {
    reading = true;
    extra.runs = await readRuns().catch((error) => ({ problem: String(error) }));
    reading = false;
  } else return;
  render();
}

addEventListener("hashchange", () => {
  const before = hash.view;
  hash = readHash();
  delete extra.task;
  follow();
  render();
  if (before !== hash.view) scrollTo(0, 0);
});

setInterval(() => {
  if (document.hidden || !shown) return;
  render(); // update the displayed ages
  if (hash.view === "task" || hash.view === "runs") load();
  loadUsage();
}, 1000);

function go(view, query) {
  location.hash = `${view}?${new URLSearchParams(query)}`;
}

// The text of a filter is stored in the URL, so that it can be shared and survives a reload.
let typing = 0;
content.addEventListener("input", (event) => {
  const name = event.target.dataset.query;
  if (!name) return;
  clearTimeout(typing);
  typing = setTimeout(() => {
    const query = new URLSearchParams({ ...hash.query, [name]: event.target.value });
    if (!event.target.value) query.delete(name);
    history.replaceState(null, "", `#${hash.view}?${query}`);
    hash = readHash();
    follow();
  }, 200);
});

content.addEventListener("change", ({ target }) => {
  if ("go" in target.dataset) location.hash = target.value;
  if ("kind" in target.dataset) go("whatif", { change: target.value });
});

content.addEventListener("submit", (event) => {
  event.preventDefault();
  loaded = "";
  go(event.target.dataset.view, new FormData(event.target));
  load();
});

// Changes of the cluster are made after a confirmation only.
const confirmation = document.getElementById("confirm");
content.addEventListener("click", ({ target }) => {
  const kind = target.dataset.set;
  if (!kind) return;
  const q = hash.query;
  const text = kind === "weight" ? `Set the weight of role ${q.role} to ${q.weight}?` :
    `Set the quota of role ${q.role}? Guarantee: ${q.guarantee || "none"}. Limit: ${q.limit || "none"}.`;
  confirmation.querySelector("p").textContent = text;
  confirmation.returnValue = "";
  confirmation.showModal();
  confirmation.onclose = async () => {
    if (confirmation.returnValue !== "yes") return;
    const error = await change(kind, q);
    if (error) extra.whatif = { error };
    else location.hash = "#overview";
    render();
  };
});

render();
follow();
