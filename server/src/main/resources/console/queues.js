// The pages of share groups.
import { get } from "./api.js";
import { Chart } from "./chart.js";
import { button, card, div, fill, h, href, link, muted, stat } from "./dom.js";
import { compact, count, duration, known, total } from "./format.js";
import { showGroupList } from "./group-list.js";
import { redrive } from "./redrive.js";
import { Table } from "./table.js";

/** @import {Page} from "./page.js" */
/** @typedef {{topic: string, partition: number, start_offset: number, depth?: number, oldest_age_ms?: number, locked: number, waiting: number, redelivered: number, dead_lettered: number, dropped: number, lost: number}} QueuePartition */
/** @typedef {{partitions: QueuePartition[], dead_letter_topic?: string}} Queue */
/** @typedef {{depth?: number, oldestMs?: number, locked?: number, deadLettered?: number}} Summary */

/** @param {Queue} queue @param {"depth" | "locked" | "dead_lettered" | "dropped" | "lost"} counter */
const sum = ({ partitions }, counter) => total(partitions.map((partition) => partition[counter]));

/** @param {Queue} queue @returns {Summary} */
const summarize = (queue) => ({
  depth: sum(queue, "depth"),
  oldestMs: queue.partitions.reduce((oldest, partition) => Math.max(oldest, partition.oldest_age_ms ?? 0), 0),
  locked: sum(queue, "locked"),
  deadLettered: sum(queue, "dead_lettered"),
});

/** @param {number | undefined} depth @param {number | undefined} ageMs */
const age = (depth, ageMs) => (depth === 0 ? "none" : ageMs ? duration(ageMs) : depth ? "not due yet" : "unknown");

/** @param {Page} page */
export function showQueues(page) {
  /** @type {import("./table.js").Column<Summary & {group: string}>[]} */
  const columns = [
    ["Depth", (row) => known(row.depth), "number"],
    ["Oldest record", (row) => age(row.depth, row.oldestMs), "number"],
    ["In progress", (row) => known(row.locked), "number"],
    ["Dead-lettered", (row) => known(row.deadLettered), "number"],
  ];
  const empty = "There are no queues yet. A queue is a share group, and appears when a worker first receives from a topic.";
  showGroupList(page, { title: "Queues", section: "queues", route: "share-groups", empty, columns, summarize });
}

/** @param {Page} page @param {string} name */
export function showQueue(page, name) {
  let deadLetterTopic = "";
  const stats = div("stats");
  const deadLetters = div("stack");
  let shown = "";
  const chart = new Chart(["Records"], compact);
  /** @type {Table<QueuePartition>} */
  const partitions = new Table(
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
    "The queue has read no partition yet.",
  );
  page.start(name, button("Redrive dead letters", () => redrive(name, deadLetterTopic)));
  page.add(stats, div("columns", card("Depth", chart.element), card("Failed records", deadLetters)), card("Partitions", partitions.element));
  page.poll(async () => {
    /** @type {Queue} */
    const queue = await get(["share-groups", name]);
    const { depth, oldestMs, locked, deadLettered } = summarize(queue);
    deadLetterTopic = queue.dead_letter_topic ?? "";
    fill(
      stats,
      stat("Depth, records", known(depth)),
      stat("Oldest record", age(depth, oldestMs)),
      stat("In progress", known(locked)),
      stat("Dead-lettered", known(deadLettered), deadLettered ? "warn" : ""),
    );
    const failures = JSON.stringify([queue.dead_letter_topic, sum(queue, "dropped"), sum(queue, "lost")]);
    if (failures !== shown) fill(deadLetters, ...describeFailures(queue));
    shown = failures;
    if (depth !== undefined) chart.add([depth]);
    partitions.show(queue.partitions);
  });
}

/** @param {Queue} queue */
function describeFailures(queue) {
  const topic = queue.dead_letter_topic;
  const [dropped, lost] = [sum(queue, "dropped"), sum(queue, "lost")];
  return [
    topic === undefined && muted("Seeing the dead-letter topic needs DescribeConfigs on the group."),
    topic === "" && div("notice warn", "Failed records are dropped. To keep them, set the group's errors.deadletterqueue.topic.name."),
    !!topic && div("", "Failed records go to ", h("a", { href: href("topics", topic, "records") }, topic), ". Their headers say why they failed."),
    !!dropped && div("bad", `Dropped for lack of a dead-letter topic: ${count(dropped)}`),
    !!lost && div("bad", `Deleted by retention before they were processed: ${count(lost)}`),
  ];
}
