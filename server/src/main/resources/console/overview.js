import { get } from "./api.js";
import { Chart } from "./chart.js";
import { Alert, badge, card, div, fill, h, muted, stat } from "./dom.js";
import { bytes, compact, count } from "./format.js";
import { health } from "./health.js";
import { queueProblems } from "./queue-problems.js";
import { reassignments } from "./reassignments.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

/** @import {Broker, Cluster, Failure, ListedTopic, Voter} from "./api.js" */
/** @import {Page} from "./page.js" */
/** @typedef {{path: string, failure: string, log_bytes: number, free_bytes: number}} LogDir */
/** @typedef {{broker_id: number, messages_in: number, bytes_in: number, bytes_out: number}} Traffic */

const SILENT_MS = 5000;

/** @param {Page} page */
export function showOverview(page) {
  const id = muted("");
  const stats = div("stats");
  const hidden = new Alert();
  /** @type {Table<Broker>} */
  const brokers = new Table(
    [
      ["ID", (broker) => broker.id],
      ["Address", (broker) => broker.endpoint],
      ["Rack", (broker) => broker.rack || muted("none")],
      ["State", brokerState],
    ],
    "No broker has registered.",
  );
  /** @type {Table<Voter & {active: boolean, fenced: boolean}>} */
  const voters = new Table(
    [
      ["ID", (voter) => voter.node_id],
      ["Address", (voter) => voter.endpoint],
      ["Role", voterRole],
      ["Lag, entries", (voter) => (voter.lag < 0 ? "unknown" : count(voter.lag)), "number"],
    ],
    "",
  );
  page.start("Overview", id);
  page.add(hidden.element, health(page), stats, queueProblems(page), reassignments(page), throughput(page));
  page.add(div("columns", card("Brokers", brokers.element), card("Metadata quorum", voters.element)), disks(page));
  page.poll(async () => {
    /** @type {[Cluster, {topics: ListedTopic[]}]} */
    const [cluster, { topics }] = await Promise.all([get(["cluster"]), get(["topics"])]);
    id.textContent = `Cluster ${cluster.cluster_id}`;
    hidden.show(missingAcls("TOPIC", "GROUP", "CLUSTER"), "muted");
    summarize(cluster, topics, stats);
    brokers.show(cluster.brokers);
    voters.empty = isLeaderless(cluster) ? "No controller responds. Most of them are down or unreachable." : "Seeing the quorum needs Describe on the cluster.";
    voters.show(
      (cluster.quorum?.voters ?? []).map((voter) => ({
        ...voter,
        active: voter.node_id === cluster.quorum?.leader_id,
        fenced: cluster.brokers.some((broker) => broker.id === voter.node_id && broker.fenced),
      })),
    );
  });
}

/** The active controller hears from a live follower several times a second. @param {Voter} voter */
const isSilent = (voter) => voter.unresponsive || voter.last_contact_ms > SILENT_MS;

/** @param {Cluster} cluster */
const isLeaderless = ({ quorum_error: error }) => error !== undefined && error.reason !== "CLUSTER_AUTHORIZATION_FAILED";

/** @param {Voter & {active: boolean, fenced: boolean}} voter */
function voterRole(voter) {
  if (voter.active) return badge("good", "active controller");
  if (isSilent(voter) || (voter.fenced && voter.lag)) return badge("bad", "down");
  if (voter.lag) return badge("warn", "follower, behind");
  return badge("muted", "follower");
}

/** @param {Broker} broker */
function brokerState(broker) {
  if (broker.fenced) return badge("bad", "down");
  if (broker.shutting_down) return badge("warn", "stopping");
  return badge("good", broker.cordoned ? "serving, cordoned" : "serving");
}

/** @param {Cluster} cluster @param {ListedTopic[]} topics @param {HTMLElement} stats */
function summarize(cluster, topics, stats) {
  /** @param {(topic: ListedTopic) => number} part */
  const sum = (part) => topics.reduce((total, topic) => total + part(topic), 0);
  const offline = sum((topic) => topic.offline_partitions);
  const under = sum((topic) => topic.under_replicated_partitions);
  const fenced = cluster.brokers.filter((broker) => broker.fenced).length;
  fill(
    stats,
    stat("Brokers serving", `${cluster.brokers.length - fenced} of ${cluster.brokers.length}`, fenced ? "warn" : ""),
    stat("Topics", count(topics.length)),
    stat("Partitions", count(sum((topic) => topic.partition_count))),
    stat("Under-replicated", count(under), under ? "warn" : ""),
    stat("Offline", count(offline), offline ? "bad" : ""),
  );
}

/** @param {Page} page */
function throughput(page) {
  const alert = new Alert();
  const volume = new Chart(["Produced", "Consumed"], (rate) => `${bytes(rate)}/s`);
  const records = new Chart(["Produced"], (rate) => `${compact(rate)}/s`);
  /** @type {{atMs: number, brokers: Traffic[]} | undefined} */
  let last;
  page.poll(async () => {
    /** @type {{brokers: Traffic[]}} */
    const { brokers } = await get(["cluster", "traffic"]);
    const [before, atMs] = [last, performance.now()];
    last = { atMs, brokers };
    if (!before) return;
    /** A broker that was absent or has restarted adds nothing. @param {keyof Traffic} counter */
    const rate = (counter) =>
      brokers.reduce((total, broker) => {
        const earlier = before.brokers.find((other) => other.broker_id === broker.broker_id) ?? broker;
        return total + (Math.max(0, broker[counter] - earlier[counter]) * 1000) / (atMs - before.atMs);
      }, 0);
    volume.add([rate("bytes_in"), rate("bytes_out")]);
    records.add([rate("messages_in")]);
  }, alert);
  return div("stack throughput", alert.element, div("columns", card("Throughput", volume.element), card("Records", records.element)));
}

/** @param {Page} page */
function disks(page) {
  const alert = new Alert();
  /** @type {Table<{broker: number, dir?: LogDir}>} */
  const table = new Table(
    [
      ["Broker", (row) => row.broker],
      ["Log directory", ({ dir }) => dir?.path ?? muted("The broker does not respond.")],
      ["State", ({ dir }) => (!dir ? badge("bad", "down") : dir.failure ? h("span", { className: "bad" }, dir.failure) : badge("good", "online"))],
      ["Logs", ({ dir }) => dir && bytes(dir.log_bytes), "number"],
      ["Free", ({ dir }) => dir && dir.free_bytes >= 0 && bytes(dir.free_bytes), "number"],
    ],
    "No broker has registered.",
  );
  page.poll(async () => {
    /** @type {{brokers: {broker_id: number, dirs: LogDir[], error?: Failure}[]}} */
    const { brokers } = await get(["cluster", "log-dirs"]);
    table.show(
      brokers.flatMap(({ broker_id: broker, dirs, error }) =>
        (error ? [undefined] : dirs).map((dir) => ({ broker, dir })),
      ),
    );
  }, alert);
  return card("Disks", alert.element, table.element);
}
