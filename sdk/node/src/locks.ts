import { randomUUID } from "node:crypto";
import { Retry, type Connection } from "./connection.js";
import { FlotillaError, checkOptions, checkRange, closed, known } from "./errors.js";
import { toBytes, type Data } from "./records.js";
import { newStop, onAbort, sleep } from "./timing.js";
import { kv } from "./wire.js";

const REVOKE_MS = 5_000;
const TTL_MS = 10_000;

export interface LeaseOptions {
  /** How long it outlives a process that has failed; 10 s by default. */
  ttlMs?: number;
}

export interface LockOptions extends LeaseOptions {
  /** The value of the lock's key, such as a candidate's address in an election. */
  value?: Data;
  /** How long to wait before failing with LOCK_BUSY; by default, without a limit. */
  timeoutMs?: number;
  /** Ends the wait. */
  signal?: AbortSignal;
}

/** Is renewed until it is revoked or lost. Its TTL counts from when a request was sent, so it ends here first. */
export class Lease {
  readonly #connection: Connection;
  readonly #ended = newStop();
  #expiry: number;
  #revoked?: Promise<void>;
  /** @internal */
  hasLock = false;

  private constructor(connection: Connection, readonly id: bigint, ttlMs: number, sent: number) {
    this.#connection = connection;
    this.#expiry = sent + ttlMs;
    connection.leases.add(this);
    void this.#renew(ttlMs).catch(known).finally(() => this.revoke());
  }

  /** @internal */
  static async grant(connection: Connection, ttlMs = TTL_MS, retry?: Retry): Promise<Lease> {
    for (;;) {
      if (!connection.grantsLeases) throw closed();
      const sent = performance.now();
      const request = { ttlMs: checkRange("ttlMs", ttlMs, 1_000, 3_600_000) };
      const granted = await connection.call(kv.GrantLease, request, { retry });
      const lease = new Lease(connection, BigInt(granted.lease), ttlMs, sent);
      if (lease.held) return lease;
    }
  }

  /** False once it has ended, or could not be renewed in time. */
  get held(): boolean {
    return !this.lost.aborted && performance.now() < this.#expiry;
  }

  /** Aborted when `held` becomes false. */
  get lost(): AbortSignal {
    return this.#ended.signal;
  }

  async #renew(ttlMs: number): Promise<void> {
    while ((await sleep(this.#expiry - performance.now() - (ttlMs * 3) / 4, this.lost)) && this.held) {
      const [sent, hadLock] = [performance.now(), this.hasLock];
      const options = { retry: new Retry(this.#connection, this.#expiry - sent, this.lost), attemptMs: ttlMs / 4 };
      const { locks } = await this.#connection.call(kv.KeepAlive, { lease: String(this.id) }, options);
      if (hadLock && locks.length === 0) return; // An operator has deleted the lock's key.
      this.#expiry = sent + ttlMs;
    }
  }

  /** If the store does not respond, the lease expires instead. */
  revoke(): Promise<void> {
    const options = { retry: new Retry(this.#connection, REVOKE_MS), attemptMs: REVOKE_MS / 2 };
    this.#revoked ??= this.#connection
      .call(kv.RevokeLease, { lease: String(this.id) }, options)
      .catch(known)
      .then(() => void this.#connection.leases.delete(this));
    this.#ended.abort(new FlotillaError("LOCK_LOST", `lease ${this.id} has ended`));
    return this.#revoked;
  }

  /** @internal */
  async holdDuring<T>(name: string, body: () => T | Promise<T>): Promise<T> {
    try {
      return await body();
    } finally {
      if (!this.held) this.#connection.warn(`${name} was lost before its function returned`);
      await this.revoke();
    }
  }
}

/** Excludes every other holder of its name, also in this process. It is not re-entrant. */
export class Lock {
  private constructor(
    readonly name: string,
    /** The fencing token, which is higher for each later holder. */
    readonly token: bigint,
    readonly lease: Lease,
  ) {
    lease.hasLock = true;
  }

  /** @internal */
  static async acquire(connection: Connection, name: string, options: LockOptions): Promise<Lock> {
    checkOptions(options, ["value", "ttlMs", "timeoutMs", "signal"]);
    const { ttlMs = TTL_MS, timeoutMs = Infinity, signal } = options;
    const deadline = performance.now() + checkRange("timeoutMs", timeoutMs, 0, Infinity);
    const leftMs = () => Math.max(0, Math.ceil(deadline - performance.now()));
    const value = toBytes(options.value ?? "");
    do {
      const grantMs = Math.min(leftMs() + ttlMs, connection.retryTimeoutMs);
      const lease = await Lease.grant(connection, ttlMs, new Retry(connection, grantMs, signal));
      const removeListener = onAbort(signal, () => void lease.revoke());
      try {
        const waitMs = timeoutMs === Infinity ? undefined : leftMs();
        const request = { name, lease: String(lease.id), value, waitMs, requestId: randomUUID() };
        const retry = new Retry(connection, leftMs() + ttlMs, lease.lost);
        const waiting = { retry, attemptMs: Infinity, cancel: lease.lost, lasting: true };
        const { lock } = await connection.call(kv.Lock, request, waiting);
        if (lock && lease.held) return new Lock(name, BigInt(lock.token), lease);
      } catch (error) {
        if (!known(error).retriable && known(error).reason !== "LEASE_NOT_FOUND") throw error;
      } finally {
        removeListener();
        if (!lease.hasLock) await lease.revoke();
      }
      signal?.throwIfAborted();
    } while (leftMs() > 0);
    throw new FlotillaError("LOCK_BUSY", `lock '${name}' was not free within ${timeoutMs} ms`, true);
  }

  /** False once it is released, or could not be renewed in time. */
  get held(): boolean {
    return this.lease.held;
  }

  /** Aborted when `held` becomes false. */
  get lost(): AbortSignal {
    return this.lease.lost;
  }

  /** @internal */
  proof(): { name: string; token: string } {
    return { name: this.name, token: String(this.token) };
  }

  /** @internal */
  onFenced(maybeApplied = false): FlotillaError {
    void this.lease.revoke();
    return new FlotillaError("LOCK_LOST", `token ${this.token} does not hold lock '${this.name}'`, false, maybeApplied);
  }
}
