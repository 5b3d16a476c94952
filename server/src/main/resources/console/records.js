import { cell, decodeError } from "./decoded.js";
import { Decoding } from "./decoding.js";
import { button, card, div, field, h, muted, select } from "./dom.js";
import { count, plural, time } from "./format.js";
import { text } from "./payload.js";
import { PAGE_RECORDS, tail, TopicReader, UnreadableRecords } from "./reader.js";
import { failureReason, showRecord } from "./record.js";
import { Table } from "./table.js";

/** @import {Page} from "./page.js" */
/** @import {StoredRecord} from "./reader.js" */

/** A search pauses after this many records, or this many requests. */
const SEARCH_RECORDS_MAX = 1_000_000;
const STEPS_MAX = 200;
const TAIL_RENDER_MS = 300;

/** @param {Page} page @param {string} topic */
export function showRecords(page, topic) {
  new RecordBrowser(page, topic).read();
}

/** Shows one page of a topic's records or of a search's matches, or new records as they arrive. */
class RecordBrowser {
  partition = h("input", { type: "number", min: "0", placeholder: "all" });
  from = select({ newest: "Newest", position: "Beginning", offset: "Offset", timestamp_ms: "Time" });
  offset = h("input", { type: "number", min: "0", value: "0" });
  time = h("input", { type: "datetime-local", step: "1" });
  search = h("input", { type: "search", placeholder: "key, value, header" });
  filter = h("input", { type: "search", placeholder: "region = 'eu'", spellcheck: false });
  isolation = select({ read_committed: "Committed", read_uncommitted: "Uncommitted" });
  more = button("", () => this.readMore());
  stopButton = button("Stop", () => this.running.abort());
  progress = h("progress", { ariaLabel: "Search progress" });
  status = h("span", { className: "muted", role: "status" });
  /** @type {StoredRecord[]} */
  records = [];
  /** @type {WeakMap<StoredRecord["headers"], {version: number, key: HTMLElement, value: HTMLElement}>} */
  previews = new WeakMap();
  /** @type {TopicReader | undefined} */
  reader;
  /** The offsets that the current search has to cover; 0 while that is unknown. */
  total = 0;
  /** Aborts the current read, search or tail. */
  running = new AbortController();

  /** @param {Page} page @param {string} topic */
  constructor(page, topic) {
    this.page = page;
    this.topic = topic;
    const decoding = new Decoding(topic, () => this.show());
    this.decoding = decoding;
    /** @type {Table<StoredRecord>} */
    this.table = new Table(
      [
        ["Time", (record) => time(record.timestamp_ms), "nowrap"],
        ["Partition", (record) => record.partition, "number"],
        ["Offset", (record) => record.offset, "number"],
        ["Key", (record) => this.cells(record).key, "key"],
        ["Value", (record) => this.cells(record).value, "wide"],
        ["", (record) => button("Open", () => showRecord(topic, record, decoding), "link"), "number"],
      ],
      "No records.",
      PAGE_RECORDS,
    );
    const state = div("row centered", this.progress, this.status, this.stopButton, this.more);
    page.add(card("", this.form()), card("", div("row spread", state, div("row", ...decoding.controls)), this.table.element));
    page.signal.onabort = () => this.running.abort();
  }

  form() {
    const [offset, moment] = [field("Offset", this.offset), field("Local time", this.time)];
    const showStart = () => {
      offset.hidden = this.from.value !== "offset";
      moment.hidden = this.from.value !== "timestamp_ms";
      this.offset.required = !offset.hidden;
      this.time.required = !moment.hidden;
    };
    this.from.onchange = showStart;
    showStart();
    const form = h("form", { className: "row" }, field("From", this.from), offset, moment, field("Partition", this.partition));
    form.append(field("Isolation", this.isolation), field("Search", this.search), field("Filter", this.filter));
    form.append(h("button", { className: "primary" }, "Read"), button("Tail", () => this.tail()));
    form.onsubmit = (event) => {
      event.preventDefault();
      this.read();
    };
    return form;
  }

  scope() {
    return { isolation_level: this.isolation.value, ...(this.partition.value && { partition: this.partition.value }) };
  }

  /** @returns {Record<string, string> | undefined} */
  start() {
    if (this.from.value === "offset") return { offset: this.offset.value };
    if (this.from.value === "timestamp_ms") return { timestamp_ms: String(new Date(this.time.value).getTime()) };
    return this.from.value === "newest" ? undefined : {};
  }

  /** @returns {Record<string, string>} */
  filterQuery() {
    return this.filter.value.trim() ? { filter: this.filter.value } : {};
  }

  read() {
    const search = { ...this.filterQuery(), ...(this.search.value && { contains: this.search.value }) };
    this.reader = new TopicReader(this.topic, this.scope(), this.start(), search);
    this.total = 0;
    this.readMore();
  }

