import { get, request, url } from "./api.js";
import { showConfigs } from "./configs.js";
import { confirmDeletion } from "./deletion.js";
import { button, card, h, href, link } from "./dom.js";
import { known } from "./format.js";
import { showPartitions } from "./partitions.js";
import { publish } from "./publish.js";
import { createQueue } from "./queue-dialogs.js";
import { showRecords } from "./records.js";
import { showSchemas } from "./schemas.js";
import { Table } from "./table.js";
import { leadToTrash } from "./trash.js";
import { missingAcls } from "./user.js";

/** @import {Page} from "./page.js" */

/** Finding a topic's consumers describes every group. */
const CONSUMERS_POLL_MS = 10_000;

/** @param {Page} page @param {string} name @param {string} tab */
export function showTopic(page, name, tab) {
  page.start(name, button("Publish record", () => publish(name)), button("Delete topic", () => remove(name), "danger"));
  leadToTrash(page, "topic", name);
  const tabs = Object.entries({ "": "Partitions", records: "Records", schemas: "Schemas", consumers: "Consumers", configs: "Configs" }).map(([id, title]) =>
    h("a", { href: href("topics", name, id), ariaCurrent: id === tab ? "page" : null }, title),
  );
  page.add(h("nav", { className: "tabs", ariaLabel: "Topic" }, ...tabs));
  if (tab === "records") showRecords(page, name);
  else if (tab === "schemas") showSchemas(page, name);
  else if (tab === "consumers") showConsumers(page, name);
  else if (tab === "configs") showConfigs(page, name);
  else showPartitions(page, name);
}

/** @param {Page} page @param {string} name */
function showConsumers(page, name) {
  /** @type {Table<{group: string, type: string, members: number, lag?: number}>} */
  const table = new Table(
    [
      ["Group", (row) => link(row.type === "SHARE" ? "queues" : "groups", row.group)],
      ["Type", (row) => (row.type === "SHARE" ? "queue" : "consumer group")],
      // Of a queue's workers, only Kafka's consumers are members.
      ["Members", (row) => (row.type === "SHARE" && !row.members ? "–" : row.members), "number"],
      ["Lag, records", (row) => known(row.lag), "number"],
    ],
    "No group reads this topic.",
  );
  page.add(card("", table.element, h("div", { className: "row pager" }, button("Bind a queue", () => createQueue(name)))));
  page.poll(
    async () => {
      const { groups, complete } = await get(["topics", name, "consumers"]);
      table.caveat = () => (complete ? missingAcls("GROUP") : "The list may be incomplete: a broker is down, or the cluster has over 1,000 groups.");
      table.show(groups);
    },
    page.alert,
    CONSUMERS_POLL_MS,
  );
}

/** @param {string} name */
function remove(name) {
  confirmDeletion("topic", name, "all its records", async () => {
    await request("DELETE", url(["topics", name]));
    location.hash = "#/topics";
  });
}
