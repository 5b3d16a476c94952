// Lists queues and other share groups, and chooses the page for one of them.
import { get, getPartial } from "./api.js";
import { badge, button, div } from "./dom.js";
import { known } from "./format.js";
import { showGroupList } from "./group-list.js";
import { createQueue } from "./queue-dialogs.js";
import { perSecond, RateMeter } from "./queue-rates.js";
import { showQueue } from "./queue.js";
import { age, showShareGroup, summarize } from "./share-group.js";

/** @import {Page} from "./page.js" */
/** @typedef {{group: string, isQueue: boolean, rates?: number[], workers?: object[]} & Partial<import("./share-group.js").Summary>} Row */

async function queueNames() {
  /** @type {{queues: {name: string}[]}} */
  const { queues } = await get(["queues"]);
  return queues.map(({ name }) => name);
}

/** The queues, then the share groups that are not part of one. */
async function list() {
  /** @type {[string[], {groups: {group: string}[], error?: object}]} */
  const [queues, { groups, error }] = await Promise.all([queueNames(), getPartial(["share-groups"], "groups")]);
  const parts = new Set(queues.flatMap((name) => [name, `${name}.dlq`]));
  const others = groups.map(({ group }) => group).filter((group) => !parts.has(group));
  return { groups: [...queues, ...others].map((group) => ({ group, isQueue: parts.has(group) })), error };
}

/** @param {Page} page */
export function showQueues(page) {
  /** @type {import("./table.js").Column<Row>[]} */
  const columns = [
    ["Type", (row) => div("row", row.isQueue ? "queue" : "share group", !!row.warnings?.length && badge("warn", row.warnings.some((warning) => warning.includes("partition.max.bytes")) ? "full" : "misconfigured"))],
    ["Depth", (row) => known(row.depth), "number"],
    ["Oldest record", (row) => age(row.depth, row.oldest_age_ms), "number"],
    ["In progress", (row) => known(row.locked), "number"],
    ["Dead letters", (row) => known(row.dead_letters) + (!row.isQueue && row.dead_letters ? " in total" : ""), "number"],
    ["Published", (row) => perSecond(row.rates?.[0]), "number"],
    ["Finished", (row) => perSecond(row.rates?.[1]), "number"],
    ["Workers", (row) => (row.isQueue ? known(row.workers?.length) : "–"), "number"],
  ];
  /** @type {Map<string, RateMeter>} */
  const meters = new Map();
  /** @param {string} name */
  async function describeQueue(name) {
    const queue = await get(["queues", name]);
    const meter = meters.get(name) ?? new RateMeter();
    meters.set(name, meter);
    meter.sample(queue);
    return { ...queue, rates: meter.rates };
  }
  showGroupList(page, {
    title: "Queues",
    section: "queues",
    action: button("Create queue", createQueue, "primary"),
    empty: "There are no queues yet. Create one to start.",
    columns,
    list,
    describe: ({ group, isQueue }) => (isQueue ? describeQueue(group) : get(["share-groups", group]).then(summarize)),
  });
}

/** @param {Page} page @param {string} name */
export function showQueueOrGroup(page, name) {
  const actions = div("row");
  /** @type {(() => Promise<void>) | undefined} */
  let load;
  page.start(name, actions);
  page.poll(async () => {
    load ??= ((await queueNames()).includes(name) ? showQueue : showShareGroup)(page, name, actions);
    await load();
  });
}
