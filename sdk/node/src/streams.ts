import { setImmediate as nextTurn } from "node:timers/promises";
import { status, type ClientDuplexStream, type Metadata, type ServiceError } from "@grpc/grpc-js";
import type { Broker } from "./broker.js";
import { Retry, type Activity, type Connection } from "./connection.js";
import { CONNECTION_FAILED, FlotillaError, known } from "./errors.js";
import { newStop, onAbort, settles } from "./timing.js";
import type { Method } from "./wire.js";

const READ_AHEAD_RESPONSES = 8;
const KEEPALIVE_MS = 5_000;
const LEAVE_MS = 10_000;
const PROGRESS_MS = 500;
const POLL_MS = 50;
/** Above the 10 s between a broker's keepalives. */
const QUIET_MS = 15_000;

/** Iterate over it once, with `for await`. */
export interface Source<T> extends AsyncIterable<T> {
  /** Ends the loop once its current iteration has completed. */
  stop(): void;
}

/** One call. It reads ahead, so that a failure is noticed while the application is busy. */
export class Stream<Q, R> {
  established = false;
  error?: FlotillaError;
  /** Set while the received records must not be started. */
  stale = false;
  protected deliveredAt?: number;
  protected readAhead = READ_AHEAD_RESPONSES;
  readonly #broker: Broker;
  readonly #call: ClientDuplexStream<Q, R>;
  readonly #responses: R[] = [];
  readonly #status = Promise.withResolvers<void>();
  #changed = Promise.withResolvers<void>();
  #ended = false;
  #cancelled = false;
  /** How long the application has waited since the last response of any kind. */
  #silentMs = 0;
  #heardAt = -Infinity;
  #sentAt = performance.now();

