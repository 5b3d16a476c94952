// The page of a queue.
import { get } from "./api.js";
import { Decoding } from "./decoding.js";
import { Alert, button, card, fill } from "./dom.js";
import { time } from "./format.js";
import { preview } from "./payload.js";
import { deleteQueue, editQueue, purgeQueue, redriveQueue } from "./queue-dialogs.js";
import { failureReason, publish, showRecord } from "./record.js";
import { Progress } from "./share-group.js";
import { Table } from "./table.js";

/** @import {Page} from "./page.js" */
/** @import {ShareGroup, SharePartition, Summary} from "./share-group.js" */
/** @typedef {Summary & {name: string, partitions: number, configs: Record<string, string>, share_partitions: SharePartition[]}} Queue */

const LETTERS_MAX = 10;

/** Returns the function that loads the page. @param {Page} page @param {string} name @param {HTMLElement} actions */
export function showQueue(page, name, actions) {
  /** @type {Queue | undefined} */
  let latest;
  const outcome = new Alert();
  /** @param {string} text */
  const report = (text) => (outcome.show(text, "good"), page.refresh());
  const progress = new Progress("Dead letters");
  /** @type {Table<[string, string]>} */
  const configs = new Table([["Key", ([key]) => key, "key"], ["Value", ([, value]) => value]], "Seeing the configs needs DescribeConfigs on the topic and the group.");
  const edit = Object.assign(button("Edit queue", () => latest && editQueue(latest, report)), { disabled: true });
  fill(
    actions,
    button("Publish job", () => publish(name)),
    edit,
    button("Redrive dead letters", () => redriveQueue(name, report)),
    button("Purge jobs", () => purgeQueue(name, "job", report), "danger"),
    button("Purge dead letters", () => purgeQueue(name, "dead letter", report), "danger"),
    button("Delete queue", () => deleteQueue(name), "danger"),
  );
  actions.onclick = () => outcome.show(null);
  const letters = oldestLetters(page, name);
  page.add(outcome.element, progress.totals, letters, progress.partitions, card("Configs", configs.element));
  return async () => {
    /** @type {Queue} */
    const queue = (latest = await get(["queues", name]));
    const seesGroupConfigs = Object.keys(queue.configs).some((key) => key.startsWith("share."));
    progress.show(queue, queue.share_partitions, queue.configs["errors.deadletterqueue.topic.name"] ?? (seesGroupConfigs ? "" : undefined));
    configs.show(Object.entries(queue.configs).sort());
    edit.disabled = false;
    if (letters.hidden && queue.dead_letters) page.refresh();
    letters.hidden = !queue.dead_letters;
  };
}

/**
 * A card that loads unless it is hidden. It reads from the start offset of the dead letters' group, because their topic
 * keeps redriven and purged ones for a while.
 * @param {Page} page @param {string} queue
 */
function oldestLetters(page, queue) {
  const topic = `${queue}.dlq`;
  const alert = new Alert();
  const decoding = new Decoding(queue, () => {});
  /** @type {Table<import("./reader.js").StoredRecord>} */
  const table = new Table(
    [
      ["Failed at", (letter) => time(letter.timestamp_ms), "nowrap"],
      ["Reason", failureReason, "key"],
      ["Value", (letter) => preview(letter.value, decoding.value.value, decoding.schema), "wide"],
      ["", (letter) => button("Open", () => showRecord(topic, letter, decoding), "link"), "number"],
    ],
    "No dead letters.",
  );
  const element = card("Oldest dead letters", alert.element, table.element);
  element.hidden = true;
  let shown = "";
  page.poll(async () => {
    if (element.hidden) return;
    /** @type {[ShareGroup, import("./api.js").Offsets]} */
    const [{ partitions }, logStart] = await Promise.all([get(["share-groups", topic]), get(["topics", topic, "offsets"])]);
    const first = partitions.find((partition) => partition.topic === topic && partition.depth);
    if (!first?.depth) return;
    const range = {
      partition: String(first.partition),
      offset: String(Math.max(first.start_offset, logStart.offsets[first.partition])),
      max_records: String(Math.min(first.depth, LETTERS_MAX)),
    };
    if (JSON.stringify(range) === shown) return;
    table.show((await get(["topics", topic, "records"], { ...range, encoding: "base64" })).records);
    shown = JSON.stringify(range);
  }, alert);
  return element;
}
