/**
 * Sends each record once, and in order within its partition.
 *
 * A lane has one request in flight, and later records share the next. A topic has one lane, until some partitions
 * stall. Their records then pass through it to a child lane, which ends when it has none left.
 */
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { Retry, type Connection } from "./connection.js";
import { FlotillaError, REFUSED, fromMessage, known } from "./errors.js";
import { hasJson } from "./records.js";
import { Token } from "./routing.js";
import { adopt, isMismatch, mayRound, pin, pinLatest, widen, withRemedy } from "./schemas.js";
import { withoutOwners, type Sends } from "./sends.js";
import { fieldsOf, method, publish, streams, type Pending, type ResponseOf } from "./wire.js";

/** Estimates a record's heap, and keeps a request below the broker's limit of 10,000 records. */
export const RECORD_OVERHEAD_BYTES = 200;
const REQUEST_BYTES = 1 << 20;
const REQUEST_RECORDS = Math.floor(REQUEST_BYTES / RECORD_OVERHEAD_BYTES);
const SEQUENCE_MAX = 2 ** 32 - 1;
/** One such record makes the broker, or a proxy, reject its whole request. */
const RECORD_ERRORS = ["INVALID_RECORD", "INVALID_TIMESTAMP", "MESSAGE_TOO_LARGE", "SCHEMA_NOT_FOUND", REFUSED];
const PARTITION_ERROR = /records failed; partition \d/;
/** How long the broker tries a request of a lane with several partitions, at first and in a retry. */
const [STALL_MS, RETRY_STALL_MS] = [2_000, 8_000];
/** How long records without a key avoid a partition that has stalled, and how often the metadata renews that. */
const [AVOID_MS, DESCRIBE_MS] = [30_000, 10_000];
const CHILD_POLL_MS = 50;
/** How long records wait for a look-up that only a later one needs. */
const WIDEN_MS = 1_000;

type Response = ResponseOf<typeof streams.Publish>;
type Described = { topics: { partitions: { index: number; leader: number }[] }[] };
type Reported = Response["results"][number];
export type Result = Reported | FlotillaError;

/** A buffered record. */
export interface Outgoing {
  /** Counts the records of a client. */
  number: number;
  record: Pending;
  bytes: number;
  /** Undefined without a limit, since Infinity would take an allocation for each record. */
  deadline: number | undefined;
  /** Set if a caller waits for the result. */
  settle: ((result: Result) => void) | undefined;
  /** The job and the loops that wait for it instead. */
  owners: Sends[] | undefined;
  /** Whether it was sent without their context. */
  guessed: boolean;
}

/** What the lanes of a topic share. They can share a token, since each partition checks sequences by itself. */
export class Topic {
  readonly lane: Lane = new Lane(this);
  readonly stalledAt = new Map<number, number>();
  token?: Token;
  /** Only the broker knows the bytes of such a key, and so its partition. The topic then keeps one lane. */
  hasJsonKeys = false;
  #describedAt = -Infinity;

  constructor(
    readonly connection: Connection,
    readonly name: string,
    readonly finish: (records: Outgoing[], results: Result[]) => void,
  ) {}

  async createToken(deadline: number): Promise<Token> {
    const retry = new Retry(this.connection, deadline - performance.now());
    const created = await this.connection.call(streams.CreateProducerToken, { topic: this.name }, { retry });
    return (this.token = new Token(created.producerToken));
  }

  /** If a schema is not found, removes its record and those after it from the array, and throws if it is first. */
  async pin(records: Outgoing[]): Promise<void> {
    let widened = false;
    for (let index = 0; index < records.length; index++) {
      const { record, deadline = Infinity } = records[index];
      if (Buffer.isBuffer(record) || !hasJson(record)) continue;
      try {
        if (!widened && mayRound(this.connection, this.name, record)) {
          const ms = Math.min(deadline - performance.now(), index > 0 ? WIDEN_MS : Infinity);
          await widen(this.connection, this.name, new Retry(this.connection, ms));
          widened = true;
        }
        await pin(this.connection, this.name, record, new Retry(this.connection, deadline - performance.now()));
        this.hasJsonKeys ||= record.keyJson !== undefined && record.partition === undefined;
      } catch (error) {
        records.length = Math.max(index, 1);
        if (index === 0) throw error;
      }
    }
  }

  /** Returns whether a refused record has another version to try. */
  async pinLatest({ record, deadline = Infinity }: Outgoing): Promise<boolean> {
    const retry = new Retry(this.connection, deadline - performance.now());
    return !Buffer.isBuffer(record) && pinLatest(this.connection, this.name, [record], retry);
  }

  avoided(): number[] {
    return [...this.stalledAt].filter(([, at]) => at > performance.now() - AVOID_MS).map(([partition]) => partition);
  }

