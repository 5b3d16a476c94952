import type { Metadata } from "@grpc/grpc-js";
import { MESSAGE_BYTES_MAX, Retry, type Connection } from "./connection.js";
import { FlotillaError, checkOptions, checkRange } from "./errors.js";
import { ConsumedRecord, entriesOf } from "./records.js";
import { Resuming, Stream } from "./streams.js";
import { Transaction } from "./transactions.js";
import { streams, type RequestOf, type ResponseOf, type Subscribe } from "./wire.js";

type ReadRequest = RequestOf<typeof streams.Read>;
type ReadResponse = ResponseOf<typeof streams.Read>;
type Request = RequestOf<typeof streams.Consume>;
type Delivery = ResponseOf<typeof streams.Consume>;

export interface ReadOptions {
  /** A position, a time, or an offset for each partition. */
  start?: "earliest" | "latest" | Date | Record<number, number>;
  partition?: number;
  /** Waits for new records, instead of ending. */
  follow?: boolean;
  signal?: AbortSignal;
}

export interface ConsumeOptions {
  group: string;
  /** Where a new group starts. */
  start?: "earliest" | "latest";
  /** How long one iteration may take; 60 s by default. */
  ackTimeoutMs?: number;
  signal?: AbortSignal;
}

export interface TransformOptions extends ConsumeOptions {
  /** The number of input records in a transaction; by default, up to 500. */
  maxBatch?: number;
}

/** The member has lost its partitions, or its transaction was aborted. */
const FENCED = [
  "FENCED_MEMBER_EPOCH",
  "ILLEGAL_GENERATION",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "OFFSET_MISMATCH",
  "PRODUCER_FENCED",
  "STALE_MEMBER_EPOCH",
  "TRANSACTION_ABORTABLE",
  "UNKNOWN_MEMBER_ID",
];

function position(start: unknown = "earliest"): Subscribe["position"] {
  if (start === "earliest") return "POSITION_EARLIEST";
  if (start === "latest") return "POSITION_LATEST";
  throw new FlotillaError("INVALID_REQUEST", `start is ${start}; use 'earliest' or 'latest', or read from a Date`);
}

/** The records of a topic, without a group. A failure neither repeats nor skips any. */
export class Reader extends Resuming<ReadRequest, ReadResponse, ConsumedRecord> {
  readonly #request: ReadRequest;
  #start: ReadRequest;

  constructor(connection: Connection, topic: string, options: ReadOptions) {
    checkOptions(options, ["start", "partition", "follow", "signal"]);
    super(connection, options.signal);
    const { start, follow } = options;
    this.endless = Boolean(follow);
    const partition = checkRange("partition", options.partition, 0);
    this.#request = { topic, partition, stopAtEnd: !follow, maxMessageBytes: MESSAGE_BYTES_MAX };
    if (start instanceof Date) {
      this.#start = { timestampMs: checkRange("start", start.getTime(), 0, Number.MAX_SAFE_INTEGER) };
    } else if (typeof start === "object") {
      this.#start = { offsets: Object.fromEntries(entriesOf(start)) };
    } else {
      this.#start = { position: position(start) };
    }
  }

  protected open(metadata: Metadata): Stream<ReadRequest, ReadResponse> {
    return new Stream(this.connection, streams.Read, { ...this.#request, ...this.#start }, metadata);
  }

  protected decode({ records, nextOffsets }: ReadResponse): ConsumedRecord[] {
    if (Object.keys(nextOffsets).length > 0) {
      // The original start would skip the first records of a new partition.
      this.#start = { offsets: Object.assign(this.#start.offsets ?? {}, nextOffsets) };
    }
    return records.map((record) => new ConsumedRecord(record));
  }
}

abstract class Member<T> extends Resuming<Request, Delivery, T> {
  protected readonly subscribe: Subscribe;
  protected delivery?: Delivery;

  constructor(connection: Connection, topics: string | string[], options: TransformOptions) {
    checkOptions(options, ["group", "start", "ackTimeoutMs", "maxBatch", "signal"]);
    super(connection, options.signal);
    this.subscribe = {
      group: options.group,
      topics: [topics].flat(),
      position: position(options.start),
      ackTimeoutMs: checkRange("ackTimeoutMs", options.ackTimeoutMs, 1_000, 3_600_000),
      maxBatchRecords: checkRange("maxBatch", options.maxBatch, 1, 10_000),
      maxUnackedRecords: 2 * (options.maxBatch ?? 0),
      maxMessageBytes: MESSAGE_BYTES_MAX,
    };
  }

  protected open(metadata: Metadata): Stream<Request, Delivery> {
    const first: Request = { subscribe: this.subscribe };
    const stream = new Stream(this.connection, streams.Consume, first, metadata, (each) => each.records.length > 0);
    stream.send({ ack: 0 }); // Tells the broker that this client acknowledges every delivery.
    return stream;
  }

  protected override canResume(error: FlotillaError): boolean {
    return FENCED.includes(error.reason);
  }
}

/** A member of a consumer group. A record is committed once the loop asks for the next one. */
export class Consumer extends Member<ConsumedRecord> {
  protected decode(delivery: Delivery): ConsumedRecord[] {
    this.delivery = delivery;
    return delivery.records.map((record) => new ConsumedRecord(record));
  }

  protected override onProgress(): boolean {
    const { stream, delivery, processed } = this;
    if (!stream || !delivery || stream.error) return false;
    if (processed === delivery.records.length) {
      stream.send({ ack: delivery.deliveryId });
    } else {
      const done = delivery.records.slice(0, processed);
      const last = new Map(done.map((record) => [`${record.topic}-${record.partition}`, record]));
      last.forEach(({ topic, partition, offset }) => stream.send({ ackRecord: { topic, partition, offset } }));
    }
    return true;
  }

  protected override commit(): void {
    this.onProgress();
    this.delivery = undefined;
  }

  protected override onUnconfirmed(): void {
    this.connection.warn(`The last commit of group ${this.subscribe.group} is not confirmed; records may come again`);
  }
}

/** A member of a consumer group that commits each delivery in one transaction with its output. */
export class Transformer extends Member<[ConsumedRecord, Transaction]> {
  #output = new Transaction();

  constructor(connection: Connection, topics: string | string[], options: TransformOptions) {
    super(connection, topics, options);
    this.subscribe.transactional = true;
  }

  protected decode(delivery: Delivery): [ConsumedRecord, Transaction][] {
    this.delivery = delivery;
    this.#output = new Transaction();
    return delivery.records.map((record) => [new ConsumedRecord(record), this.#output]);
  }

  protected override onProgress(): boolean {
    return this.stream !== undefined && !this.stream.error;
  }

  protected override async commit(): Promise<void> {
    const { connection, stream, delivery } = this;
    this.delivery = undefined;
    if (stream && delivery && this.processed === delivery.records.length) {
      const request = { topics: this.#output.seal(), ackTokens: [delivery.ackToken] };
      const retry = new Retry(connection, Infinity, this.stopped.signal);
      await connection.call(streams.Transact, request, { retry }).catch((error: FlotillaError) => {
        // The output may exceed a transaction's bytes or records. A new stream repeats it in smaller parts.
        if (["MESSAGE_TOO_LARGE", "INVALID_REQUEST"].includes(error.reason) && this.processed > 1) {
          this.subscribe.maxBatchRecords = this.processed >> 1;
          this.subscribe.maxUnackedRecords = this.processed;
          error.retriable = true;
        }
        throw error;
      });
      stream.send({ ack: delivery.deliveryId });
    }
  }
}
