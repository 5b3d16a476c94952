import { get, getPartial, request, url } from "./api.js";
import { Alert, badge, button, card, dialog, div, fill, h, link, muted } from "./dom.js";
import { duration, time } from "./format.js";
import { Table } from "./table.js";
import { missingAcls } from "./user.js";

/** @import {Page} from "./page.js" */
/** @typedef {{producer: {transactional_id: string}, coordinator_id: number, state: string, timeout_ms: number, start_time_ms: number, duration_ms: number, topics: {topic: string, partitions: number[]}[], groups: string[]}} Transaction */

/** @type {Record<string, string>} */
const STATES = { Ongoing: "open", PrepareCommit: "committing", PrepareAbort: "aborting" };
const OLD_MS = 60_000;

/** Lists the open transactions, the oldest first. @param {Page} page */
export function showTransactions(page) {
  /** @type {Table<{id: string, state: string, old: boolean, age: string, timeoutMs: number, coordinator: number}>} */
  const table = new Table(
    [
      ["Transactional id", (row) => button(row.id, () => inspect(page, row.id), "link")],
      ["State", (row) => badge(row.old ? "warn" : "good", STATES[row.state] ?? row.state)],
      ["Open for", (row) => row.age, "number"],
      ["Timeout", (row) => duration(row.timeoutMs), "number"],
      ["Coordinator", (row) => `broker ${row.coordinator}`, "number"],
    ],
    "",
  );
  table.caveat = () => missingAcls("TRANSACTIONAL_ID");
  const incomplete = new Alert();
  const more = Object.assign(muted("Only the first 1,000 ids are shown; flotilla transactions list prints all."), { hidden: true });
  page.start("Open transactions");
  page.add(incomplete.element, muted("Consumers with read_committed wait at the oldest open transaction of each partition."), card("", table.element, more));
  page.poll(async () => {
    /** @type {{transactions: Transaction[], more: boolean, error?: object}} */
    const listing = await getPartial(["transactional-ids"], "transactions", { duration_filter_ms: "0" });
    more.hidden = !listing.more;
    incomplete.show(listing.error && "A broker is down, so some transactions may be missing.");
    table.empty = listing.error ? "The other brokers have no open transaction." : "No transaction is open.";
    table.show(
      listing.transactions
        .sort((a, b) => b.duration_ms - a.duration_ms)
        .map(({ producer, state, duration_ms: ms, timeout_ms: timeoutMs, coordinator_id: coordinator }) => ({
          id: producer.transactional_id,
          state,
          old: ms > OLD_MS,
          age: duration(ms),
          timeoutMs,
          coordinator,
        })),
    );
  });
}

/** @param {Page} page @param {string} id */
async function inspect(page, id) {
  const alert = new Alert();
  const details = div("stack");
  const warning = div("notice warn", "Aborting discards whatever transaction this id has open by then, and fences its producer, which must restart.");
  dialog(id, [alert.element, details, warning], {
    label: "Abort transaction",
    className: "danger",
    done: `Aborted the transaction of ${id}.`,
    async submit() {
      const { aborted } = await request("POST", url(["transactional-ids", id, "abort"]));
      page.refresh();
      if (!aborted) throw new Error("The transaction has already ended; nothing was changed.");
    },
  });
  try {
    /** @type {Transaction} */
    const { start_time_ms: startMs, topics, groups } = await get(["transactional-ids", id]);
    fill(
      details,
      h("p", {}, startMs < 0 ? "The transaction has ended." : `Started at ${time(startMs)}.`),
      ...topics.map(({ topic, partitions }) =>
        div("", "Writes to ", link("topics", topic), partitions.length === 1 ? ", partition " : ", partitions ", partitions.join(", ")),
      ),
      ...groups.map((group) => div("", "Commits offsets of ", link("groups", group))),
      muted(missingAcls("TOPIC", "GROUP")),
    );
  } catch (error) {
    alert.show(error);
  }
}
