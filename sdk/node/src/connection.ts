import { X509Certificate, createPrivateKey, randomBytes, randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import * as grpc from "@grpc/grpc-js";
import { CONNECTION_FAILED, FlotillaError, checkOptions, closed, fromStatus, known } from "./errors.js";
import { newStop, onAbort, sleep } from "./timing.js";
import { method, type Method } from "./wire.js";

export const MESSAGE_BYTES_MAX = 2 ** 31 - 1;

/** Longer than a broker retries by itself. */
const ATTEMPT_MS = 35_000;
const CONNECT_MS = 5_000;
const WARNING_INTERVAL_MS = 10_000;
const CHANNEL_OPTIONS = {
  "grpc.max_receive_message_length": -1,
  "grpc-node.flow_control_window": 4 << 20,
  // These detect a frozen broker.
  "grpc.keepalive_time_ms": 2_000,
  "grpc.keepalive_timeout_ms": 5_000,
  // A new channel must not inherit the backoff of the one that it replaces.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
};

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
  logger?: { warn(message: string): void };
}

const OPTIONS = "user password token ca cert key tls clientId connectTimeoutMs retryTimeoutMs bufferBytes logger";

/** A worker or a loop. Closing the client stops it, and waits for it. */
export interface Activity {
  stop(): void;
  drain(timeoutMs: number): Promise<boolean>;
}

export interface Broker {
  address: string;
  client: grpc.Client;
}

/** Sends every call to one broker, and moves to the next address after a failure. */
export class Connection {
  readonly closed = newStop();
  readonly activities = new Set<Activity>();
  readonly leases = new Set<{ revoke(): Promise<void> }>();
  grantsLeases = true;
  readonly retryTimeoutMs: number;
  readonly credentials: grpc.ChannelCredentials;
  readonly #addresses: string[];
  readonly #options: ConnectOptions;
  readonly #brokers = new Map<string, Broker>();
  #index: number;
  #warnedAt = -Infinity;

  constructor(addresses: string | string[], options: ConnectOptions) {
    checkOptions(options, OPTIONS.split(" "));
    this.#addresses = parse(addresses);
    this.#index = randomInt(this.#addresses.length);
    this.#options = options;
    this.credentials = credentials(options);
    this.retryTimeoutMs = Number(options.retryTimeoutMs) || Infinity;
  }

