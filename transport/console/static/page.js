// The page: it selects the current view and draws it with the master's data.
//
// A view has draw(page, hash, sources), which returns its elements. It may also have:
//   sources(page, hash)    what to read beside the master's stream; see Sources.want
//   follows(hash)          the query for that stream, if it is not that of the URL
//   on: {event: handler}   each handler gets the event, and the object "actions" below
//   leave()                is called when the URL changes
import { agents } from "./agents.js";
import { now, since, tick } from "./clock.js";
import { h, morph } from "./dom.js";
import { frameworks } from "./frameworks.js";
import { Live } from "./live.js";
import { offers } from "./offers.js";
import { overview } from "./overview.js";
import { command, run } from "./run.js";
import { runs } from "./runs.js";
import { Sources } from "./sources.js";
import { task } from "./task.js";
import { tasks } from "./tasks.js";
import { volumes } from "./volumes.js";
import { whatif } from "./whatif.js";
import { why } from "./why.js";

const views = { overview, agents, volumes, frameworks, runs, run, command, tasks, task, offers, why, whatif };
const tabs = {
  overview: "Overview", agents: "Agents", volumes: "Volumes", frameworks: "Frameworks", runs: "Runs", tasks: "Tasks", offers: "Offers",
  why: "Why not?", whatif: "What if?",
};
const tabOf = { run: "runs", command: "runs", task: "tasks" };

const content = document.getElementById("content");

let hash = readHash();
let page = null; // the master's last document for this view
let embedded = false;
let connection = "connecting";
let lastHeard = 0;

/** readHash parses the URL fragment, such as #tasks?state=failed. */
function readHash() {
  const [view, query] = location.hash.slice(1).split("?");
  return { view: Object.hasOwn(views, view) ? view : "overview", query: Object.fromEntries(new URLSearchParams(query)) };
}

const sources = new Sources(render);

const live = new Live((latest) => {
  page = latest;
  embedded = page.embedded;
  update();
}, (state) => {
  const isNew = state !== connection;
  connection = state;

  if (state === "connected") lastHeard = now();
  if (state === "refused") page = null;
  if (isNew) update();
});

function follow() {
  const query = views[hash.view].follows?.(hash) ?? hash.query;
  live.follow(new URLSearchParams({ ...query, view: hash.view }));
}

function load() {
  sources.want((page?.head && views[hash.view].sources?.(page, hash)) || {});
}

function update() {
  load();
  render();
}

function render() {
  renderHeader();

  const before = document.getElementById("output");
  const showsEnd = before && before.scrollHeight - before.scrollTop - before.clientHeight < 5;

  morph(content, draw().flat(Infinity).filter(Boolean));
  content.dataset.view = page ? hash.view : "";

  const output = document.getElementById("output");
  if ((showsEnd || output !== before) && !hash.query.from) output?.scrollTo(0, output.scrollHeight);
}

function draw() {
  if (connection === "refused") {
    return [h("p", { class: "problem" }, "The master does not accept your login any more. ", h("button", { id: "login" }, "Log in again"))];
  }
  if (!page) return [h("p", { class: "empty" }, connection === "lost" ? "The master does not answer." : "Loading …")];

  if (page.problem) {
    return [h("p", { class: "problem" }, page.problem, page.standby && !embedded && [" ", h("a", { href: "redirect" }, "Go to the master that leads")])];
  }
  return views[hash.view].draw(page, hash, sources.all);
}

const connectionTexts = {
  connecting: "Connecting …", connected: "Live", lost: "Connection lost. Trying again …", refused: "Please log in", paused: "Paused", idle: "Not live",
};

function renderHeader() {
  const current = tabOf[hash.view] ?? hash.view;
  morph(document.getElementById("tabs"), Object.entries(tabs).filter(([view]) => view !== "runs" || !embedded).map(([view, name]) =>
    h("a", { "data-key": view, href: `#${view}`, "aria-current": view === current && "page" }, name)));

  const state = connection === "connected" && page?.problem ? "idle" : connection;
  const status = document.getElementById("connection");
  status.className = state;
  morph(status, [document.createTextNode(connectionTexts[state])]);

  const isStale = state === "lost" && Boolean(page);
  document.body.classList.toggle("stale", isStale);
  morph(document.getElementById("stale"), isStale ? [h("p", {}, "The master is silent. This is what it said ", since(lastHeard), " ago.")] : []);
}

let typing = 0;

/** followSoon waits for a pause in the typing. The URL keeps a filter, so that it can be shared and survives a reload. */
function followSoon() {
  const address = location.hash;

  clearTimeout(typing);
  typing = setTimeout(() => {
    if (location.hash !== address) return; // its hashchange comes next

    history.replaceState(null, "", `#${hash.view}?${new URLSearchParams(hash.query)}`);
    follow();
    render();
  }, 200);
}

const actions = { hash: () => hash, sources, update, followSoon };

for (const kind of ["input", "submit", "click"]) {
  content.addEventListener(kind, (event) => views[hash.view].on?.[kind]?.(event, actions));
}

content.addEventListener("input", ({ target }) => {
  if ("go" in target.dataset) location.hash = target.value;
  if (!("filter" in target.dataset)) return;

  hash.query.q = target.value;
  if (!target.value) delete hash.query.q;
  followSoon();
});

content.addEventListener("click", ({ target }) => target.id === "login" && location.reload());

document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault(); // the fragment of the URL names the view
  content.focus();
});

addEventListener("hashchange", () => {
  const before = hash;
  hash = readHash();
  clearTimeout(typing);
  views[before.view].leave?.();

  if (before.view !== hash.view || before.query.task !== hash.query.task) {
    page = null;
    scrollTo(0, 0);
  }
  follow();
  update();
});

setInterval(() => {
  if (document.hidden) return;
  tick();
  load();
}, 1000);

render();
follow();
