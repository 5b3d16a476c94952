import { inspect } from "node:util";
import { checkOptions, checkRange, type FlotillaError } from "./errors.js";
import type { Consumed, PublishRecord } from "./wire.js";

/** A string is stored as UTF-8. */
export type Data = Uint8Array | string;

export interface RecordOptions {
  key?: Data | null;
  headers?: Record<string, Data | null> | Iterable<readonly [string, Data | null]>;
  partition?: number;
  timestampMs?: number;
  /** Applies to queues. */
  delayMs?: number;
}

const OPTIONS = ["key", "headers", "partition", "timestampMs", "delayMs"];

/** Where a record is stored. In a queue, this is the job's id. */
export interface Published {
  topic: string;
  partition: number;
  offset: number;
}

/** A record that was read. */
export class ConsumedRecord implements Published {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Buffer | null;
  /** Null for a tombstone. */
  readonly value: Buffer | null;
  /** The last value of each header. */
  readonly headers: Record<string, Buffer | null>;

  constructor({ topic, partition, offset, timestampMs, key, value, headers }: Consumed) {
    this.topic = topic;
    this.partition = partition ?? 0;
    this.offset = offset ?? 0;
    this.timestampMs = timestampMs;
    this.key = key ?? null;
    this.value = value ?? null;
    this.headers = headers.length ? Object.fromEntries(headers.map((each) => [each.key, each.value ?? null])) : {};
  }

  /** The value as UTF-8, with U+FFFD for invalid bytes. Empty for a tombstone. */
  get text(): string {
    return this.value?.toString() ?? "";
  }
}

/** Copies the bytes, since the caller may reuse its buffer before a retry. */
export function toBytes(data: Data): Buffer {
  if (typeof data === "string" || data instanceof Uint8Array) return Buffer.from(data);
  throw new TypeError(`expected a Buffer or a string, not ${typeof data}; encode it first, such as by JSON.stringify`);
}

/** Gets a record of `send` that has failed. What the broker would have chosen, such as its offset, is -1. */
export type OnError = (error: FlotillaError, record: ConsumedRecord) => unknown;

export function unstored(topic: string, record: PublishRecord): ConsumedRecord {
  const { key, value, headers = [], partition = -1, timestampMs = -1 } = record;
  return new ConsumedRecord({ topic, partition, offset: -1, timestampMs, key, value, headers } as Consumed);
}

/** Object.entries would find nothing in a Map, and destructuring would take a string for a pair. */
export function entriesOf<T>(map: Record<string, T> | Iterable<readonly [string, T]>): (readonly [string, T])[] {
  if (typeof map === "object" && !(Symbol.iterator in map)) return Object.entries(map);
  const entries = typeof map === "object" ? [...(map as Iterable<readonly [string, T]>)] : [map];
  for (const entry of entries) {
    if (!Array.isArray(entry) || entry.length !== 2 || !isName(entry[0])) {
      throw new TypeError(`expected an object, a Map or a list of [name, value] pairs, but found ${inspect(entry)}`);
    }
  }
  return entries;
}

function isName(name: unknown): boolean {
  return typeof name === "string" || typeof name === "number" || Buffer.isBuffer(name);
}

export function newRecord(value: Data | null, options: RecordOptions = {}): PublishRecord {
  checkOptions(options, OPTIONS);
  const { key, headers } = options;
  const optional = (data: Data | null) => (data === null ? undefined : toBytes(data));
  return {
    key: optional(key ?? null),
    value: optional(value),
    headers: headers && entriesOf(headers).map(([name, data]) => ({ key: name, value: optional(data) })),
    partition: checkRange("partition", options.partition, 0),
    timestampMs: checkRange("timestampMs", options.timestampMs, 0, Number.MAX_SAFE_INTEGER),
    delayMs: checkRange("delayMs", options.delayMs, 0, Number.MAX_SAFE_INTEGER),
  };
}

export function sizeOf({ key, value, headers }: PublishRecord): number {
  const bytes = (key?.length ?? 0) + (value?.length ?? 0);
  return headers?.reduce((sum, header) => sum + sizeOf(header) + 64, bytes) ?? bytes;
}
