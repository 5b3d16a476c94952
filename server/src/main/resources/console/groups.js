import { get, getPartial } from "./api.js";
import { badge } from "./dom.js";
import { known, total, words } from "./format.js";
import { showGroupList } from "./group-list.js";
import { missingAcls } from "./user.js";

/** @import {Commit, Group} from "./api.js" */

/** @param {string} state */
export const stateBadge = (state) => badge(state === "STABLE" ? "good" : state === "EMPTY" ? "muted" : "warn", words(state));

/** The part of a lag that the group can still read. @param {Pick<Commit, "lag">} commit */
export const readable = ({ lag }) => lag && lag.records - (lag.deleted_records ?? 0);

/** @param {Group} group */
export function totalLag({ offsets, uncommitted }) {
  const partitions = [...offsets, ...uncommitted];
  return !partitions.length && missingAcls("TOPIC") ? undefined : total(partitions.map(readable));
}

/** @param {import("./page.js").Page} page */
export function showGroups(page) {
  /** @type {import("./table.js").Column<{group: string, state: string, members?: number, lag?: number}>[]} */
  const columns = [
    ["State", (row) => stateBadge(row.state)],
    ["Members", (row) => known(row.members), "number"],
    ["Lag, records", (row) => known(row.lag), "number"],
  ];
  showGroupList(page, {
    title: "Consumer groups",
    section: "groups",
    empty: "There are no consumer groups yet. One appears when a consumer joins it.",
    columns,
    list: () => getPartial(["groups"], "groups"),
    describe: (row) => get(["groups", row.group]).then((group) => ({ members: group.members.length, lag: totalLag(group) })),
  });
}
