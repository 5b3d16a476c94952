import { ApiError, get, getPartial, isDenial, NoResponseError } from "./api.js";
import { Alert, card, fill, h, link } from "./dom.js";
import { count, plural } from "./format.js";
import { sum, warningKind } from "./share-group.js";
import { Table } from "./table.js";

/** @typedef {{group: string, stuck: number, dropped: number, lost: number, warnings: string[], failingSinceMs?: number}} Check */

const GROUPS_PER_POLL = 25;
/** Each denial is audited. After this many, only the groups that were described before are described again. */
const DENIALS_MAX = 25;
/** Every failed job waits briefly for its dead letter to be written. */
const STUCK_MS = 10_000;

/** @param {string} group @param {Check | undefined} previous @returns {Promise<Check>} */
async function check(group, previous) {
  /** @type {import("./share-group.js").ShareGroup} */
  const { partitions, warnings: all } = await get(["share-groups", group]);
  const warnings = all.filter((warning) => warningKind(warning) !== "paused"); // the health check shows a pause
  const failed = sum(partitions, "dead_lettering");
  const sinceMs = previous?.failingSinceMs ?? performance.now();
  const stuck = warnings.length || performance.now() - sinceMs >= STUCK_MS ? failed : 0;
  return { group, stuck, dropped: sum(partitions, "dropped"), lost: sum(partitions, "lost"), warnings, failingSinceMs: failed ? sinceMs : undefined };
}

/** There are none below their feature level. @returns {Promise<{groups: {group: string}[], error?: object}>} */
const listGroups = () =>
  getPartial(["share-groups"], "groups").catch((error) => {
    if (error instanceof NoResponseError) throw error;
    if (error instanceof ApiError && error.reason === "UNSUPPORTED_VERSION") return { groups: [] };
    return { groups: [], error };
  });

/** @param {number} jobs */
const highlighted = (jobs) => (jobs ? h("b", { className: "bad" }, count(jobs)) : 0);

/**
 * A card that is hidden if all share groups were checked, and none has a problem.
 * @param {import("./page.js").Page} page
 */
export function queueProblems(page) {
  /** @type {Table<Check>} */
  const table = new Table(
    [
      ["Queue or share group", (row) => link("queues", row.group), "key"],
      ["Stuck", (row) => highlighted(row.stuck), "number"],
      ["Dropped", (row) => highlighted(row.dropped), "number"],
      ["Lost", (row) => highlighted(row.lost), "number"],
      ["Cause", cause, "wide"],
    ],
    "",
    10,
  );
  const coverage = h("div", { className: "muted" });
  const element = card("Stuck and dropped jobs", table.element, coverage);
  element.hidden = true;
  /** @type {Map<string, Check>} */
  const checks = new Map();
  const denied = new Set();
  /** The rest of the current pass over the groups. @type {string[]} */
  let pending = [];
  page.poll(async () => {
    const listing = await listGroups();
    const groups = new Set(listing.groups.map(({ group }) => group));
    if (!pending.length) pending = [...groups];
    // One at a time: a browser has six connections, and a hung broker must not hold up the rest of the page.
    for (const group of pending.splice(0, GROUPS_PER_POLL)) {
      if (page.signal.aborted || denied.has(group) || (denied.size >= DENIALS_MAX && !checks.has(group))) continue;
      try {
        checks.set(group, await check(group, checks.get(group)));
      } catch (error) {
        if (error instanceof NoResponseError) throw error;
        checks.delete(group);
        if (isDenial(error)) denied.add(group);
      }
    }
    for (const group of checks.keys()) if (!groups.has(group)) checks.delete(group);
    const rows = [...checks.values()].filter((row) => row.stuck || row.dropped || row.lost || row.warnings.length);
    table.show(rows.sort((a, b) => b.stuck - a.stuck || b.dropped + b.lost - a.dropped - a.lost)).hidden = !rows.length;
    fill(
      coverage,
      checks.size < groups.size && `Checked ${count(checks.size)} of ${plural(groups.size, "share group")}. `,
      denied.size > 0 && "Checking a group needs Describe on it. ",
      listing.error && "Some share groups could not be listed.",
    );
    element.hidden = !rows.length && !coverage.textContent;
    if (!rows.length) coverage.prepend("None found. ");
  }, new Alert());
  return element;
}

/** @param {Check} row */
function cause({ stuck, dropped, lost, warnings }) {
  const causes = [
    ...warnings,
    stuck && !warnings.length && "dead letters are not being written, and the partition leader's log says why",
    dropped && "dropped for lack of a dead-letter topic",
    lost && "deleted from the topic before they were processed",
  ];
  return causes.filter(Boolean).join("; ");
}
