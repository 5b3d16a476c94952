/** One connection to a broker, and the watchdog that tells a frozen broker from a slow link. */
import { randomBytes } from "node:crypto";
import * as grpc from "@grpc/grpc-js";
import type { Target } from "./addresses.js";
import { CONNECTION_FAILED, FlotillaError, fromStatus, isUnanswered, known } from "./errors.js";
import { newStop, onAbort, sleep } from "./timing.js";
import { method, type Method } from "./wire.js";

export const CONNECT_MS = 5_000;
export const PROBE_MS = 1_000;

const TICK_MS = 100;
const SUSPECT_MS = 1_350;
const TICKS_PER_REQUEST = 3;
const REQUESTS_MAX = 4;
const WITNESS_MS = 5_000;
const PATIENCE_MS = 10_000;
const PATIENCE_MS_MAX = 320_000;
const PATIENCE_EXPIRY_MS = 600_000;
const SLOWEST_BYTES_PER_MS = 16;
const HEALTH_CHECK = "/grpc.health.v1.Health/Check";

/**
 * Without gRPC's keepalive: its pings wait behind a large message, time out while the event loop is blocked, and a
 * proxy answers them for a frozen broker.
 */
const CHANNEL_OPTIONS = {
  "grpc.max_receive_message_length": -1,
  "grpc-node.flow_control_window": 4 << 20,
  // A new channel must have its own connection, and not inherit the backoff of the one that it replaces.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_retries": 0,
  "grpc.enable_channelz": 0,
  "grpc.service_config_disable_resolution": 1,
};

type Described = { brokers: { id: number; epoch: string; fenced: boolean }[] };

export interface Send {
  cancel?: AbortSignal;
  /** The call may never end. */
  lasting?: boolean;
}

const unchanged = (bytes: Buffer) => bytes;

/** What a channel to one host needs. */
export interface Security {
  credentials: grpc.ChannelCredentials;
  options: grpc.ChannelOptions;
}

/** One channel. */
export class Broker {
  readonly address: string;
  readonly client: grpc.Client;
  readonly openedAt = performance.now();
  heardAt = this.openedAt;
  /** When a health check was last overdue. */
  suspectedAt = -Infinity;
  /** Of the fastest call, and at most 1 s; 0 before the first. */
  roundTripMs = 0;
  /** The running calls, the bytes of their requests, and how many of them may never end. */
  readonly calls = new Set<grpc.ClientUnaryCall>();
  bytes = 0;
  lasting = 0;
  /** The ids and epochs of the brokers that this one has reported as fenced. */
  fenced: string[] = [];
  readonly #closed = newStop();

  constructor(readonly target: Target, readonly turn: number, security: Security) {
    this.address = target.address;
    const name = { "grpc.default_authority": target.address, "grpc.ssl_target_name_override": target.host };
    const options = { ...CHANNEL_OPTIONS, ...security.options, "grpc.enable_http_proxy": Number(target.proxied) };
    const named = target.uri.startsWith("dns:");
    this.client = new grpc.Client(target.uri, security.credentials, named ? options : { ...options, ...name });
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  get isConnected(): boolean {
    return this.client.getChannel().getConnectivityState(false) === grpc.connectivityState.READY;
  }

  track(call: grpc.ClientUnaryCall, bytes: number, lasting = false): void {
    this.calls.add(call);
    this.bytes += bytes;
    this.lasting += Number(lasting);
    call.once("status", () => {
      this.calls.delete(call);
      this.bytes -= bytes;
      this.lasting -= Number(lasting);
    });
  }

  #onResponse(started: number): void {
    this.heardAt = performance.now();
    this.roundTripMs = Math.min(this.roundTripMs || 1_000, this.heardAt - started);
  }

  toError(failure: grpc.ServiceError): FlotillaError {
    if (!this.closed.aborted || failure.code !== grpc.status.CANCELLED) return fromStatus(failure, this.target.label);
    return new FlotillaError(CONNECTION_FAILED, `${this.target.label}: ${this.closed.reason}`, true, true);
  }

  /** @param timeoutMs gets the size of the request */
  send<Q, R>(
    { path, requestSerialize, responseDeserialize }: Method<Q, R>,
    request: Q,
    metadata: grpc.Metadata,
    timeoutMs: (bytes: number) => number,
    { cancel, lasting }: Send = {},
  ): Promise<R> {
    return new Promise((resolve, reject) => {
      if (this.closed.aborted) throw this.toError({ code: grpc.status.CANCELLED } as grpc.ServiceError);
      const bytes = serialize(requestSerialize, request);
      const started = performance.now();
      const limit = { deadline: Date.now() + Math.ceil(timeoutMs(bytes.length)) };
      const onDone = (error: grpc.ServiceError | null, response?: R) => {
        if (error) return reject(this.toError(error));
        this.#onResponse(started);
        resolve(response as R);
      };
      const call = this.client.makeUnaryRequest(path, unchanged, responseDeserialize, bytes, metadata, limit, onDone);
      this.track(call, bytes.length, lasting);
      if (cancel) call.once("status", onAbort(cancel, () => call.cancel()));
    });
  }

