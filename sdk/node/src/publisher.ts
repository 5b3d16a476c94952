import { setImmediate as nextTurn } from "node:timers/promises";
import { Retry, type Connection } from "./connection.js";
import { FlotillaError, closed, fromMessage, known } from "./errors.js";
import { sizeOf, type Published } from "./records.js";
import { Deferred, settles } from "./timing.js";
import { streams, type PublishRecord, type ResponseOf } from "./wire.js";

const REQUEST_BYTES = 1 << 20;
/** Estimates a record's heap, and keeps a request below the broker's limit of 10,000 records. */
const RECORD_OVERHEAD_BYTES = 200;
const SEQUENCE_MAX = 2 ** 32 - 1;
/** One such record makes the broker reject its whole request. */
const RECORD_ERRORS = ["INVALID_RECORD", "INVALID_TIMESTAMP", "MESSAGE_TOO_LARGE", "REQUEST_REFUSED"];

type Response = ResponseOf<typeof streams.Publish>;
type Result = Response["results"][number];

class Batch {
  readonly records: PublishRecord[] = [];
  /** The indexes of the records whose caller does not wait for the result. */
  readonly unawaited: number[] = [];
  readonly results = new Deferred<(Result | FlotillaError)[]>();
  bytes = 0;
  sealed = false;
  done = false;

  constructor(readonly deadline: number) {}
}

interface Topic {
  name: string;
  batches: Batch[];
  token: string;
  sequence: number;
}

/** Publishes each record once. A topic has one request in flight, and later records share the next. */
export class Publisher {
  readonly #topics = new Map<string, Topic>();
  #usedBytes = 0;
  #room = new Deferred();
  /** A flush does not clear them: another caller may have sent the record, and would see its own flush succeed. */
  #failures?: { count: number; first: FlotillaError; maybeApplied: boolean };
  #unreported = false;
  #closed = false;

  /** A program that neither flushes nor closes must not exit with 0 after a failure. */
  readonly #failOnExit = () => void (process.exitCode ||= 1);

  constructor(private readonly connection: Connection, private readonly bufferBytes: number) {}

  async publish(topic: string, record: PublishRecord): Promise<Published> {
    const batch = this.#append(topic, record);
    const index = batch.records.length - 1;
    const result = (await batch.results.promise)[index];
    if (result instanceof FlotillaError) throw result;
    return { topic, partition: result.partition ?? 0, offset: result.offset ?? 0 };
  }

  send(topic: string, record: PublishRecord): Promise<void> | undefined {
    const batch = this.#append(topic, record);
    batch.unawaited.push(batch.records.length - 1);
    if (this.#usedBytes > this.bufferBytes) return this.#room.promise;
    // A loop that awaits only this method would otherwise allow no I/O until the buffer is full.
    return batch.records.length % 1_024 === 0 ? nextTurn() : undefined;
  }

  #append(name: string, record: PublishRecord): Batch {
    if (this.#closed) throw closed();
    if (this.#usedBytes > 2 * this.bufferBytes) {
      const limit = `unacknowledged records fill twice bufferBytes=${this.bufferBytes}`;
      throw new FlotillaError("BUFFER_FULL", `${limit}; await each call of send, or raise it`, true);
    }
    let topic = this.#topics.get(name);
    if (!topic) this.#topics.set(name, (topic = { name, batches: [], token: "", sequence: 0 }));
    const bytes = sizeOf(record) + RECORD_OVERHEAD_BYTES;
    let batch = topic.batches.at(-1);
    if (!batch || batch.sealed || batch.bytes + bytes > REQUEST_BYTES) {
      batch = new Batch(performance.now() + this.connection.retryTimeoutMs);
      if (topic.batches.push(batch) === 1) void this.#run(topic);
    }
    batch.records.push(record);
    batch.bytes += bytes;
    this.#usedBytes += bytes;
    return batch;
  }

  async #run(topic: Topic): Promise<void> {
    await nextTurn();
    while (topic.batches.length > 0) {
      const batch = topic.batches[0];
      batch.sealed = true;
      const results = await this.#send(topic, batch.records, batch.deadline);
      for (const index of batch.unawaited) {
        if (results[index] instanceof FlotillaError) this.#onUnawaitedFailure(topic, results[index]);
      }
      topic.batches.shift();
      batch.done = true;
      batch.results.resolve(results);
      this.#usedBytes -= batch.bytes;
      if (this.#usedBytes <= this.bufferBytes) {
        this.#room.resolve();
        this.#room = new Deferred();
      }
    }
  }

