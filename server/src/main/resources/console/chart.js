import { div, fill, h } from "./dom.js";

const WIDTH = 580;
const HEIGHT = 150;
const LEFT = 66;
const TOP = 8;
const BOTTOM = HEIGHT - 20;
const WINDOW_MIN_MS = 30_000;
const WINDOW_MAX_MS = 15 * 60_000;

/** @param {string} tag @param {Record<string, string | number>} attributes @param {(Node | string)[]} children */
function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/** The smallest of 2, 4, 10, 20, 40 ... that is at least the value. @param {number} value */
function axisMax(value) {
  const power = 10 ** Math.floor(Math.log10(Math.max(2, value)));
  return power * ([1, 2, 4].find((step) => step * power >= Math.max(2, value)) ?? 10);
}

/** A line chart of the samples of the last 15 minutes. */
export class Chart {
  element = h("div", {}, h("p", { className: "empty" }, "Collecting samples…"));
  /** @type {{atMs: number, values: number[]}[]} */
  #samples = [];

  /** @param {string[]} names one per series @param {(value: number) => string} format */
  constructor(names, format) {
    this.names = names;
    this.format = format;
  }

  /** @param {number[]} values one per series */
  add(values) {
    const now = Date.now();
    this.#samples = [...this.#samples.filter(({ atMs }) => now - atMs < WINDOW_MAX_MS), { atMs: now, values }];
    const legend = this.names.map((name, i) =>
      h("span", { className: `series-${i}` }, `● ${name} `, h("b", {}, this.format(values[i]))),
    );
    fill(this.element, div("row legend", ...legend), this.#draw(now, values));
  }

  /** @param {number} now @param {number[]} latest */
  #draw(now, latest) {
    const windowMs = Math.max(WINDOW_MIN_MS, now - this.#samples[0].atMs);
    const max = axisMax(Math.max(...this.#samples.flatMap(({ values }) => values)));
    /** @param {number} atMs */
    const x = (atMs) => WIDTH - ((WIDTH - LEFT) * (now - atMs)) / windowMs;
    /** @param {number} value */
    const y = (value) => BOTTOM - ((BOTTOM - TOP) * value) / max;
    /** @param {number} atMs @param {string} anchor */
    const clock = (atMs, anchor) =>
      svg("text", { x: x(atMs), y: HEIGHT - 4, "text-anchor": anchor }, new Date(atMs).toLocaleTimeString("sv"));
    return svg(
      "svg",
      { class: "chart", viewBox: `0 0 ${WIDTH} ${HEIGHT}`, role: "img", "aria-label": this.names.join(", ") },
      ...[0, max / 2, max].flatMap((value) => [
        svg("line", { x1: LEFT, x2: WIDTH, y1: y(value), y2: y(value) }),
        svg("text", { x: LEFT - 6, y: y(value) + 4, "text-anchor": "end" }, this.format(value)),
      ]),
      clock(now - windowMs, "start"),
      clock(now, "end"),
      ...latest.flatMap((value, i) => [
        svg("polyline", {
          class: `series-${i}`,
          points: this.#samples.map(({ atMs, values }) => `${x(atMs)},${y(values[i])}`).join(" "),
        }),
        svg("circle", { class: `series-${i}`, cx: WIDTH, cy: y(value), r: 3 }), // a line of one sample is invisible
      ]),
    );
  }
}
