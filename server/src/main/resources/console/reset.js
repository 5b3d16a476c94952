import { get, request, url } from "./api.js";
import { dialog, field, h, previewDialog, select } from "./dom.js";
import { count } from "./format.js";
import { Table } from "./table.js";

/** @import {Group, Offsets} from "./api.js" */

/** Previews a group's new offsets for one topic, then sets exactly those. @param {Group} group */
export function resetOffsets(group) {
  if (group.members.length) {
    dialog("Reset offsets", [h("p", {}, "The group has members. Stop its consumers first.")]);
    return;
  }
  const topic = h("input", { required: true, value: group.offsets[0]?.topic ?? "" });
  const partition = h("input", { type: "number", min: "0", placeholder: "all" });
  const target = select({ earliest: "Earliest offset", latest: "Latest offset", time: "First record since a time", offset: "An offset" });
  const time = h("input", { type: "datetime-local", step: "1" });
  const offset = h("input", { type: "number", min: "0" });
  const timeField = field("Local time", time);
  const offsetField = field("Offset; a partition that lacks it gets its nearest one", offset);
  /** @type {Table<{partition: number, from?: number, to: number, start: number}>} */
  const table = new Table(
    [
      ["Partition", (row) => row.partition, "number"],
      ["Committed", (row) => row.from ?? "none", "number"],
      ["New offset", (row) => row.to, "number"],
      ["Effect", ({ from, to, start }) => effect(from, to, start)],
    ],
    "Nothing changes until you have seen the preview.",
    8,
  );

  /** @param {Record<string, string>} query @returns {Promise<Offsets>} */
  const find = (query) => get(["topics", topic.value.trim(), "offsets"], { ...(partition.value && { partition: partition.value }), ...query });

  /** The group's offsets in a topic, by partition. @param {string} name */
  async function committed(name) {
    /** @type {Group} */
    const { offsets } = await get(["groups", group.group]);
    return new Map(offsets.filter((commit) => commit.topic === name).map((commit) => [commit.partition, commit.offset]));
  }

  /** @returns {Promise<Offsets>} */
  async function newOffsets() {
    if (target.value === "time") return find({ timestamp_ms: String(new Date(time.value).getTime()) });
    if (target.value !== "offset") return find({ position: target.value });
    const wanted = Number(offset.value);
    const [starts, ends] = await Promise.all([find({}), find({ position: "latest", isolation_level: "read_uncommitted" })]);
    const nearest = Object.entries(ends.offsets).map(([index, end]) => [index, Math.min(end, Math.max(wanted, starts.offsets[index] ?? 0))]);
    return { topic: ends.topic, offsets: Object.fromEntries(nearest) };
  }

  const fields = [field("Topic", topic), field("Partition", partition), field("Reset to", target), timeField, offsetField, table.element];
  previewDialog(`Reset the offsets of ${group.group}`, fields, {
    async preview() {
      const found = await newOffsets();
      const [current, starts] = await Promise.all([committed(found.topic), find({})]);
      const rows = Object.entries(found.offsets).map(([index, to]) => ({ partition: Number(index), from: current.get(Number(index)), to, start: starts.offsets[index] ?? 0 }));
      return { found, rows };
    },
    show(plan) {
      timeField.hidden = !(time.required = target.value === "time");
      offsetField.hidden = !(offset.required = target.value === "offset");
      table.show(plan?.rows ?? []);
    },
    async apply({ found, rows }) {
      const current = await committed(found.topic);
      // An attempt whose response was lost may have set the new offsets.
      if (rows.some(({ partition, from, to }) => ![from, to].includes(current.get(partition)))) {
        throw new Error("The group has committed since the preview, so nothing was changed. Preview the reset again.");
      }
      await request("POST", url(["groups", group.group, "offsets"]), found);
      return found.topic;
    },
    done: (name) => `Reset the offsets of ${group.group} in ${name}.`,
  });
}

/** @param {number | undefined} from @param {number} to @param {number} start the partition's first offset */
function effect(from, to, start) {
  if (from === undefined) return "starts here";
  if (from === to) return "unchanged";
  if (from < start) return `skips ${to > start ? count(to - start) : "none"}; ${count(start - from)} deleted unread`;
  return to < from ? `rereads ${count(from - to)}` : `skips ${count(to - from)}`;
}
