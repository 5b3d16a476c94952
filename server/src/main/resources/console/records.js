import { cell, decodeError } from "./decoded.js";
import { Decoding } from "./decoding.js";
import { button, card, div, field, h, href, muted, select } from "./dom.js";
import { count, plural, time } from "./format.js";
import { newestFirst, oldestFirst, PAGE_RECORDS, tail, TopicReader, UnreadableRecords } from "./reader.js";
import { failureReason, showRecord } from "./record.js";
import { matcher, searchFor } from "./search.js";
import { Table } from "./table.js";

/** @import {Page} from "./page.js" */
/** @import {Query, StoredRecord} from "./reader.js" */

/** A search pauses after this many records, or this many requests. */
const SEARCH_RECORDS_MAX = 1_000_000;
const STEPS_MAX = 200;
const TAIL_RENDER_MS = 300;

/** @param {Page} page @param {string} topic */
export function showRecords(page, topic) {
  new RecordBrowser(page, topic).restore(Object.fromEntries(new URLSearchParams(location.hash.split("/")[4])));
}

/** Shows one page of a topic's records or of a search's matches, or new records as they arrive. The URL has the query. */
class RecordBrowser {
  partition = h("input", { type: "number", min: "0", placeholder: "all" });
  from = select({ newest: "Newest", beginning: "Beginning", offset: "Offset", time: "Time" });
  offset = h("input", { type: "number", min: "0", value: "0" });
  time = h("input", { type: "datetime-local", step: "1" });
  search = h("input", { type: "search", placeholder: "key, value, header" });
  filter = h("input", { type: "search", placeholder: "region = 'eu'", spellcheck: false });
  isolation = select({ read_committed: "Committed", read_uncommitted: "Uncommitted" });
  older = button("", () => this.turn(false));
  newer = button("", () => this.turn(true));
  retryButton = button("Retry", () => this.retry());
  stopButton = button("Stop", () => this.running.abort());
  progress = h("progress", { ariaLabel: "Search progress" });
  status = h("span", { className: "muted", role: "status" });
  /** @type {StoredRecord[]} */
  records = [];
  /** @type {WeakMap<StoredRecord["headers"], {version: number, key: HTMLElement, value: HTMLElement}>} */
  previews = new WeakMap();
  /** @type {TopicReader | undefined} */
  reader;
  /** The form's fields when the current read or tail began. @type {Query} */
  query = {};
  /** The cursor that this page is "older" or "newer" than; empty for the first page. @type {Query} */
  position = {};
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
    const state = div("row centered", this.progress, this.status, this.stopButton, this.retryButton, this.older, this.newer);
    page.add(card("", this.form()), card("", div("row spread", state, div("row", ...decoding.controls)), this.table.element));
    page.signal.onabort = () => this.running.abort();
    addEventListener("published", () => this.reader && this.read(), { signal: page.signal });
  }

  form() {
    const [offset, moment] = [field("Offset", this.offset), field("Local time", this.time)];
    const showStart = () => {
      offset.hidden = this.from.value !== "offset";
      moment.hidden = this.from.value !== "time";
      this.offset.required = !offset.hidden;
      this.time.required = !moment.hidden;
    };
    this.from.onchange = showStart;
    const form = h("form", { className: "row" }, field("From", this.from), offset, moment, field("Partition", this.partition));
    form.append(field("Isolation", this.isolation), field("Search", this.search), field("Filter", this.filter));
    form.append(h("button", { className: "primary" }, "Read"), button("Tail", () => this.submit({ tail: "true" })));
    form.onsubmit = (event) => {
      event.preventDefault();
      this.submit({});
    };
    return form;
  }

  /** @returns {Query} */
  fields() {
    const from = this.from.value;
    const fields = {
      from,
      offset: from === "offset" ? this.offset.value : "",
      timestamp_ms: from === "time" && this.time.value ? String(new Date(this.time.value).getTime()) : "",
      partition: this.partition.value,
      isolation_level: this.isolation.value,
      search: this.search.value,
      filter: this.filter.value.trim() && this.filter.value,
    };
    return Object.fromEntries(Object.entries(fields).filter(([, value]) => value));
  }

  /** Fills in the form from the URL, and reads. @param {Query} query */
  restore({ from = "newest", offset = "0", timestamp_ms: ms, partition = "", isolation_level: isolation = "read_committed", search = "", filter = "", ...position }) {
    this.from.value = from;
    this.offset.value = offset;
    this.time.value = ms ? time(Number(ms)) : "";
    this.partition.value = partition;
    this.isolation.value = isolation;
    this.search.value = search;
    this.filter.value = filter;
    this.from.dispatchEvent(new Event("change"));
    [this.query, this.position] = [this.fields(), position];
    this.read();
  }

  /** @param {Query} position */
  submit(position) {
    this.query = this.fields();
    this.remember(position);
    this.read();
  }

  /** @param {Query} position */
  remember(position) {
    this.position = position;
    const hash = `${href("topics", this.topic, "records")}/?${new URLSearchParams({ ...this.query, ...position })}`;
    if (hash !== location.hash) history.pushState(null, "", hash);
  }

  /** The fields of the query that have these names. @param {string[]} names */
  pick(...names) {
    return Object.fromEntries(Object.entries(this.query).filter(([name]) => names.includes(name)));
  }

  read() {
    const { older, newer, tail: tails } = this.position;
    if (tails) return this.tail();
    const { from, search: wanted = "", filter } = this.query;
    const { query, keeps } = searchFor(wanted, this.decoding);
    const search = wanted || filter ? { query: { ...query, ...this.pick("filter") }, keeps } : undefined;
    const start = older ? { end_cursor: older } : newer ? { cursor: newer } : this.pick("offset", "timestamp_ms");
    const forwards = !older && (Boolean(newer) || from !== "newest");
    this.reader = new TopicReader(this.topic, this.pick("partition", "isolation_level"), forwards, start, search);
    return this.readPage(this.reader);
  }

  /** Goes to the next page in a direction. @param {boolean} forwards */
  turn(forwards) {
    const { reader } = this;
    if (!reader) return;
    const continues = forwards === reader.forwards;
    const cursor = continues ? reader.far : reader.near;
    if (cursor) this.remember({ [forwards ? "newer" : "older"]: cursor });
    reader.nextPage();
    if (continues) this.readPage(reader);
    else this.read();
  }

  /** Continues where a read has failed, unless the user has changed the form since. */
  retry() {
    if (this.reader && JSON.stringify(this.fields()) === JSON.stringify(this.query)) this.readPage(this.reader);
    else this.from.form?.requestSubmit();
  }

  /** A search goes on until it has a page of matches, or reaches a limit. @param {TopicReader} reader */
  async readPage(reader) {
    const scannedMax = reader.scanned + SEARCH_RECORDS_MAX;
    const finished = await this.run("Reading…", async (signal) => {
      for (let step = 0; step < STEPS_MAX && !reader.atEnd; step++) {
        await reader.next(signal);
        signal.throwIfAborted();
        this.records = (this.query.from === "newest" ? newestFirst : oldestFirst)(reader.records);
        this.show();
        if (!reader.inRange && (this.records.length >= (reader.search ? PAGE_RECORDS : 1) || reader.scanned >= scannedMax)) return;
        this.status.textContent = `${this.summary(reader)}…`;
        Object.assign(this.progress, { hidden: !reader.search, max: Math.max(1, reader.total), value: reader.scanned });
      }
    });
    if (!finished) {
      if (this.reader === reader && this.stopButton.hidden) this.retryButton.hidden = false;
      return;
    }
    const end = reader.forwards ? "reached the end" : "reached the oldest";
    this.status.textContent = `${this.summary(reader)}${reader.atEnd ? `; ${end}` : ""}.${unreadableNote(reader.unreadable)}`;
    const [onwards, back] = reader.forwards ? [this.newer, this.older] : [this.older, this.newer];
    const beganAtEnd = ["newest", "beginning"].includes(this.query.from) && !this.position.older && !this.position.newer;
    [this.older.textContent, this.newer.textContent] = reader.search ? ["Search older", "Search newer"] : ["Older", "Newer"];
    onwards.hidden = reader.atEnd;
    back.hidden = beganAtEnd || !reader.near;
  }

  /** @param {TopicReader} reader */
  summary(reader) {
    if (!reader.search) return `${plural(this.records.length, "record")}${this.query.from === "newest" ? ", newest first" : ""}`;
    return `${count(this.records.length)} found; searched ${count(reader.scanned)}${reader.atEnd ? "" : ` of about ${count(reader.total)}`} records`;
  }

  async tail() {
    this.reader = undefined;
    const matches = matcher(this.query.search ?? "", this.decoding);
    let scheduled = false;
    let skipped = 0;
    const unreadable = new UnreadableRecords();
    const tailing = () => `Tailing the newest ${PAGE_RECORDS} records${skipped ? `; the filter has skipped ${count(skipped)}` : ""}.${unreadableNote(unreadable)}`;
    const stopped = await this.run("Connecting…", (signal) =>
      tail(this.topic, this.pick("partition", "isolation_level", "filter"), signal, {
        onConnected: (connected) => (this.status.textContent = connected ? tailing() : "Reconnecting…"),
        onRecords: (arrived, newlySkipped, newlyUnreadable) => {
          if (signal.aborted) return;
          skipped += newlySkipped;
          unreadable.add(newlyUnreadable);
          if (newlySkipped || newlyUnreadable.length) this.status.textContent = tailing();
          this.records = arrived.filter(matches).reverse().concat(this.records).slice(0, PAGE_RECORDS);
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
    this.older.hidden = this.newer.hidden = this.retryButton.hidden = this.progress.hidden = true;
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
