import { randomInt } from "node:crypto";
import { inspect, types } from "node:util";
import { MESSAGE_BYTES_MAX, Retry, type Activity, type Connection } from "./connection.js";
import { FlotillaError, checkOptions, checkRange, fromMessage, known } from "./errors.js";
import { ConsumedRecord } from "./records.js";
import { Sends } from "./sends.js";
import { newStop, onAbort, settles, sleep } from "./timing.js";
import { streams, type Acknowledgement, type Consumed, type ResponseOf } from "./wire.js";

/** A stop waits for the pending Receive: cancelling it could leave a job locked. */
const WAIT_MS = 2_000;
const ACKNOWLEDGE_MS = 20_000;
const DELAY_MS_MAX = 12 * 3_600_000;
const SIGNALS = ["SIGTERM", "SIGINT"];

export interface WorkOptions {
  /** The first argument is then a share group, and the jobs are its records of these topics. */
  topics?: readonly string[];
  /** How many jobs run at once; 1 by default. */
  concurrency?: number;
  /** How long a job stays locked if this process fails or blocks its event loop; 30 s by default. */
  lockDurationMs?: number;
  /** A job that runs longer is retried, and its `lost` is aborted. The worker no longer waits for its handler. */
  jobTimeoutMs?: number;
  /** The broker converts keys and values that have a schema to JSON. */
  decode?: boolean;
  /** Stops the worker, in place of SIGTERM and SIGINT. */
  signal?: AbortSignal;
}

/** A record that is locked for its handler. */
export class Job extends ConsumedRecord {
  /** @internal */
  outcome?: Acknowledgement = { type: "ACKNOWLEDGE_TYPE_ACCEPT" };

  constructor(
    record: Consumed,
    /** Counts from 1. */
    readonly attempt: number,
    /** Aborted if the job's lock may have ended. */
    readonly lost: AbortSignal,
  ) {
    super(record);
  }

  /** When the handler returns, the job waits this long, without using an attempt. */
  postpone(delayMs: number): void {
    this.#decide({ type: "ACKNOWLEDGE_TYPE_POSTPONE", delayMs: checkRange("delayMs", delayMs, 0, DELAY_MS_MAX) });
  }

  /** When the handler returns, the job becomes a dead letter. */
  reject(reason: unknown = ""): void {
    this.#decide({ type: "ACKNOWLEDGE_TYPE_REJECT", reason: toReason(reason) });
  }

  #decide(outcome: Acknowledgement): void {
    if (!this.outcome) throw new FlotillaError("INVALID_RECORD_STATE", "the handler has returned; await its work");
    this.outcome = outcome;
  }
}

/** The broker refuses a string with half a surrogate pair. */
function toReason(cause: unknown): string {
  const text = typeof cause === "string" || cause instanceof Error ? String(cause) : inspect(cause);
  return Buffer.from(text.slice(0, 1_000)).toString();
}

const signalled = new Set<Worker>();
const onSignal = () => signalled.forEach((worker) => worker.stop());

function setSignalled(worker: Worker, listens: boolean): void {
  if (listens && signalled.add(worker).size === 1) SIGNALS.forEach((signal) => process.on(signal, onSignal));
  if (!listens && signalled.delete(worker) && !signalled.size) SIGNALS.forEach((each) => process.off(each, onSignal));
}

interface Subscription {
  queues?: string[];
  group?: string;
  topics?: string[];
}

function toSubscription(names: string[], topics: WorkOptions["topics"]): Subscription {
  if (topics === undefined) return { queues: names };
  if (!Array.isArray(topics) || !topics.every((topic) => typeof topic === "string")) {
    throw new TypeError(`topics is ${inspect(topics)}; pass an array of names`);
  }
  if (names.length !== 1) {
    const message = `with topics, work takes one share group, not ${inspect(names)}; call it once for each`;
    throw new FlotillaError("INVALID_REQUEST", message);
  }
  // The broker would read the queue that has the group's name.
  if (topics.length === 0) {
    throw new FlotillaError("INVALID_REQUEST", "topics is empty; name a topic, or omit the option to work on a queue");
  }
  return { group: names[0], topics: [...topics] };
}

function idOf(job: Job): string {
  return `${job.topic}-${job.partition}@${job.offset}`;
}

/**
 * Receives only the jobs that it can start, so that idle workers share them. It uses no stream, because a broken one
 * would release the jobs that are still running.
 */
export class Worker implements Activity {
  readonly #id = randomInt(2 ** 31);
  readonly #stopping = newStop();
  readonly #finished = Promise.withResolvers<void>();
  readonly #renewed = new Map<string, { job: Job; lost: AbortController; lockedAt: number }>();
  readonly #subscription: Subscription;
  readonly #concurrency: number;
  readonly #lockMs: number;
  #running = 0;
  #freed = Promise.withResolvers<void>();
  #warning = "";

  constructor(
    private readonly connection: Connection,
    names: string[],
    private readonly handler: (job: Job) => unknown,
    private readonly options: WorkOptions,
  ) {
    if (typeof handler !== "function" || types.isGeneratorFunction(handler)) {
      throw new TypeError("the handler must be a plain or an async function");
    }
    checkOptions(options, ["topics", "concurrency", "lockDurationMs", "jobTimeoutMs", "decode", "signal"]);
    this.#subscription = toSubscription(names, options.topics);
    checkRange("jobTimeoutMs", options.jobTimeoutMs, 1, 24 * 24 * 3_600_000);
    this.#concurrency = Math.floor(checkRange("concurrency", options.concurrency ?? 1, 1, 1_000));
    this.#lockMs = checkRange("lockDurationMs", options.lockDurationMs ?? 30_000, 1_000, DELAY_MS_MAX);
  }