  /** @param isDelivery is set for a stream whose responses are acknowledged; the others are dropped */
  constructor(
    protected readonly connection: Connection,
    rpc: Method<Q, R>,
    request: Q,
    metadata: Metadata,
    readonly isDelivery?: (response: R) => boolean,
  ) {
    const broker = (this.#broker = connection.broker());
    const call = broker.client.makeBidiStreamRequest(rpc.path, rpc.requestSerialize, rpc.responseDeserialize, metadata);
    this.#call = call;
    broker.track(call, 0, true);
    call.on("data", (response: R) => {
      [this.established, this.#silentMs] = [true, 0];
      broker.heardAt = this.#heardAt = performance.now();
      if (isDelivery) this.#keepAlive(response as { records: unknown[] });
      if (this.#ended || isDelivery?.(response) === false) return;
      if (this.supersedes?.(response)) this.#responses.length = 0;
      if (this.#responses.push(response) >= this.readAhead) call.pause();
      this.#changed.resolve();
    });
    call.on("error", () => {}); // The status follows.
    call.on("status", (result) => {
      if (result.code !== status.OK && !this.#cancelled) {
        this.fail(connection.onFailure(broker, broker.toError(result as ServiceError)));
      }
      this.#status.resolve();
    });
    call.on("end", () => void this.#status.promise.then(() => this.interrupt()));
    call.write(request);
    if (!isDelivery) call.end();
  }

  /** Answers the broker's keepalives, since a proxy also ends a call whose client is silent. */
  #keepAlive({ records }: { records: unknown[] }): void {
    if (records.length > 0) this.deliveredAt ??= performance.now();
    // Before the first acknowledgement, an empty one would ask the broker for more records.
    const acknowledged = (this.deliveredAt ?? 0) <= this.#sentAt;
    if (acknowledged && performance.now() - this.#sentAt > KEEPALIVE_MS) this.send({ ack: 0 } as Q);
  }

  send(request: Q): void {
    this.#sentAt = performance.now();
    if (this.#call.writable) this.#call.write(request);
  }

  /** Called as a response arrives. Returns whether the earlier ones that `receive` has not returned are dropped. */
  protected supersedes?(response: R): boolean;

  protected fail(error: FlotillaError): void {
    this.error = error;
    this.stale = this.isDelivery !== undefined;
    this.interrupt();
  }

  /** Resolves to undefined at the end of the stream, and after the timeout. */
  async receive(timeoutMs = Infinity): Promise<R | undefined> {
    for (let leftMs = timeoutMs; leftMs > 0 && this.#responses.length === 0 && !this.#ended; leftMs -= 1_000) {
      if (await settles((this.#changed = Promise.withResolvers<void>()).promise, Math.min(leftMs, 1_000))) break;
      this.#onSilence(Math.min(leftMs, 1_000));
      await nextTurn(); // After a blocked event loop, a timer fires before the responses that have arrived are read.
    }
    // Records that can no longer be acknowledged go to another member.
    if (this.error && (this.isDelivery || this.#responses.length === 0)) throw this.error;
    this.#call.resume();
    return this.#responses.shift();
  }

  /** What `receive` would return at once. */
  protected peek(): R | undefined {
    return this.#ended ? undefined : this.#responses[0];
  }

  /** A proxy may have sent this call to a broker that is now frozen, and the watchdog's calls to another. */
  #onSilence(ms: number): void {
    if ((this.#silentMs += ms) <= QUIET_MS + this.connection.streamPatience.baseMs) return;
    this.connection.streamPatience.double();
    const message = `${this.#broker.target.label}: a stream was silent for ${Math.round(this.#silentMs / 1_000)} s`;
    this.fail(new FlotillaError(CONNECTION_FAILED, message, true));
    this.#cancelled = true;
    this.#call.cancel();
  }

  /** After the timeout, waits for a response behind any delivery. A broker that froze gets the time again. */
  async receiveUnlessIdle(timeoutMs?: number): Promise<R | undefined> {
    for (;;) {
      const started = performance.now();
      let response = await this.receive(timeoutMs);
      const idleAt = performance.now();
      if (!response && !this.#ended) this.send({ ack: 0 } as Q);
      while (!response && !this.#ended && this.#heardAt <= idleAt) response = await this.receive(POLL_MS);
      if (response || this.#ended || this.#broker.suspectedAt < started) return response;
    }
  }

  interrupt(): void {
    this.#ended = true;
    this.#changed.resolve();
  }

  /** Resolves to whether the broker has confirmed all requests. */
  async close(): Promise<boolean> {
    this.interrupt();
    this.#call.resume().end();
    const ended = !this.isDelivery || (await settles(this.#status.promise, LEAVE_MS));
    this.#cancelled = true;
    this.#call.cancel();
    return ended && !this.error;
  }
}

/** Iterates over a stream that it opens again after a failure. */
export abstract class Resuming<Q, R, T> implements Source<T>, Activity {
  protected readonly stopped = newStop();
  protected stream?: Stream<Q, R>;
  /** The number of items of the last response whose iteration has completed. */
  protected processed = 0;
  /** A loop that has an end must not look complete after a stop of the client, or an abort. */
  protected endless = true;
  readonly #finished = Promise.withResolvers<void>();
  #started = false;
  #running = true;

  constructor(protected readonly connection: Connection, private readonly signal?: AbortSignal) {}

  protected abstract open(metadata: Metadata): Stream<Q, R>;
  protected abstract decode(response: R): T[];
  /** Waits for what `decode` takes, in place of the stream's next response. Undefined ends the loop. */
  protected receive?(): Promise<R | undefined>;
  /** Whether a new stream helps after an error that is not retriable. */
  protected canResume?(error: FlotillaError): boolean;
  /** Called between the items of a slow loop. Returns false to skip the rest of the response. */
  protected onProgress?(): boolean;
  /** Called before the next response. */
  protected commit?(): Promise<void> | void;
  /** Called before `onProgress` and `commit`. False, or an error, ends the loop. */
  protected onProcessed?(isComplete: boolean): Promise<boolean>;
  /** Called at the end of the loop, before the last `onProgress`. */
  protected onLeft?(): Promise<void>;
  /** Called before the first item of a response, and when the items go on after `onProgress`. */
  protected onItems?(): void;
  /** Called if the last stream did not end cleanly. */
  protected onUnconfirmed?(): void;

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void> {
    if (this.#started) throw new FlotillaError("CLOSED", "this object serves one loop; get another from the client");
    this.#started = true;
    if (this.endless) this.connection.activities.add(this);
    const removeListener = onAbort(this.signal, () => this.stop());
    try {
      let due = 0;
      for (let items; (items = await this.#fetch()).length > 0; ) {
        this.onItems?.();
        while (this.#running && this.processed < items.length && !this.stream?.stale) {
          yield items[this.processed];
          this.processed++;
          if (performance.now() > due) {
            // Otherwise a record would be acknowledged an iteration late, and two iterations would share the timeout.
            if ((await this.onProcessed?.(false)) === false) return;
            if (this.onProgress?.() === false) break;
            await nextTurn(); // A loop that never waits would keep its acknowledgements from being sent.
            due = performance.now() + PROGRESS_MS;
            this.onItems?.();
          }
        }
        if ((await this.onProcessed?.(this.processed === items.length)) === false) break;
      }
      if (!this.endless) this.signal?.throwIfAborted();
    } finally {
      removeListener();
      await this.onLeft?.();
      await this.#close();
    }
  }

  /** Resolves to no items at the end. */
  async #fetch(): Promise<T[]> {
    const retry = new Retry(this.connection, Infinity, this.stopped.signal);
    for (;;) {
      try {
        await this.commit?.();
        if (this.#running) this.stream ??= this.open(await this.connection.metadata());
        const response = this.#running ? await (this.receive?.() ?? this.stream?.receive()) : undefined;
        if (!response) return [];
        this.processed = 0;
        const items = this.decode(response);
        if (items.length > 0) return items;
      } catch (error) {
        if (!this.#running && known(error).retriable) return [];
        await this.#recover(known(error), retry);
      }
    }
  }

  async #recover(error: FlotillaError, retry: Retry): Promise<void> {
    const tokenExpired = this.stream?.established && error.reason === "SASL_AUTHENTICATION_FAILED";
    await this.stream?.close();
    this.stream = undefined;
    error.retriable ||= Boolean(tokenExpired || this.canResume?.(error));
    if (!error.retriable) throw error;
    await retry.backOff(error).catch(known);
  }

  stop(): void {
    this.#running = false;
    this.stopped.abort();
    this.stream?.interrupt();
  }

  async drain(timeoutMs: number): Promise<boolean> {
    const finished = await settles(this.#finished.promise, timeoutMs);
    if (!finished) await this.#close();
    return finished;
  }

  async #close(): Promise<void> {
    this.stop();
    this.onProgress?.();
    const stream = this.stream;
    this.stream = undefined;
    if (stream && !(await stream.close())) this.onUnconfirmed?.();
    this.connection.activities.delete(this);
    this.#finished.resolve();
  }
}
