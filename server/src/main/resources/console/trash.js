// Shows what the trash has, and the commands that restore it.
import { ApiError, get, isDenial } from "./api.js";
import { Alert, card, div, fill, h, muted } from "./dom.js";
import { count, time } from "./format.js";
import { isLoggedIn } from "./login.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

/** @import {Cluster, ListedTopic} from "./api.js" */
/** @import {Page} from "./page.js" */
/** @typedef {{topic: string, topic_id: string, queue: boolean, cause: string, removed_ms: number, expires_ms: number, offsets: number, evicted_offsets: number}} Removal */
/** @typedef {Removal & {command: string, nameTaken: boolean}} Row */
/** @typedef {{rows: Row[], gaps: string[]}} Listing */

/** Every broker lists its trash for this. */
const POLL_MS = 5000;

/** Leaves room for a suffix within the 249 characters of a topic's name. */
const STEM_LENGTH_MAX = 230;

/** For a POSIX shell. @param {string} word */
const quote = (word) => (/^[\w.:=/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** @param {unknown} error @param {string} reason */
const failedWith = (error, reason) => error instanceof ApiError && error.reason === reason;

/** @param {Removal} removal */
const isDeletion = ({ cause }) => cause === "topic-deletion";

/** Each value follows an equals sign, because a name can start with a dash. @param {Removal} removal @param {string} server @param {Set<string>} taken */
function restoreCommand({ topic, topic_id: id, cause }, server, taken) {
  let name = topic;
  // Only a deletion's records get the old name, so that no command blocks another.
  for (let n = 1; taken.has(name) || (name === topic && cause !== "topic-deletion"); n++) name = `${topic.slice(0, STEM_LENGTH_MAX)}-restored${n > 1 ? `-${n}` : ""}`;
  const words = [`--bootstrap-server=${server}`, `--restore=${topic}`, `--topic-id=${id}`, `--cause=${cause}`];
  if (name !== topic) words.push(`--as=${name}`);
  if (isSecure()) words.push("--command-config=client.properties");
  return `flotilla trash ${words.map(quote).join(" ")}`;
}

const isSecure = () => location.protocol === "https:" || isLoggedIn();

/** The newest first. @param {(removal: Removal) => boolean} wanted @param {Record<string, string>} [query] @returns {Promise<Listing>} */
async function list(wanted, query) {
  /** @type {{removals: Removal[], gaps: string[]}} */
  const { removals, gaps } = await get(["trash"], query).catch((error) => {
    if (failedWith(error, "UNSUPPORTED_VERSION")) return { removals: [], gaps: [] }; // such a cluster has no trash
    throw error;
  });
  // Routine purges, such as those of Kafka Streams, leave entries without records.
  const found = removals.filter((removal) => wanted(removal) && (removal.offsets || isDeletion(removal)));
  if (!found.length) return { rows: [], gaps };
  /** @type {[Cluster, {topics: ListedTopic[]}]} */
  const [{ brokers }, { topics }] = await Promise.all([get(["cluster"]), get(["topics"])]);
  const server = brokers.find(({ fenced, endpoint }) => !fenced && endpoint)?.endpoint ?? "HOST:PORT";
  const taken = new Set(topics.map(({ name }) => name));
  const rows = found.map((removal) => ({ ...removal, command: restoreCommand(removal, server, taken), nameTaken: taken.has(removal.topic) }));
  return { rows: rows.sort((a, b) => b.removed_ms - a.removed_ms), gaps };
}

/** A click selects all of it. @param {Row} row */
function command(row) {
  if (row.evicted_offsets && !row.offsets) return muted("The trash had no room for these records.");
  return h("code", { className: "command" }, ...row.command.split(/( )/).map((word) => (word === " " ? word : h("span", {}, word))));
}

/** @param {Row[]} rows */
function advice(rows) {
  return [
    "A command puts the records in a new topic, without the offsets of groups.",
    isSecure() && "Replace client.properties with the config file of a user who may restore.",
    rows.some(({ queue }) => queue) && "To make a restored topic a queue again, adopt it with “Create queue”; its finished jobs then run again.",
  ].filter(Boolean).join(" ");
}

/** A card that is hidden while the trash is known to be empty. */
class TrashCard {
  alert = new Alert();
  #notes = div("stack");
  /** @type {Table<Row>} */
  #table = new Table(
    [
      ["Topic", (row) => row.topic, "key"],
      ["Cause", (row) => row.cause.replace("-", " "), "nowrap"],
      ["Records", (row) => count(row.offsets) + (row.evicted_offsets ? ` of ${count(row.offsets + row.evicted_offsets)}` : ""), "number"],
      ["Kept until", (row) => time(row.expires_ms), "nowrap"],
      ["Command to restore", command, "wide"],
    ],
    "",
    10,
  );
  element = Object.assign(card("Trash", div("stack", this.alert.element, this.#table.element, this.#notes)), { className: "card trash", hidden: true });

  /** @param {() => Promise<Listing>} load */
  async show(load) {
    const { rows, gaps } = await load().catch((error) => {
      this.element.hidden = false;
      throw error;
    });
    this.#table.caveat = () => missingAcls("TOPIC");
    this.#table.show(rows).hidden = !rows.length;
    fill(this.#notes, rows.length > 0 && muted(advice(rows)), ...gaps.map((gap) => div("notice warn", gap)));
    this.element.hidden = !rows.length && !gaps.length;
    return { rows, gaps };
  }
}

/** @param {Page} page @param {(removal: Removal) => boolean} wanted */
export function showTrash(page, wanted = () => true) {
  const trash = new TrashCard();
  page.add(trash.element);
  page.poll(() => trash.show(() => list(wanted)), trash.alert, POLL_MS);
}

/**
 * Shows the trash instead of the rest of the page while its topic or queue does not exist.
 * @param {Page} page @param {"topic" | "queue"} kind @param {string} name
 */
export function leadToTrash(page, kind, name) {
  const verdict = h("p", { className: "notice warn" });
  const trash = new TrashCard();
  page.add(div("stack missing", verdict, trash.element));
  /** @param {string} section @param {string} reason */
  const lacks = (section, reason) => get([section, name]).then(() => false, (error) => failedWith(error, reason) || Promise.reject(error));
  const load = () => (kind === "topic" ? list(() => true, { topic: name }) : list(({ topic, queue }) => queue && [name, `${name}.dlq`].includes(topic)));
  let denied = false;
  async function explain() {
    let listing;
    try {
      if (!denied) listing = await trash.show(load).then((shown) => (trash.alert.show(null), shown));
    } catch (error) {
      denied = isDenial(error); // each denial is audited
      trash.alert.show(error, denied ? "muted" : "bad");
    }
    if (listing?.rows.some(isDeletion)) return `${kind === "topic" ? "Topic" : "Queue"} ${name} was deleted.`;
    const empty = listing && !listing.rows.length && !listing.gaps.length;
    return `There is no ${kind === "topic" ? kind : "queue or share group"} ${name}${empty ? ", and the trash has none of its records" : ""}.`;
  }
  page.poll(
    async () => {
      const gone = (kind === "topic" || (await lacks("share-groups", "GROUP_ID_NOT_FOUND"))) && (await lacks("topics", "UNKNOWN_TOPIC_OR_PARTITION"));
      if (gone) fill(verdict, await explain());
      page.element.classList.toggle("gone", gone);
    },
    new Alert(), // the page's other polls show the same failure
    POLL_MS,
  );
}

/** The deleted topics whose restore under their own name a new topic would block. @param {string} name */
export async function deletedNamesakes(name) {
  // If the trash cannot be listed, the creation goes on: it loses nothing, and it reports an invalid name itself.
  const { rows } = await list(isDeletion, { topic: name }).catch(() => ({ rows: /** @type {Row[]} */ ([]) }));
  return rows.filter((row) => row.offsets && !row.nameTaken).map((row) => div("", muted(`Kept until ${time(row.expires_ms)}`), command(row)));
}
