// Reads, searches and tails a topic through the HTTP API.
import { ApiError, get, parse, send, url } from "./api.js";

/** @typedef {{partition: number, offset: number, timestamp_ms: number, key: string | null, value: string | null, headers: {key: string, value: string | null}[]} & DecodedFields} StoredRecord */
/** @typedef {{key_json?: string, value_json?: string, key_schema_id?: number, schema_id?: number, decode_error?: string}} DecodedFields The JSON replaces the bytes. */
/** @typedef {{partition: number, offset: number, reason: string}} Unreadable */
/** @typedef {{records: StoredRecord[], cursor: string, at_end: boolean, scanned?: number, unreadable?: Unreadable[]}} RecordPage */
/** @typedef {{cursor: string, end_cursor: string, records: number, offsets_left: number, at_start?: boolean, at_end?: boolean}} Range */
/** @typedef {Record<string, string>} Query */
/** @typedef {{query: Query, keeps: (record: StoredRecord) => boolean}} Search The broker applies the query, and the browser the rest. */

export const PAGE_RECORDS = 100;
const REQUEST_RECORDS_MAX = 10_000;
/** A search takes larger ranges as it goes on, of about RANGE_REQUESTS requests at most. */
const RANGE_GROWTH = 32;
const RANGE_REQUESTS = 10;
const RANGE_OFFSETS_MAX = 500_000;
/** A range with more matches is read again in parts. */
const MATCHES_MAX = 1000;
const MATCHES_CHARS_MAX = 32 << 20;
const RETRY_MS = 1000;

/**
 * Repeats a read while the user is over a quota. Starting again would incur the same debt again.
 * @param {string[]} path @param {Query} query @param {AbortSignal} signal
 */
async function read(path, query, signal) {
  for (;;) {
    try {
      return await get(path, query, signal);
    } catch (error) {
      if (!(error instanceof ApiError && error.status === 429)) throw error;
    }
    await new Promise((resume) => setTimeout(resume, RETRY_MS));
  }
}

/** Counts the records that a filter could not read, and keeps the first. */
export class UnreadableRecords {
  count = 0;
  /** @type {Unreadable | undefined} */
  first;

  /** @param {Unreadable[]} records */
  add(records) {
    this.count += records.length;
    this.first ??= records[0];
  }
}

/** One range, as far as it has been read. */
class RangeRead {
  /** @type {StoredRecord[]} */
  records = [];
  /** @type {Unreadable[]} */
  unreadable = [];
  scanned = 0;
  requests = 0;
  chars = 0;

  /** @param {Range} range */
  constructor(range) {
    this.range = range;
    this.cursor = range.cursor;
    this.done = range.records === 0;
  }

  /** @param {RecordPage} page @param {StoredRecord[]} kept */
  add(page, kept) {
    this.records.push(...kept);
    this.unreadable.push(...(page.unreadable ?? []));
    this.scanned += page.scanned ?? page.records.length;
    this.requests++;
    this.chars += JSON.stringify(kept).length;
    this.cursor = page.cursor;
    this.done = page.at_end;
  }
}

/**
 * Steps through a topic in order of time. The broker divides it into ranges that follow each other in time, but returns
 * the records of a range in any order of partitions, so each range is read whole.
 */
export class TopicReader {
  unreadable = new UnreadableRecords();
  atEnd = false;
  /** The cursors at which this page of records begins and ends, in the direction of the read; empty until they are known. */
  near = "";
  far = "";
  /** The offsets that the whole read covers. */
  total = 0;
  /** The records of this page's finished ranges, older ranges first. @type {StoredRecord[]} */
  #finished = [];
  #scanned = 0;
  /** @type {RangeRead | undefined} */
  #current;
  /** The size of a search's next range; 0 for the first, which the broker also limits in bytes. */
  #offsets = 0;
  /** Ranges do not grow until this many more offsets have been read. */
  #crowdedOffsets = 0;

  /**
   * @param {string} topic
   * @param {Query} scope the partition and isolation level
   * @param {boolean} forwards
   * @param {Query} start empty for an end of the topic
   * @param {Search} [search]
   */
  constructor(topic, scope, forwards, start, search) {
    this.topic = topic;
    this.scope = scope;
    this.forwards = forwards;
    this.start = start;
    this.search = search;
  }

  /** The records that the broker has read so far. */
  get scanned() {
    return this.#scanned + (this.#current?.scanned ?? 0);
  }

  /** Whether records that belong before those found may still be missing. */
  get inRange() {
    return this.#current !== undefined;
  }

  /** This page's records, in offset order within each partition. */
  get records() {
    const current = this.#current?.records ?? [];
    return this.forwards ? this.#finished.concat(current) : current.concat(this.#finished);
  }

  nextPage() {
    this.#finished = [];
    this.near = this.far;
  }

