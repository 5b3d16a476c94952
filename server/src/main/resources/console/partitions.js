import { get } from "./api.js";
import { Alert, badge, button, card, dialog, div, fill, h, muted, stat } from "./dom.js";
import { count, time, words } from "./format.js";
import { Table } from "./table.js";

/** @import {Partition, Topic} from "./api.js" */
/** @typedef {Partition & {tone: import("./dom.js").Tone, state: string}} Row */

const DENSE_PARTITIONS = 500;

/** @param {import("./page.js").Page} page @param {string} name */
export function showPartitions(page, name) {
  /** @type {Row[]} */
  let rows = [];
  let loaded = "";
  const stats = div("stats");
  const map = div("map");
  /** @type {Table<Row>} */
  const table = new Table(
    [
      ["Partition", (row) => row.index],
      ["Replicas, by broker", (row) => div("", ...row.replicas.map((id) => replica(row, id)))],
      ["State", (row) => badge(row.tone, row.state)],
      ["Leader epoch", (row) => row.leader_epoch, "number"],
      ["", (row) => button(row.tone === "good" ? "History" : "Why?", () => explain(name, row.index), "link"), "number"],
    ],
    "Every partition is healthy.",
  );
  const unhealthy = h("input", { type: "checkbox", onchange: () => show() });
  const show = () => table.show(rows.filter((row) => !unhealthy.checked || row.tone !== "good"));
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
  page.add(stats, card("Health by partition", muted("One square per partition; click it for the reason."), map), card("", div("row spread", legend, filter), table.element));
  page.poll(async () => {
    /** @type {Topic} */
    const topic = await get(["topics", name]);
    if (loaded === JSON.stringify(topic)) return;
    loaded = JSON.stringify(topic);
    rows = topic.partitions.map((partition) => ({ ...partition, ...classify(partition, topic) }));
    const bad = rows.filter((row) => row.tone !== "good").length;
    fill(
      stats,
      stat("Partitions", count(rows.length)),
      stat("Unhealthy", count(bad), bad ? "warn" : ""),
      stat("Replication factor", rows[0].replicas.length),
      stat("Minimum ISR", Math.min(topic.min_insync_replicas, rows[0].replicas.length)),
      stat("Durability", words(topic.durability)),
    );
    map.classList.toggle("dense", rows.length > DENSE_PARTITIONS);
    fill(map, ...rows.map((row) => h("span", { className: row.tone, title: `Partition ${row.index}: ${row.state}` })));
    show();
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
