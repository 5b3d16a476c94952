import { get, request, url } from "./api.js";
import { button, card, dialog, field, h, href, muted } from "./dom.js";
import { words } from "./format.js";
import { showPartitions } from "./partitions.js";
import { publish, showRecords } from "./records.js";
import { Table } from "./table.js";

/** @import {Page} from "./page.js" */

/** @param {Page} page @param {string} name @param {string} tab */
export function showTopic(page, name, tab) {
  page.start(name, button("Publish record", () => publish(name), "primary"), button("Delete topic", () => remove(name), "danger"));
  const tabs = Object.entries({ "": "Partitions", records: "Records", configs: "Configs" }).map(([id, title]) =>
    h("a", { href: href("topics", name, id), ariaCurrent: id === tab ? "page" : null }, title),
  );
  page.add(h("nav", { className: "tabs", ariaLabel: "Topic" }, ...tabs));
  if (tab === "records") showRecords(page, name);
  else if (tab === "configs") showConfigs(page, name);
  else showPartitions(page, name);
}

/** @param {Page} page @param {string} name */
function showConfigs(page, name) {
  /** @type {Table<{key: string, value: string, source: string}>} */
  const table = new Table(
    [
      ["Key", ({ key }) => key],
      ["Value", ({ value, source }) => (source === "DYNAMIC_TOPIC" ? h("b", {}, value) : value)],
      ["Source", ({ source }) => (source === "DYNAMIC_TOPIC" ? "set for this topic" : muted(words(source)))],
    ],
    "The topic has no configs.",
  );
  page.add(card("", table.element));
  page.poll(async () => table.show((await get(["topics", name, "configs"])).configs));
}

/** @param {string} name */
function remove(name) {
  const typed = h("input", { autocomplete: "off" });
  const warning = h("p", {}, "This permanently deletes ", h("b", {}, name), " and all its records.");
  dialog("Delete topic", [warning, field("Type the topic's name to confirm", typed)], {
    label: "Delete",
    className: "danger",
    async submit() {
      if (typed.value !== name) throw new Error("The name does not match; nothing was deleted.");
      await request("DELETE", url(["topics", name]));
      location.hash = "#/topics";
    },
  });
}
