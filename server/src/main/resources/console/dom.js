// Builds elements. A string always becomes a text node, never markup.

/** @typedef {Node | string | number | false | null | undefined} Child */
/** @typedef {"good" | "warn" | "bad" | "muted"} Tone */

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} tag
 * @param {NoInfer<Partial<HTMLElementTagNameMap[K]>>} properties
 * @param {Child[]} children
 * @returns {HTMLElementTagNameMap[K]}
 */
export function h(tag, properties = {}, ...children) {
  return fill(Object.assign(document.createElement(tag), properties), ...children);
}

/**
 * Replaces an element's children.
 * @template {Element} E
 * @param {E} element
 * @param {Child[]} children
 */
export function fill(element, ...children) {
  element.replaceChildren(
    ...children
      .filter((child) => child !== false && child !== null && child !== undefined)
      .map((child) => (child instanceof Node ? child : String(child))),
  );
  return element;
}

/** @param {string} className @param {Child[]} children */
export const div = (className, ...children) => h("div", { className }, ...children);

/** @param {Tone} tone @param {string} text */
export const badge = (tone, text) => h("span", { className: `badge ${tone}` }, text);

/** @param {Child} text */
export const muted = (text) => h("span", { className: "muted" }, text);

/** @param {string} title @param {Child[]} children */
export const card = (title, ...children) =>
  h("section", { className: "card" }, title !== "" && h("h2", {}, title), ...children);

/** @param {string} label @param {Child} value @param {Tone | ""} tone */
export const stat = (label, value, tone = "") => div("card", muted(label), h("strong", { className: tone }, value));

/** @param {string} label @param {HTMLElement} control */
export function field(label, control) {
  control.ariaLabel = label;
  return h("label", {}, label, control);
}

/** @param {string} text @param {() => unknown} onclick */
export const button = (text, onclick, className = "") => h("button", { type: "button", className, onclick }, text);

/** @param {Record<string, string>} labels by value */
export const select = (labels) =>
  h("select", {}, ...Object.entries(labels).map(([value, label]) => h("option", { value }, label)));

/** @param {"topics" | "groups"} section @param {string} name */
export const href = (section, name, tab = "") => `#/${section}/${encodeURIComponent(name)}${tab && `/${tab}`}`;

/** @param {"topics" | "groups"} section @param {string} name */
export const link = (section, name) => h("a", { href: href(section, name) }, name);

/** An error message that is hidden while there is none. */
export class Alert {
  element = h("p", { className: "notice bad", role: "alert", hidden: true });

  /** @param {unknown} error null to hide it */
  show(error) {
    this.element.hidden = !error;
    this.element.textContent = error instanceof Error ? error.message : String(error ?? "");
  }
}

/**
 * Opens a modal form. It stays open if `submit` throws or returns false.
 * @param {string} title
 * @param {Child[]} content
 * @param {{label: string, className?: string, submit: (submitter: HTMLElement | null) => Promise<unknown>}} [action]
 * @returns the submit button
 */
export function dialog(title, content, action) {
  const alert = new Alert();
  const confirm = h("button", { className: action?.className ?? "primary", hidden: !action }, action?.label);
  const close = button("Close", () => modal.close());
  const form = h("form", { className: "stack" }, h("h2", {}, title), ...content, alert.element);
  form.append(div("row pager", close, confirm));
  const modal = h("dialog", { ariaLabel: title, onclose: () => modal.remove() }, form);
  form.onsubmit = async (event) => {
    event.preventDefault();
    alert.show(null);
    confirm.disabled = true;
    try {
      if ((await action?.submit(event.submitter)) !== false) modal.close();
    } catch (error) {
      alert.show(error);
    }
    confirm.disabled = false;
  };
  document.querySelector("main")?.append(modal);
  modal.showModal();
  return confirm;
}
