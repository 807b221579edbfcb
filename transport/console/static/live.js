// The connection to the master: one stream of events for what the page shows now.

const silence = 15_000; // the master sends an event every 5 s

/** Live keeps a stream open, and opens it again after it was lost. A hidden page has no stream. */
export class Live {
  #source = null;
  #timer = 0;
  #query = "";

  /** shown gets each document of the master, told gets "connected", "lost" or "paused". */
  constructor(shown, told) {
    this.shown = shown;
    this.told = told;
    document.addEventListener("visibilitychange", () => (document.hidden ? this.#pause() : this.#open()));
  }

  /** follow asks for another part of the cluster. */
  follow(query) {
    this.#query = query;
    if (!document.hidden) this.#open();
  }

  #close() {
    this.#source?.close();
    this.#source = null;
    clearTimeout(this.#timer);
  }

  #pause() {
    this.#close();
    this.told("paused");
  }

  #open() {
    this.#close();
    const source = (this.#source = new EventSource(`console/live?${this.#query}`));
    const heard = () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#lost(), silence);
      this.told("connected");
    };
    source.addEventListener("page", (event) => {
      heard();
      this.shown(JSON.parse(event.data));
    });
    source.addEventListener("beat", heard);
    source.addEventListener("error", () => this.#lost());
  }

  #lost() {
    this.#close();
    this.told("lost");
    this.#timer = setTimeout(() => this.#open(), 1000);
  }
}
