import { get, isDenial, request, url } from "./api.js";
import { Alert, badge, button, card, dialog, div, field, fill, h, muted, stat } from "./dom.js";
import { bytes, count, time, words } from "./format.js";
import { Table } from "./table.js";
import { sizeText, storedBytes } from "./topics.js";

/** @import {Offsets, Partition, Topic} from "./api.js" */
/** @typedef {Partition & {tone: import("./dom.js").Tone, state: string, log?: Log}} Row */
/** @typedef {{partition: number, start_offset: number, end_offset: number, size_bytes?: number, remote_size_bytes?: number}} Log */
/** @typedef {import("./topics.js").TopicSize & {partitions: Log[]}} Size */

const DENSE_PARTITIONS = 500;
const SIZE_POLL_MS = 5000;

/** @param {import("./page.js").Page} page @param {string} name */
export function showPartitions(page, name) {
  /** @type {Row[]} */
  let rows = [];
  /** @type {Topic | undefined} */
  let topic;
  /** @type {Size | undefined} */
  let size;
  const stats = div("stats");
  const map = div("map");
  /** @type {Table<Row>} */
  const table = new Table(
    [
      ["Partition", (row) => row.index],
      ["Replicas, by broker", (row) => div("", ...row.replicas.map((id) => replica(row, id)))],
      ["State", (row) => badge(row.tone, row.state)],
      ["Start offset", ({ log }) => log?.start_offset ?? "–", "number"],
      ["End offset", ({ log }) => log?.end_offset ?? "–", "number"],
      ["Records", ({ log }) => (log ? count(log.end_offset - log.start_offset) : "–"), "number"],
      ["Size", ({ log }) => storedBytes(log ?? {}), "number"],
      ["Leader epoch", (row) => row.leader_epoch, "number"],
      ["", (row) => button(row.tone === "good" ? "History" : "Why?", () => explain(name, row.index), "link"), "number"],
    ],
    "Every partition is healthy.",
  );
  const unhealthy = h("input", { type: "checkbox", onchange: () => show() });
  map.onclick = ({ target }) => {
    const index = [...map.children].findIndex((cell) => cell === target);
    if (index >= 0) explain(name, index);
  };
  const legend = div(
    "row legend",
    ...[["leader", "leader"], ["", "in sync"], ["lagging", "out of sync"]].map(([kind, label]) =>
      h("span", {}, h("span", { className: `replica ${kind}` }, "n"), label),
    ),
  );
  const filter = h("label", { className: "check" }, unhealthy, "Only unhealthy");
  const add = button("Add partitions", () => topic && addPartitions(page, topic));
  const health = card("Health by partition", muted("One square per partition; click it for the reason."), map);
  page.add(stats, health, card("", div("row spread", legend, div("row centered", filter, add)), table.element));

  function show() {
    if (!topic) return;
    const bad = rows.filter((row) => row.tone !== "good").length;
    const replicationFactor = rows[0].replicas.length;
    const remote = size?.remote_size_bytes;
    fill(
      stats,
      stat("Records", sizeText(size, ({ records }) => count(records))),
      stat(remote === undefined ? "Size" : "Local size", sizeText(size, ({ size_bytes: value }) => (value < 0 ? "–" : bytes(value)))),
      ...(remote === undefined ? [] : [stat("Remote size", sizeText(size, () => bytes(remote)))]),
      stat("Partitions", count(rows.length)),
      stat("Unhealthy", count(bad), bad ? "warn" : ""),
      stat("Minimum in sync", `${Math.min(topic.min_insync_replicas, replicationFactor)} of ${replicationFactor}`),
      stat("Durability", words(topic.durability)),
    );
    const logs = new Map(size?.partitions.map((log) => [log.partition, log]));
    table.show(rows.filter((row) => !unhealthy.checked || row.tone !== "good").map((row) => ({ ...row, log: logs.get(row.index) })));
  }

  page.poll(async () => {
    /** @type {Topic} */
    const latest = await get(["topics", name]);
    if (JSON.stringify(latest) === JSON.stringify(topic)) return;
    topic = latest;
    rows = latest.partitions.map((partition) => ({ ...partition, ...classify(partition, latest) }));
    map.classList.toggle("dense", rows.length > DENSE_PARTITIONS);
    fill(map, ...rows.map((row) => h("span", { className: row.tone, title: `Partition ${row.index}: ${row.state}` })));
    show();
  });
  let sizeDenied = false;
  page.poll(
    async () => {
      try {
        size = sizeDenied ? await sizeFromOffsets(name) : await get(["topics", name, "size"]);
      } catch (error) {
        if (sizeDenied || !isDenial(error)) throw error;
        sizeDenied = true;
        page.refresh();
      }
      show();
    },
    new Alert(),
    SIZE_POLL_MS,
  );
}

