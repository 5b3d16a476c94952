import { get, request, url } from "./api.js";
import { badge, button, card, dialog, field, h, href, link } from "./dom.js";
import { count } from "./format.js";
import { Table } from "./table.js";

/** @import {ListedTopic} from "./api.js" */

/** Lists the topics, unhealthy ones first. @param {import("./page.js").Page} page */
export function showTopics(page) {
  /** @type {ListedTopic[]} */
  let topics = [];
  /** @type {Table<ListedTopic>} */
  const table = new Table(
    [
      ["Name", (topic) => link("topics", topic.name)],
      ["Health", health],
      ["Partitions", (topic) => count(topic.partition_count), "number"],
      ["Replication factor", (topic) => topic.replication_factor, "number"],
    ],
    "",
  );
  const search = h("input", { type: "search", placeholder: "Filter by name", oninput: () => show() });
  function show() {
    table.empty = topics.length ? "No topic matches the filter." : "There are no topics yet. Create one to start.";
    table.show(topics.filter((topic) => topic.name.toLowerCase().includes(search.value.toLowerCase())));
  }
  page.start("Topics", search, button("Create topic", create, "primary"));
  page.add(card("", table.element));
  page.poll(async () => {
    topics = (await get(["topics"])).topics;
    topics.sort(
      (a, b) =>
        Math.sign(b.offline_partitions) - Math.sign(a.offline_partitions) ||
        Math.sign(b.under_replicated_partitions) - Math.sign(a.under_replicated_partitions) ||
        a.name.localeCompare(b.name),
    );
    show();
  });
}

/** @param {ListedTopic} topic */
function health(topic) {
  if (topic.offline_partitions) return badge("bad", `${count(topic.offline_partitions)} offline`);
  if (topic.under_replicated_partitions) return badge("warn", `${count(topic.under_replicated_partitions)} under-replicated`);
  return badge("good", "healthy");
}

function create() {
  const name = h("input", { required: true });
  const partitions = h("input", { type: "number", min: "1", placeholder: "cluster default" });
  const replicas = h("input", { type: "number", min: "1", placeholder: "cluster default" });
  const configs = h("textarea", { rows: 3, placeholder: "retention.ms=86400000" });
  const fields = [
    field("Name", name),
    field("Partitions", partitions),
    field("Replication factor", replicas),
    field("Configs, one KEY=VALUE per line", configs),
  ];
  dialog("Create topic", fields, {
    label: "Create",
    async submit() {
      const topic = await request("POST", url(["topics"]), {
        name: name.value.trim(),
        partitions: Number(partitions.value),
        replication_factor: Number(replicas.value),
        configs: Object.fromEntries(keyValueLines(configs.value)),
      });
      location.hash = href("topics", topic.name);
    },
  });
}

/** Parses KEY=VALUE lines, and skips blank ones. @param {string} text */
export function keyValueLines(text) {
  return text
    .split("\n")
    .filter((line) => line.trim())
    .map((line) => {
      const equals = line.indexOf("=");
      if (equals < 1) throw new Error(`The line '${line}' is not KEY=VALUE.`);
      return [line.slice(0, equals).trim(), line.slice(equals + 1).trim()];
    });
}
