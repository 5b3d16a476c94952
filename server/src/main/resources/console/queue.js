// The page of a queue.
import { get, request, url } from "./api.js";
import { Chart } from "./chart.js";
import { cell } from "./decoded.js";
import { Decoding } from "./decoding.js";
import { Alert, badge, button, card, div, fill, muted } from "./dom.js";
import { duration, time } from "./format.js";
import { deleteLetter, deleteQueue, editQueue, purgeQueue, redriveQueue, retryLetter } from "./queue-dialogs.js";
import { isFiltered, perSecond, RateMeter } from "./queue-rates.js";
import { failureReason, publish, showRecord } from "./record.js";
import { Progress, Routing } from "./share-group.js";
import { Table } from "./table.js";

/** @import {Page} from "./page.js" */
/** @import {StoredRecord} from "./reader.js" */
/** @import {SharePartition, Summary} from "./share-group.js" */
/** @typedef {{protocol: string, client_id: string, host: string, last_request_age_ms: number}} Worker */
/** @typedef {{partition: number, offset: number}} LetterId */
/** @typedef {Summary & {name: string, source: string, filter: string, paused: boolean, partitions: number, configs: Record<string, string>, share_partitions: SharePartition[], workers: Worker[], oldest_dead_letters: LetterId[]}} Queue */

/** Returns the function that loads the page. @param {Page} page @param {string} name @param {HTMLElement} actions */
export function showQueue(page, name, actions) {
  /** @type {Queue | undefined} */
  let latest;
  const outcome = new Alert();
  /** @param {string} text */
  const report = (text) => (outcome.show(text, "good"), page.refresh());
  const progress = new Progress("Dead letters");
  const routing = new Routing();
  /** @type {Table<[string, string]>} */
  const configs = new Table([["Key", ([key]) => key, "key"], ["Value", ([, value]) => value]], "");
  const edit = Object.assign(button("Edit queue", () => latest && editQueue(latest, report)), { disabled: true });
  /** @param {"pause" | "resume"} verb @param {string} done */
  const change = (verb, done) => request("POST", url(["queues", name, verb])).then(() => report(done), (error) => outcome.show(error));
  const paused = badge("warn", "paused");
  const pause = button("Pause", () => change("pause", "Paused the queue. Workers get no more jobs, and failures use up no attempts."));
  const resume = button("Resume", () => change("resume", "Resumed the queue."), "primary");
  paused.hidden = pause.hidden = resume.hidden = true;
  fill(
    actions,
    div("row centered", paused, pause, resume),
    button("Publish job", () => publish(name, latest?.source ? `The job bypasses the filter, and reaches no other reader of ${latest.source}.` : "")),
    edit,
    button("Redrive dead letters", () => redriveQueue(name, report)),
    button("Purge jobs", () => purgeQueue(name, "job", report, latest?.source), "danger"),
    button("Purge dead letters", () => purgeQueue(name, "dead letter", report), "danger"),
    button("Delete queue", () => deleteQueue(name, latest?.source), "danger"),
  );
  actions.onclick = () => outcome.show(null);
  const letters = oldestLetters(page, name, () => latest, report);
  const charts = rateCharts();
  /** @type {Table<Worker>} */
  const workers = new Table(
    [
      ["Client ID", (worker) => worker.client_id || muted("none"), "key"],
      ["Host", (worker) => worker.host],
      ["Protocol", (worker) => worker.protocol],
      ["Last request", (worker) => `${duration(worker.last_request_age_ms)} ago`, "number"],
    ],
    "No worker has asked for a job in the last 5 minutes.",
    10,
  );
  page.add(outcome.element, routing.element, progress.totals, charts.element, letters, card("Workers", workers.element), progress.partitions, card("Configs", configs.element));
  return async () => {
    /** @type {Queue} */
    const queue = (latest = await get(["queues", name], { details: "true" }));
    const seesGroupConfigs = Object.keys(queue.configs).some((key) => key.startsWith("share."));
    progress.show(queue, queue.share_partitions, queue.configs["errors.deadletterqueue.topic.name"] ?? (seesGroupConfigs ? "" : undefined));
    const denied = [!("retention.share.groups" in queue.configs) && "the topic", !seesGroupConfigs && "the group"].filter(Boolean).join(" and ");
    configs.caveat = () => denied && `Seeing all configs needs DescribeConfigs on ${denied}.`;
    configs.show(Object.entries(queue.configs).sort());
    routing.show(queue, queue.share_partitions, seesGroupConfigs);
    edit.disabled = false;
    pause.hidden = queue.paused;
    paused.hidden = resume.hidden = !queue.paused;
    charts.add(queue);
    workers.show(queue.workers.sort((a, b) => `${a.client_id} ${a.host}`.localeCompare(`${b.client_id} ${b.host}`)));
    if (letters.hidden && queue.dead_letters) page.refresh();
    letters.hidden = !queue.dead_letters;
  };
}

function rateCharts() {
  const chart = new Chart(["Published", "Finished"], perSecond);
  const failures = new Chart(["Retried", "Dead-lettered"], perSecond);
  const meter = new RateMeter();
  const note = Object.assign(muted("Published includes the records that the filter skips."), { hidden: true });
  /** @param {Queue} queue */
  function add(queue) {
    note.hidden = !isFiltered(queue);
    if (!meter.sample(queue)) return;
    chart.add(meter.rates.slice(0, 2));
    failures.add(meter.rates.slice(2));
  }
  return { element: div("columns", card("Jobs", chart.element, note), card("Failures", failures.element)), add };
}

/**
 * A card that loads unless it is hidden. It reads the letters one by one, because their topic keeps redriven and deleted
 * ones for a while.
 * @param {Page} page @param {string} queue @param {() => Queue | undefined} latest @param {(outcome: string) => void} report
 */
function oldestLetters(page, queue, latest, report) {
  const topic = `${queue}.dlq`;
  const alert = new Alert();
  /** @type {Decoding | undefined} */
  let views;
  /** As the user has chosen for the topic that the jobs come from. */
  const decoding = () => (views ??= new Decoding(latest()?.source || queue, () => {}));
  /** @type {Table<StoredRecord>} */
  const table = new Table(
    [
      ["Offset", (letter) => letter.offset, "number"],
      ["Failed at", (letter) => time(letter.timestamp_ms), "nowrap"],
      ["Reason", failureReason, "key"],
      ["Value", (letter) => cell(topic, letter, "value", decoding()), "wide"],
      ["", (letter) => button("Open", () => showRecord(topic, letter, decoding()), "link"), "number"],
      ["", (letter) => button("Retry", () => retryLetter(queue, letter, report), "link"), "number"],
      ["", (letter) => button("Delete", () => deleteLetter(queue, letter, report), "link"), "number"],
    ],
    "No dead letters.",
  );
  const element = card("Oldest dead letters", alert.element, table.element);
  element.hidden = true;
  /** @type {StoredRecord[]} */
  let letters = [];
  let shown = "";
  page.poll(async () => {
    const ids = latest()?.oldest_dead_letters ?? [];
    if (element.hidden || JSON.stringify(ids) === shown) return;
    const loaded = [];
    for (const { partition, offset } of ids) {
      /** @param {StoredRecord} letter */
      const matches = (letter) => letter.partition === partition && letter.offset === offset;
      const query = { partition: String(partition), offset: String(offset), max_records: "1", encoding: "base64", decode: "true" };
      loaded.push(letters.find(matches) ?? (await get(["topics", topic, "records"], query)).records.find(matches));
    }
    table.show((letters = loaded.filter(Boolean)));
    shown = JSON.stringify(ids);
  }, alert);
  return element;
}
