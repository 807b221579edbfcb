// The connection to the master: one stream of events for what the page shows now.
import { setClock } from "./clock.js";

export const silence = 13_000; // the master sends an event every 5 s

/** addressOf resolves a path against the page's own. fetch refuses an address with a password, which that of the page may have. */
export const addressOf = (path) => new URL(path, location.origin + location.pathname);

/** Live keeps a stream open, and opens it again after it was lost. A hidden page has no stream. */
export class Live {
  #query = "";
  #stream = null; // its AbortController
  #retry = 0;
  #watchdog = 0; // it outlives a stream, so that clicks do not hide a silent master

  /** shown gets each document of the master. told gets "connected", "lost", "refused" or "paused". */
  constructor(shown, told) {
    this.shown = shown;
    this.told = told;
    document.addEventListener("visibilitychange", () => (document.hidden ? this.#stop("paused") : this.#open()));
  }

  /** follow asks for another part of the cluster. */
  follow(query) {
    this.#query = query;
    if (!document.hidden) this.#open();
  }

  #close() {
    this.#stream?.abort();
    clearTimeout(this.#retry);
  }

  #stop(state) {
    this.#close();
    clearTimeout(this.#watchdog);
    this.#watchdog = 0;
    this.told(state);
  }

  #openSoon() {
    this.#retry = setTimeout(() => this.#open(), 1000);
  }

  #lost() {
    this.#stop("lost");
    this.#openSoon();
  }

  #watch() {
    clearTimeout(this.#watchdog);
    this.#watchdog = setTimeout(() => this.#lost(), silence);
  }

  async #open() {
    this.#close();
    if (!this.#watchdog) this.#watch();

    const { signal } = (this.#stream = new AbortController());
    const end = await this.#read(signal).catch(() => "lost");
    if (signal.aborted) return;

    if (end === "again") this.#openSoon();
    else if (end === "refused") this.#stop("refused"); // each new attempt would ask for the password
    else this.#lost();
  }

  /** read handles the events of a stream, and says how it has ended. EventSource would not tell a refused login from a lost master. */
  async #read(signal) {
    const answer = fetch(addressOf(`console/live?${this.#query}`), { signal, cache: "no-store", redirect: "manual" });
    this.#noticeLoginPrompt(answer);

    const response = await answer;
    const isStream = response.ok && response.headers.get("Content-Type")?.startsWith("text/event-stream");
    const wantsLogin = [401, 403].includes(response.status) || response.type === "opaqueredirect";
    if (!isStream) return wantsLogin ? "refused" : "lost";

    if (!this.#watchdog) this.#watch();
    setClock(Number(response.headers.get("Proffer-Now")));
    for await (const [kind, data] of events(response.body)) {
      if (signal.aborted || kind === "again") return kind;
      if (kind === "open") continue; // it says nothing about the master

      this.#watch();
      this.told("connected");
      if (kind === "page") queueMicrotask(() => this.shown(JSON.parse(data))); // so that an error of a view is no lost connection
    }
    return "lost";
  }

  /** A browser holds an answer back while it asks for a password. Then only a request without credentials gets through. */
  #noticeLoginPrompt(answer) {
    let isHeldBack = true;

    const timer = setTimeout(async () => {
      const probe = await fetch(addressOf("console/icon.svg"), { credentials: "omit", cache: "no-store", signal: AbortSignal.timeout(silence) }).catch(() => null);
      if (!isHeldBack || probe?.status !== 401) return;

      clearTimeout(this.#watchdog); // it would close the browser's prompt
      this.#watchdog = 0;
      this.told("refused");
    }, 3000);

    answer.catch(() => {}).then(() => {
      isHeldBack = false;
      clearTimeout(timer);
    });
  }
}

/** events yields the kind and the data of each server-sent event. */
async function* events(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";

  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const blocks = (rest + part.value).split("\n\n");
    rest = blocks.pop();

    for (const block of blocks) yield block.split("\n").map((line) => line.slice(line.indexOf(" ") + 1));
  }
}
