import { get, request, url } from "./api.js";
import { costNotice } from "./cost.js";
import { button, card, dialog, field, h, muted } from "./dom.js";
import { words } from "./format.js";
import { Table } from "./table.js";

/** @typedef {{key: string, value: string, source: string, read_only: boolean}} Config */

/** @param {Config} config */
const isOverride = (config) => config.source === "DYNAMIC_TOPIC";

/** Lists a topic's configs, its overrides first. @param {import("./page.js").Page} page @param {string} topic */
export function showConfigs(page, topic) {
  /** @type {Table<Config>} */
  const table = new Table(
    [
      ["Key", ({ key }) => key],
      ["Value", (config) => (isOverride(config) ? h("b", {}, config.value) : config.value)],
      ["Source", (config) => (isOverride(config) ? "set for this topic" : muted(words(config.source)))],
      ["", (config) => !config.read_only && button("Edit", () => edit(page, topic, config), "link"), "number"],
    ],
    "The topic has no configs.",
  );
  page.add(card("", table.element));
  page.poll(async () => {
    /** @type {{configs: Config[]}} */
    const { configs } = await get(["topics", topic, "configs"]);
    table.show(configs.sort((a, b) => Number(isOverride(b)) - Number(isOverride(a))));
  });
}

/** @param {import("./page.js").Page} page @param {string} topic @param {Config} config */
function edit(page, topic, config) {
  const value = h("input", { value: config.value, autocomplete: "off" });
  const reset = h("input", { type: "checkbox", onchange: () => (value.disabled = reset.checked) });
  const cost = costNotice(topic);
  const content = [
    field(config.key, value),
    isOverride(config) && h("label", { className: "check" }, reset, "Use the cluster's default"),
    cost.element,
  ];
  dialog(`Edit a config of ${topic}`, content, {
    label: "Save",
    async submit() {
      const change = { key: config.key, value: reset.checked ? undefined : value.value.trim() };
      if (!(await cost.isAccepted([change]))) return false;
      await request("POST", url(["topics", topic, "configs"]), { changes: [change] });
      page.refresh();
    },
  });
}
