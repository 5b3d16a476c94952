// The page of the key-value store.
import { get } from "./api.js";
import { Alert, button, card, div, fill, h, muted, stat } from "./dom.js";
import { bytes, count, time } from "./format.js";
import { deleteKey, editKey } from "./key-dialogs.js";
import { preview } from "./payload.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

/** @import {Page} from "./page.js" */
/** @typedef {{key: string, value: string, create_revision: number, mod_revision: number, lease: number, lock: boolean}} Entry */
/** @typedef {{key: string, principal: string, host: string, client_id: string, acquired_time_ms: number}} Holder */
/** @typedef {{name: string, first: Entry, holder?: Holder, waiting: number}} Lock */

const FULL = 0.8;
const PAGE_KEYS = 50;

/** Quotes show the spaces at its ends. @param {string} key */
const keyText = (key) => h("code", { className: "spaces" }, key === key.trim() ? key : `"${key}"`);

/** @param {Page} page */
export function showKeys(page) {
  /** For each page up to the current one, the key that it starts after. */
  let starts = [""];
  let lastKey = "";
  /** @type {Table<Entry>} */
  const keys = new Table(
    [
      ["Key", (entry) => keyText(entry.key), "key"],
      ["Value", (entry) => preview(entry.value, "auto"), "wide"],
      ["Revision", (entry) => entry.mod_revision, "number"],
      ["Expires", (entry) => (entry.lease ? "with its lease" : muted("never")), "nowrap"],
      ["", (entry) => div("row pager", button("Edit", () => editKey(page, entry), "link"), button("Delete", () => deleteKey(page, entry), "link")), "actions"],
    ],
    "No keys.",
    PAGE_KEYS,
  );
  /** @param {string[]} wanted */
  function turn(wanted) {
    starts = wanted;
    previous.disabled = next.disabled = true;
    page.refresh();
  }
  const prefix = h("input", { type: "search", placeholder: "Filter by prefix", oninput: () => turn([""]) });
  const previous = button("Previous", () => turn(starts.slice(0, -1)));
  const next = button("Next", () => turn([...starts, lastKey]));
  const position = muted("");
  const pager = Object.assign(div("row pager", position, previous, next), { hidden: true });
  const locks = lockTable();
  keys.caveat = locks.caveat = () => missingAcls("KEY");
  page.start("Keys and locks", prefix, button("Create key", () => editKey(page), "primary"));
  page.add(storeSize(page), card("Locks and elections", locks.element), card("Keys", keys.element, pager));
  page.poll(async () => {
    const wanted = starts;
    const entries = await listKeys(prefix.value, wanted.at(-1) ?? "");
    if (wanted !== starts) return;
    if (!entries.length && starts.length > 1) return turn(starts.slice(0, -1));
    keys.show(entries.slice(0, PAGE_KEYS));
    lastKey = keys.visible.at(-1)?.key ?? "";
    position.textContent = `Page ${count(starts.length)}`;
    [previous.disabled, next.disabled] = [starts.length === 1, entries.length <= PAGE_KEYS];
    pager.hidden = previous.disabled && next.disabled;
    locks.show(await listLocks(prefix.value));
  });
}

/** A page of keys and at least one more, unless the keys end first. @param {string} prefix @param {string} start_after */
async function listKeys(prefix, start_after) {
  /** @type {Entry[]} */
  const keys = [];
  // Locks and large values can leave the first response short.
  for (let [more, limit] = [true, PAGE_KEYS + 1]; more && keys.length <= PAGE_KEYS; limit = 1000) {
    /** @type {{entries: Entry[], more: boolean}} */
    const listing = await get(["kv", "entries"], { prefix, start_after, limit: String(limit), encoding: "base64" });
    keys.push(...listing.entries.filter((entry) => !entry.lock));
    start_after = listing.entries.at(-1)?.key ?? "";
    more = listing.more;
  }
  return keys;
}

/** @returns {Table<Lock>} */
const lockTable = () =>
  new Table(
    [
      ["Name", (lock) => keyText(lock.name), "key"],
      ["Holder", ({ holder }) => identity(holder)],
      ["Held since", ({ holder }) => (holder?.acquired_time_ms ? time(holder.acquired_time_ms) : muted("unknown")), "nowrap"],
      ["Value", ({ first }) => (first.value ? preview(first.value, "auto") : muted("none"))],
      ["Fencing token", ({ first }) => first.create_revision, "number"],
      ["Waiting", (lock) => count(lock.waiting), "number"],
    ],
    "No lock is held.",
    10,
  );

/** @param {Holder} [holder] */
function identity(holder) {
  const user = holder?.principal.replace(/^User:/, "").replace(/^anonymous$/i, "");
  const client = [user, holder?.host].filter(Boolean).join(" at ");
  return div("", client || muted("unknown"), Boolean(holder?.client_id) && muted(` (${holder?.client_id})`));
}

/** All locks with the prefix, at one revision. @param {string} prefix */
async function listLocks(prefix) {
  /** @type {Entry[]} */
  const places = [];
  /** @type {Map<string, Holder>} */
  const holders = new Map();
  const query = { prefix, locks_only: "true", start_after: "", revision: "0", encoding: "base64" };
  for (let more = true; more; ) {
    /** @type {{entries: Entry[], holders: Holder[], revision: number, more: boolean}} */
    const listing = await get(["kv", "entries"], query);
    places.push(...listing.entries);
    listing.holders.forEach((holder) => holders.set(holder.key, holder));
    query.start_after = places.at(-1)?.key ?? "";
    query.revision = String(listing.revision);
    more = listing.more;
  }
  // A prefix that reaches into the tokens could show a waiter as the holder.
  return locksOf(places, holders).filter((lock) => prefix.length <= lock.name.length + 1);
}

/** A lock's queue is the keys NAME/REVISION, of which the first holds it. @param {Entry[]} entries ordered by key @param {Map<string, Holder>} holders */
function locksOf(entries, holders) {
  /** @type {Map<string, Lock>} */
  const locks = new Map();
  for (const entry of entries.filter(({ lock }) => lock)) {
    const name = entry.key.slice(0, entry.key.lastIndexOf("/"));
    const held = locks.get(name);
    if (held) held.waiting++;
    else locks.set(name, { name, first: entry, holder: holders.get(entry.key), waiting: 0 });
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
      stat("Keys, including locks", count(store.keys)),
      stat("Leases", count(store.leases)),
      stat(`Used, of ${bytes(store.limit_bytes)}`, bytes(store.used_bytes), store.used_bytes > FULL * store.limit_bytes ? "warn" : ""),
      stat("Revision", count(store.revision)),
    );
  }, alert);
  return div("stack", alert.element, stats);
}