  async describe(metadata: grpc.Metadata, timeoutMs: number): Promise<void> {
    const request = { topics: [{ id: randomBytes(16) }] }; // Without a topic, the response would list all.
    const describe = method<Described>("MetadataService", "Describe");
    const { brokers } = await this.send(describe, request, metadata, () => timeoutMs);
    this.fenced = brokers.filter(({ fenced }) => fenced).map(({ id, epoch }) => `${id}@${epoch}`);
  }

  /** Starts a health check, which needs no login. Any response counts, except a proxy's for a dead broker. */
  probe(onDone: () => void): grpc.ClientUnaryCall {
    const started = performance.now();
    return this.client.makeUnaryRequest(HEALTH_CHECK, unchanged, unchanged, Buffer.alloc(0), (error) => {
      if (!error || !isUnanswered(this.toError(error))) this.#onResponse(started);
      onDone();
    });
  }

  /** Fails the running calls. */
  close(cause = "the connection was closed"): void {
    if (this.closed.aborted) return;
    this.#closed.abort(cause);
    this.calls.forEach((call) => call.cancel());
    this.client.close();
  }
}

function serialize<Q>(encode: (request: Q) => Buffer, request: Q): Buffer {
  try {
    return encode(request);
  } catch (error) {
    throw new FlotillaError("INVALID_REQUEST", `Request message serialization failure: ${(error as Error).message}`);
  }
}

/** How long a connection may be silent while nothing shows that its broker has failed. */
export class Patience {
  #ms = PATIENCE_MS;
  #doubledAt = -Infinity;

  get baseMs(): number {
    return performance.now() - this.#doubledAt < PATIENCE_EXPIRY_MS ? this.#ms : PATIENCE_MS;
  }

  ms(broker: Broker, bytes = 0): number {
    return this.baseMs + (bytes + broker.bytes) / SLOWEST_BYTES_PER_MS;
  }

  /** A response of unknown size may have been on its way. */
  double(): void {
    [this.#ms, this.#doubledAt] = [Math.min(2 * this.baseMs, PATIENCE_MS_MAX), performance.now()];
  }
}

/** Examines one silence of a broker that has calls; see docs/design/libraries.md. The caller closes it. */
export class Silence {
  /** Counted in ticks, which leaves out the time for which the event loop was blocked. */
  ms = PROBE_MS;
  /** Another connection that has responded. */
  witness?: Broker;
  readonly #opened: Broker[] = [];
  #turn: number;
  #requests = 0;
  #twinAsked = false;
  #failed = false;

  constructor(
    private readonly broker: Broker,
    private readonly connect: (turn: number) => Broker,
    private readonly metadata: () => Promise<grpc.Metadata>,
    private readonly patience: Patience,
  ) {
    this.#turn = broker.turn;
  }

  async isFatal(): Promise<boolean> {
    const { broker, broker: { heardAt } } = this;
    let probe: grpc.ClientUnaryCall | undefined = broker.probe(() => (probe = undefined));
    try {
      for (let tick = 0; ; tick++) {
        const failed = this.#failed; // A response that has arrived meanwhile gets a whole tick to be read.
        await sleep(TICK_MS, undefined, false);
        if (broker.closed.aborted || broker.heardAt !== heardAt || broker.calls.size === 0) return false;
        this.ms += TICK_MS;
        if (failed || (this.ms >= CONNECT_MS && !broker.isConnected)) return true;
        if (this.ms > this.patience.ms(broker)) {
          if (this.witness) this.patience.double();
          return true;
        }
        if (tick % TICKS_PER_REQUEST === 0 && this.ms > SUSPECT_MS + 2 * broker.roundTripMs) {
          broker.suspectedAt = performance.now();
          this.#askWitness();
          probe ??= broker.probe(() => (probe = undefined));
        }
      }
    } finally {
      probe?.cancel();
    }
  }

  /** Tries several at once, because a load balancer may send each to the frozen broker. */
  #askWitness(): void {
    if (this.#requests >= (this.witness ? 1 : REQUESTS_MAX)) return;
    this.#requests++;
    void this.#consult(this.witness ?? this.#open(++this.#turn)).catch(known).finally(() => this.#requests--);
  }

  async #consult(candidate: Broker): Promise<void> {
    const started = performance.now();
    if (await this.#ask(candidate, WITNESS_MS)) {
      if (this.witness === candidate) this.witness = undefined;
      else candidate.close();
      return;
    }
    this.witness ??= candidate;
    // Behind a load balancer, the client cannot know which broker it has reached.
    if (candidate.fenced.some((fenced) => !this.broker.fenced.includes(fenced))) {
      [this.witness, this.#failed] = [candidate, true];
    } else if (!this.#twinAsked && candidate.target.uri !== this.broker.target.uri) {
      this.#twinAsked = true;
      const twin = this.#open(this.broker.turn);
      const error = await this.#ask(twin, 1_000 + 2 * (performance.now() - started));
      if (error && isUnanswered(error)) this.#failed = true;
      twin.close();
    }
  }

  async #ask(broker: Broker, timeoutMs: number): Promise<FlotillaError | void> {
    return this.metadata().then((metadata) => broker.describe(metadata, timeoutMs)).catch(known);
  }

  #open(turn: number): Broker {
    const broker = this.connect(turn);
    this.#opened.push(broker);
    return broker;
  }

  close(kept?: Broker): void {
    this.#opened.filter((broker) => broker !== kept).forEach((broker) => broker.close());
  }
}
