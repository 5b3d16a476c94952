import { get, request, url } from "./api.js";
import { button, card, dialog, div, field, fill, h, muted, select } from "./dom.js";
import { count, plural, time } from "./format.js";
import { payload, text } from "./payload.js";
import { Table } from "./table.js";
import { keyValueLines } from "./topics.js";

/** @import {Page} from "./page.js" */
/** @typedef {{partition: number, offset: number, timestamp_ms: number, key: string | null, value: string | null, headers: {key: string, value: string | null}[]}} StoredRecord */

const PAGE_RECORDS = 100;
const SCAN_RECORDS = 2000;
const SCAN_REQUESTS_MAX = 25;
const TAIL_RECORDS_MAX = 100;
const TAIL_RENDER_MS = 300;

/** @param {Page} page @param {string} topic */
export function showRecords(page, topic) {
  new RecordBrowser(page, topic).read();
}

/** Shows one page of a topic's records, or its newest ones as they arrive. */
class RecordBrowser {
  partition = h("input", { type: "number", min: "0", placeholder: "all" });
  from = select({ position: "Beginning", offset: "Offset", timestamp_ms: "Time" });
  offset = h("input", { type: "number", min: "0", value: "0" });
  time = h("input", { type: "datetime-local", step: "1" });
  filter = h("input", { type: "search", placeholder: "in key, value or header" });
  isolation = select({ read_committed: "Committed", read_uncommitted: "Uncommitted" });
  view = select({ text: "Text", json: "JSON", hex: "Hex" });
  tailButton = button("Tail", () => (this.events ? this.stop("Tail stopped.") : this.tail()));
  more = button("Read more", () => this.read(this.cursor));
  status = h("span", { className: "muted", role: "status" });
  /** @type {StoredRecord[]} */
  records = [];
  cursor = "";
  /** Rises with each read or tail, so that an earlier one's results are dropped. */
  generation = 0;
  /** @type {EventSource | undefined} */
  events;
  /** @type {Table<StoredRecord & {view: string}>} */
  table = new Table(
    [
      ["Partition", (record) => record.partition, "number"],
      ["Offset", (record) => record.offset, "number"],
      ["Time", (record) => time(record.timestamp_ms), "nowrap"],
      ["Key", (record) => payload(record.key, record.view), "key"],
      ["Value", (record) => div("", payload(record.value, record.view), headers(record)), "wide"],
    ],
    "No records.",
    PAGE_RECORDS,
  );

  /** @param {Page} page @param {string} topic */
  constructor(page, topic) {
    this.page = page;
    this.path = ["topics", topic, "records"];
    const [offset, moment] = [field("Offset", this.offset), field("Local time", this.time)];
    const showStart = () => {
      offset.hidden = this.from.value !== "offset";
      moment.hidden = this.from.value !== "timestamp_ms";
      this.time.required = !moment.hidden;
    };
    this.from.onchange = showStart;
    showStart();
    this.view.onchange = () => this.show();
    const form = h("form", { className: "row" }, field("Partition", this.partition), field("From", this.from), offset, moment);
    form.append(field("Isolation", this.isolation), field("Filter", this.filter), field("View as", this.view), h("button", {}, "Read"), this.tailButton);
    form.onsubmit = (event) => {
      event.preventDefault();
      this.read();
    };
    page.add(card("", form), card("", div("row spread", this.status, this.more), this.table.element));
    page.signal.onabort = () => this.stop("");
  }

  /** @param {Record<string, string>} start */
  query(start) {
    const partition = this.partition.value;
    return { encoding: "base64", isolation_level: this.isolation.value, ...(partition && { partition }), ...start };
  }

  /** @returns {Record<string, string>} */
  start() {
    if (this.from.value === "offset") return { offset: this.offset.value };
    return this.from.value === "timestamp_ms" ? { timestamp_ms: String(new Date(this.time.value).getTime()) } : {};
  }