/** For a user who may read the topic, but not describe the cluster. @param {string} name @returns {Promise<Size>} */
async function sizeFromOffsets(name) {
  /** @type {Offsets} */
  const starts = await get(["topics", name, "offsets"]);
  /** @type {Offsets} */
  const ends = await get(["topics", name, "offsets"], { position: "latest", isolation_level: "read_uncommitted" });
  const partitions = Object.entries(ends.offsets).map(([index, end]) => ({ partition: Number(index), start_offset: starts.offsets[index] ?? 0, end_offset: end }));
  return { name, records: partitions.reduce((sum, log) => sum + log.end_offset - log.start_offset, 0), size_bytes: -1, complete: true, partitions };
}

/** @param {import("./page.js").Page} page @param {Topic} topic */
function addPartitions(page, topic) {
  const least = String(topic.partitions.length + 1);
  const total = h("input", { type: "number", required: true, min: least, value: least });
  const warning = div("notice warn", "Partitions cannot be removed. Most keys move to another partition, so a key's new records can be read before its old ones.");
  dialog(`Add partitions to ${topic.name}`, [field(`Partitions in all; now ${count(topic.partitions.length)}`, total), warning], {
    label: "Add",
    done: `Added partitions to ${topic.name}.`,
    submit: () => request("POST", url(["topics", topic.name, "partitions"]), { count: Number(total.value) }).then(() => page.refresh()),
  });
}

/** @param {Partition} partition @param {Topic} topic @returns {Pick<Row, "tone" | "state">} */
function classify({ leader, isr, replicas, adding }, topic) {
  if (leader < 0) return { tone: "bad", state: "offline" };
  if (isr.length < Math.min(topic.min_insync_replicas, replicas.length)) return { tone: "bad", state: "below minimum ISR" };
  if (isr.length < replicas.length - adding.length) return { tone: "warn", state: "under-replicated" };
  return { tone: "good", state: adding.length ? "reassigning" : "healthy" };
}

/** @param {Partition} partition @param {number} id */
function replica(partition, id) {
  const [kind, role] =
    id === partition.leader ? ["leader", "leader"] : partition.isr.includes(id) ? ["", "in sync"] : ["lagging", "out of sync"];
  return h("span", { className: `replica ${kind}`, title: `Broker ${id}: ${role}` }, id);
}

/** @param {string} topic @param {number} index */
async function explain(topic, index) {
  const alert = new Alert();
  const findings = div("stack");
  /** @type {Table<{decided_at_ms: number, cause: string}>} */
  const history = new Table(
    [
      ["Time", ({ decided_at_ms: ms }) => (ms ? time(ms) : "unknown"), "nowrap"],
      ["Controller's decision", ({ cause }) => cause],
    ],
    "The controller has recorded no decision since it started.",
  );
  dialog(`${topic}-${index}`, [alert.element, findings, history.element]);
  try {
    /** @type {{findings: string[], decisions: {decided_at_ms: number, cause: string}[]}} */
    const explanation = await get(["topics", topic, "explanation"], { partition: String(index) });
    fill(findings, ...explanation.findings.map((finding) => h("p", {}, finding)));
    history.show(explanation.decisions.reverse());
  } catch (error) {
    alert.show(error);
  }
}
