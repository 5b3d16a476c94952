// Reads, searches and tails a topic through the HTTP API.
import { ApiError, get, parse, send, url } from "./api.js";

/** @import {Offsets} from "./api.js" */
/** @typedef {{partition: number, offset: number, timestamp_ms: number, key: string | null, value: string | null, headers: {key: string, value: string | null}[]} & DecodedFields} StoredRecord */
/** @typedef {{key_json?: string, value_json?: string, key_schema_id?: number, schema_id?: number, decode_error?: string}} DecodedFields The JSON replaces the bytes. */
/** @typedef {{partition: number, offset: number, reason: string}} Unreadable */
/** @typedef {{records: StoredRecord[], cursor: string, at_end: boolean, scanned?: number, unreadable?: Unreadable[]}} RecordPage */
/** @typedef {Record<string, string>} Query */

export const PAGE_RECORDS = 100;
const RANGE_RECORDS_MAX = 10_000;
const RANGE_BYTES_MAX = 32 << 20;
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

/** Steps through a topic, forwards from a start or backwards from its newest records. */
export class TopicReader {
  /** The records that the broker has read so far. */
  scanned = 0;
  unreadable = new UnreadableRecords();
  atEnd = false;
  #cursor = "";

  /**
   * @param {string} topic
   * @param {Query} scope the partition and isolation level
   * @param {Query | undefined} start undefined for the newest records
   * @param {Query} search the text and the filter, if any, by which the broker selects records
   */
  constructor(topic, scope, start, search) {
    this.topic = topic;
    this.scope = scope;
    this.start = start;
    this.search = search;
    this.searches = Object.keys(search).length > 0;
  }

  /** Returns the next records, which may be none. The reader does not move if it fails. @param {AbortSignal} signal */
  async next(signal) {
    const page = this.start ? await this.#page(this.#cursor ? { cursor: this.#cursor } : this.start, PAGE_RECORDS, signal) : await this.#older(signal);
    this.#cursor = page.cursor;
    this.atEnd = page.at_end;
    this.scanned += page.scanned ?? page.records.length;
    this.unreadable.add(page.unreadable ?? []);
    return page.records;
  }

  /** How many offsets lie between the start and the end. @param {AbortSignal} signal */
  async size(signal) {
    /** @param {Query} query @returns {Promise<Offsets>} */
    const find = (query) => read(["topics", this.topic, "offsets"], { ...this.scope, ...query }, signal);
    const { offset, ...start } = this.start ?? {};
    const [starts, ends] = await Promise.all([find(start), find({ position: "latest" })]);
    return Object.entries(ends.offsets).reduce((sum, [index, end]) => sum + Math.max(0, end - Number(offset ?? starts.offsets[index] ?? 0)), 0);
  }

  /** @param {AbortSignal} signal @returns {Promise<RecordPage>} */
  async #older(signal) {
    // A search takes larger ranges as it goes on, so that a common text does not return thousands of matches.
    const size = this.searches ? Math.min(RANGE_RECORDS_MAX, PAGE_RECORDS + 3 * this.scanned) : PAGE_RECORDS;
    const query = {
      ...this.scope,
      max_records: String(size),
      ...(this.searches && { max_bytes: String(RANGE_BYTES_MAX) }),
      ...(this.#cursor && { end_cursor: this.#cursor }),
    };
    /** @type {{cursor: string, end_cursor: string, records: number, at_start: boolean}} */
    const range = await read(["topics", this.topic, "newest"], query, signal);
    /** @type {RecordPage} */
    let page = { records: [], cursor: range.cursor, at_end: range.records === 0 };
    const records = [];
    const unreadable = [];
    while (!page.at_end) {
      page = await this.#page({ cursor: page.cursor, end_cursor: range.end_cursor }, RANGE_RECORDS_MAX, signal);
      records.push(...page.records);
      unreadable.push(...(page.unreadable ?? []));
    }
    records.reverse().sort((a, b) => b.timestamp_ms - a.timestamp_ms);
    return { records, cursor: range.cursor, at_end: range.at_start, scanned: range.records, unreadable };
  }

  /** @param {Query} range @param {number} size @param {AbortSignal} signal @returns {Promise<RecordPage>} */
  #page(range, size, signal) {
    const query = { ...this.scope, ...range, encoding: "base64", decode: "true", max_records: String(size), ...this.search };
    return read(["topics", this.topic, "records"], query, signal);
  }
}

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