  /** Reads a page. With a filter, reads on until a page has a match, or up to a limit. */
  async read(cursor = "") {
    const generation = this.begin("Reading…");
    const filter = this.filter.value;
    const size = String(filter ? SCAN_RECORDS : PAGE_RECORDS);
    let scanned = 0;
    let atEnd = false;
    try {
      for (let i = 0; i < SCAN_REQUESTS_MAX && !atEnd && !this.records.length; i++) {
        /** @type {{records: StoredRecord[], cursor: string, at_end: boolean}} */
        const result = await get(this.path, this.query({ max_records: size, ...(cursor ? { cursor } : this.start()) }));
        if (generation !== this.generation) return;
        [cursor, atEnd] = [result.cursor, result.at_end];
        scanned += result.records.length;
        this.records = matching(result.records, filter);
      }
    } catch (error) {
      if (generation === this.generation) this.fail(error);
      return;
    }
    this.cursor = cursor;
    this.more.hidden = false;
    const found = filter ? `${count(this.records.length)} of ${plural(scanned, "record")} match` : plural(scanned, "record");
    this.status.textContent = `${found}; ${atEnd ? "reached the end" : "more may follow"}.`;
    this.show(0);
  }

  tail() {
    const generation = this.begin("Connecting…");
    const filter = this.filter.value;
    const events = new EventSource(url(this.path, this.query({ position: "latest" })));
    this.events = events;
    this.tailButton.textContent = "Stop";
    let scheduled = false;
    events.onopen = () => fill(this.status, `Tailing; the newest ${TAIL_RECORDS_MAX} records are shown, newest first.`);
    events.onmessage = ({ data }) => {
      const arrived = matching(JSON.parse(data).records, filter).reverse();
      this.records = arrived.concat(this.records).slice(0, TAIL_RECORDS_MAX);
      if (scheduled) return;
      scheduled = true;
      setTimeout(() => {
        scheduled = false;
        if (generation === this.generation) this.show();
      }, TAIL_RENDER_MS);
    };
    events.onerror = (event) => {
      const error = event instanceof MessageEvent ? JSON.parse(event.data).error : undefined;
      // A broker that stops sends LEADER_NOT_AVAILABLE; the EventSource then reconnects.
      if (error && error.reason !== "LEADER_NOT_AVAILABLE") this.fail(error.message);
      else if (events.readyState === EventSource.CLOSED) this.fail("The broker refused the tail. Read shows the cause.");
      else fill(this.status, "Reconnecting…");
    };
  }

  /** @param {string} status */
  begin(status) {
    this.stop(status);
    this.page.alert.show(null);
    this.records = [];
    this.more.hidden = true;
    this.show();
    return this.generation;
  }

  /** @param {string} status */
  stop(status) {
    this.generation++;
    this.events?.close();
    this.events = undefined;
    this.tailButton.textContent = "Tail";
    this.status.textContent = status;
  }

  /** @param {unknown} error */
  fail(error) {
    this.stop("");
    this.page.alert.show(error);
  }

  /** @param {number} [page] */
  show(page) {
    this.table.show(this.records.map((record) => ({ ...record, view: this.view.value })), page);
  }
}

/** @param {StoredRecord} record */
const headerLines = (record) => record.headers.map(({ key, value }) => `${key}=${value === null ? "null" : text(value)}`);

/** @param {StoredRecord} record */
const headers = (record) =>
  record.headers.length > 0 && h("pre", {}, muted(`headers: ${headerLines(record).join(", ").slice(0, 2000)}`));

/** @param {StoredRecord[]} records @param {string} filter a substring, in any case */
function matching(records, filter) {
  const wanted = filter.toLowerCase();
  if (!wanted) return records;
  return records.filter((record) =>
    [text(record.key), text(record.value), ...headerLines(record)].some((part) => part.toLowerCase().includes(wanted)),
  );
}

/** @param {string} topic */
export function publish(topic) {
  const key = h("input", { placeholder: "null" });
  const value = h("textarea", { rows: 6 });
  const lines = h("textarea", { rows: 2 });
  const partition = h("input", { type: "number", min: "0", placeholder: "chosen from the key" });
  const result = h("p", { className: "notice good", role: "status", hidden: true });
  const fields = [field("Key", key), field("Value", value), field("Headers, one KEY=VALUE per line", lines)];
  dialog(`Publish to ${topic}`, [...fields, field("Partition", partition), result], {
    label: "Publish",
    async submit() {
      result.hidden = true;
      const record = {
        key: key.value || null,
        value: value.value,
        headers: keyValueLines(lines.value).map(([key, value]) => ({ key, value })),
        partition: partition.value ? Number(partition.value) : undefined,
      };
      const [stored] = (await request("POST", url(["topics", topic, "records"]), { records: [record] })).results;
      fill(result, `Published to partition ${stored.partition} at offset ${stored.offset}.`).hidden = false;
      return false;
    },
  });
}
