// Data that a view needs beside the master's stream, such as the runs, or the output of a task.
import { now } from "./clock.js";
import { addressOf, silence } from "./live.js";

export const noAnswer = "The master does not answer.";

/** request returns the JSON of an answer, or null if it has none. Its errors are sentences for the user, with the HTTP status. */
export async function request(url, options) {
  let response, text;
  try {
    response = await fetch(addressOf(url), { ...options, signal: AbortSignal.timeout(silence) });
    text = await response.text();
  } catch {
    throw new Error(noAnswer);
  }

  const isFromProxy = response.headers.get("Content-Type")?.includes("html");
  if (response.ok && !isFromProxy) return text ? JSON.parse(text) : null;

  throw Object.assign(new Error((!isFromProxy && text.trim()) || noAnswer), { status: response.status });
}

/** A Source has the latest data of one URL. After a failed read it keeps that data, and has an error, too. */
class Source {
  data = null;
  error = null;
  at = 0; // when data was read
  #due = 0;

  constructor(url) {
    this.url = url;
  }

  /** read does nothing until the next read is due. A slow master is asked less often. */
  async read(every, done) {
    const began = performance.now();
    if (began < this.#due) return;
    this.#due = Infinity;

    try {
      this.data = await request(this.url);
      this.error = null;
      this.at = now();
    } catch (error) {
      this.error = error;
    }

    const took = performance.now() - began;
    const pause = this.error && every < Infinity ? Math.min(every, 3000) : Math.max(every, Math.min(5 * took, 10_000));
    this.#due = began + pause - 100; // the page's timer is not exact
    done();
  }
}

/** Sources has a Source for each name. One with an old URL is dropped, so a late answer never replaces a newer one. */
export class Sources {
  all = {};

  constructor(changed) {
    this.changed = changed;
  }

  /** want takes {name: [url, milliseconds between two reads]}. An entry may be false. */
  want(wanted) {
    const kept = {};
    for (const [name, entry] of Object.entries(wanted)) {
      if (!entry) continue;

      const [url, every] = entry;
      kept[name] = this.all[name]?.url === url ? this.all[name] : new Source(url);
      kept[name].read(every, this.changed);
    }
    this.all = kept;
  }

  forget(name) {
    delete this.all[name];
  }
}
