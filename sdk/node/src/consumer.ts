import type { Metadata } from "@grpc/grpc-js";
import { MESSAGE_BYTES_MAX, Retry, type Connection } from "./connection.js";
import { FlotillaError, checkOptions, checkRange } from "./errors.js";
import { ConsumedRecord, entriesOf, sizeOf } from "./records.js";
import { commitPinned } from "./schemas.js";
import { Sends, markReported, throwFirst, type Failure } from "./sends.js";
import { Resuming, Stream, type Source } from "./streams.js";
import { Transaction } from "./transactions.js";
import { streams, type Consumed, type RequestOf, type ResponseOf, type Subscribe } from "./wire.js";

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
  /** The broker converts keys and values that have a schema to JSON. */
  decode?: boolean;
  /** The broker sends only the records that this selects, such as `region = 'eu'`. */
  filter?: string;
  signal?: AbortSignal;
}

export interface ReadSource extends Source<ConsumedRecord> {
  /** The number of records that the filter has left out so far. */
  readonly skipped: number;
  /** The number of records so far that the filter could not read. The first is logged. */
  readonly unreadable: number;
}

export interface ConsumeOptions {
  group: string;
  /** Where a new group starts. */
  start?: "earliest" | "latest";
  /** How long one iteration may take; 60 s by default. */
  ackTimeoutMs?: number;
  /** Ends the loop once the member's partitions have had no record for this long. */
  idleTimeoutMs?: number;
  /** The broker converts keys and values that have a schema to JSON. */
  decode?: boolean;
  signal?: AbortSignal;
}

export interface BatchOptions extends ConsumeOptions {
  /** The most records in a batch; 500 by default. */
  maxBatch?: number;
  /** How long a batch waits for more records after its first; 1 s by default. */
  maxWaitMs?: number;
}

export interface TransformOptions extends ConsumeOptions {
  /** The number of input records in a transaction; by default, up to 500. */
  maxBatch?: number;
}

