// The page of a share group, and the parts that a queue's page shares with it.
import { get } from "./api.js";
import { Chart } from "./chart.js";
import { button, card, div, fill, h, href, link, muted, stat } from "./dom.js";
import { compact, count, duration, known, total } from "./format.js";
import { redrive } from "./redrive.js";
import { Table } from "./table.js";

/** @typedef {"locked" | "waiting" | "redelivered" | "dead_lettering" | "dead_lettered" | "dropped" | "lost" | "purged" | "skipped"} Counter */
/** @typedef {{topic: string, partition: number, start_offset: number, end_offset?: number, full: boolean, depth?: number, oldest_age_ms?: number} & Record<Counter, number>} SharePartition */
/** @typedef {{partitions: SharePartition[], warnings: string[], dead_letter_topic?: string, filter?: string}} ShareGroup */
/** @typedef {{depth?: number, oldest_age_ms?: number, locked: number, waiting: number, dead_letters?: number, warnings: string[]}} Summary */

/** @type {[Counter, string, import("./dom.js").Tone][]} */
const OUTCOMES = [
  ["dead_lettering", "Waiting to be dead-lettered", "warn"],
  ["dropped", "Dropped for lack of a dead-letter topic", "bad"],
  ["lost", "Deleted from the topic before they were processed", "bad"],
  ["purged", "Purged", "muted"],
];

/** @param {SharePartition[]} partitions @param {Counter} counter */
export const sum = (partitions, counter) => partitions.reduce((all, partition) => all + partition[counter], 0);

/** Unlike a queue's, its dead letters include those that were redriven. @param {ShareGroup} group @returns {Summary} */
export const summarize = ({ partitions, warnings }) => ({
  depth: total(partitions.map(({ depth }) => depth)),
  oldest_age_ms: partitions.reduce((oldest, partition) => Math.max(oldest, partition.oldest_age_ms ?? 0), 0),
  locked: sum(partitions, "locked"),
  waiting: sum(partitions, "waiting"),
  dead_letters: sum(partitions, "dead_lettered"),
  warnings,
});

/** @param {number | undefined} depth @param {number | undefined} ageMs */
export const age = (depth, ageMs) => (depth === 0 ? "none" : ageMs ? duration(ageMs) : depth ? "not due yet" : "unknown");

/** A share group's warnings, counts and partitions. */
export class Progress {
  #warnings = div("stack");
  #stats = div("stats");
  #failures = div("stack");
  #chart = new Chart(["Records"], compact);
  #shown = "";
  /** @type {Table<SharePartition>} */
  #table = new Table(
    [
      ["Topic", (row) => link("topics", row.topic)],
      ["Partition", (row) => row.partition, "number"],
      ["Start offset", (row) => row.start_offset, "number"],
      ["Depth", (row) => known(row.depth), "number"],
      ["Oldest record", (row) => age(row.depth, row.oldest_age_ms), "number"],
      ["In progress", (row) => count(row.locked), "number"],
      ["Delayed", (row) => count(row.waiting), "number"],
      ["Redelivered", (row) => count(row.redelivered), "number"],
      ["Dead-lettered", (row) => count(row.dead_lettered), "number"],
    ],
    "The group has read no partition yet.",
  );
  totals = div("stack", this.#warnings, this.#stats, div("columns", card("Depth", this.#chart.element), card("Failed and removed records", this.#failures)));
  partitions = card("Partitions", this.#table.element);

  /** @param {string} deadLettersLabel */
  constructor(deadLettersLabel) {
    this.deadLettersLabel = deadLettersLabel;
  }

  /** @param {Summary} summary @param {SharePartition[]} partitions @param {string | undefined} deadLetterTopic */
  show(summary, partitions, deadLetterTopic) {
    fill(
      this.#stats,
      stat("Depth, records", known(summary.depth)),
      stat("Oldest record", age(summary.depth, summary.oldest_age_ms)),
      stat("In progress", count(summary.locked)),
      stat("Delayed", count(summary.waiting)),
      stat(this.deadLettersLabel, known(summary.dead_letters), summary.dead_letters ? "warn" : ""),
    );
    const counts = OUTCOMES.map(([counter]) => sum(partitions, counter));
    const shown = JSON.stringify([summary.warnings, deadLetterTopic, counts]);
    if (shown !== this.#shown) {
      this.#shown = shown;
      fill(this.#warnings, ...summary.warnings.map((warning) => div("notice warn", h("b", {}, "Warning: "), warning)));
      fill(this.#failures, destination(deadLetterTopic), ...OUTCOMES.map(([, label, tone], i) => counts[i] > 0 && div(tone, `${label}: ${count(counts[i])}`)));
    }
    if (summary.depth !== undefined) this.#chart.add([summary.depth]);
    this.#table.show(partitions);
  }
}

/** @param {string | undefined} topic */
function destination(topic) {
  if (topic === undefined) return muted("Seeing the dead-letter topic needs DescribeConfigs on the group.");
  if (topic === "") return div("notice warn", "Failed records are dropped, unless their topic is retained for the group. To dead-letter them, set the group's errors.deadletterqueue.topic.name.");
  return div("", "Failed records go to ", h("a", { href: href("topics", topic, "records") }, topic), ".");
}

/** Returns the function that loads the page. @param {import("./page.js").Page} page @param {string} name @param {HTMLElement} actions */
export function showShareGroup(page, name, actions) {
  let deadLetterTopic = "";
  const progress = new Progress("Dead-lettered");
  const filter = h("pre");
  const skipped = div("");
  let shownFilter = "";
  const filterCard = card("Filter", div("stack", filter, skipped));
  filterCard.hidden = true;
  fill(actions, button("Redrive dead letters", () => redrive(name, deadLetterTopic)));
  page.add(filterCard, progress.totals, progress.partitions);
  return async () => {
    /** @type {ShareGroup} */
    const group = await get(["share-groups", name]);
    deadLetterTopic = group.dead_letter_topic ?? "";
    const skippedCount = sum(group.partitions, "skipped");
    filterCard.hidden = !group.filter && skippedCount === 0;
    // Replacing the text would clear a selection.
    if (shownFilter !== (group.filter ?? "")) filter.textContent = shownFilter = group.filter ?? "";
    fill(skipped, `Skipped records: ${count(skippedCount)}`);
    progress.show(summarize(group), group.partitions, group.dead_letter_topic);
  };
}
