// Says which records a change of a topic's configs deletes. It counts as `flotilla configs` does.
import { get } from "./api.js";
import { div, fill, h } from "./dom.js";
import { count, plural } from "./format.js";

/** @typedef {{key: string, value?: string}} Change */
/** @typedef {{compacts: boolean, ms: number, bytes: number, retaining: string[]}} Rules */
/** By partition. @typedef {Record<string, number>} Offsets */

const KEYS = ["cleanup.policy", "retention.ms", "retention.bytes", "retention.share.groups"];

/** A part of a form, which stays empty until a submitted change deletes records. @param {string} topic */
export function costNotice(topic) {
  const element = h("div", { className: "stack", hidden: true });
  const accept = h("input", { type: "checkbox" });
  let shownFor = "";
  return {
    element,
    /** Whether the changes delete nothing, or the user has confirmed their cost. @param {Change[]} changes */
    async isAccepted(changes) {
      if (!changes.some(({ key }) => KEYS.includes(key))) return true;
      if (accept.checked && shownFor === JSON.stringify(changes)) return true;
      const lines = await cost(topic, changes).catch((error) => [`The change may delete records, which cannot be counted. ${error.message}`]);
      shownFor = JSON.stringify(changes);
      accept.checked = false;
      element.hidden = !lines.length;
      fill(element, div("notice warn", ...lines.map((line) => div("", line))), h("label", { className: "check" }, accept, "Delete these records"));
      return !lines.length;
    },
  };
}

/** A missing limit is Infinity, and an invalid one NaN. @param {(key: string) => string} value @returns {Rules} */
function rules(value) {
  const policy = value("cleanup.policy");
  /** @param {string} key */
  const limit = (key) => (!policy.includes("delete") || parseFloat(value(key)) < 0 ? Infinity : parseFloat(value(key)));
  const retaining = value("retention.share.groups").split(",").map((group) => group.trim()).filter(Boolean);
  return { compacts: policy.includes("compact"), ms: limit("retention.ms"), bytes: limit("retention.bytes"), retaining };
}

/** The rules that the changes add or tighten. @param {string} topic @param {Change[]} changes @returns {Promise<Rules>} */
async function addedRules(topic, changes) {
  /** @type {{configs: {key: string, value: string, inherited_value?: string}[]}} */
  const { configs } = await get(["topics", topic, "configs"]);
  /** @param {string} key */
  const config = (key) => configs.find((entry) => entry.key === key);
  const before = rules((key) => config(key)?.value ?? "");
  const after = rules((key) => {
    const change = changes.find((each) => each.key === key);
    return (change && (change.value ?? config(key)?.inherited_value)) ?? config(key)?.value ?? "";
  });
  const released = before.retaining.some((group) => !after.retaining.includes(group));
  /** @param {"ms" | "bytes"} limit */
  const tightened = (limit) => (released || after[limit] < before[limit] ? after[limit] : Infinity);
  return { ...after, compacts: after.compacts && (released || !before.compacts), ms: tightened("ms"), bytes: tightened("bytes") };
}

/** Each group's first unfinished offsets. @param {string} topic @returns {Promise<{groups: Map<string, Offsets>, complete: boolean}>} */
async function positions(topic) {
  const groups = new Map();
  try {
    const listed = await get(["topics", topic, "consumers"]);
    for (const { group, type } of listed.groups) {
      const described = await get([type === "SHARE" ? "share-groups" : "groups", group]);
      /** @type {{topic: string, partition: number, offset?: number, start_offset?: number}[]} */
      const rows = described.offsets ?? described.partitions;
      groups.set(group, Object.fromEntries(rows.filter((row) => row.topic === topic).map((row) => [row.partition, row.offset ?? row.start_offset])));
    }
    return { groups, complete: listed.complete };
  } catch {
    return { groups, complete: false };
  }
}

/** @param {string} topic @param {Change[]} changes @returns {Promise<string[]>} */
async function cost(topic, changes) {
  const added = await addedRules(topic, changes);
  if (!added.compacts && !Number.isFinite(added.ms) && !Number.isFinite(added.bytes)) return [];
  /** @param {Record<string, string>} query @returns {Promise<Offsets>} */
  const find = async (query) => (await get(["topics", topic, "offsets"], { isolation_level: "read_uncommitted", ...query })).offsets;
  const [starts, ends, { groups, complete }] = await Promise.all([find({}), find({ position: "latest" }), positions(topic)]);
  /** How many records lie between these. @param {Offsets} from @param {Offsets} to */
  const between = (from, to) => Object.entries(to).reduce((sum, [index, end]) => sum + Math.max(0, end - Math.max(starts[index] ?? 0, from[index] ?? 0)), 0);
  /** The records below these are at stake. @type {Offsets} */
  const cuts = {};
  /** @type {string[]} */
  const lines = [];
  /** @param {Offsets} firstKept @param {string[]} retaining @param {(records: string) => string} describe */
  function cut(firstKept, retaining, describe) {
    for (const [index, offset] of Object.entries(firstKept)) {
      firstKept[index] = Math.min(offset, ...retaining.map((group) => groups.get(group)?.[index] ?? Infinity));
      cuts[index] = Math.max(cuts[index] ?? 0, firstKept[index]);
    }
    const records = between(starts, firstKept);
    if (records) lines.push(describe(plural(records, retaining.length ? "finished job" : "record")));
  }
  if (added.ms <= Date.now()) {
    const kept = await find({ timestamp_ms: String(Math.round(Date.now() - added.ms)) });
    cut(kept, added.retaining, (records) => `Up to ${records} are older than retention.ms=${added.ms}.`);
  }
  if (Number.isFinite(added.bytes)) {
    const kept = { ...ends };
    for (const log of (await get(["topics", topic, "size"])).partitions) {
      const share = Math.min(1, added.bytes / Math.max(1, log.size_bytes + (log.remote_size_bytes ?? 0)));
      kept[log.partition] = log.end_offset - Math.round(share * (log.end_offset - log.start_offset));
    }
    cut(kept, added.retaining, (records) => `About ${records} exceed retention.bytes=${added.bytes}.`);
  }
  if (added.compacts) cut({ ...ends }, added.retaining, (records) => `Of ${records}, compaction keeps only the last of each key, and none without a key.`);
  for (const [group, offsets] of groups) {
    const unread = between(offsets, cuts);
    if (unread) lines.push(`Group ${group} has not read ${count(unread)} of them.`);
  }
  return lines.length && !complete ? [...lines, "More groups may not have read them; some cannot be described."] : lines;
}
