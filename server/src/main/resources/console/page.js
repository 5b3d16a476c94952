import { isDenial, NoResponseError } from "./api.js";
import { Alert, div, h } from "./dom.js";
import { time } from "./format.js";

const POLL_MS = 2000;
/** A node that hangs or loses power fails no request until it times out. */
const SLOW_MS = 10_000;

/** @typedef {{alert: Alert, loadedAtMs?: number, stale?: boolean, noResponse?: NoResponseError}} Poll */

/** What one URL shows. Its polling and streams end when the user navigates away. */
export class Page {
  #abort = new AbortController();
  #refreshes = 0;
  /** @type {Set<() => void>} */
  #paused = new Set();
  /** @type {Poll[]} */
  #polls = [];
  #staleness = new Alert();
  signal = this.#abort.signal;
  alert = new Alert();
  element = div("stack");

  /** @param {string} title @param {import("./dom.js").Child[]} controls shown beside the title */
  start(title, ...controls) {
    document.title = `${title} · Flotilla`;
    this.element.append(div("row spread", h("h1", {}, title), div("row", ...controls)), this.#staleness.element, this.alert.element);
  }

  /** @param {Node[]} content */
  add(...content) {
    this.element.append(...content);
  }

  /**
   * Loads now, and again after each load while the tab is visible. A denial ends it, since each one is audited.
   * While a load fails or hangs, what the alert's parent shows is marked as stale.
   * @param {() => Promise<unknown>} load
   * @param {Alert} alert shows why the last load failed
   */
  async poll(load, alert = this.alert, intervalMs = POLL_MS) {
    /** @type {Poll} */
    const poll = { alert };
    this.#polls.push(poll);
    for (let first = true; !this.signal.aborted; first = false) {
      const refreshes = this.#refreshes;
      if ((first || !document.hidden) && isDenial(await this.#load(poll, load))) return;
      if (refreshes === this.#refreshes) await this.#pause(intervalMs);
    }
  }

  /** Returns the error, if any. @param {Poll} poll @param {() => Promise<unknown>} load */
  async #load(poll, load) {
    const slow = setTimeout(() => ((poll.stale = true), this.#markStale()), SLOW_MS);
    const error = await load().then(() => undefined, (failure) => failure);
    clearTimeout(slow);
    poll.stale = error !== undefined;
    if (!poll.stale) poll.loadedAtMs = Date.now();
    poll.noResponse = error instanceof NoResponseError ? error : undefined;
    poll.alert.show(poll.noResponse ? null : error, isDenial(error) ? "muted" : "bad");
    this.#markStale();
    return error;
  }

  #markStale() {
    const noResponse = this.#polls.find((poll) => poll.noResponse)?.noResponse;
    const stale = this.#polls.filter((poll) => poll.stale && poll.loadedAtMs);
    const parts = new Set(stale.map(({ alert }) => alert.element.parentElement));
    if (noResponse && stale.length) parts.add(this.element);
    for (const part of this.element.querySelectorAll(".stale")) part.classList.remove("stale");
    this.element.classList.remove("stale");
    for (const part of parts) part?.classList.add("stale");
    const subject = parts.has(this.element) ? "This page was" : "Parts of this page were";
    const age = stale.length > 0 && `${subject} last updated at ${time(Math.min(...stale.map((poll) => poll.loadedAtMs ?? 0)))}.`;
    this.#staleness.show([noResponse?.message, age].filter(Boolean).join(" "), noResponse ? "bad" : "warn");
  }

  /** Makes every poll load again at once. */
  refresh() {
    this.#refreshes++;
    this.#paused.forEach((resume) => resume());
  }

  /** @param {number} ms @returns {Promise<void>} */
  #pause(ms) {
    return new Promise((resolve) => {
      const resume = () => (this.#paused.delete(resume), resolve());
      this.#paused.add(resume);
      setTimeout(resume, ms);
    });
  }

  close() {
    this.#abort.abort();
  }
}
