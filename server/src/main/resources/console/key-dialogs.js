// The dialogs that write and delete a key. They change only a version of it that the user has seen.
import { ApiError, get, request, url } from "./api.js";
import { dialog, div, field, fill, h, muted } from "./dom.js";
import { payload, toBytes } from "./payload.js";
import { printable } from "./protobuf.js";

/** @import {Entry} from "./keys.js" */
/** @import {Page} from "./page.js" */

const PRECONDITION_FAILED = 412;
const NOT_EDITABLE = "The console edits only plain text without a lease.";

/**
 * Undefined if a text area would drop its carriage returns, or a put over HTTP would detach the key from its lease.
 * @param {Entry} entry
 */
function editableText({ value, lease }) {
  const text = printable(toBytes(value));
  return lease || text?.includes("\r") ? undefined : text;
}

/**
 * Changes a key unless it differs from the version that the user has seen. Returns whether it has.
 * @param {"PUT" | "DELETE"} method @param {string} key @param {Entry | undefined} seen @param {object} [body]
 */
async function changeIfSame(method, key, seen, body) {
  try {
    await request(method, url(["kv", "entry"], { key, if_revision: String(seen?.mod_revision ?? 0) }), body);
    return true;
  } catch (error) {
    if (error instanceof ApiError && error.status === PRECONDITION_FAILED) return false;
    throw error;
  }
}

/** @param {string} key @returns {Promise<Entry | undefined>} */
const read = (key) =>
  get(["kv", "entry"], { key, encoding: "base64" }).catch((error) => {
    if (!(error instanceof ApiError && error.reason === "RESOURCE_NOT_FOUND")) throw error;
  });

/**
 * The form cannot be sent again until its box is checked, so that a double click does not pass a conflict.
 * @param {HTMLElement} element @param {string} problem @param {Entry | undefined} current @param {string} [consent]
 */
function showConflict(element, problem, current, consent) {
  // The page shows what a closed dialog throws.
  if (!element.closest("dialog[open]")?.isConnected) throw new Error(problem);
  fill(
    element,
    h("p", { className: "notice warn", role: "alert" }, problem),
    current && payload("Current value", current.value, "auto"),
    consent && h("label", { className: "check" }, h("input", { type: "checkbox", required: true }), consent),
  );
}

/** @param {Page} page @param {Entry} [entry] absent for a new key */
export function editKey(page, entry) {
  const text = entry ? editableText(entry) : "";
  if (entry && text === undefined) {
    dialog(entry.key, [payload("Value", entry.value, "auto"), muted(NOT_EDITABLE)]);
    return;
  }
  let seen = entry;
  const conflict = div("stack");
  const key = h("input", { required: true, value: entry?.key ?? "", readOnly: !!entry, placeholder: "/config/billing/rate" });
  key.oninput = () => ((seen = undefined), fill(conflict));
  const value = h("textarea", { rows: 8, value: text });
  dialog(entry ? "Edit key" : "Create key", [field("Key", key), field("Value", value), conflict], {
    label: "Save",
    async submit() {
      const name = key.value;
      if (await changeIfSame("PUT", name, seen, { value: value.value })) return (page.refresh(), name);
      const current = await read(name);
      if (key.value !== name) throw new Error(`Key ${name} already exists, so nothing was saved.`);
      const problem = `${seen ? `Another client has ${current ? "changed" : "deleted"} this key` : "This key already exists"}, so your value was not saved.`;
      if (current && editableText(current) === undefined) {
        showConflict(conflict, `${problem} ${NOT_EDITABLE}`, current);
      } else {
        showConflict(conflict, problem, current, current ? "Replace its current value with yours" : "Create it again");
        seen = current;
      }
      return false;
    },
    done: (name) => `Saved key ${name}.`,
  });
}

/** @param {Page} page @param {Entry} entry */
export function deleteKey(page, entry) {
  const { key } = entry;
  const conflict = div("stack");
  let seen = entry;
  dialog("Delete key", [h("p", {}, "This permanently deletes ", h("b", {}, key), "."), conflict], {
    label: "Delete key",
    className: "danger",
    async submit() {
      const deleted = await changeIfSame("DELETE", key, seen);
      const current = deleted ? undefined : await read(key);
      page.refresh();
      if (!current) return deleted ? `Deleted key ${key}.` : `Key ${key} was already deleted.`;
      seen = current;
      showConflict(conflict, "Another client has changed this key, so it was not deleted.", current, "Delete it anyway");
      return false;
    },
    done: (outcome) => outcome,
  });
}
