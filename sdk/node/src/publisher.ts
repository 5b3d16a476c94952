import { setImmediate as nextTurn } from "node:timers/promises";
import type { Connection } from "./connection.js";
import { FlotillaError, closed } from "./errors.js";
import { RECORD_OVERHEAD_BYTES, Topic, type Outgoing, type Result } from "./lanes.js";
import { sizeOf, unstored, type OnError, type Published } from "./records.js";
import { currentOwners, guessOwners, throwFirst, type Failure, type Sends } from "./sends.js";
import { settles } from "./timing.js";
import { fieldsOf, type Pending } from "./wire.js";

const LOG_INTERVAL_MS = 1_000;
const LAST_REPORTS_MS = 5_000;

/** The publishers whose records an exit would lose, or has lost, without the program's knowledge. */
const atRisk = new Set<Publisher>();
process.on("exit", () => atRisk.forEach((publisher) => publisher.onExit()));

/** Buffers records, and reports their outcomes. */
export class Publisher {
  readonly #topics = new Map<string, Topic>();
  /** Each waits for the `left` records whose number is at most `last`. */
  readonly #flushes = new Set<{ last: number; left: number; done: PromiseWithResolvers<void> }>();
  readonly #log: FailureLog;
  #usedBytes = 0;
  #room = Promise.withResolvers<void>();
  #lastNumber = 0;
  #buffered = 0;
  /** The buffered records whose caller does not wait for the result. */
  #unawaited = 0;
  /** A flush does not clear them: another caller may have sent the record, and would see its own flush succeed. */
  #failures?: { count: number; first: FlotillaError; maybeApplied: boolean };
  /** Those of the failures that a job or a loop has sent. */
  #ownedFailures = 0;
  #unreported = false;
  #closed = false;

  constructor(
    private readonly connection: Connection,
    private readonly bufferBytes: number,
    private readonly onError?: OnError,
  ) {
    this.#log = new FailureLog(connection);
  }

