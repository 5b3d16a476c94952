import { get, request, url } from "./api.js";
import { dialog, field, h, select } from "./dom.js";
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
  const target = select({ earliest: "Earliest offset", latest: "Latest offset", time: "First record since a time" });
  const time = h("input", { type: "datetime-local", step: "1" });
  const timeField = Object.assign(field("Local time", time), { hidden: true });
  /** @type {Offsets | undefined} */
  let previewed;
  let edits = 0;
  /** @type {Table<{partition: number, from?: number, to: number}>} */
  const table = new Table(
    [
      ["Partition", (row) => row.partition, "number"],
      ["Committed", (row) => row.from ?? "none", "number"],
      ["New offset", (row) => row.to, "number"],
      ["Effect", ({ from, to }) => effect(from, to)],
    ],
    "Nothing changes until you have seen the preview.",
    8,
  );

  async function preview() {
    const editsBefore = edits;
    /** @type {Offsets} */
    const found = await get(["topics", topic.value.trim(), "offsets"], {
      ...(partition.value && { partition: partition.value }),
      ...(target.value === "time" ? { timestamp_ms: String(new Date(time.value).getTime()) } : { position: target.value }),
    });
    if (edits !== editsBefore) return false;
    const committed = new Map(group.offsets.filter((commit) => commit.topic === found.topic).map((commit) => [commit.partition, commit.offset]));
    table.show(Object.entries(found.offsets).map(([index, to]) => ({ partition: Number(index), from: committed.get(Number(index)), to })));
    previewed = found;
    apply.disabled = false;
    return false;
  }

  const fields = [field("Topic", topic), field("Partition", partition), field("Reset to", target), timeField, table.show([])];
  const confirm = dialog(`Reset the offsets of ${group.group}`, fields, {
    label: "Preview",
    className: "",
    submit: (submitter) => (submitter === apply ? request("POST", url(["groups", group.group, "offsets"]), previewed) : preview()),
  });
  // A button of its own, so that a double click or a repeated Enter only previews.
  const apply = h("button", { className: "primary", disabled: true }, "Apply");
  confirm.after(apply);
  confirm.form?.addEventListener("input", () => {
    edits++;
    previewed = undefined;
    apply.disabled = true;
    time.required = target.value === "time";
    timeField.hidden = !time.required;
    table.show([]);
  });
}

/** @param {number | undefined} from @param {number} to */
function effect(from, to) {
  if (from === undefined) return "starts here";
  if (from === to) return "unchanged";
  return to < from ? `rereads ${count(from - to)}` : `skips ${count(to - from)}`;
}