  /** Otherwise each offline partition would stall a request, and again whenever its avoidance ends. */
  async avoidOffline(): Promise<void> {
    if (performance.now() < this.#describedAt + DESCRIBE_MS) return;
    this.#describedAt = performance.now();
    const describe = method<Described>("MetadataService", "Describe");
    const request = { topics: [{ name: this.name }] };
    const described = await this.connection.attempt(describe, request, STALL_MS).catch(() => undefined);
    this.stalledAt.forEach((at, partition) => at < this.#describedAt - AVOID_MS && this.stalledAt.delete(partition));
    for (const { index, leader } of described?.topics[0]?.partitions ?? []) {
      if (leader < 0) this.stalledAt.set(index, performance.now());
    }
  }

  /** The sequence selects the partition of the records without a key, and may have gaps. */
  chooseSequence(token: Token, stalled: number[]): number {
    const choices = [new Set([...stalled, ...this.avoided()]), new Set(stalled)];
    const shunned = choices.find(({ size }) => size < token.partitions);
    do token.sequence.last++;
    while (shunned?.has(token.keylessPartition(token.sequence.last)));
    return token.sequence.last;
  }
}

/** Ends the retries of a request, of which only some partitions have failed. `partitions` has one for each record. */
class Stall {
  constructor(readonly error: FlotillaError, readonly partitions: number[], readonly stalled: Set<number>) {}
}

/** The attempts of one sequence, and what they have reported for each record. */
class Request extends Retry {
  readonly message;
  known: (Reported | undefined)[] = [];

  constructor(topic: Topic, readonly records: Outgoing[], readonly token: Token, sequence: number, readonly width = 1) {
    super(topic.connection, (records[0].deadline ?? Infinity) - performance.now());
    const fields = { topic: topic.name, producerToken: token.text, sequence, timeoutMs: width > 1 ? STALL_MS : 0 };
    this.message = { records: records.map(({ record }) => record), ...fields };
  }

  readonly check = ({ error, results }: Response): void => {
    if (!error) return;
    this.known = results.map((result, index) => (this.known[index]?.error === null ? this.known[index] : result));
    const retriable = results.find((result) => result.error?.retriable)?.error;
    if (retriable) throw new FlotillaError(retriable.reason, error.message, true, true);
  };

  override async backOff(error: FlotillaError): Promise<void> {
    if (this.width > 1 && error.retriable && PARTITION_ERROR.test(error.message)) {
      const partitions = partitionsOf(this.records, this.token, this.message.sequence);
      const stalled = new Set(partitions.filter((_, at) => !this.known[at] || this.known[at].error?.retriable));
      if (stalled.size > 0 && stalled.size < this.width) throw new Stall(error, partitions, stalled);
      this.message.timeoutMs = RETRY_STALL_MS;
    }
    return super.backOff(error);
  }

  outcome(index: number, error: FlotillaError): Result {
    const result = this.known[index];
    if (!result?.error) return result ?? error;
    const own = fromMessage({ ...result.error, message: result.error.message || error.message });
    own.maybeApplied ||= this.maybeApplied;
    return this.withCause(own);
  }

  mayHaveStored(index: number, error: FlotillaError): boolean {
    const outcome = this.outcome(index, error);
    return this.maybeApplied || !(outcome instanceof FlotillaError) || outcome.maybeApplied;
  }
}

/** A record leaves the queue once it has a result, or a child has it. */
class Lane {
  readonly #queue: Outgoing[] = [];
  #children: Lane[] = [];
  #recordsMax = REQUEST_RECORDS;
  #running = false;

  /** `resend` has the first records, which may be stored under the sequence of the parent's request. */
  constructor(private readonly topic: Topic, private readonly partitions: number[] = [], private resend?: Request) {}

  add(record: Outgoing): void {
    this.#queue.push(record);
    if (!this.#running) void withoutOwners(() => this.#run());
  }

  /** Another sequence, or a token with more partitions, would send the record elsewhere. */
  #addTo(partition: number, record: Outgoing): void {
    record.record = { ...fieldsOf(record.record), partition };
    this.add(record);
  }

  #hasRecords(): boolean {
    return this.#queue.length > 0 || this.#children.some((child) => child.#hasRecords());
  }

  async #run(): Promise<void> {
    this.#running = true;
    await nextTurn();
    while (this.#queue.length > 0) {
      const reusesToken = this.topic.token !== undefined;
      const request = this.resend ?? (await this.#nextRequest());
      this.resend = undefined;
      if (request) await this.#send(request, reusesToken);
    }
    this.#running = false;
  }

  async #nextRequest(): Promise<Request | undefined> {
    if (this.partitions.length === 0 && this.topic.stalledAt.size > 0) await this.topic.avoidOffline();
    let count = 0;
    for (let bytes = 0; count < Math.min(this.#queue.length, this.#recordsMax); count++) {
      if ((bytes += this.#queue[count].bytes) > REQUEST_BYTES && count > 0) break;
    }
    const records = this.#queue.slice(0, count);
    const { deadline = Infinity } = records[0];
    try {
      if (performance.now() >= deadline) {
        throw new FlotillaError("REQUEST_TIMED_OUT", "not sent within retryTimeoutMs", true);
      }
      const token = this.topic.token ?? (await this.topic.createToken(deadline));
      await this.topic.pin(records);
      if (this.#isUnpredictable() && this.#children.some((child) => child.#hasRecords())) await sleep(CHILD_POLL_MS);
      else return this.#prepare(records, token);
    } catch (error) {
      known(error).maybeApplied = false;
      this.#finish(records, records.map(() => known(error)));
    }
  }

  #isUnpredictable(): boolean {
    return this.topic.hasJsonKeys && this.partitions.length === 0;
  }

  /** Passes the children their records, and returns a request with the others. */
  #prepare(records: Outgoing[], token: Token): Request | undefined {
    this.#children = this.#children.filter((child) => child.#hasRecords());
    const owners = new Map(this.#children.flatMap((child) => child.partitions.map((each) => [each, child] as const)));
    const sequence = this.partitions.length > 0
      ? ++token.sequence.last
      : this.topic.chooseSequence(token, [...owners.keys()]);
    if (sequence > SEQUENCE_MAX) return (this.topic.token = undefined);
    let own = records;
    if (owners.size > 0) {
      own = [];
      partitionsOf(records, token, sequence).forEach((partition, index) => {
        const child = owners.get(partition);
        if (child) child.#addTo(partition, records[index]);
        else own.push(records[index]);
      });
      this.#queue.splice(0, records.length, ...own);
    }
    const width = this.#isUnpredictable() ? 1 : this.partitions.length || token.partitions;
    return own.length > 0 ? new Request(this.topic, own, token, sequence, width) : undefined;
  }

  /** Leaves the records in the queue if they need another request. */
  async #send(request: Request, reusesToken: boolean): Promise<void> {
    const { topic } = this;
    const { records, message, check } = request;
    const outcomes = (error: FlotillaError) => records.map((_, index) => request.outcome(index, error));
    let response: Response;
    try {
      response = await topic.connection.call(publish, message, { retry: request, check });
    } catch (thrown) {
      if (thrown instanceof Stall) return this.#split(request, thrown);
      const error = known(thrown);
      // The topic was created again, or its max.message.bytes was lowered.
      const outdated = reusesToken && error.message.includes("producer_token");
      // If a proxy refuses every request, asking for a new token ends the splitting.
      if (outdated || error.reason === REFUSED) topic.token = undefined;
      const oneIsInvalid = RECORD_ERRORS.includes(error.reason) || /has no partition/.test(error.message);
      if (records.length === 1 && isMismatch(error) && (await topic.pinLatest(records[0]))) {
        this.#recordsMax = 1;
      } else if (error.maybeApplied || !(outdated || (oneIsInvalid && records.length > 1))) {
        const alone = records.length === 1 ? [fieldsOf(records[0].record)] : [];
        this.#finish(records, outcomes(withRemedy(topic.connection, topic.name, alone, error)));
      } else if (!outdated) {
        this.#recordsMax = records.length >> 1;
      }
      return;
    }
    if (response.nextProducerToken && topic.token === request.token) {
      topic.token = new Token(response.nextProducerToken, request.token.sequence);
    }
    if (!response.error && !Buffer.isBuffer(records[0].record)) adopt(topic.connection, topic.name, records[0].record);
    this.#finish(records, response.error ? outcomes(fromMessage(response.error)) : response.results);
  }

  #finish(records: Outgoing[], results: Result[]): void {
    this.#queue.splice(0, records.length);
    this.#recordsMax = Math.min(2 * this.#recordsMax, REQUEST_RECORDS);
    this.topic.finish(records, results);
  }

  /** Finishes the records of the other partitions, and gives those of the stalled ones to a new child. */
  #split(request: Request, { error, partitions, stalled }: Stall): void {
    const { topic } = this;
    const { records, token } = request;
    const at = (indexes: number[]) => indexes.map((index) => records[index]);
    stalled.forEach((partition) => topic.stalledAt.set(partition, performance.now()));
    const done = [...records.keys()].filter((index) => !stalled.has(partitions[index]));
    let moved = [...records.keys()].filter((index) => stalled.has(partitions[index]));
    let again: number[] = [];
    let resend: Request | undefined;
    if (moved.some((index) => request.mayHaveStored(index, error))) {
      // Unchanged, so that each partition gets the same batches as before.
      resend = new Request(topic, at(moved), token, request.message.sequence, stalled.size);
      [resend.known, resend.maybeApplied] = [moved.map((index) => request.known[index]), true];
    } else if (topic.avoided().length < token.partitions) {
      const isFree = (index: number) => token.partition(fieldsOf(records[index].record)) === undefined;
      [again, moved] = [moved.filter(isFree), moved.filter((index) => !isFree(index))];
    }
    const child = new Lane(topic, [...new Set(moved.map((index) => partitions[index]))], resend);
    moved.forEach((index) => (resend ? child.add(records[index]) : child.#addTo(partitions[index], records[index])));
    this.#children.push(child);
    this.#queue.splice(0, records.length, ...at(again));
    topic.finish(at(done), done.map((index) => request.outcome(index, error)));
    if (again.length > 0) topic.connection.warnOfRetry(error);
  }
}

function partitionsOf(records: Outgoing[], token: Token, sequence: number): number[] {
  const keyless = token.keylessPartition(sequence);
  return records.map(({ record }) => token.partition(fieldsOf(record)) ?? keyless);
}
