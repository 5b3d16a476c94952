import { X509Certificate, createPrivateKey, randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { Addresses } from "./addresses.js";
import { Broker, CONNECT_MS, PROBE_MS, Patience, Silence, type Security, type Send } from "./broker.js";
import { CONNECTION_FAILED, FlotillaError, checkOptions, closed, isUnanswered, known } from "./errors.js";
import type { Floats } from "./floats.js";
import type { OnError } from "./records.js";
import { newStop, sleep } from "./timing.js";
import type { Method } from "./wire.js";

export const MESSAGE_BYTES_MAX = 2 ** 31 - 1;

/** With the patience of a connection, longer than a broker retries by itself. */
const ATTEMPT_MS = 25_000;
const WARNING_INTERVAL_MS = 10_000;
/** Limits the handshakes that a cluster gets while it responds with errors. */
const CONNECTION_MS_MIN = 500;
/** A connection carries 128 calls through nginx, and further ones would wait for these to end. */
const LASTING_CALLS_MAX = 100;

export interface ConnectOptions {
  user?: string;
  password?: string;
  /** An OAuth token, or a function that returns the current one. */
  token?: string | (() => string | Promise<string>);
  /** The path of a PEM file, or its content. Likewise `cert` and `key`. */
  ca?: string | Buffer;
  cert?: string | Buffer;
  key?: string | Buffer;
  /** By default, any of the options above turns TLS on. */
  tls?: boolean;
  clientId?: string;
  connectTimeoutMs?: number;
  /** How long a request is retried; by default, without a limit. */
  retryTimeoutMs?: number;
  bufferBytes?: number;
  onError?: OnError;
  /** If set, no job or loop waits for this client's sends, or is repeated for their failures. */
  detached?: boolean;
  logger?: { warn(message: string): void };
}

const OPTIONS =
  "user password token ca cert key tls clientId connectTimeoutMs retryTimeoutMs bufferBytes onError detached logger";

/** A worker or a loop. Closing the client stops it, and waits for it. */
export interface Activity {
  stop(): void;
  drain(timeoutMs: number): Promise<boolean>;
}

/** Sends every call to one broker, and opens a connection to the next address after a failure. */
export class Connection {
  readonly closed = newStop();
  readonly activities = new Set<Activity>();
  readonly leases = new Set<{ revoke(): Promise<void> }>();
  /** By subject, the latest version at its first use; by id, those that are known to exist. */
  readonly schemaIds = new Map<number | string, number>();
  /** By id, the floats of each version that was looked up. */
  readonly floats = new Map<number, Floats>();
  /** By subject, the default version at its last look-up. */
  readonly latestIds = new Map<string, number>();
  readonly streamPatience = new Patience();
  grantsLeases = true;
  readonly retryTimeoutMs: number;
  readonly detached: boolean;
  readonly security: (host: string) => Security;
  readonly #addresses: Addresses;
  readonly #options: ConnectOptions;
  /** Every open channel. One that is no longer current stays open until its calls have ended. */
  readonly #brokers = new Set<Broker>();
  readonly #patience = new Patience();
  #current?: Broker;
  #turn: number;
  #warnedAt = -Infinity;

  constructor(addresses: string | string[], options: ConnectOptions) {
    checkOptions(options, OPTIONS.split(" "));
    this.#addresses = new Addresses(addresses);
    this.#turn = randomInt(this.#addresses.length);
    this.#options = options;
    this.security = security(options);
    this.detached = Boolean(options.detached);
    this.retryTimeoutMs = Number(options.retryTimeoutMs) || Infinity;
  }

  /** Tries every address at least once. Later calls retry for much longer, which would hide a wrong address. */
  async verify(): Promise<void> {
    const deadline = performance.now() + (Number(this.#options.connectTimeoutMs) || CONNECT_MS);
    const failures = new Map<string, string>();
    let proxied = false;
    for (let attempts = 0; attempts < this.#addresses.length || performance.now() < deadline; attempts++) {
      await sleep(attempts < this.#addresses.length ? 0 : 500);
      const broker = this.broker();
      try {
        await broker.describe(await this.metadata(), 10_000);
        return;
      } catch (error) {
        if (!known(error).retriable) throw error;
        this.#leave(broker);
        failures.set(broker.address, known(error).message);
        proxied ||= broker.target.proxied;
      }
    }
    let advice = usesTls(this.#options) ? "the certificates of both sides" : "whether it needs TLS (the option ca)";
    if (proxied) advice = "whether the proxy can reach them; to bypass it, add their hosts to no_proxy";
    const message = `cannot connect; check the cluster's addresses, and ${advice}. `;
    throw new FlotillaError(CONNECTION_FAILED, message + [...failures.values()].join("; "), true);
  }

  broker(): Broker {
    if (this.#current && this.#current.lasting < LASTING_CALLS_MAX) return this.#current;
    return this.#use(this.#connect(this.#turn));
  }

  #connect(turn: number): Broker {
    if (this.closed.signal.aborted) throw closed();
    const target = this.#addresses.target(turn);
    const broker = new Broker(target, turn, this.security(target.host));
    this.#brokers.add(broker);
    broker.closed.addEventListener("abort", () => this.#brokers.delete(broker));
    return broker;
  }

  #use(broker: Broker): Broker {
    [this.#current, this.#turn] = [broker, broker.turn];
    void this.#watch(broker).catch(known);
    return broker;
  }

  /** Later calls use a new connection, which a load balancer can send to another broker. */
  #leave(broker: Broker): void {
    if (this.#current === broker) [this.#current, this.#turn] = [undefined, broker.turn + 1];
  }

  async #watch(broker: Broker): Promise<void> {
    while (await sleep(broker.heardAt + PROBE_MS - performance.now(), broker.closed, false)) {
      if (performance.now() < broker.heardAt + PROBE_MS) continue;
      if (broker.calls.size > 0) await this.#examine(broker);
      else if (broker === this.#current) broker.heardAt = performance.now();
      else broker.close();
    }
  }

  async #examine(broker: Broker): Promise<void> {
    const silence = new Silence(broker, (turn) => this.#connect(turn), () => this.metadata(), this.#patience);
    let kept: Broker | undefined;
    if (await silence.isFatal()) {
      if (silence.witness && (this.#current ?? broker) === broker) kept = this.#use(silence.witness);
      this.#leave(broker);
      broker.close(`no response for ${(silence.ms / 1_000).toFixed(1)} s`);
    }
    silence.close(kept);
  }

  async metadata(): Promise<grpc.Metadata> {
    const { clientId, token, user, password = "" } = this.#options;
    const metadata = new grpc.Metadata();
    if (clientId) metadata.set("flotilla-client-id-bin", Buffer.from(clientId));
    if (token) {
      try {
        metadata.set("authorization", `Bearer ${(typeof token === "function" ? await token() : token).trim()}`);
      } catch (error) {
        throw new FlotillaError("SASL_AUTHENTICATION_FAILED", `cannot get a token: ${error}`, true);
      }
    } else if (user) {
      metadata.set("authorization", `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`);
    }
    return metadata;
  }

  /** The broker's other calls go on: a proxy may have cut only this one. */
  onFailure(broker: Broker, error: FlotillaError): FlotillaError {
    const ageMs = performance.now() - broker.openedAt;
    if (error.retriable && (isUnanswered(error) || ageMs >= CONNECTION_MS_MIN)) this.#leave(broker);
    return error;
  }

  async attempt<Q, R>(rpc: Method<Q, R>, request: Q, limit: number | Retry, options: CallOptions<R> = {}): Promise<R> {
    const metadata = await this.metadata();
    const broker = this.broker();
    const timeoutMs = (bytes: number) => typeof limit === "number"
      ? limit
      : Math.min(options.attemptMs ?? ATTEMPT_MS + this.#patience.ms(broker, bytes), limit.leftMs());
    try {
      const response = await broker.send(rpc, request, metadata, timeoutMs, options);
      options.check?.(response);
      return response;
    } catch (error) {
      throw options.cancel?.aborted ? error : this.onFailure(broker, known(error));
    }
  }

  /** Sends an idempotent request until it succeeds. */
  async call<Q, R>(rpc: Method<Q, R>, request: NoInfer<Q>, options: CallOptions<R> = {}): Promise<R> {
    const retry = options.retry ?? new Retry(this, this.retryTimeoutMs);
    for (;;) {
      try {
        return await this.attempt(rpc, request, retry, options);
      } catch (error) {
        await retry.backOff(known(error));
      }
    }
  }

  warn(message: string): void {
    (this.#options.logger ?? console).warn(`flotilla: ${message}`);
  }

  warnOfRetry(error: FlotillaError): void {
    if (performance.now() - this.#warnedAt > WARNING_INTERVAL_MS) {
      this.#warnedAt = performance.now();
      this.warn(`Retrying after ${error.reason}: ${error.message}`);
    }
  }

  close(): void {
    this.closed.abort();
    this.#current = undefined;
    this.#brokers.forEach((broker) => broker.close());
  }
}

interface CallOptions<R> extends Send {
  retry?: Retry;
  attemptMs?: number;
  /** Throws the error that a response holds. */
  check?: (response: R) => void;
}

/** The backoff and the deadline of one request. `stop` ends its retries. */
export class Retry {
  maybeApplied = false;
  readonly #deadline: number;
  #delayMs = 20;
  /** Of the retried errors, the last other than a timeout, or else the first timeout. */
  #cause?: FlotillaError;

  constructor(
    private readonly connection: Connection,
    timeoutMs: number,
    private readonly stop: AbortSignal = connection.closed.signal,
  ) {
    this.#deadline = performance.now() + timeoutMs;
  }

  leftMs(): number {
    return this.#deadline - performance.now();
  }

  /** Waits for the next attempt, or throws the error if there is none. */
  async backOff(error: FlotillaError): Promise<void> {
    error.maybeApplied = this.maybeApplied ||= error.maybeApplied;
    const delayMs = (this.#delayMs * (1 + Math.random())) / 2;
    this.#delayMs = Math.min(2 * this.#delayMs, 1_000);
    if (!error.retriable || delayMs >= this.leftMs() || !(await sleep(delayMs, this.stop))) throw this.withCause(error);
    if (!this.#cause || error.reason !== "REQUEST_TIMED_OUT") this.#cause = error;
    this.connection.warnOfRetry(error);
  }

  /** The last attempts have little time left, so their timeouts say less than the error before them. */
  withCause(error: FlotillaError): FlotillaError {
    const cause = this.#cause && `${this.#cause.reason}: ${this.#cause.message}`;
    if (!cause || error.reason !== "REQUEST_TIMED_OUT" || `${error.reason}: ${error.message}`.includes(cause)) {
      return error;
    }
    const message = `${error.message}; an earlier attempt failed with ${cause}`;
    return new FlotillaError(error.reason, message, error.retriable, error.maybeApplied);
  }
}

function usesTls({ tls, ca, cert, user, token }: ConnectOptions): boolean {
  return tls ?? Boolean(ca || cert || user || token);
}

function security(options: ConnectOptions): (host: string) => Security {
  const read = (what: string, value: string | Buffer | undefined, parse: (pem: Buffer) => unknown) => {
    if (!value) return null;
    const isPath = typeof value === "string" && !value.includes("-----BEGIN");
    try {
      const pem = isPath ? readFileSync(value) : Buffer.from(value);
      parse(pem);
      return pem;
    } catch (error) {
      const source = isPath ? ` from ${value}` : "";
      throw new Error(`cannot load ${what}${source} as PEM in UTF-8: ${error}`, { cause: error });
    }
  };
  try {
    if (options.password && !options.user) throw new Error("password is set, but user is not");
    if (options.key && !options.cert) throw new Error("key is set, but cert is not");
    if (!usesTls(options)) return () => ({ credentials: grpc.credentials.createInsecure(), options: {} });
    const ca = read("the CA", options.ca, (pem) => new X509Certificate(pem));
    const key = read("an unencrypted key", options.key || options.cert, createPrivateKey);
    const cert = read("the certificate", options.cert, (pem) => new X509Certificate(pem));
    const named = { credentials: grpc.credentials.createSsl(ca, key, cert), options: {} };
    return (host) => {
      if (!isIP(host)) return named;
      // gRPC always sends a server name, and Node refuses an IP address as one. The certificate must still name it.
      const verify: grpc.VerifyOptions = { checkServerIdentity: (_, peer) => checkServerIdentity(host, peer) };
      const credentials = grpc.credentials.createSsl(ca, key, cert, verify);
      return { credentials, options: { "grpc.ssl_target_name_override": "flotilla.invalid" } };
    };
  } catch (error) {
    throw new FlotillaError("INVALID_CONFIG", (error as Error).message);
  }
}