  async run(): Promise<void> {
    const renewals = new AbortController();
    const removeListener = onAbort(this.options.signal, this.stop);
    if (!this.options.signal) setSignalled(this, true);
    this.connection.activities.add(this);
    void this.#renew(renewals.signal);
    try {
      while (!this.#stopping.signal.aborted) {
        if (this.#running < this.#concurrency) await this.#receive();
        else await (this.#freed = Promise.withResolvers<void>()).promise;
      }
    } finally {
      this.stop();
      while (this.#running > 0) await (this.#freed = Promise.withResolvers<void>()).promise;
      renewals.abort();
      removeListener();
      this.connection.activities.delete(this);
      this.#finished.resolve();
    }
  }

  /** A second signal has its usual effect. */
  readonly stop = (): void => {
    setSignalled(this, false);
    this.#stopping.abort();
  };

  drain(timeoutMs: number): Promise<boolean> {
    return settles(this.#finished.promise, timeoutMs);
  }

  async #receive(): Promise<void> {
    const request = {
      ...this.#subscription,
      maxRecords: this.#concurrency - this.#running,
      workerId: this.#id,
      waitMs: WAIT_MS,
      lockMs: this.#lockMs,
      maxMessageBytes: MESSAGE_BYTES_MAX,
      decode: this.options.decode,
    };
    try {
      const retry = new Retry(this.connection, Infinity, this.#stopping.signal);
      const { records, warnings } = await this.connection.call(streams.Receive, request, { retry });
      const warning = warnings.join("; ");
      if (warning && warning !== this.#warning) this.connection.warn((this.#warning = warning));
      for (const { record, receipt, deliveryCount } of records) {
        if (record) void this.#handle(record, receipt, deliveryCount);
      }
    } catch (error) {
      if (!known(error).retriable) throw error;
    }
  }

  async #handle(record: Consumed, receipt: string, attempt: number): Promise<void> {
    const lost = new AbortController();
    const job = new Job(record, attempt, lost.signal);
    const sends = new Sends(this.#stopping.signal);
    this.#running++;
    this.#renewed.set(receipt, { job, lost, lockedAt: performance.now() });
    try {
      if (this.#stopping.signal.aborted) job.postpone(0);
      else await this.#limit(sends.run(() => this.handler.call(undefined, job)), lost);
    } catch (failure) {
      job.outcome = { type: "ACKNOWLEDGE_TYPE_RELEASE", reason: toReason(failure) };
      this.connection.warn(`Attempt ${attempt} of job ${idOf(job)} failed: ${inspect(failure)}`);
    }
    sends.end();
    this.#renewed.delete(receipt);
    await this.#acknowledge(job, receipt);
    this.#running--;
    this.#freed.resolve();
  }

  async #limit(result: Promise<void>, lost: AbortController): Promise<void> {
    const { jobTimeoutMs } = this.options;
    if (jobTimeoutMs === undefined || (await settles(result, jobTimeoutMs))) return result;
    const error = new Error(`the job ran longer than jobTimeoutMs=${jobTimeoutMs}`);
    lost.abort(error);
    throw error;
  }

  async #acknowledge(job: Job, receipt: string): Promise<void> {
    const request = { group: this.#subscription.group, acknowledgements: [{ ...job.outcome, receipt }] };
    job.outcome = undefined;
    const check = ({ results: [{ error }] }: ResponseOf<typeof streams.Acknowledge>) => {
      if (error) throw fromMessage(error);
    };
    for (;;) {
      try {
        const retry = new Retry(this.connection, ACKNOWLEDGE_MS);
        await this.connection.call(streams.Acknowledge, request, { retry, check });
        return;
      } catch (error) {
        if (known(error).retriable && !this.#stopping.signal.aborted) continue;
        this.connection.warn(`Job ${idOf(job)} is not acknowledged, and may run again: ${known(error).message}`);
        return;
      }
    }
  }

  async #renew(finished: AbortSignal): Promise<void> {
    const intervalMs = this.#lockMs / 4;
    for (let delayMs = intervalMs; await sleep(delayMs, finished); ) {
      const renewed = this.#renewed.size === 0 || (await this.#tryRenew(intervalMs));
      delayMs = renewed ? intervalMs : Math.min(1_000, intervalMs / 4);
      // Renewals continue, since a late one regains a job that was not delivered again.
      for (const { lost, lockedAt } of this.#renewed.values()) {
        if (performance.now() - lockedAt > this.#lockMs) lost.abort();
      }
    }
  }

  async #tryRenew(timeoutMs: number): Promise<boolean> {
    const receipts = [...this.#renewed.keys()];
    const renewal: Acknowledgement = { type: "ACKNOWLEDGE_TYPE_RENEW", delayMs: this.#lockMs };
    const acknowledgements = receipts.map((receipt) => ({ ...renewal, receipt }));
    const request = { group: this.#subscription.group, acknowledgements };
    const sent = performance.now();
    const check = ({ results }: ResponseOf<typeof streams.Acknowledge>) => {
      results.forEach(({ error }, index) => {
        const running = this.#renewed.get(receipts[index]);
        if (running && !error) {
          running.lockedAt = sent;
        } else if (running && error && !error.retriable) {
          this.#renewed.delete(receipts[index]);
          this.connection.warn(`Cannot renew the lock of job ${idOf(running.job)}: ${error.message}`);
          running.lost.abort(fromMessage(error));
        }
      });
      const retriable = results.find(({ error }) => error?.retriable)?.error;
      if (retriable) throw fromMessage(retriable);
    };
    try {
      await this.connection.attempt(streams.Acknowledge, request, timeoutMs, { check });
      return true;
    } catch (error) {
      this.connection.warnOfRetry(known(error));
      return false;
    }
  }
}