  /** Reads the next page. A search goes on until it has a page of matches, or reaches a limit. */
  async readMore() {
    const { reader } = this;
    if (!reader) return;
    const scannedMax = reader.scanned + SEARCH_RECORDS_MAX;
    const finished = await this.run("Reading…", async (signal) => {
      if (reader.searches && !this.total) this.total = await reader.size(signal);
      for (let step = 0; step < STEPS_MAX && !reader.atEnd && reader.scanned < scannedMax; step++) {
        const found = await reader.next(signal);
        signal.throwIfAborted();
        this.records = this.records.concat(found);
        this.show();
        if (this.records.length >= (reader.searches ? PAGE_RECORDS : 1)) return;
        this.status.textContent = `${this.summary(reader)}…`;
        Object.assign(this.progress, { hidden: !reader.searches, max: Math.max(1, this.total), value: reader.scanned });
      }
    });
    if (!finished) {
      // The reader keeps its position after a failure.
      if (this.reader === reader && this.stopButton.hidden) Object.assign(this.more, { textContent: "Retry", hidden: false });
      return;
    }
    const end = reader.start ? "reached the end" : "reached the oldest";
    this.status.textContent = `${this.summary(reader)}${reader.atEnd ? `; ${end}` : ""}.${unreadableNote(reader.unreadable)}`;
    this.more.textContent = reader.searches ? "Search further" : reader.start ? "Read more" : "Older";
    this.more.hidden = reader.atEnd;
  }

  /** @param {TopicReader} reader */
  summary(reader) {
    if (!reader.searches) return `${plural(this.records.length, "record")}${reader.start ? "" : ", newest first"}`;
    return `${count(this.records.length)} found; searched ${count(reader.scanned)}${reader.atEnd ? "" : ` of about ${count(this.total)}`} records`;
  }

  async tail() {
    this.reader = undefined;
    const wanted = this.search.value.toLowerCase();
    let scheduled = false;
    let skipped = 0;
    const unreadable = new UnreadableRecords();
    const tailing = () => `Tailing the newest ${PAGE_RECORDS} records${skipped ? `; the filter has skipped ${count(skipped)}` : ""}.${unreadableNote(unreadable)}`;
    const stopped = await this.run("Connecting…", (signal) =>
      tail(this.topic, { ...this.scope(), ...this.filterQuery() }, signal, {
        onConnected: (connected) => (this.status.textContent = connected ? tailing() : "Reconnecting…"),
        onRecords: (arrived, newlySkipped, newlyUnreadable) => {
          if (signal.aborted) return;
          skipped += newlySkipped;
          unreadable.add(newlyUnreadable);
          if (newlySkipped || newlyUnreadable.length) this.status.textContent = tailing();
          this.records = arrived.filter((record) => matches(record, wanted)).reverse().concat(this.records).slice(0, PAGE_RECORDS);
          if (scheduled) return;
          scheduled = true;
          setTimeout(() => ((scheduled = false), this.show()), TAIL_RENDER_MS);
        },
      }),
    );
    if (stopped) this.status.textContent = "Tail stopped.";
  }

  /**
   * Replaces the running task. Returns true if this one has ended or was stopped, and false if it failed or was replaced.
   * @param {string} status
   * @param {(signal: AbortSignal) => Promise<void>} task
   */
  async run(status, task) {
    this.running.abort();
    const running = (this.running = new AbortController());
    this.page.alert.show(null);
    this.status.textContent = status;
    this.more.hidden = this.progress.hidden = true;
    this.stopButton.hidden = false;
    this.records = [];
    this.table.empty = "";
    this.show(0);
    const error = await task(running.signal).catch((failure) => (running.signal.aborted ? undefined : failure));
    if (running !== this.running) return false;
    this.stopButton.hidden = this.progress.hidden = true;
    this.table.empty = error ? "" : "No records.";
    this.show();
    this.page.alert.show(error);
    if (error) this.status.textContent = "";
    return !error;
  }

  /** Decodes a record once, although a tail renders it many times. Its copies share the headers. @param {StoredRecord} record */
  cells(record) {
    const { topic, decoding } = this;
    const { version } = decoding;
    let cells = this.previews.get(record.headers);
    if (cells?.version !== version) {
      const value = div("", cell(topic, record, "value", decoding), decodeError(record), failureReason(record), headers(record));
      cells = { version, key: cell(topic, record, "key", decoding), value };
      this.previews.set(record.headers, cells);
    }
    return cells;
  }

  /** @param {number} [page] */
  show(page) {
    this.table.show(this.records.map((record) => ({ ...record, decoding: this.decoding.version })), page);
  }
}

/** @param {StoredRecord} record */
const headers = (record) => record.headers.length > 0 && muted(plural(record.headers.length, "header"));

/** @param {UnreadableRecords} records */
const unreadableNote = ({ count: total, first }) =>
  first ? ` The filter could not read ${plural(total, "record")}, such as offset ${first.offset} of partition ${first.partition}: ${first.reason}.` : "";

/** The tail's filter. @param {StoredRecord} record @param {string} wanted in lower case */
const matches = (record, wanted) =>
  !wanted ||
  [record.key_json ?? text(record.key), record.value_json ?? text(record.value), ...record.headers.flatMap(({ key, value }) => [key, text(value)])].some((part) =>
    part.toLowerCase().includes(wanted),
  );
