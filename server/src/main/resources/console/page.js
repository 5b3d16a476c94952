import { isDenial } from "./api.js";
import { Alert, div, h } from "./dom.js";

const POLL_MS = 2000;

/** What one URL shows. Its polling and streams end when the user navigates away. */
export class Page {
  #abort = new AbortController();
  #refreshes = 0;
  /** @type {Set<() => void>} */
  #paused = new Set();
  signal = this.#abort.signal;
  alert = new Alert();
  element = div("stack");

  /** @param {string} title @param {import("./dom.js").Child[]} controls shown beside the title */
  start(title, ...controls) {
    document.title = `${title} · Flotilla`;
    this.element.append(div("row spread", h("h1", {}, title), div("row", ...controls)), this.alert.element);
  }

  /** @param {Node[]} content */
  add(...content) {
    this.element.append(...content);
  }

  /**
   * Loads now, and again after each load while the tab is visible. A denial ends it, since each one is audited.
   * @param {() => Promise<unknown>} load
   * @param {Alert} alert shows why the last load failed
   */
  async poll(load, alert = this.alert, intervalMs = POLL_MS) {
    for (let first = true; !this.signal.aborted; first = false) {
      const refreshes = this.#refreshes;
      try {
        if (first || !document.hidden) await load().then(() => alert.show(null));
      } catch (error) {
        alert.show(error, isDenial(error) ? "muted" : "bad");
        if (isDenial(error)) return;
      }
      if (refreshes === this.#refreshes) await this.#pause(intervalMs);
    }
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
