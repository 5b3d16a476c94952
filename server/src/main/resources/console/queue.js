// The page of a queue.
import { get, request, url } from "./api.js";
import { Chart } from "./chart.js";
import { cell } from "./decoded.js";
import { Decoding } from "./decoding.js";
import { Alert, announce, button, card, div, fill, h, href, muted } from "./dom.js";
import { duration, plural, time } from "./format.js";
import { deleteLetter, deleteQueue, editQueue, purgeQueue, redriveQueue, retryLetter } from "./queue-dialogs.js";
import { isFiltered, perSecond, RateMeter } from "./queue-rates.js";
import { publish } from "./publish.js";
import { failureReason, showRecord } from "./record.js";
import { pauseControls, Progress, reporter, Routing } from "./share-group.js";
import { Table } from "./table.js";

/** @import {Page} from "./page.js" */
/** @import {StoredRecord} from "./reader.js" */
/** @import {SharePartition, Summary} from "./share-group.js" */
/** @typedef {{protocol: string, client_id: string, host: string, worker_id: number, last_request_age_ms: number}} Worker */
/** @typedef {{partition: number, offset: number}} LetterId */
/** @typedef {StoredRecord & {topic_id: string}} Letter */
/** @typedef {Summary & {name: string, topic_id: string, dead_letter_topic_id: string, source: string, filter: string, paused: boolean, partitions: number, configs: Record<string, string>, share_partitions: SharePartition[], workers: Worker[], oldest_dead_letters: LetterId[]}} Queue */

/** Builds the page again, which closes its dialogs. @param {Page} page */
export const reopen = (page) => page.signal.aborted || dispatchEvent(new Event("hashchange"));

/** Returns the function that loads the page. @param {Page} page @param {string} name @param {HTMLElement} actions */
export function showQueue(page, name, actions) {
  /** @type {Queue | undefined} */
  let latest;
  const report = reporter(page);
  const progress = new Progress("Dead letters");
  const routing = new Routing();
  /** @type {Table<[string, string]>} */
  const configs = new Table([["Key", ([key]) => key, "key"], ["Value", ([, value]) => value]], "");
  const edit = Object.assign(button("Edit queue", () => latest && editQueue(latest, report)), { disabled: true });
  const pause = pauseControls(name, (paused) => request("POST", url(["queues", name, paused ? "pause" : "resume"])), report);
  fill(
    actions,
    pause.element,
    button("Publish job", () => publish(name, latest?.source)),
    edit,
    button("Redrive dead letters", () => redriveQueue(name, report, latest)),
    button("Purge jobs", () => purgeQueue(name, "job", report, latest), "danger"),
    button("Purge dead letters", () => purgeQueue(name, "dead letter", report, latest), "danger"),
    button("Delete queue", () => deleteQueue(name, latest?.source), "danger"),
  );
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
    "",
    10,
  );
  page.add(routing.element, progress.totals, charts.element, letters, card("Workers", workers.element), progress.partitions, card("Configs", configs.element));
  return async () => {
    /** @type {Queue} */
    const queue = await get(["queues", name], { details: "true" });
    if (latest && latest.topic_id !== queue.topic_id) {
      reopen(page);
      announce(`Queue ${name} was deleted and created again.`);
      return;
    }
    latest = queue;
    const seesGroupConfigs = Object.keys(queue.configs).some((key) => key.startsWith("share."));
    progress.show(queue, queue.share_partitions, queue.configs["errors.deadletterqueue.topic.name"] ?? (seesGroupConfigs ? "" : undefined));
    const denied = [!("retention.share.groups" in queue.configs) && "the topic", !seesGroupConfigs && "the group"].filter(Boolean).join(" and ");
    configs.caveat = () => denied && `Seeing all configs needs DescribeConfigs on ${denied}.`;
    configs.show(Object.entries(queue.configs).sort());
    routing.show(queue, queue.share_partitions, seesGroupConfigs);
    edit.disabled = false;
    pause.show(queue.paused);
    charts.add(queue);
    workers.empty = queue.depth === undefined ? "A partition's leader is not responding, so the workers are unknown." : "No worker has asked for a job in the last 5 minutes.";
    workers.show(queue.workers.sort((a, b) => `${a.client_id} ${a.host}`.localeCompare(`${b.client_id} ${b.host}`) || a.worker_id - b.worker_id));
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
  /** @type {Table<Letter>} */
  const table = new Table(
    [
      ["Offset", (letter) => letter.offset, "number"],
      ["Failed at", (letter) => time(letter.timestamp_ms), "nowrap"],
      ["Reason", failureReason, "reason"],
      ["Value", (letter) => cell(topic, letter, "value", decoding()), "key"],
      ["", buttons, "actions"],
    ],
    "No dead letters.",
  );
  /** @param {Letter} letter */
  function buttons(letter) {
    return div(
      "row pager",
      button("Open", () => showRecord(topic, letter, decoding()), "link"),
      button("Retry", () => retryLetter(queue, letter, report), "link"),
      button("Delete", () => deleteLetter(queue, letter, report), "link"),
    );
  }
  const others = h("span");
  const more = h("p", { className: "muted", hidden: true }, others, h("a", { href: href("topics", topic, "records") }, topic), ".");
  const element = card("Oldest dead letters", alert.element, table.element, more);
  element.hidden = true;
  /** @type {Letter[]} */
  let letters = [];
  page.poll(async () => {
    const described = latest();
    if (element.hidden || !described) return;
    const { oldest_dead_letters: ids, dead_letter_topic_id: topic_id, dead_letters: all = 0 } = described;
    const loaded = [];
    for (const { partition, offset } of ids) {
      /** @param {StoredRecord} letter */
      const matches = (letter) => letter.partition === partition && letter.offset === offset;
      const query = { partition: String(partition), offset: String(offset), max_records: "1", encoding: "base64", decode: "true" };
      const letter = letters.find((known) => known.topic_id === topic_id && matches(known)) ?? (await get(["topics", topic, "records"], query)).records.find(matches);
      if (letter) loaded.push({ ...letter, topic_id });
    }
    table.show((letters = loaded));
    more.hidden = all <= letters.length;
    others.textContent = `${plural(all - letters.length, "more dead letter")} can be read in topic `;
  }, alert);
  return element;
}
