import { get, request, url } from "./api.js";
import { button, card, dialog, div, field, fill, h, muted } from "./dom.js";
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
  const cost = costNotice("topics");
  const content = [
    field(config.key, value),
    isOverride(config) && h("label", { className: "check" }, reset, "Use the cluster's default"),
    cost.element,
  ];
  dialog(`Edit a config of ${topic}`, content, {
    label: "Save",
    done: `Saved ${config.key} of ${topic}.`,
    async submit() {
      const change = { key: config.key, value: reset.checked ? undefined : value.value.trim() };
      if (!(await cost.isAccepted(topic, [change]))) return false;
      await request("POST", url(["topics", topic, "configs"]), { changes: [change] });
      page.refresh();
    },
  });
}

/**
 * A part of a form, which stays empty until a submitted change deletes records. Any edit of the form empties it again.
 * @param {"topics" | "queues"} section
 */
export function costNotice(section) {
  const element = div("stack");
  const accept = h("input", { type: "checkbox" });
  let shownFor = "";
  /** @param {Event} event */
  const discard = ({ target }) => target !== accept && (fill(element), (accept.checked = false));
  return {
    element,
    /** Whether the changes delete nothing, or the user has confirmed their cost. Throws if they are invalid. @param {string} name @param {{key: string, value?: string}[]} changes */
    async isAccepted(name, changes) {
      if (!changes.length || (accept.checked && shownFor === JSON.stringify([name, changes]))) return true;
      /** @type {{losses: string[], gaps: string[]}} */
      const { losses, gaps } = await request("POST", url([section, name, "cost"]), { changes });
      if (!losses.length && !gaps.length) return true;
      shownFor = JSON.stringify([name, changes]);
      accept.checked = false;
      const title = h("b", {}, losses.length ? "This change deletes records." : "This change may delete records.");
      fill(element, div("notice warn", title, ...[...losses, ...gaps].map((line) => div("", line))), h("label", { className: "check" }, accept, "Delete these records"));
      element.closest("form")?.addEventListener("input", discard);
      return false;
    },
  };
}
