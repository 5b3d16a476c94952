// The page of the key-value store.
import { get, request, url } from "./api.js";
import { Alert, button, card, dialog, div, field, fill, h, muted, stat } from "./dom.js";
import { bytes, count } from "./format.js";
import { payload, preview, toBytes } from "./payload.js";
import { printable } from "./protobuf.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

/** @import {Page} from "./page.js" */
/** @typedef {{key: string, value: string, create_revision: number, mod_revision: number, lease: number, lock: boolean}} Entry */
/** @typedef {{name: string, holder: Entry, waiting: number}} Lock */

const FULL = 0.8;

/** @param {Page} page */
export function showKeys(page) {
  let startAfter = "";
  /** @type {Entry[]} */
  let entries = [];
  /** @type {Table<Entry>} */
  const keys = new Table(
    [
      ["Key", (entry) => h("code", {}, entry.key), "key"],
      ["Value", (entry) => preview(entry.value, "auto"), "wide"],
      ["Revision", (entry) => entry.mod_revision, "number"],
      ["Expires", (entry) => (entry.lease ? "with its lease" : muted("never")), "nowrap"],
      ["", (entry) => div("row pager", button("Edit", () => edit(page, entry), "link"), button("Delete", () => remove(page, entry), "link")), "actions"],
    ],
    "No keys.",
    25,
  );
  /** @type {Table<Lock>} */
  const locks = new Table(
    [
      ["Name", (lock) => h("code", {}, lock.name)],
      ["Holder's value", (lock) => preview(lock.holder.value, "auto")],
      ["Fencing token", (lock) => lock.holder.create_revision, "number"],
      ["Waiting", (lock) => count(lock.waiting), "number"],
    ],
    "No lock is held.",
    10,
  );
  keys.caveat = locks.caveat = () => missingAcls("KEY");
  /** @param {string} key */
  const listAfter = (key) => ((startAfter = key), page.refresh());
  const prefix = h("input", { type: "search", placeholder: "Filter by prefix", oninput: () => listAfter("") });
  const first = button("Back to the first keys", () => listAfter(""));
  const next = button("Load the following keys", () => listAfter(entries.at(-1)?.key ?? ""));
  first.hidden = next.hidden = true;
  page.start("Keys and locks", prefix, button("Create key", () => edit(page), "primary"));
  page.add(storeSize(page), card("Locks and elections", locks.element), card("Keys", keys.element, div("row pager", first, next)));
  page.poll(async () => {
    /** @type {{entries: Entry[], more: boolean}} */
    const listing = await get(["kv", "entries"], { prefix: prefix.value, start_after: startAfter, encoding: "base64" });
    entries = listing.entries;
    [first.hidden, next.hidden] = [!startAfter, !listing.more];
    keys.show(entries.filter((entry) => !entry.lock));
    locks.show(await listLocks(prefix.value));
  });
}

/** All locks with the prefix, at one revision. @param {string} prefix */
async function listLocks(prefix) {
  /** @type {Entry[]} */
  const places = [];
  const query = { prefix, locks_only: "true", start_after: "", revision: "0", encoding: "base64" };
  for (let more = true; more; ) {
    /** @type {{entries: Entry[], revision: number, more: boolean}} */
    const listing = await get(["kv", "entries"], query);
    places.push(...listing.entries);
    query.start_after = places.at(-1)?.key ?? "";
    query.revision = String(listing.revision);
    more = listing.more;
  }
  // A prefix that reaches into the tokens could show a waiter as the holder.
  return locksOf(places).filter((lock) => prefix.length <= lock.name.length + 1);
}

/** A lock's queue is the keys NAME/REVISION, of which the first holds it. @param {Entry[]} entries ordered by key */
function locksOf(entries) {
  /** @type {Map<string, Lock>} */
  const locks = new Map();
  for (const entry of entries.filter(({ lock }) => lock)) {
    const name = entry.key.slice(0, entry.key.lastIndexOf("/"));
    const held = locks.get(name);
    if (held) held.waiting++;
    else locks.set(name, { name, holder: entry, waiting: 0 });
  }
  return [...locks.values()];
}

/** @param {Page} page */
function storeSize(page) {
  const alert = new Alert();
  const stats = div("stats");
  page.poll(async () => {
    const store = await get(["kv", "store"]);
    fill(
      stats,
      stat("Keys", count(store.keys)),
      stat("Leases", count(store.leases)),
      stat(`Used, of ${bytes(store.limit_bytes)}`, bytes(store.used_bytes), store.used_bytes > FULL * store.limit_bytes ? "warn" : ""),
      stat("Revision", count(store.revision)),
    );
  }, alert);
  return div("stack", alert.element, stats);
}

/** Fails if the key has changed since it was listed. @param {string} key @param {Entry} [entry] */
const ifUnchanged = (key, entry) => url(["kv", "entry"], { key, if_revision: String(entry?.mod_revision ?? 0) });

/** @param {Page} page @param {Entry} [entry] absent for a new key */
function edit(page, entry) {
  const current = printable(toBytes(entry?.value ?? ""));
  // A text area would drop carriage returns, and a put over HTTP would detach the key from its lease.
  if (entry && (current === undefined || current.includes("\r") || entry.lease)) {
    dialog(entry.key, [payload("Value", entry.value, "auto"), muted("The console edits only plain text without a lease.")]);
    return;
  }
  const key = h("input", { required: true, value: entry?.key ?? "", readOnly: !!entry, placeholder: "/config/billing/rate" });
  const value = h("textarea", { rows: 8, value: current });
  dialog(entry ? "Edit key" : "Create key", [field("Key", key), field("Value", value)], {
    label: "Save",
    submit: () => request("PUT", ifUnchanged(key.value, entry), { value: value.value }).then(() => page.refresh()),
  });
}

/** @param {Page} page @param {Entry} entry */
function remove(page, entry) {
  dialog("Delete key", [h("p", {}, "This permanently deletes ", h("b", {}, entry.key), ".")], {
    label: "Delete key",
    className: "danger",
    submit: () => request("DELETE", ifUnchanged(entry.key, entry)).then(() => page.refresh()),
  });
}
