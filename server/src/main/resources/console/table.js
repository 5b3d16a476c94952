import { button, div, fill, h, muted } from "./dom.js";
import { count } from "./format.js";

/**
 * @template T
 * @typedef {[title: string, cell: (row: T) => import("./dom.js").Child, className?: string]} Column
 */

/** On a narrow screen, a row is a list of labelled values. @param {string} label @param {HTMLElement} cell */
function labelled(label, cell) {
  if (label) cell.dataset.label = label;
  return cell;
}

/**
 * A table that shows one page of its rows.
 * @template T
 */
export class Table {
  element = h("div");
  /** Says why rows may be missing, if they may. The table then does not claim to be empty. */
  caveat = () => "";
  /** @type {T[]} */
  #rows = [];
  #page = 0;
  #shown = "";

  /** @param {Column<T>[]} columns @param {string} empty shown instead of a table without rows */
  constructor(columns, empty, pageSize = 50) {
    this.columns = columns;
    this.empty = empty;
    this.pageSize = pageSize;
  }

  get visible() {
    return this.#rows.slice(this.#page * this.pageSize, (this.#page + 1) * this.pageSize);
  }

  /** Leaves the page alone if it is unchanged, which keeps the user's selection and focus. @param {T[]} rows */
  show(rows, page = this.#page) {
    this.#rows = rows;
    const pages = Math.ceil(rows.length / this.pageSize);
    this.#page = Math.max(0, Math.min(page, pages - 1));
    const caveat = this.caveat();
    const shown = JSON.stringify([this.visible, rows.length, this.#page, this.empty, caveat]);
    if (shown !== this.#shown) {
      this.#shown = shown;
      const note = caveat !== "" && h("p", { className: "notice muted caveat" }, caveat);
      fill(this.element, note, rows.length ? this.#table() : !note && h("p", { className: "empty" }, this.empty));
      if (pages > 1) this.element.append(this.#pager(pages));
    }
    return this.element;
  }

  #table() {
    const head = this.columns.map(([title, , className = ""]) => h("th", { className }, title));
    const body = this.visible.map((row) =>
      h("tr", {}, ...this.columns.map(([title, cell, className = ""]) => labelled(title, h("td", { className }, cell(row))))),
    );
    return h("table", {}, h("thead", {}, h("tr", {}, ...head)), h("tbody", {}, ...body));
  }

  /** @param {number} pages */
  #pager(pages) {
    const first = this.#page * this.pageSize;
    /** @param {string} text @param {number} page */
    const turn = (text, page) =>
      Object.assign(button(text, () => this.show(this.#rows, page)), { disabled: page < 0 || page >= pages });
    return div(
      "row pager",
      muted(`${count(first + 1)}–${count(first + this.visible.length)} of ${count(this.#rows.length)}`),
      turn("Previous", this.#page - 1),
      turn("Next", this.#page + 1),
    );
  }
}
