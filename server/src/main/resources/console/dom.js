// Builds elements. A string always becomes a text node, never markup.

/** @typedef {Node | string | number | false | null | undefined} Child */
/** @typedef {"good" | "warn" | "bad" | "muted"} Tone */
/** @typedef {string | ((result: any) => string)} Done confirms an action; a function is given the action's result */

const CONFIRMATION_MS = 15_000;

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

/** @param {"topics" | "groups" | "queues"} section @param {string} name */
export const href = (section, name, tab = "") => `#/${section}/${encodeURIComponent(name)}${tab && `/${tab}`}`;

/** @param {"topics" | "groups" | "queues"} section @param {string} name */
export const link = (section, name) => h("a", { href: href(section, name) }, name);

/** An error message that is hidden while there is none. */
export class Alert {
  element = h("p", { className: "notice bad", role: "alert", hidden: true });

  /** @param {unknown} error null to hide it @param {Tone} tone */
  show(error, tone = "bad") {
    this.element.className = `notice ${tone}`;
    this.element.hidden = !error;
    // Setting the same text would end a selection, and a screen reader would repeat it.
    const text = error instanceof Error ? error.message : String(error ?? "");
    if (text !== this.element.textContent) this.element.textContent = text;
  }
}

/**
 * Shows how an action ended, on whichever page is open. A failure stays until it is dismissed.
 * @param {string} text @param {"good" | "bad"} tone
 */
export function announce(text, tone = "good") {
  const notice = h("p", { className: `notice ${tone}`, role: tone === "bad" ? "alert" : "status" }, h("span", {}, text));
  notice.append(button("Dismiss", () => notice.remove(), "link"));
  document.querySelector("#outcomes .good")?.remove();
  document.querySelector("#outcomes")?.append(notice);
  if (tone === "good") setTimeout(() => notice.remove(), CONFIRMATION_MS);
}

/**
 * Opens a modal form. It stays open if `submit` throws or returns false; otherwise the page shows `done`.
 * If the form is closed before `submit` throws, the page shows the error.
 * @param {string} title
 * @param {Child[]} content
 * @param {{label: string, className?: string, submit: (submitter: HTMLElement | null) => Promise<unknown>, done?: Done}} [action]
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
      const result = await action?.submit(event.submitter);
      if (result !== false) {
        modal.close();
        if (action?.done) announce(typeof action.done === "string" ? action.done : action.done(result));
      }
    } catch (error) {
      alert.show(error);
      if (!modal.open || !modal.isConnected) announce(`${title}: ${alert.element.textContent}`, "bad");
    }
    confirm.disabled = false;
  };
  document.querySelector("main")?.append(modal);
  modal.showModal();
  return confirm;
}

/**
 * Opens a form that applies a plan only after showing it. Any edit discards the plan.
 * @template Plan
 * @param {string} title
 * @param {Child[]} content
 * @param {{preview: () => Promise<Plan>, show: (plan: Plan | undefined) => void, apply: (plan: Plan) => Promise<unknown>, done?: Done}} steps
 */
export function previewDialog(title, content, steps) {
  /** @type {Plan | undefined} */
  let plan;
  let edits = 0;
  // A button of its own, so that a double click or a repeated Enter only previews.
  const apply = h("button", { className: "primary" }, "Apply");
  /** @param {Plan | undefined} next */
  function show(next) {
    plan = next;
    apply.disabled = plan === undefined;
    steps.show(plan);
  }
  const preview = dialog(title, content, {
    label: "Preview",
    className: "",
    done: steps.done,
    async submit(submitter) {
      apply.disabled = true;
      if (submitter === apply && plan !== undefined) return steps.apply(plan).finally(() => show(plan));
      const editsBefore = edits;
      const next = await steps.preview();
      if (edits === editsBefore) show(next);
      return false;
    },
  });
  preview.after(apply);
  preview.form?.addEventListener("input", () => (edits++, show(undefined)));
  show(undefined);
}

/**
 * Opens a form that deletes something once its name is typed.
 * @param {string} kind @param {string} name @param {string} loss what is deleted with it @param {() => Promise<unknown>} remove
 */
export function confirmByName(kind, name, loss, remove) {
  confirmLoss("Delete", kind, name, ["This deletes ", h("b", {}, name), ` and ${loss}. This cannot be undone.`], remove, `Deleted ${kind} ${name}.`);
}

/**
 * Opens a form that runs a destructive action once its target's name is typed.
 * @param {string} verb @param {string} kind @param {string} name @param {Child[]} warning @param {() => Promise<unknown>} remove
 * @param {Done} [done]
 */
export function confirmLoss(verb, kind, name, warning, remove, done) {
  const typed = h("input", { autocomplete: "off", autocapitalize: "off" });
  dialog(`${verb} ${kind}`, [h("p", {}, ...warning), field(`Type the ${kind}'s name to confirm`, typed)], {
    label: verb,
    className: "danger",
    done,
    async submit() {
      if (typed.value !== name) throw new Error("The name does not match; nothing was deleted.");
      return remove();
    },
  });
}