/** A slow loop never gets this many, and a fast one commits at least every second. */
const GROWN_BATCH_RECORDS = 5_000;
const MEMBER_OPTIONS = ["group", "start", "ackTimeoutMs", "idleTimeoutMs", "maxBatch", "decode", "signal"];
const ACK_MS_MAX = 3_600_000;
const BATCH_BYTES_MAX = 32 << 20;
/** The member of a lost call keeps its partitions until its ack timeout or its session ends, which is 45 s in Kafka. */
const LOST_MEMBER_MS = 60_000;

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
  skipped = 0;
  unreadable = 0;
  readonly #request: ReadRequest;
  #mustConfirmFilter = false;
  #start: ReadRequest;

  constructor(connection: Connection, topic: string, options: ReadOptions) {
    checkOptions(options, ["start", "partition", "follow", "decode", "filter", "signal"]);
    super(connection, options.signal);
    const { start, follow, decode, filter } = options;
    this.endless = Boolean(follow);
    const partition = checkRange("partition", options.partition, 0);
    this.#request = { topic, partition, stopAtEnd: !follow, maxMessageBytes: MESSAGE_BYTES_MAX, decode, filter };
    if (start instanceof Date) {
      this.#start = { timestampMs: checkRange("start", start.getTime(), 0, Number.MAX_SAFE_INTEGER) };
    } else if (typeof start === "object") {
      this.#start = { offsets: Object.fromEntries(entriesOf(start)) };
    } else {
      this.#start = { position: position(start) };
    }
  }

  protected open(metadata: Metadata): Stream<ReadRequest, ReadResponse> {
    this.#mustConfirmFilter = Boolean(this.#request.filter);
    return new Stream(this.connection, streams.Read, { ...this.#request, ...this.#start }, metadata);
  }

  protected decode(response: ReadResponse): ConsumedRecord[] {
    const { records, nextOffsets, epochs, topicId, filtered, skippedRecords, unreadableRecords } = response;
    if (this.#mustConfirmFilter && !filtered) {
      throw new FlotillaError("UNSUPPORTED_VERSION", "the broker ignored the filter; upgrade it to version 1.1");
    }
    this.#mustConfirmFilter = false;
    this.skipped += skippedRecords;
    const [first] = unreadableRecords;
    if (first && this.unreadable === 0) {
      const place = `offset ${first.offset} of ${this.#request.topic}-${first.partition}`;
      this.connection.warn(`The filter cannot read ${place}: ${first.reason}. Further such records are only counted`);
    }
    this.unreadable += unreadableRecords.length;
    if (topicId.length > 0) this.#request.topicId = topicId;
    if (Object.keys(nextOffsets).length > 0) {
      // The original start would skip the first records of a new partition.
      this.#start = { offsets: Object.assign(this.#start.offsets ?? {}, nextOffsets) };
    }
    this.#request.epochs = Object.assign(this.#request.epochs ?? {}, epochs);
    return records.map((record) => new ConsumedRecord(record));
  }
}

function isForLoop({ deliveryId, recallId, assignment }: Delivery): boolean {
  return Boolean(deliveryId || recallId || assignment);
}

/** A Consume call. Besides deliveries, it receives assignments and recalls; see docs/design/gateway.md. */
class MemberStream extends Stream<Request, Delivery> {
  assigned = false;
  partitions = new Set<string>();
  /** More than the broker leaves unacknowledged, so that a recall or an error does not wait behind records. */
  protected override readAhead = 20;
  #progressAt = performance.now();

  constructor(
    connection: Connection,
    private readonly subscribe: Subscribe,
    metadata: Metadata,
    private readonly tooSlow: string,
  ) {
    super(connection, streams.Consume, { subscribe }, metadata, isForLoop);
    // With fixed limits, keepalives are harmless from the start, and a first batch can take long to fill.
    if (subscribe.maxBatchRecords) this.deliveredAt = 0;
  }

  protected override supersedes({ recallId }: Delivery): boolean {
    this.stale ||= recallId > 0;
    return recallId > 0;
  }

  protected override fail(error: FlotillaError): void {
    if (this.error) return;
    if (error.reason === "UNKNOWN_MEMBER_ID" && error.message.includes("ack_timeout_ms")) {
      error = new FlotillaError(error.reason, this.tooSlow);
      this.connection.warn(`${error.reason}: ${error.message}`);
    }
    super.fail(error);
  }

  override async receive(timeoutMs?: number): Promise<Delivery | undefined> {
    const response = await super.receive(timeoutMs);
    this.#progressAt = performance.now();
    if (response && response.deliveryId === 0) {
      this.assigned = response.recallId === 0;
      if (this.assigned) {
        const topics = response.assignment?.topics ?? [];
        this.partitions = new Set(topics.flatMap(({ topic, partitions }) => partitions.map((n) => `${topic}-${n}`)));
      } else {
        this.stale = this.error !== undefined;
        this.send({ ackRecall: response.recallId });
      }
    }
    return response;
  }

  hasDelivery(): boolean {
    return Boolean(this.peek()?.deliveryId);
  }

  acknowledge(records: Consumed[]): void {
    const last = new Map(records.map((record) => [`${record.topic}-${record.partition}`, record]));
    last.forEach(({ topic, partition, offset }) => this.send({ ackRecord: { topic, partition, offset } }));
  }

  /** Returns whether the delivered records are still this member's. A blocked event loop has not read its removal. */
  onProgress(): boolean {
    const before = this.#progressAt;
    this.#progressAt = performance.now();
    if (this.#progressAt - before > Number(this.subscribe.ackTimeoutMs)) {
      this.fail(new FlotillaError("UNKNOWN_MEMBER_ID", "ack_timeout_ms has passed"));
    }
    return !this.stale;
  }
}

abstract class Member<T> extends Resuming<Request, Delivery, T> {
  declare protected stream?: MemberStream;
  protected readonly subscribe: Subscribe & { ackTimeoutMs: number };
  protected delivery?: Delivery;
  /** Whether the loop may start its next delivery while the sends of this one are being stored. */
  protected readonly overlaps: boolean = false;
  /** The delivery before the current one, if the loop has done that. */
  #previous?: Delivery;
  /** The position of the delivery's first item. Those of the previous one are lower. */
  #first = 0;
  readonly #limit: string;
  readonly #idleTimeoutMs?: number;
  readonly #sends = new Sends(this.stopped.signal, () => this.#first + this.processed);
  /** For each partition, the last offset that was repeated for sends whose owner was in doubt. */
  readonly #repeated = new Map<string, { offset: Consumed["offset"]; failures: Failure[] }>();
  #lastStream?: MemberStream;
  #lostPartitions: string[] = [];
  #lostUntil = 0;

  constructor(connection: Connection, topics: string | string[], options: TransformOptions) {
    checkOptions(options, MEMBER_OPTIONS);
    super(connection, options.signal);
    this.subscribe = {
      group: options.group,
      topics: [topics].flat(),
      position: position(options.start),
      ackTimeoutMs: checkRange("ackTimeoutMs", options.ackTimeoutMs, 1_000, ACK_MS_MAX) ?? 60_000,
      maxBatchRecords: checkRange("maxBatch", options.maxBatch, 1, 10_000),
      maxUnackedRecords: 2 * (options.maxBatch ?? 0),
      maxMessageBytes: MESSAGE_BYTES_MAX,
      serial: true,
      decode: options.decode,
    };
    this.#limit = `longer than ackTimeoutMs=${this.subscribe.ackTimeoutMs}`;
    this.#idleTimeoutMs = checkRange("idleTimeoutMs", options.idleTimeoutMs, 1, 24 * 3_600_000);
  }

  /** What has exceeded the timeout, and the remedy. */
  protected abstract advice(limit: string): string;
  /** Tells the broker that the loop has processed this many items of the delivery. */
  protected acknowledge?(stream: MemberStream, delivery: Delivery, items: number): void;

  /** Only `next` itself runs in the context of the loop; the generator resumes in its own. */
  override [Symbol.asyncIterator](): AsyncGenerator<T, void> {
    const generator = super[Symbol.asyncIterator]();
    const next = generator.next.bind(generator);
    generator.next = () => {
      this.#sends.enter();
      return next();
    };
    return generator;
  }

  protected override onItems(): void {
    this.#sends.start();
  }

  protected override async onProcessed(isComplete: boolean): Promise<boolean> {
    const sends = this.#sends;
    sends.active = false;
    if (!(await sends.settled(this.#first))) return false;
    const overlaps = this.overlaps && isComplete && !sends.isStored() && this.stream?.hasDelivery();
    if (overlaps && !sends.hasFailed()) this.#leaveBehind();
    else if (!(await sends.settled())) return false;
    else if (sends.hasFailed()) await this.#repeatOrThrow();
    return true;
  }

  /** A failure that may be a bystander's ends the loop only if the same record meets one again. */
  async #repeatOrThrow(): Promise<void> {
    const earlier = this.#previous?.records ?? [];
    const index = Math.max(0, earlier.length + this.#sends.firstUnstored() - this.#first);
    const { topic, partition, offset } = [...earlier, ...(this.delivery?.records ?? [])][index] ?? {};
    const repeated = this.#repeated.get(`${topic}-${partition}`);
    const again = repeated !== undefined && repeated.offset === offset;
    if (again) markReported(repeated.failures);
    if (again || !this.#sends.isInDoubt()) throwFirst([this.#sends]);
    this.onProgress();
    const { stream } = this;
    this.stream = this.delivery = undefined;
    this.#repeated.set(`${topic}-${partition}`, { offset, failures: this.#sends.forgetFailures() });
    await stream?.close();
  }

  #leaveBehind(): void {
    if (this.#previous) this.stream?.send({ ack: this.#previous.deliveryId });
    [this.#previous, this.delivery] = [this.delivery, undefined];
    [this.#first, this.processed] = [this.#first + this.processed, 0];
  }

  protected override async onLeft(): Promise<void> {
    this.#sends.active = false;
    this.#sends.end();
    this.stop();
    await this.#sends.settled(this.#first + this.processed);
  }

  /** A loop that is never resumed would otherwise own the sends of other clients for ever. */
  override drain(timeoutMs: number): Promise<boolean> {
    return super.drain(timeoutMs).finally(() => this.#sends.end());
  }

  protected open(metadata: Metadata): MemberStream {
    const removed = `the member was removed from group '${this.subscribe.group}', which gets its records again`;
    const tooSlow = `${removed}: ${this.advice(this.#limit)}`;
    this.#lostPartitions = [...new Set([...this.#lostPartitions, ...(this.#lastStream?.partitions ?? [])])];
    this.#lostUntil = performance.now() + Math.max(LOST_MEMBER_MS, this.subscribe.ackTimeoutMs);
    this.#previous = undefined;
    return (this.#lastStream = new MemberStream(this.connection, this.subscribe, metadata, tooSlow));
  }

  /** A member that is still joining, or has lost its broker, is not idle. */
  protected override async receive(): Promise<Delivery | undefined> {
    for (;;) {
      const response = await this.stream?.receiveUnlessIdle(this.#idleMs(this.stream));
      if (!response || response.deliveryId > 0) return response;
    }
  }

  #idleMs({ assigned, partitions }: MemberStream): number | undefined {
    if (this.#idleTimeoutMs === undefined || !assigned) return undefined;
    this.#lostPartitions = this.#lostPartitions.filter((partition) => !partitions.has(partition));
    return Math.max(this.#idleTimeoutMs, this.#lostPartitions.length > 0 ? this.#lostUntil - performance.now() : 0);
  }

  protected override canResume(error: FlotillaError): boolean {
    return FENCED.includes(error.reason);
  }

  protected override onProgress(): boolean {
    const { stream, delivery } = this;
    if (!stream || stream.error) return false;
    const items = this.#sends.firstUnstored() - this.#first;
    if (this.#previous) {
      this.acknowledge?.(stream, this.#previous, Math.max(0, this.#previous.records.length + Math.min(0, items)));
      if (items >= 0) this.#previous = undefined;
    }
    if (!delivery) return false;
    this.acknowledge?.(stream, delivery, Math.max(0, items));
    return stream.onProgress();
  }

  protected override commit(): Promise<void> | void {
    if (this.delivery) this.onProgress();
    this.delivery = undefined;
  }

  protected override onUnconfirmed(): void {
    if (this.subscribe.transactional) return;
    this.connection.warn(`The last commit of group ${this.subscribe.group} is not confirmed; records may come again`);
  }
}

/** A member of a consumer group. A record is committed once the loop asks for the next one. */
export class Consumer extends Member<ConsumedRecord> {
  protected override readonly overlaps = true;

  protected advice(limit: string): string {
    return `an iteration took ${limit}; raise that`;
  }

  protected override open(metadata: Metadata): MemberStream {
    this.subscribe.maxGrownBatchRecords = GROWN_BATCH_RECORDS;
    return super.open(metadata);
  }

  protected decode(delivery: Delivery): ConsumedRecord[] {
    this.delivery = delivery;
    return delivery.records.map((record) => new ConsumedRecord(record));
  }

  protected override acknowledge(stream: MemberStream, { records, deliveryId }: Delivery, items: number): void {
    if (items === records.length) stream.send({ ack: deliveryId });
    else stream.acknowledge(records.slice(0, items));
  }
}

/** A member of a consumer group. A batch is committed once the loop asks for the next one. */
export class BatchConsumer extends Member<ConsumedRecord[]> {
  readonly #maxBatch: number;
  readonly #maxWaitMs: number;
  /** The records of the last delivery that did not fit the batch. */
  #rest: Consumed[] = [];
  #last?: Delivery;

  constructor(connection: Connection, topics: string | string[], options: BatchOptions) {
    checkOptions(options, [...MEMBER_OPTIONS, "maxWaitMs"]);
    const { maxBatch = 500, maxWaitMs = 1_000, ...others } = options;
    super(connection, topics, { ...others, maxBatch });
    this.#maxBatch = Math.floor(maxBatch);
    this.#maxWaitMs = checkRange("maxWaitMs", maxWaitMs, 0, ACK_MS_MAX - 1_000);
    // The broker's timeout also runs while a batch fills.
    this.subscribe.ackTimeoutMs += maxWaitMs;
    checkRange("ackTimeoutMs + maxWaitMs", this.subscribe.ackTimeoutMs, 1_000, ACK_MS_MAX);
  }

  protected advice(limit: string): string {
    return `a batch took ${limit}; raise that, or lower maxBatch`;
  }

  protected override open(metadata: Metadata): MemberStream {
    this.#rest = [];
    return super.open(metadata);
  }

  /** Resolves to the last delivery, with all the records that were collected. */
  protected override async receive(): Promise<Delivery | undefined> {
    const records = this.#rest;
    let deadline = performance.now() + this.#maxWaitMs;
    for (let bytes = 0; records.length < this.#maxBatch && bytes < BATCH_BYTES_MAX; ) {
      const response = await (records.length ? this.stream?.receive(deadline - performance.now()) : super.receive());
      if (!response) break;
      if (records.length === 0) deadline = performance.now() + this.#maxWaitMs;
      if (response.recallId > 0) {
        records.length = bytes = 0;
      } else if (response.deliveryId > 0) {
        records.push(...response.records);
        for (const record of response.records) bytes += sizeOf(record);
        this.#last = response;
      }
    }
    return this.#last && records.length > 0 ? { ...this.#last, records } : undefined;
  }

  protected decode(collected: Delivery): ConsumedRecord[][] {
    this.delivery = collected;
    this.#rest = collected.records.splice(this.#maxBatch);
    return [collected.records.map((record) => new ConsumedRecord(record))];
  }

  protected override acknowledge(stream: MemberStream, { records, deliveryId }: Delivery, items: number): void {
    if (items === 0) return;
    if (this.#rest.length > 0) stream.acknowledge(records);
    else stream.send({ ack: deliveryId });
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

  protected advice(limit: string): string {
    return `the records of one transaction took ${limit}; raise that, or lower maxBatch`;
  }

  protected override async commit(): Promise<void> {
    const { connection, stream, delivery } = this;
    this.delivery = undefined;
    if (stream && delivery && this.processed === delivery.records.length) {
      const request = { topics: this.#output.seal(), ackTokens: [delivery.ackToken] };
      const retry = () => new Retry(connection, Infinity, this.stopped.signal);
      const commit = () => connection.call(streams.Transact, request, { retry: retry() });
      await commitPinned(connection, request.topics, retry, commit).catch((error: FlotillaError) => {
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
