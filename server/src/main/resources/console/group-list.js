import { isDenial } from "./api.js";
import { Alert, card, h, link } from "./dom.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

const PAGE_GROUPS = 25;

/**
 * Lists consumer groups or queues, and describes those on the visible page.
 * @template {{group: string}} Row
 * @param {import("./page.js").Page} page
 * @param {object} kind
 * @param {string} kind.title
 * @param {"groups" | "queues"} kind.section
 * @param {HTMLElement} [kind.action]
 * @param {string} kind.empty
 * @param {import("./table.js").Column<Row>[]} kind.columns
 * @param {() => Promise<{groups: NoInfer<Row>[], error?: object}>} kind.list
 * @param {(row: Row) => Promise<Partial<NoInfer<Row>>>} kind.describe
 */
export function showGroupList(page, { title, section, action, empty, columns, list, describe }) {
  /** @type {Row[]} */
  let groups = [];
  /** @type {Map<string, Partial<Row>>} */
  const details = new Map();
  /** Listed, but not to be described again: each denial is audited. */
  const denied = new Set();
  /** @type {Table<Row>} */
  const table = new Table([["Name", (row) => link(section, row.group)], ...columns], "", PAGE_GROUPS);
  table.caveat = () => missingAcls("TOPIC", "GROUP");
  const incomplete = new Alert();
  const search = h("input", { type: "search", placeholder: "Filter by name", oninput: () => show() });
  function show() {
    table.empty = groups.length ? "No name matches the filter." : incomplete.element.hidden ? empty : "The other brokers have no groups.";
    const found = groups.filter((row) => row.group.toLowerCase().includes(search.value.toLowerCase()));
    table.show(found.map((row) => ({ ...row, ...details.get(row.group) })));
  }

  /** @param {Row} row */
  async function load(row) {
    const { group } = row;
    try {
      details.set(group, await describe(row));
    } catch (error) {
      details.delete(group);
      if (isDenial(error)) denied.add(group);
    }
  }

  page.start(title, search, action);
  page.add(incomplete.element, card("", table.element));
  page.poll(async () => {
    const listing = await list();
    groups = listing.groups;
    incomplete.show(listing.error && "A broker is down, so some groups may be missing.");
    show();
    await Promise.all(table.visible.filter((row) => !denied.has(row.group)).map(load));
    show();
  });
}
