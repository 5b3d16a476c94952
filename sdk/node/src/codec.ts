/**
 * Encodes and decodes the usual records by hand. protobufjs builds each message twice, which takes half of a client's
 * CPU. It still gets every other field, and every message with an unusual record.
 */
import type { ConsumedRecord__Output as Consumed } from "./generated/records/flotilla/v1/ConsumedRecord.js";
import type { PublishResult__Output as PublishResult } from "./generated/records/flotilla/v1/PublishResult.js";

const [VARINT, BYTES] = [0, 2];
const tag = (field: number, type: number) => (field << 3) | type;

/** PublishRequest.records, and the fields of a PublishRecord. */
const [RECORD, RECORD_KEY, RECORD_VALUE] = [tag(2, BYTES), tag(1, BYTES), tag(2, BYTES)];
/** The records or results of a response. */
const ITEM = tag(1, BYTES);
const [RESULT_PARTITION, RESULT_OFFSET, DUPLICATE] = [tag(1, VARINT), tag(2, VARINT), tag(3, VARINT)];
const [TOPIC, PARTITION, OFFSET, TIMESTAMP] = [tag(1, BYTES), tag(2, VARINT), tag(3, VARINT), tag(4, VARINT)];
const [KEY, VALUE, HEADER] = [tag(5, BYTES), tag(6, BYTES), tag(7, BYTES)];
const [HEADER_KEY, HEADER_VALUE] = [tag(1, BYTES), tag(2, BYTES)];

const NO_HEADERS: Consumed["headers"] = [];

type Field = Uint8Array | string | null;

/** A PublishRequest with one record. Concatenated messages merge, so a request needs no further encoding. */
export function encodeRecord(key: Field, value: Field): Buffer {
  const keyBytes = lengthOf(key);
  const valueBytes = lengthOf(value);
  const size = (key === null ? 0 : fieldSize(keyBytes)) + (value === null ? 0 : fieldSize(valueBytes));
  const bytes = Buffer.allocUnsafe(fieldSize(size));
  const at = writeField(bytes, writePrefix(bytes, 0, RECORD, size), RECORD_KEY, key, keyBytes);
  writeField(bytes, at, RECORD_VALUE, value, valueBytes);
  return bytes;
}

function lengthOf(data: Field): number {
  return typeof data === "string" ? Buffer.byteLength(data) : (data?.length ?? 0);
}

function fieldSize(length: number): number {
  return 1 + Math.ceil((32 - Math.clz32(length | 1)) / 7) + length;
}

function writePrefix(bytes: Buffer, at: number, fieldTag: number, length: number): number {
  bytes[at++] = fieldTag;
  for (; length > 0x7f; length >>>= 7) bytes[at++] = length | 0x80;
  bytes[at++] = length;
  return at;
}

function writeField(bytes: Buffer, at: number, fieldTag: number, data: Field, length: number): number {
  if (data === null) return at;
  at = writePrefix(bytes, at, fieldTag, length);
  if (typeof data === "string") bytes.write(data, at);
  else bytes.set(data, at);
  return at + length;
}

/** Reads one response. Beyond its end it reads zeros, so the caller checks `at` afterwards. */
class Reader {
  at = 0;
  /** Whether a number was negative, or too large to be exact. */
  inexact = false;
  #topic = "";
  #topicAt = 0;
  #topicEnd = 0;

  constructor(readonly bytes: Buffer) {}

  varint(): number {
    const { bytes } = this;
    let byte = bytes[this.at++];
    let value = byte & 0x7f;
    for (let shift = 7; byte > 0x7f && shift < 28; shift += 7) value |= ((byte = bytes[this.at++]) & 0x7f) << shift;
    for (let scale = 2 ** 28; byte > 0x7f; scale *= 128) value += ((byte = bytes[this.at++]) & 0x7f) * scale;
    if (!(value <= Number.MAX_SAFE_INTEGER)) this.inexact = true;
    return value;
  }

  /** Reads a length, and returns where its field ends. */
  end(): number {
    return this.varint() + this.at;
  }

  slice(): Buffer {
    const end = this.end();
    return this.bytes.subarray(this.at, (this.at = end));
  }

  text(): string {
    const end = this.end();
    return this.bytes.toString("utf8", this.at, (this.at = end));
  }

  /** Most records have the topic of the one before. */
  topic(): string {
    const { bytes } = this;
    const end = this.end();
    let same = end - this.at === this.#topicEnd - this.#topicAt;
    for (let at = this.at, other = this.#topicAt; same && at < end; ) same = bytes[at++] === bytes[other++];
    if (!same) [this.#topic, this.#topicAt, this.#topicEnd] = [bytes.toString("utf8", this.at, end), this.at, end];
    this.at = end;
    return this.#topic;
  }
}

export function readResult(reader: Reader, end: number): PublishResult | undefined {
  const result: PublishResult = { partition: undefined, offset: undefined, duplicate: false, error: null };
  while (reader.at < end) {
    const next = reader.varint();
    if (next === RESULT_PARTITION) result.partition = reader.varint();
    else if (next === RESULT_OFFSET) result.offset = reader.varint();
    else if (next === DUPLICATE) result.duplicate = reader.varint() !== 0;
    else return undefined;
  }
  return result;
}

export function readRecord(reader: Reader, end: number): Consumed | undefined {
  let topic = "", timestampMs = 0, headers = NO_HEADERS;
  let partition, offset, key, value;
  while (reader.at < end) {
    const next = reader.varint();
    if (next === TOPIC) topic = reader.topic();
    else if (next === PARTITION) partition = reader.varint();
    else if (next === OFFSET) offset = reader.varint();
    else if (next === TIMESTAMP) timestampMs = reader.varint();
    else if (next === KEY) key = reader.slice();
    else if (next === VALUE) value = reader.slice();
    else if (next !== HEADER || !readHeader(reader, end, (headers = headers.length ? headers : []))) return undefined;
  }
  return {
    topic, partition, offset, timestampMs, key, value, headers,
    schemaId: 0, keySchemaId: 0, messageName: "", keyMessageName: "", decodeError: "",
  };
}

function readHeader(reader: Reader, recordEnd: number, headers: Consumed["headers"]): boolean {
  const end = reader.end();
  let key = "", value;
  while (reader.at < end && end <= recordEnd) {
    const next = reader.varint();
    if (next === HEADER_KEY) key = reader.text();
    else if (next === HEADER_VALUE) value = reader.slice();
    else return false;
  }
  headers.push({ key, value });
  return reader.at === end;
}

/**
 * Returns a faster `decode`, for a response whose first field is the list `name`.
 * @param read returns undefined for an item with a field that it does not know
 */
export function withItems<R extends object>(
  decode: (bytes: Buffer) => R,
  name: keyof R,
  read: (reader: Reader, end: number) => object | undefined,
): (bytes: Buffer) => R {
  return (bytes) => {
    const reader = new Reader(bytes);
    const items: object[] = [];
    const others: Buffer[] = [];
    while (reader.at < bytes.length) {
      const start = reader.at;
      const next = reader.varint();
      const end = (next & 7) === BYTES ? reader.end() : (reader.varint(), reader.at);
      if (!(end <= bytes.length) || ((next & 7) !== BYTES && (next & 7) !== VARINT)) return decode(bytes);
      if (next === ITEM) {
        const item = read(reader, end);
        if (!item || reader.at !== end || reader.inexact) return decode(bytes);
        items.push(item);
      } else {
        others.push(bytes.subarray(start, (reader.at = end)));
      }
    }
    return Object.assign(decode(Buffer.concat(others)), { [name]: items });
  };
}
