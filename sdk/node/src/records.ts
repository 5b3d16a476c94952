import { inspect } from "node:util";
import { encodeRecord } from "./codec.js";
import { FlotillaError, checkOptions, checkRange } from "./errors.js";
import { parse, stringify } from "./json.js";
import type { Consumed, Pending, PublishRecord } from "./wire.js";

/** A string is stored as UTF-8. */
export type Data = Uint8Array | string;

export interface RecordOptions {
  key?: Data | null;
  headers?: Record<string, Data | null> | Iterable<readonly [string, Data | null]>;
  partition?: number;
  timestampMs?: number;
  /** Applies to queues. */
  delayMs?: number;
  /** What the broker encodes with a registered schema. The value must then be null. */
  json?: unknown;
  /** By default, the latest version of the subject TOPIC-value when this client first needs it. */
  schemaId?: number;
  /** Which message of a Protobuf schema; by default, the first. */
  messageName?: string;
  /** Like the three options above, for the key. The default is the oldest version of TOPIC-key. */
  keyJson?: unknown;
  keySchemaId?: number;
  keyMessageName?: string;
}

const JSON_OPTIONS = ["json", "schemaId", "messageName", "keyJson", "keySchemaId", "keyMessageName"];
const OPTIONS = ["key", "headers", "partition", "timestampMs", "delayMs", ...JSON_OPTIONS];

const NO_BYTES = Buffer.alloc(0);

/** By the value of such a header, the bytes whose schema it names. Readers would apply it to any others too. */
const described = new WeakMap<object, Buffer>();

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
  /** The stored bytes, also with `decode`. */
  readonly key: Buffer | null;
  /** Null for a tombstone. With `decode`, the JSON of a value that has a schema. */
  readonly value: Buffer | null;
  /** The last value of each header. */
  readonly headers: Record<string, Buffer | null>;
  /** These five are set only with `decode`. */
  declare readonly schemaId?: number;
  declare readonly keySchemaId?: number;
  /** The full name of the value's Protobuf message. */
  declare readonly messageName?: string;
  declare readonly keyMessageName?: string;
  /** Why a key or value that names a schema has kept its bytes. */
  declare readonly decodeError?: string;
  readonly #keyJson?: string;

  constructor(record: Consumed) {
    const { topic, partition, offset, timestampMs, key, value, headers, keyJson, valueJson } = record;
    this.topic = topic;
    this.partition = partition ?? 0;
    this.offset = offset ?? 0;
    this.timestampMs = timestampMs;
    this.key = key ?? record.storedKey ?? null;
    this.#keyJson = keyJson;
    if (keyJson && !this.key) Object.defineProperty(this, "key", { get: throwKeyMissing, enumerable: false });
    this.value = valueJson ? Buffer.from(valueJson) : (value ?? null);
    if (record.schemaId) this.schemaId = record.schemaId;
    if (record.keySchemaId) this.keySchemaId = record.keySchemaId;
    if (record.messageName) this.messageName = record.messageName;
    if (record.keyMessageName) this.keyMessageName = record.keyMessageName;
    if (record.decodeError) this.decodeError = record.decodeError;
    this.headers = headers.length ? Object.fromEntries(headers.map((each) => [each.key, each.value ?? null])) : {};
    const { __key_schema_id: keySchema, __value_schema_id: valueSchema } = this.headers;
    if (keySchema) described.set(keySchema, key ?? record.storedKey ?? NO_BYTES);
    if (valueSchema) described.set(valueSchema, value ?? NO_BYTES);
  }

  /** The value as UTF-8, with U+FFFD for invalid bytes. Empty for a tombstone. */
  get text(): string {
    return this.value?.toString() ?? "";
  }

  /**
   * The value, parsed. Null for a tombstone. Throws INVALID_RECORD if it is not JSON.
   * What a number cannot hold is a BigInt or a LongDecimal.
   */
  get json(): unknown {
    return parsePart(this, "value", this.value);
  }

  get keyJson(): unknown {
    return parsePart(this, "key", this.#keyJson ?? this.key);
  }
}

function throwKeyMissing(): never {
  const message = "the broker sent only the key's JSON; upgrade it to 2.0, or use keyJson";
  throw new FlotillaError("UNSUPPORTED_VERSION", message);
}

