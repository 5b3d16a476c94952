import { get, getPartial, isDenial } from "./api.js";
import { card, h, link } from "./dom.js";
import { Table } from "./table.js";

const PAGE_GROUPS = 25;

/**
 * Lists consumer groups or share groups, and describes those on the visible page.
 * @template {{group: string}} Row
 * @param {import("./page.js").Page} page
 * @param {object} kind
 * @param {string} kind.title
 * @param {"groups" | "queues"} kind.section
 * @param {string} kind.route
 * @param {string} kind.empty
 * @param {import("./table.js").Column<Row>[]} kind.columns
 * @param {(description: any) => Partial<Row>} kind.summarize
 */
export function showGroupList(page, { title, section, route, empty, columns, summarize }) {
  /** @type {Row[]} */
  let groups = [];
  /** @type {Map<string, Partial<Row>>} */
  const details = new Map();
  /** Listed, but not to be described again: each denial is audited. */
  const denied = new Set();
  /** @type {Table<Row>} */
  const table = new Table([["Name", (row) => link(section, row.group)], ...columns], "", PAGE_GROUPS);
  const search = h("input", { type: "search", placeholder: "Filter by name", oninput: () => show() });
  function show() {
    table.empty = groups.length ? "No name matches the filter." : empty;
    const found = groups.filter((row) => row.group.toLowerCase().includes(search.value.toLowerCase()));
    table.show(found.map((row) => ({ ...row, ...details.get(row.group) })));
  }

  /** @param {string} group */
  async function describe(group) {
    try {
      details.set(group, summarize(await get([route, group])));
    } catch (error) {
      details.delete(group);
      if (isDenial(error)) denied.add(group);
    }
  }

  page.start(title, search);
  page.add(card("", table.element));
  page.poll(async () => {
    const listing = await getPartial([route], "groups");
    groups = listing.groups;
    show();
    await Promise.all(table.visible.filter((row) => !denied.has(row.group)).map((row) => describe(row.group)));
    show();
    if (listing.error) throw new Error("A broker is down, so some groups may be missing.");
  });
}