  /** Tries every address at least once. Later calls retry for much longer, which would hide a wrong address. */
  async verify(): Promise<void> {
    const deadline = performance.now() + (Number(this.#options.connectTimeoutMs) || CONNECT_MS);
    const failures = new Map<string, string>();
    for (let attempts = 0; attempts < this.#addresses.length || performance.now() < deadline; attempts++) {
      await sleep(attempts < this.#addresses.length ? 0 : 500);
      const broker = this.broker();
      try {
        // Without a topic, the response would list all.
        await this.attempt(method("MetadataService", "Describe"), { topics: [{ id: randomBytes(16) }] }, 10_000);
        return;
      } catch (error) {
        if (!known(error).retriable) throw error;
        failures.set(broker.address, known(error).message);
      }
    }
    const advice = usesTls(this.#options) ? "the certificates of both sides" : "whether it needs TLS (the option ca)";
    const message = `cannot connect; check the cluster's addresses, and ${advice}. `;
    throw new FlotillaError(CONNECTION_FAILED, message + [...failures.values()].join("; "), true);
  }

  broker(): Broker {
    if (this.closed.signal.aborted) throw closed();
    const address = this.#addresses[this.#index];
    let broker = this.#brokers.get(address);
    if (!broker) {
      broker = { address, client: new grpc.Client(`dns:${address}`, this.credentials, CHANNEL_OPTIONS) };
      this.#brokers.set(address, broker);
    }
    return broker;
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

  /** Cancels a call if the client closes, or if its broker does not complete the handshake, as a frozen one. */
  supervise(broker: Broker, call: grpc.ClientUnaryCall, stop?: AbortSignal): void {
    const isReady = () => broker.client.getChannel().getConnectivityState(false) === grpc.connectivityState.READY;
    const timer = isReady() ? undefined : setTimeout(() => isReady() || call.cancel(), CONNECT_MS);
    const listeners = [this.closed.signal, stop].map((signal) => onAbort(signal, () => call.cancel()));
    call.once("status", () => {
      clearTimeout(timer);
      listeners.forEach((remove) => remove());
    });
  }

  onFailure(broker: Broker, error: FlotillaError): FlotillaError {
    if (error.retriable && this.#brokers.get(broker.address) === broker) {
      if (this.#addresses[this.#index] === broker.address) this.#index = (this.#index + 1) % this.#addresses.length;
      if (error.reason === CONNECTION_FAILED) {
        this.#brokers.delete(broker.address);
        broker.client.close();
      }
    }
    return error;
  }

  async attempt<Q, R>(rpc: Method<Q, R>, request: Q, timeoutMs: number, options: CallOptions<R> = {}): Promise<R> {
    const metadata = await this.metadata();
    const broker = this.broker();
    const { path, requestSerialize: encode, responseDeserialize: decode } = rpc;
    const limit = { deadline: Date.now() + Math.ceil(timeoutMs) };
    try {
      const response = await new Promise<R>((resolve, reject) => {
        const call = broker.client.makeUnaryRequest(path, encode, decode, request, metadata, limit, (error, value) =>
          error ? reject(fromStatus(error, broker.address)) : resolve(value as R));
        this.supervise(broker, call, options.cancel);
      });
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
        return await this.attempt(rpc, request, Math.min(options.attemptMs ?? ATTEMPT_MS, retry.leftMs()), options);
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
    this.#brokers.forEach((broker) => broker.client.close());
    this.#brokers.clear();
  }
}

interface CallOptions<R> {
  retry?: Retry;
  attemptMs?: number;
  cancel?: AbortSignal;
  /** Throws the error that a response holds. */
  check?: (response: R) => void;
}

/** The backoff and the deadline of one request. `stop` ends its retries. */
export class Retry {
  maybeApplied = false;
  readonly #deadline: number;
  #delayMs = 20;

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
    if (!error.retriable || delayMs >= this.leftMs() || !(await sleep(delayMs, this.stop))) throw error;
    this.connection.warnOfRetry(error);
  }
}

function parse(addresses: string | string[]): string[] {
  const parsed = String(addresses).replace(/[,\s]+$/, "").split(",").map((address) => address.trim());
  for (const address of parsed) {
    const port = Number(/^(?:[\w.-]+|\[[\w:.%]+\]):(\d+)$/.exec(address)?.[1]);
    if (!(port > 0 && port < 65536)) {
      throw new FlotillaError("INVALID_CONFIG", `address '${address}' is not HOST:PORT, such as localhost:9092`);
    }
  }
  return [...new Set(parsed)];
}

function usesTls({ tls, ca, cert, user, token }: ConnectOptions): boolean {
  return tls ?? Boolean(ca || cert || user || token);
}

function credentials(options: ConnectOptions): grpc.ChannelCredentials {
  const read = (what: string, value: string | Buffer | undefined, parse: (pem: Buffer) => unknown) => {
    if (!value) return null;
    const isPath = typeof value === "string" && !value.includes("-----BEGIN");
    try {
      const pem = isPath ? readFileSync(value) : Buffer.from(value);
      parse(pem);
      return pem;
    } catch (error) {
      throw new Error(`cannot load ${what}${isPath ? ` from ${value}` : ""} as PEM in UTF-8: ${error}`);
    }
  };
  try {
    if (options.password && !options.user) throw new Error("password is set, but user is not");
    if (options.key && !options.cert) throw new Error("key is set, but cert is not");
    if (!usesTls(options)) return grpc.credentials.createInsecure();
    return grpc.credentials.createSsl(
      read("the CA", options.ca, (pem) => new X509Certificate(pem)),
      read("an unencrypted key", options.key || options.cert, createPrivateKey),
      read("the certificate", options.cert, (pem) => new X509Certificate(pem)),
    );
  } catch (error) {
    throw new FlotillaError("INVALID_CONFIG", (error as Error).message);
  }
}
