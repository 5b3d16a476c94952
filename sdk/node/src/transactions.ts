import { randomUUID } from "node:crypto";
import { Retry, type Connection } from "./connection.js";
import { FlotillaError, checkOptions, known } from "./errors.js";
import type { Lock } from "./locks.js";
import { newRecord, type Data, type RecordOptions } from "./records.js";
import { commitPinned } from "./schemas.js";
import { streams, type PublishRecord } from "./wire.js";

export interface TransactionOptions {
  /** By default, the lock's name, or else a random id of this client. */
  transactionalId?: string;
  /** The commit fails with LOCK_LOST unless this lock is still held. */
  lock?: Lock;
}

/** The records of one transaction. They stay in the client until one request commits them all. */
export class Transaction {
  readonly #topics = new Map<string, PublishRecord[]>();
  #sealed = false;

  publish(topic: string, value: Data | null, options?: RecordOptions): void {
    if (this.#sealed) throw new FlotillaError("INVALID_TXN_STATE", "the transaction has ended; await its work first");
    const records = this.#topics.get(topic) ?? [];
    records.push(newRecord(value, options));
    this.#topics.set(topic, records);
  }

  /** @internal */
  seal(): { topic: string; records: PublishRecord[] }[] {
    this.#sealed = true;
    return [...this.#topics].map(([topic, records]) => ({ topic, records }));
  }
}

/** Commits one transaction at a time for each id, because a second call would abort the first. */
export class Committer {
  readonly #defaultId = `flotilla-${randomUUID()}`;
  readonly #turns = new Map<string, Promise<unknown>>();
  #sequence = 0n;

  constructor(private readonly connection: Connection) {}

  async run<T>(body: (transaction: Transaction) => T | Promise<T>, options: TransactionOptions): Promise<T> {
    checkOptions(options, ["transactionalId", "lock"]);
    const { lock, transactionalId = lock?.name ?? this.#defaultId } = options;
    const transaction = new Transaction();
    const result = await body(transaction);
    const topics = transaction.seal();
    if (topics.length === 0) return result;
    const request = { transactionalId, topics, lock: lock?.proof() };
    const { connection } = this;
    const retry = () => new Retry(connection, connection.retryTimeoutMs);
    const commit = () => connection.call(streams.Transact, { ...request, sequence: this.#next() }, { retry: retry() });
    const previous = Promise.allSettled([this.#turns.get(transactionalId)]);
    const turn = previous.then(() => commitPinned(connection, topics, retry, commit));
    this.#turns.set(transactionalId, turn);
    try {
      await turn;
      return result;
    } catch (error) {
      throw lock && known(error).reason === "PRODUCER_FENCED" ? lock.onFenced(known(error).maybeApplied) : error;
    } finally {
      if (this.#turns.get(transactionalId) === turn) this.#turns.delete(transactionalId);
    }
  }

  /** The clock continues the sequence of an earlier process. */
  #next(): string {
    const nowNs = BigInt(Date.now()) * 1_000_000n;
    this.#sequence = nowNs > this.#sequence ? nowNs : this.#sequence + 1n;
    return String(this.#sequence);
  }
}