  async publish(topic: string, record: Pending): Promise<Published> {
    const result = await new Promise<Result>((settle) => this.#append(topic, record, settle));
    if (result instanceof FlotillaError) throw result;
    return { topic, partition: result.partition ?? 0, offset: result.offset ?? 0 };
  }

  send(topic: string, record: Pending): Promise<void> | undefined {
    const owners = currentOwners();
    this.#append(topic, record, undefined, this.connection.detached ? undefined : (owners ?? guessOwners()), !owners);
    this.#unawaited++;
    if (this.#usedBytes > this.bufferBytes) return this.#room.promise;
    // A loop that awaits only this method would otherwise allow no I/O until the buffer is full.
    return this.#lastNumber % 1_024 === 0 ? nextTurn() : undefined;
  }

  #append(name: string, record: Pending, settle: Outgoing["settle"], owners?: Sends[], guessed = false): void {
    if (this.#closed) throw closed();
    if (this.#usedBytes > 2 * this.bufferBytes) {
      const limit = `unacknowledged records fill twice bufferBytes=${this.bufferBytes}`;
      throw new FlotillaError("BUFFER_FULL", `${limit}; await each call of send, or raise it`, true);
    }
    const topic = this.#topics.get(name) ?? this.#addTopic(name);
    const bytes = (Buffer.isBuffer(record) ? record.length : sizeOf(record)) + RECORD_OVERHEAD_BYTES;
    const { retryTimeoutMs } = this.connection;
    const deadline = retryTimeoutMs === Infinity ? undefined : performance.now() + retryTimeoutMs;
    const outgoing = { number: ++this.#lastNumber, record, bytes, deadline, settle, owners, guessed };
    if (owners) for (const owner of owners) owner.add(outgoing);
    topic.lane.add(outgoing);
    this.#usedBytes += bytes;
    if (this.#buffered++ === 0) atRisk.add(this);
  }

  #addTopic(name: string): Topic {
    const topic = new Topic(this.connection, name, (records, results) => this.#finish(name, records, results));
    this.#topics.set(name, topic);
    return topic;
  }

  #finish(topic: string, records: Outgoing[], results: Result[]): void {
    this.#buffered -= records.length;
    for (const { bytes, settle } of records) {
      this.#usedBytes -= bytes;
      if (!settle) this.#unawaited--;
    }
    for (const flush of this.#flushes) {
      for (const { number } of records) if (number <= flush.last && --flush.left === 0) flush.done.resolve();
    }
    if (this.#usedBytes <= this.bufferBytes) {
      this.#room.resolve();
      this.#room = Promise.withResolvers<void>();
    }
    const owners = new Set<Sends>();
    records.forEach((outgoing, index) => {
      const result = results[index];
      if (outgoing.settle) return outgoing.settle(result);
      const failure = result instanceof FlotillaError ? this.#onUnawaitedFailure(topic, outgoing, result) : undefined;
      if (!outgoing.owners) return;
      for (const owner of outgoing.owners) {
        owner.finish(outgoing, failure);
        owners.add(owner);
      }
    });
    owners.forEach((owner) => owner.notify());
    this.#updateRisk();
  }

  /** A job or a loop has thrown one of its failures. */
  onReported(): void {
    this.#ownedFailures--;
    if (this.#failures && --this.#failures.count === 0) [this.#failures, this.#unreported] = [undefined, false];
    this.#updateRisk();
  }

  #updateRisk(): void {
    if (this.#buffered === 0 && !this.#unreported) atRisk.delete(this);
  }

  #onUnawaitedFailure(topic: string, { record, owners, guessed }: Outgoing, error: FlotillaError): Failure {
    const reported = this.connection.closed.signal.aborted; // Closing has reported it.
    if (!reported) {
      this.#unreported = true;
      if (owners) this.#ownedFailures++;
      this.#failures ??= { count: 0, first: error, maybeApplied: false };
      this.#failures.count++;
      this.#failures.maybeApplied ||= error.maybeApplied;
      this.#log.add(topic, error);
    }
    if (this.onError) {
      void (async () => this.onError?.(error, unstored(topic, fieldsOf(record))))()
        .catch((failure) => this.connection.warn(`onError failed: ${failure?.stack ?? failure}`));
    }
    return { topic, error, publisher: this, reported, guessed };
  }

  /** Resolves to the number of the records so far that have no outcome. */
  async #wait(timeoutMs: number): Promise<number> {
    const flush = { last: this.#lastNumber, left: this.#buffered, done: Promise.withResolvers<void>() };
    this.#flushes.add(flush);
    if (flush.left > 0) await settles(flush.done.promise, timeoutMs);
    this.#flushes.delete(flush);
    return flush.left;
  }

  async flush(timeoutMs: number, close = false): Promise<void> {
    this.#closed ||= close;
    const owners = close ? undefined : currentOwners();
    const unsent = await this.#wait(timeoutMs);
    if (owners) throwFirst(owners, this);
    // The failures of other jobs and loops must not fail this one.
    const skipsFailures = owners !== undefined && this.#failures?.count === this.#ownedFailures;
    const error = this.#error(unsent, !skipsFailures && (this.#unreported || !close));
    this.#unreported &&= skipsFailures;
    if (close) atRisk.delete(this);
    this.#updateRisk();
    if (error) throw error;
  }

  #error(unsent: number, withFailures: boolean): FlotillaError | undefined {
    const failures = withFailures ? this.#failures : undefined;
    const cause = `the first failure: ${failures?.first.message}`;
    const failed = `${failures?.count} records have failed in this client; ${cause}`;
    if (unsent > 0) {
      const message = `${unsent} records are not acknowledged, and may be lost`;
      return new FlotillaError("REQUEST_TIMED_OUT", failures ? `${message}; ${failed}` : message, true, true);
    }
    return failures && new FlotillaError(failures.first.reason, failed, false, failures.maybeApplied);
  }

  /** The records that closing has given up fail now. */
  async onClosed(): Promise<void> {
    if (this.onError) await this.#wait(LAST_REPORTS_MS);
  }

  /** Writes to the console, since a logger may need the event loop. */
  onExit(): void {
    const error = this.#error(this.#buffered, this.#unreported);
    if (error) console.error(`flotilla: ${error.reason}: ${error.message}; await client.close() before the exit`);
    if (this.#unawaited > 0 || this.#unreported) process.exitCode = Number(process.exitCode) || 1;
  }
}

/** The failures that follow within the interval share a line for each topic and reason. */
class FailureLog {
  readonly #unlogged = new Map<string, { line: string; count: number }>();
  #timer?: NodeJS.Timeout;

  constructor(private readonly connection: Connection) {}

  add(topic: string, { reason, message }: FlotillaError): void {
    const count = (this.#unlogged.get(`${topic} ${reason}`)?.count ?? 0) + 1;
    this.#unlogged.set(`${topic} ${reason}`, { line: `Failed to publish to ${topic}: ${reason}: ${message}`, count });
    if (!this.#timer) this.#write();
  }

  #write(): void {
    const lines = [...this.#unlogged.values()];
    this.#unlogged.clear();
    this.#timer = lines.length > 0 ? setTimeout(() => this.#write(), LOG_INTERVAL_MS).unref() : undefined;
    lines.forEach(({ line, count }) => this.connection.warn(count > 1 ? `${line} (${count} records)` : line));
  }
}