function parsePart(record: ConsumedRecord, part: "key" | "value", data: Buffer | string | null): unknown {
  try {
    return parse(data?.toString() ?? "null");
  } catch {
    const cause = record.decodeError ?? "if it has a schema, read with decode";
    const where = `${record.topic}-${record.partition}@${record.offset}`;
    throw new FlotillaError("INVALID_RECORD", `the ${part} of ${where} is not JSON: ${cause}`);
  }
}

/** Copies the bytes, since the caller may reuse its buffer before a retry. */
export function toBytes(data: Data): Buffer {
  return Buffer.from(checkData(data));
}

function checkData(data: Data): Data {
  if (typeof data === "string" || data instanceof Uint8Array) return data;
  throw new TypeError(`expected a Buffer or a string, not ${typeof data}; encode it first, such as by JSON.stringify`);
}

/** Gets a record of `send` that has failed. What the broker would have chosen, such as its offset, is -1. */
export type OnError = (error: FlotillaError, record: ConsumedRecord) => unknown;

export function unstored(topic: string, record: PublishRecord): ConsumedRecord {
  const { headers = [], partition = -1, timestampMs = -1 } = record;
  const storedKey = record.keyJson && Buffer.from(record.keyJson); // It was never encoded.
  return new ConsumedRecord({ ...record, topic, partition, offset: -1, timestampMs, headers, storedKey } as Consumed);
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
  const [keyBytes, valueBytes] = [optional(key ?? null), optional(value)];
  const applies = ([name, data]: readonly [string, Data | null]) => {
    const own = name === "__key_schema_id" ? keyBytes : name === "__value_schema_id" ? valueBytes : null;
    return own === null || (described.get(data as object)?.equals(own ?? NO_BYTES) ?? true);
  };
  const record = {
    key: keyBytes,
    value: valueBytes,
    headers: headers && entriesOf(headers).filter(applies).map(([key, data]) => ({ key, value: optional(data) })),
    partition: checkRange("partition", options.partition, 0),
    timestampMs: checkRange("timestampMs", options.timestampMs, 0, Number.MAX_SAFE_INTEGER),
    delayMs: checkRange("delayMs", options.delayMs, 0, Number.MAX_SAFE_INTEGER),
  };
  for (const name in options) {
    if (JSON_OPTIONS.includes(name)) return { ...record, ...jsonFields(value, options) };
  }
  return record;
}

/** Like `newRecord`, but the usual record is one object while it is buffered, which spares the garbage collector. */
export function newPending(value: Data | null, options: RecordOptions = {}): Pending {
  if (typeof options !== "object") return newRecord(value, options);
  for (const name in options) if (name !== "key") return newRecord(value, options);
  const { key = null, headers, partition, timestampMs, delayMs } = options;
  // The getters of a class are not enumerable.
  if ((headers ?? partition ?? timestampMs ?? delayMs) !== undefined) return newRecord(value, options);
  return encodeRecord(key === null ? null : checkData(key), value === null ? null : checkData(value));
}

function jsonFields(value: Data | null, options: RecordOptions): PublishRecord {
  const { schemaId, messageName, keySchemaId, keyMessageName } = options;
  const [valueJson, keyJson] = [stringify(options.json, false), stringify(options.keyJson ?? undefined, true)];
  // An undefined `json` must not become a tombstone.
  if (valueJson ? value !== null : schemaId || messageName || ("json" in options && value === null)) {
    throw new TypeError("pass either a value, or null and json with its optional schemaId and messageName");
  } else if (keyJson ? (options.key ?? null) !== null : keySchemaId || keyMessageName) {
    throw new TypeError("pass either key, or keyJson with its optional keySchemaId and keyMessageName");
  }
  checkRange("schemaId", schemaId, 1);
  checkRange("keySchemaId", keySchemaId, 1);
  return { valueJson, schemaId, messageName, keyJson, keySchemaId, keyMessageName };
}

export function hasJson({ keyJson, valueJson }: PublishRecord): boolean {
  return Boolean(keyJson || valueJson);
}

export function sizeOf({ key, value, headers, keyJson, valueJson }: PublishRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0);
  if (keyJson || valueJson) bytes += Buffer.byteLength(keyJson ?? "") + Buffer.byteLength(valueJson ?? "");
  return headers?.reduce((sum, header) => sum + sizeOf(header) + 64, bytes) ?? bytes;
}
