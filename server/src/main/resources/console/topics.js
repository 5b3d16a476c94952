import { get, request, url } from "./api.js";
import { Alert, announce, badge, button, card, dialog, div, field, fill, h, href, link } from "./dom.js";
import { bytes, count } from "./format.js";
import { Table } from "./table.js";
import { deletedNamesakes, showTrash } from "./trash.js";
import { missingAcls } from "./user.js";

/** @import {ListedTopic} from "./api.js" */
/** @typedef {{name: string, records: number, size_bytes: number, remote_size_bytes?: number, complete: boolean}} TopicSize */

/** Every broker lists all its logs for this. */
const SIZES_POLL_MS = 10_000;

/** @param {TopicSize | undefined} size @param {(size: TopicSize) => string} format */
export const sizeText = (size, format) => (size ? `${size.complete ? "" : "≥ "}${format(size)}` : "–");

/** @param {{size_bytes?: number, remote_size_bytes?: number}} size */
export function storedBytes({ size_bytes: local, remote_size_bytes: remote }) {
  if (local === undefined) return "–";
  return remote === undefined ? bytes(local) : `${bytes(local)} local, ${bytes(remote)} remote`;
}

/** Lists the topics, unhealthy ones first and internal ones last. @param {import("./page.js").Page} page */
export function showTopics(page) {
  /** @type {ListedTopic[]} */
  let topics = [];
  /** @type {Map<string, TopicSize>} */
  let sizes = new Map();
  /** @type {Table<ListedTopic & {size?: TopicSize}>} */
  const table = new Table(
    [
      ["Name", (topic) => div("row", link("topics", topic.name), ...kinds(topic))],
      ["Health", (topic) => health(topic)],
      ["Records", (topic) => sizeText(topic.size, (size) => count(size.records)), "number"],
      ["Size", (topic) => sizeText(topic.size, storedBytes), "number"],
      ["Partitions", (topic) => count(topic.partition_count), "number"],
      ["Replication factor", (topic) => topic.replication_factor, "number"],
    ],
    "",
  );
  table.caveat = () => missingAcls("TOPIC", "CLUSTER");
  const search = h("input", { type: "search", placeholder: "Filter by name", oninput: () => show() });
  function show() {
    table.empty = topics.length ? "No topic matches the filter." : "There are no topics yet. Create one to start.";
    const found = topics.filter((topic) => topic.name.toLowerCase().includes(search.value.toLowerCase()));
    table.show(found.map((topic) => ({ ...topic, size: sizes.get(topic.name) })));
  }
  page.start("Topics", search, button("Create topic", create, "primary"));
  page.add(card("", table.element));
  showTrash(page);
  page.poll(async () => {
    topics = (await get(["topics"])).topics;
    topics.sort(
      (a, b) =>
        Math.sign(b.offline_partitions) - Math.sign(a.offline_partitions) ||
        Math.sign(b.under_replicated_partitions) - Math.sign(a.under_replicated_partitions) ||
        Number(a.name.startsWith("__")) - Number(b.name.startsWith("__")) ||
        a.name.localeCompare(b.name),
    );
    show();
  });
  page.poll(
    async () => {
      /** @type {{topics: TopicSize[]}} */
      const listing = await get(["cluster", "topic-sizes"]);
      sizes = new Map(listing.topics.map((size) => [size.name, size]));
      if (topics.length) show();
    },
    new Alert(),
    SIZES_POLL_MS,
  );
}

/** @param {ListedTopic} topic */
function kinds({ name, queue, compacted, internal }) {
  return [
    queue && badge("muted", name.endsWith(".dlq") ? "dead letters" : "queue"),
    compacted && badge("muted", "compacted"),
    internal && badge("muted", "internal"),
  ];
}

/** @param {ListedTopic} topic */
function health(topic) {
  if (topic.offline_partitions) return badge("bad", `${count(topic.offline_partitions)} offline`);
  if (topic.under_replicated_partitions) return badge("warn", `${count(topic.under_replicated_partitions)} under-replicated`);
  return badge("good", "healthy");
}

function create() {
  creationDialog("Create topic", "retention.ms=86400000", async (topic) => {
    /** @type {{warnings?: string[]}} */
    const { warnings } = await request("POST", url(["topics"]), topic);
    const open = async () => (location.hash = href("topics", topic.name));
    announce(`Created topic ${topic.name}.`);
    if (!warnings) await open();
    else dialog(`Created ${topic.name}`, warnings.map((warning) => div("notice warn", warning)), { label: "Open topic", submit: open });
  });
}

/**
 * Asks for the settings of a new topic or queue.
 * @param {string} title
 * @param {string} exampleConfig
 * @param {(settings: {name: string, partitions: number, replication_factor: number, configs: Record<string, string>}) => Promise<false | void>} send false keeps the form open
 */
export function creationDialog(title, exampleConfig, send, /** @type {HTMLElement[]} */ options = []) {
  const name = h("input", { required: true });
  const partitions = h("input", { type: "number", min: "1", placeholder: "cluster default" });
  const replicas = h("input", { type: "number", min: "1", placeholder: "cluster default" });
  const configs = h("textarea", { rows: 3, placeholder: exampleConfig });
  const fields = [
    field("Name", name),
    field("Partitions", partitions),
    field("Replication factor", replicas),
    field("Configs, one KEY=VALUE per line", configs),
  ];
  const trashed = trashedNameNotice(name);
  dialog(title, [...fields, ...options, trashed.element], {
    label: "Create",
    async submit() {
      const settings = {
        name: name.value.trim(),
        partitions: Number(partitions.value),
        replication_factor: Number(replicas.value),
        configs: Object.fromEntries(keyValueLines(configs.value)),
      };
      if (!(await trashed.isAccepted(settings.name))) return false;
      return send(settings);
    },
  });
}

/** A part of a form, which stays empty until the submitted name is that of a topic in the trash. @param {HTMLInputElement} input */
function trashedNameNotice(input) {
  const element = div("stack");
  const accept = h("input", { type: "checkbox" });
  input.addEventListener("input", () => (fill(element), (accept.checked = false)));
  return {
    element,
    /** @param {string} name */
    async isAccepted(name) {
      const namesakes = accept.checked ? [] : await deletedNamesakes(name);
      if (!namesakes.length) return true;
      const warning = `The trash has the records of a deleted ${name}. Once the name is in use again, they can be restored only under another name.`;
      fill(element, div("notice warn", warning), ...namesakes, h("label", { className: "check" }, accept, "Create it without those records"));
      element.scrollIntoView({ block: "nearest" });
      return false;
    },
  };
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
