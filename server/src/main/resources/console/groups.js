import { ApiError, get } from "./api.js";
import { badge, card, h, link, muted } from "./dom.js";
import { count, words } from "./format.js";
import { Table } from "./table.js";

/** @import {Group} from "./api.js" */
/** @typedef {{group: string, state: string, members?: number, lag?: number}} Row */

const PAGE_GROUPS = 25;

/** @param {string} state */
export const stateBadge = (state) => badge(state === "STABLE" ? "good" : state === "EMPTY" ? "muted" : "warn", words(state));

/** Undefined if a partition's lag is unknown. @param {Group} group */
export const totalLag = ({ offsets }) =>
  offsets.every(({ lag }) => lag) ? offsets.reduce((total, { lag }) => total + (lag?.records ?? 0), 0) : undefined;

/** @param {number | undefined} value */
export const known = (value) => (value === undefined ? muted("unknown") : count(value));

/** Lists the groups, and describes those on the visible page. @param {import("./page.js").Page} page */
export function showGroups(page) {
  /** @type {Row[]} */
  let groups = [];
  /** @type {Map<string, Partial<Row>>} */
  let details = new Map();
  /** @type {Table<Row>} */
  const table = new Table(
    [
      ["Name", (row) => link("groups", row.group)],
      ["State", (row) => stateBadge(row.state)],
      ["Members", (row) => known(row.members), "number"],
      ["Lag, records", (row) => known(row.lag), "number"],
    ],
    "",
    PAGE_GROUPS,
  );
  const search = h("input", { type: "search", placeholder: "Filter by name", oninput: () => show() });
  function show() {
    table.empty = groups.length ? "No group matches the filter." : "There are no consumer groups yet. One appears when a consumer joins it.";
    const found = groups.filter((row) => row.group.toLowerCase().includes(search.value.toLowerCase()));
    table.show(found.map((row) => ({ ...row, ...details.get(row.group) })));
  }
  page.start("Consumer groups", search);
  page.add(card("", table.element));
  page.poll(async () => {
    let failure;
    const listing = await get(["groups"]).catch((error) => {
      if (!(error instanceof ApiError && "groups" in error.body)) throw error;
      failure = error; // the other coordinators' groups are still listed
      return error.body;
    });
    groups = listing.groups;
    show();
    /** @type {PromiseSettledResult<Group>[]} */
    const described = await Promise.allSettled(table.visible.map((row) => get(["groups", row.group])));
    details = new Map(
      described
        .filter((result) => result.status === "fulfilled")
        .map(({ value }) => [value.group, { members: value.members.length, lag: totalLag(value) }]),
    );
    show();
    if (failure) throw failure;
  });
}