  #onUnawaitedFailure(topic: Topic, error: FlotillaError): void {
    if (this.connection.closed.signal.aborted) return; // Closing has reported it.
    if (!this.#unreported) {
      this.connection.warn(`Failed to publish to ${topic.name}: ${error.reason}: ${error.message}`);
      this.#unreported = true;
      process.once("exit", this.#failOnExit);
    }
    this.#failures ??= { count: 0, first: error, maybeApplied: false };
    this.#failures.count++;
    this.#failures.maybeApplied ||= error.maybeApplied;
  }

  async #send(topic: Topic, records: PublishRecord[], deadline: number): Promise<(Result | FlotillaError)[]> {
    const reusesToken = topic.token !== "" && topic.sequence < SEQUENCE_MAX;
    const retry = new Retry(this.connection, deadline - performance.now());
    try {
      if (retry.leftMs() <= 0) throw new FlotillaError("REQUEST_TIMED_OUT", "not sent within retryTimeoutMs", true);
      if (!reusesToken) {
        const created = await this.connection.call(streams.CreateProducerToken, { topic: topic.name }, { retry });
        [topic.token, topic.sequence, retry.maybeApplied] = [created.producerToken, 0, false];
      }
    } catch (error) {
      known(error).maybeApplied = false;
      return records.map(() => known(error));
    }

    const request = { topic: topic.name, records, producerToken: topic.token, sequence: ++topic.sequence };
    const outcomes = new Outcomes(records.length);
    try {
      const response = await this.connection.call(streams.Publish, request, { retry, check: outcomes.check });
      topic.token = response.nextProducerToken || topic.token;
      return response.error ? outcomes.results(fromMessage(response.error), retry.maybeApplied) : response.results;
    } catch (thrown) {
      const error = known(thrown);
      // The topic was created again, or its max.message.bytes was lowered.
      const outdated = reusesToken && error.message.includes("producer_token");
      // If a proxy refuses every request, asking for a new token ends the splitting.
      if (outdated || error.reason === "REQUEST_REFUSED") topic.token = "";
      if (error.maybeApplied) return outcomes.results(error, true);
      if (outdated) return this.#send(topic, records, deadline);
      if (records.length === 1 || !(RECORD_ERRORS.includes(error.reason) || /has no partition/.test(error.message))) {
        return records.map(() => error);
      }
      const first = await this.#send(topic, records.slice(0, records.length >> 1), deadline);
      return first.concat(await this.#send(topic, records.slice(records.length >> 1), deadline));
    }
  }

  async flush(timeoutMs: number, close = false): Promise<void> {
    this.#closed ||= close;
    const batches = [...this.#topics.values()].flatMap((topic) => topic.batches);
    await settles(Promise.all(batches.map((batch) => batch.results.promise)), timeoutMs);
    const unsent = batches.reduce((sum, batch) => sum + (batch.done ? 0 : batch.records.length), 0);
    if (unsent > 0) {
      const message = `${unsent} records are not acknowledged, and may be lost`;
      throw new FlotillaError("REQUEST_TIMED_OUT", message, true, true);
    } else if (this.#failures && (this.#unreported || !close)) {
      const { count, first, maybeApplied } = this.#failures;
      this.#unreported = false;
      process.off("exit", this.#failOnExit);
      const message = `${count} records have failed in this client; the first failure: ${first.message}`;
      throw new FlotillaError(first.reason, message, false, maybeApplied);
    }
  }
}

/** What the attempts of a partly failed request have reported for each record. */
class Outcomes {
  #known: (Result | undefined)[] = [];

  constructor(private readonly count: number) {}

  readonly check = ({ error, results }: Response): void => {
    if (!error) return;
    this.#known = results.map((result, index) => (this.#known[index]?.error === null ? this.#known[index] : result));
    const retriable = results.find((result) => result.error?.retriable)?.error;
    if (retriable) throw new FlotillaError(retriable.reason, error.message, true, true);
  };

  results(error: FlotillaError, retried: boolean): (Result | FlotillaError)[] {
    return Array.from({ length: this.count }, (_, index) => {
      const result = this.#known[index];
      if (!result?.error) return result ?? error;
      const own = fromMessage({ ...result.error, message: result.error.message || error.message });
      own.maybeApplied ||= retried;
      return own;
    });
  }
}
