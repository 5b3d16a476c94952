// Lists queues and other share groups, and chooses the page for one of them.
import { get, getPartial } from "./api.js";
import { button, div, link, muted } from "./dom.js";
import { count, known } from "./format.js";
import { showGroupList } from "./group-list.js";
import { createQueue } from "./queue-dialogs.js";
import { isFiltered, perSecond, RateMeter } from "./queue-rates.js";
import { reopen, showQueue } from "./queue.js";
import { age, showShareGroup, stateBadges, summarize } from "./share-group.js";
import { leadToTrash, showTrash } from "./trash.js";

/** @import {Page} from "./page.js" */
/** @typedef {{group: string, isQueue: boolean, rates?: number[]} & Partial<import("./queue.js").Queue>} Row */

/** @returns {Promise<{name: string, source: string, paused: boolean}[]>} */
const listQueues = async () => (await get(["queues"])).queues;

/** The queues, then the share groups that are not part of one. */
async function list() {
  /** @type {Promise<{groups: {group: string}[], error?: object}>} */
  const listing = getPartial(["share-groups"], "groups");
  const [queues, { groups, error }] = await Promise.all([listQueues(), listing]);
  const parts = new Set(queues.flatMap(({ name }) => [name, `${name}.dlq`]));
  const others = groups.filter(({ group }) => !parts.has(group)).map(({ group }) => ({ group, isQueue: false }));
  return { groups: [...queues.map(({ name, source, paused }) => ({ group: name, isQueue: true, source, paused })), ...others], error };
}

/** @param {Row} row */
const type = ({ isQueue, source }) => (source ? div("", "queue, bound to ", link("topics", source)) : isQueue ? "queue" : "share group");

/** The depth is unknown if a leader is silent, and that leader may know other workers. @param {Row} row */
const workerCount = ({ workers, depth }) => (depth !== undefined ? known(workers?.length) : workers?.length ? `≥ ${count(workers.length)}` : "unknown");

/** @param {Page} page */
export function showQueues(page) {
  /** @type {import("./table.js").Column<Row>[]} */
  const columns = [
    ["Type", (row) => div("row", type(row), ...stateBadges(row))],
    ["Depth", (row) => known(row.depth), "number"],
    ["Oldest record", (row) => age(row.depth, row.oldest_age_ms), "number"],
    ["In progress", (row) => known(row.locked), "number"],
    ["Dead letters", (row) => known(row.dead_letters) + (!row.isQueue && row.dead_letters ? " in total" : ""), "number"],
    ["Published", (row) => div("", perSecond(row.rates?.[0]), isFiltered(row) && muted(" before the filter")), "number"],
    ["Finished", (row) => perSecond(row.rates?.[1]), "number"],
    ["Workers", (row) => (row.isQueue ? workerCount(row) : "–"), "number"],
  ];
  /** @type {Map<string, RateMeter>} */
  const meters = new Map();
  /** @param {string} name */
  async function describeQueue(name) {
    const queue = await get(["queues", name], { details: "true" });
    const meter = meters.get(name) ?? new RateMeter();
    meters.set(name, meter);
    meter.sample(queue);
    return { ...queue, rates: meter.rates };
  }
  showGroupList(page, {
    title: "Queues",
    section: "queues",
    action: button("Create queue", () => createQueue(), "primary"),
    empty: "There are no queues yet. Create one to start.",
    columns,
    list,
    describe: ({ group, isQueue }) => (isQueue ? describeQueue(group) : get(["share-groups", group]).then(summarize)),
  });
  page.add(muted("A worker counts for 5 minutes after its last request for jobs."));
  showTrash(page, ({ queue }) => queue);
}

/** @param {Page} page @param {string} name */
export function showQueueOrGroup(page, name) {
  const actions = div("row");
  /** @type {(() => Promise<void>) | undefined} */
  let load;
  let isQueue = false;
  page.start(name, actions);
  leadToTrash(page, "queue", name);
  page.poll(async () => {
    // A share group can become a queue. The change waits for an open dialog, which may have the warnings about it.
    if (!load || !(isQueue || document.querySelector("dialog[open]"))) {
      isQueue = (await listQueues()).some((queue) => queue.name === name);
      if (isQueue && load) return reopen(page);
    }
    load ??= (isQueue ? showQueue : showShareGroup)(page, name, actions);
    return load();
  });
}
