import { get, request, url } from "./api.js";
import { Chart } from "./chart.js";
import { button, card, confirmByName, div, fill, link, muted, stat } from "./dom.js";
import { compact, duration, known, plural } from "./format.js";
import { readable, stateBadge, totalLag } from "./groups.js";
import { resetOffsets } from "./reset.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

/** @import {Commit, Group, Member} from "./api.js" */

const LISTED_PARTITIONS_MAX = 30;

/** @param {import("./page.js").Page} page @param {string} name */
export function showGroup(page, name) {
  /** @type {Group | undefined} */
  let latest;
  const stats = div("stats");
  const loss = div("stack");
  const chart = new Chart(["Records"], compact);
  /** @type {Table<Member>} */
  const members = new Table(
    [
      ["Client", (member) => member.client_id || member.member_id],
      ["Host", (member) => member.host, "nowrap"],
      ["Partitions", (member) => div("", ...member.assigned.map(assignment))],
    ],
    "The group has no members.",
    10,
  );
  /** @type {Table<Omit<Commit, "offset"> & {offset?: number}>} */
  const offsets = new Table(
    [
      ["Topic", (commit) => link("topics", commit.topic)],
      ["Partition", (commit) => commit.partition, "number"],
      ["Committed offset", (commit) => commit.offset ?? muted("none"), "number"],
      ["End offset", ({ lag }) => lag?.log_end_offset, "number"],
      ["Lag, records", (commit) => known(readable(commit)), "number"],
      ["Oldest unread", ({ lag }) => (lag && readable({ lag }) ? duration(lag.age_ms) : ""), "number"],
    ],
    "The group has committed no offsets.",
  );
  offsets.caveat = () => missingAcls("TOPIC");
  page.start(name, button("Reset offsets", () => latest && resetOffsets(latest)), button("Delete group", () => remove(name), "danger"));
  page.add(loss, stats, div("columns", card("Lag", chart.element), card("Members", members.element)), card("Offsets", offsets.element));
  page.poll(async () => {
    /** @type {Group} */
    const group = await get(["groups", name]);
    latest = group;
    const lag = totalLag(group);
    fill(
      stats,
      stat("State", stateBadge(group.state)),
      stat("Members", group.members.length),
      stat("Lag, records", known(lag)),
      stat("Coordinator", `broker ${group.coordinator_id}`),
    );
    const deleted = group.offsets.reduce((sum, commit) => sum + (commit.lag?.deleted_records ?? 0), 0);
    const lost = `${plural(deleted, "record")} ${deleted === 1 ? "was deleted before the group read it" : "were deleted before the group read them"}.`;
    fill(loss, deleted > 0 && div("notice warn", `${lost} This page does not count deleted records as lag, but command-line tools and metrics do.`));
    if (lag !== undefined) chart.add([lag]);
    members.show(group.members);
    offsets.show([...group.offsets, ...group.uncommitted].sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition));
  });
}

/** @param {string} name */
function remove(name) {
  confirmByName("group", name, "its committed offsets", async () => {
    await request("DELETE", url(["groups", name]));
    location.hash = "#/groups";
  });
}

/** @param {Member["assigned"][number]} assigned */
function assignment({ topic, partitions }) {
  const more = partitions.length - LISTED_PARTITIONS_MAX;
  return div("", link("topics", topic), ` ${partitions.slice(0, LISTED_PARTITIONS_MAX).join(", ")}`, more > 0 && ` and ${more} more`);
}