  /** Reads on, and may find nothing. The reader does not move if it fails. @param {AbortSignal} signal */
  async next(signal) {
    const current = (this.#current ??= await this.#nextRange(signal));
    if (!current.done) {
      const range = { cursor: current.cursor, end_cursor: current.range.end_cursor, max_records: String(REQUEST_RECORDS_MAX) };
      /** @type {RecordPage} */
      const page = await read(["topics", this.topic, "records"], { ...this.scope, ...range, encoding: "base64", decode: "true", ...this.search?.query }, signal);
      signal.throwIfAborted();
      current.add(page, page.records.filter((record) => this.search?.keeps(record) ?? true));
    }
    const { records: offsets } = current.range;
    if (this.#offsets && offsets > 1 && (current.records.length > MATCHES_MAX || current.chars > MATCHES_CHARS_MAX)) {
      [this.#current, this.#offsets, this.#crowdedOffsets] = [undefined, Math.ceil(offsets / 4), offsets];
    } else if (current.done) this.#finish(current);
  }

  /** @param {AbortSignal} signal */
  async #nextRange(signal) {
    const start = this.far ? { [this.forwards ? "cursor" : "end_cursor"]: this.far } : this.start;
    /** @type {Query} */
    const size = this.#offsets ? { max_offsets: String(this.#offsets) } : { max_records: String(this.search ? MATCHES_MAX : PAGE_RECORDS) };
    /** @type {Range} */
    const range = await read(["topics", this.topic, this.forwards ? "oldest" : "newest"], { ...this.scope, ...start, ...size }, signal);
    signal.throwIfAborted();
    if (!this.far) this.near = this.far = this.forwards ? range.cursor : range.end_cursor;
    this.total = this.#scanned + range.records + range.offsets_left;
    return new RangeRead(range);
  }

  /** @param {RangeRead} finished */
  #finish({ range, records, unreadable, scanned, requests }) {
    this.#finished = this.records;
    this.#current = undefined;
    this.#scanned += scanned;
    this.unreadable.add(unreadable);
    this.far = this.forwards ? range.end_cursor : range.cursor;
    this.atEnd = Boolean(range.at_start || range.at_end);
    this.#crowdedOffsets -= range.records;
    if (!this.search || this.#crowdedOffsets > 0) return;
    const growth = Math.min(requests > 1 ? RANGE_REQUESTS / requests : RANGE_GROWTH, MATCHES_MAX / 4 / records.length);
    this.#offsets = Math.min(RANGE_OFFSETS_MAX, Math.ceil(Math.max(1, range.records) * growth));
  }
}

/** Merges the partitions by time. A record never precedes an earlier one of its partition. @param {StoredRecord[]} records */
export function oldestFirst(records) {
  /** @type {number[]} */
  const reached = [];
  return records
    .map((record) => ({ record, ms: (reached[record.partition] = Math.max(reached[record.partition] ?? -Infinity, record.timestamp_ms)) }))
    .sort((a, b) => a.ms - b.ms)
    .map(({ record }) => record);
}

/** @param {StoredRecord[]} records */
export const newestFirst = (records) => records.toReversed().sort((a, b) => b.timestamp_ms - a.timestamp_ms);

/**
 * Follows new records until the signal aborts, and reconnects without a gap. EventSource cannot send a token.
 * @param {string} topic
 * @param {Query} scope
 * @param {AbortSignal} signal
 * @param {{onRecords: (records: StoredRecord[], skipped: number, unreadable: Unreadable[]) => void, onConnected: (connected: boolean) => void}} listener
 */
export async function tail(topic, scope, signal, listener) {
  let cursor = "";
  while (!signal.aborted) {
    try {
      const target = url(["topics", topic, "records"], { ...scope, encoding: "base64", decode: "true", position: "latest", ...(cursor && { cursor }) });
      const response = await send(target, { headers: { Accept: "text/event-stream" }, signal });
      if (!response.ok || !response.body) throw new ApiError(await response.json(), response.status);
      listener.onConnected(true);
      for await (const { id, data } of events(response.body)) {
        const event = parse(data);
        if (event.error) throw new ApiError(event, ["LEADER_NOT_AVAILABLE", "NETWORK_EXCEPTION"].includes(event.error.reason) ? 503 : 400);
        cursor = id;
        listener.onRecords(event.records, event.skipped ?? 0, event.unreadable ?? []);
      }
    } catch (error) {
      if (error instanceof ApiError && error.status !== 503) throw error;
    }
    if (!signal.aborted) listener.onConnected(false);
    await new Promise((resume) => setTimeout(resume, RETRY_MS));
  }
}

/** Parses server-sent events as the broker writes them, with one line of data. @param {ReadableStream} body */
async function* events(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let event = { id: "", data: "" };
  let line = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const [continued, ...started] = chunk.value.split("\n");
    line += continued;
    for (const next of started) {
      if (line.startsWith("id: ")) event.id = line.slice(4);
      if (line.startsWith("data: ")) event.data = line.slice(6);
      if (line === "") {
        if (event.data) yield event;
        event = { id: "", data: "" };
      }
      line = next;
    }
  }
}
