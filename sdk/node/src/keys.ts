import { randomUUID } from "node:crypto";
import type { Metadata } from "@grpc/grpc-js";
import type { Connection } from "./connection.js";
import { checkOptions, known, type FlotillaError } from "./errors.js";
import type { Lease, Lock } from "./locks.js";
import { entriesOf, toBytes, type Data } from "./records.js";
import { Resuming, Stream, type Source } from "./streams.js";
import { kv, type KeyOperation, type RequestOf, type ResponseOf } from "./wire.js";

const REVISION_AGE_MS = 1_000;

type WatchRequest = RequestOf<typeof kv.WatchKeys>;
type WatchResponse = ResponseOf<typeof kv.WatchKeys>;

/** A key, and the revision that last changed it. */
export interface Entry {
  key: string;
  value: Buffer;
  revision: bigint;
}

export interface Change {
  key: string;
  /** Null if the key was deleted. */
  value: Buffer | null;
  revision: bigint;
}

interface Fenced {
  /** The write fails with LOCK_LOST unless this lock is still held. */
  lock?: Lock;
}

interface Conditions extends Fenced {
  /** The revision that each of these keys must have; 0n if it must not exist. */
  ifRevisions?: Record<string, bigint>;
}

function toEntry(entry: { key: string; value: Buffer; modRevision: string }): Entry {
  return { key: entry.key, value: entry.value, revision: BigInt(entry.modRevision) };
}

/** The key-value store. Each write is applied once. */
export class Keys {
  readonly #connection: Connection;
  /** With a recent revision, the store rejects a retry that it could not recognize. */
  #known = { revision: "0", at: -Infinity };

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async get(key: string): Promise<Entry | undefined> {
    const { entry, revision } = await this.#connection.call(kv.Get, { key });
    this.#known = { revision, at: performance.now() };
    return entry ? toEntry(entry) : undefined;
  }

  /** The keys with the prefix at one moment, in order. */
  async list(prefix: string): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (let revision = "0"; ; ) {
      const page = await this.#connection.call(kv.List, { prefix, revision, startAfter: entries.at(-1)?.key });
      entries.push(...page.entries.map(toEntry));
      if (!page.more) return entries;
      revision = page.revision;
    }
  }

  /** Resolves to the key's new revision. With a lease, the key is deleted when that ends. */
  async put(key: string, value: Data, options: Fenced & { lease?: Lease } = {}): Promise<bigint> {
    checkOptions(options, ["lock", "lease"]);
    const put = { key, value: toBytes(value), lease: options.lease?.id.toString() };
    return BigInt((await this.#commit([{ put }], options)).revision);
  }

  /** Resolves to whether the key existed. */
  async delete(key: string, options: Fenced = {}): Promise<boolean> {
    checkOptions(options, ["lock"]);
    return (await this.#commit([{ delete: { key } }], options)).results[0].existed;
  }

  /** Adds to a decimal counter, and resolves to its new value. */
  async add(key: string, delta: number | bigint = 1, options: Fenced = {}): Promise<bigint> {
    checkOptions(options, ["lock"]);
    if (BigInt.asIntN(64, BigInt(delta)) !== BigInt(delta)) throw new RangeError(`delta ${delta} exceeds 64 bits`);
    return BigInt((await this.#commit([{ add: { key, delta: String(delta) } }], options)).results[0].counter);
  }

  /** Writes all values or none; null deletes a key. Resolves to false if a key has another revision. */
  async update(values: Record<string, Data | null>, options: Conditions & { lease?: Lease } = {}): Promise<boolean> {
    checkOptions(options, ["lock", "lease", "ifRevisions"]);
    const lease = options.lease?.id.toString();
    const operations = entriesOf(values).map(([key, value]) =>
      value === null ? { delete: { key } } : { put: { key, value: toBytes(value), lease } });
    return (await this.#commit(operations, options)).succeeded;
  }

  /** Yields the existing keys with the prefix, and then their changes. */
  watch(prefix: string, options: { signal?: AbortSignal } = {}): Source<Change> {
    checkOptions(options, ["signal"]);
    return new Watch(this.#connection, prefix, options.signal);
  }

  async #commit(operations: KeyOperation[], options: Conditions): Promise<ResponseOf<typeof kv.Txn>> {
    const { lock, ifRevisions = {} } = options;
    const conditions = [
      ...(lock ? [{ holds: lock.proof() }] : []),
      ...entriesOf(ifRevisions).map(([key, revision]) => ({ key, modRevision: String(BigInt(revision)) })),
    ];
    const recent = performance.now() - this.#known.at < REVISION_AGE_MS;
    const { revision } = recent ? this.#known : await this.#connection.call(kv.DescribeStore, {}).catch((error) => {
      known(error).maybeApplied = false;
      if (!known(error).reason.endsWith("AUTHORIZATION_FAILED")) throw error;
      return this.#known; // The write names the missing ACL.
    });
    const request = { conditions, operations, requestId: randomUUID(), knownRevision: revision };
    const response = await this.#connection.call(kv.Txn, request);
    if (response.succeeded) this.#known = { revision: response.revision, at: performance.now() };
    else if (lock && response.failedCondition === 0) throw lock.onFenced();
    return response;
  }
}

/** If it falls behind the store's history, it yields the difference to the current keys instead of each change. */
class Watch extends Resuming<WatchRequest, WatchResponse, Change> {
  readonly #revisions = new Map<string, bigint>();
  readonly #snapshot = new Map<string, Change>();
  #afterRevision?: string;

  constructor(connection: Connection, private readonly prefix: string, signal?: AbortSignal) {
    super(connection, signal);
  }

  protected open(metadata: Metadata): Stream<WatchRequest, WatchResponse> {
    this.#snapshot.clear();
    const request: WatchRequest = { key: this.prefix, prefix: true, afterRevision: this.#afterRevision };
    return new Stream(this.connection, kv.WatchKeys, request, metadata);
  }

  protected override canResume(error: FlotillaError): boolean {
    this.#afterRevision = undefined;
    return error.reason === "REVISION_COMPACTED";
  }

  protected decode({ events, revision }: WatchResponse): Change[] {
    let changes: Change[] = events.flatMap(({ entry, deleted }) =>
      entry ? { ...toEntry(entry), value: deleted ? null : entry.value } : []);
    if (this.#afterRevision === undefined) {
      changes.forEach((change) => this.#snapshot.set(change.key, change));
      if (revision === undefined) return [];
      const deleted = [...this.#revisions.keys()].filter((key) => !this.#snapshot.has(key));
      changes = [
        ...deleted.map((key) => ({ key, value: null, revision: BigInt(revision) })),
        ...[...this.#snapshot.values()].filter((change) => this.#revisions.get(change.key) !== change.revision),
      ];
      this.#snapshot.clear();
    }
    this.#afterRevision = revision;
    for (const change of changes) {
      if (change.value) this.#revisions.set(change.key, change.revision);
      else this.#revisions.delete(change.key);
    }
    return changes;
  }
}
