import { randomBytes } from "node:crypto";
import { makeGenericClientConstructor, type Metadata, type ServiceClientConstructor } from "@grpc/grpc-js";
import { Connection, type ConnectOptions } from "./connection.js";
import { BatchConsumer, Consumer, Reader, Transformer } from "./consumer.js";
import type { BatchOptions, ConsumeOptions, ReadOptions, ReadSource, TransformOptions } from "./consumer.js";
import { FlotillaError, checkOptions, checkRange, fromMessage } from "./errors.js";
import { Keys } from "./keys.js";
import { Lease, Lock, type LeaseOptions, type LockOptions } from "./locks.js";
import { Publisher } from "./publisher.js";
import { entriesOf, newPending } from "./records.js";
import type { ConsumedRecord, Data, OnError, Published, RecordOptions } from "./records.js";
import type { Source } from "./streams.js";
import { Committer, type Transaction, type TransactionOptions } from "./transactions.js";
import { method, service, type ErrorMessage } from "./wire.js";
import { Worker, type Job, type WorkOptions } from "./worker.js";

/** What is left out gets the cluster's default. */
export interface TopicOptions {
  partitions?: number;
  replicationFactor?: number;
  configs?: Record<string, string | number | boolean>;
}

export interface QueueOptions extends TopicOptions {
  /** Binds the queue to this topic, whose new records are then jobs too. */
  source?: string;
  /** Selects the records of the source. */
  filter?: string;
  /** Also takes the records that the source already has. */
  fromBeginning?: boolean;
}

/** Connects to any of "HOST:PORT,HOST:PORT". Fails if none responds, or if the login is refused. */
export async function connect(addresses: string | string[], options: ConnectOptions = {}): Promise<Client> {
  const connection = new Connection(addresses, options);
  const { bufferBytes, onError } = options;
  if (onError && typeof onError !== "function") throw new TypeError(`onError is ${typeof onError}, not a function`);
  const client = new Client(connection, checkRange("bufferBytes", bufferBytes ?? 32 << 20, 1), onError);
  try {
    await connection.verify();
    return client;
  } catch (error) {
    connection.close();
    throw error;
  }
}

/** A connection to a cluster. Close it, or declare it with `await using`. */
export class Client {
  readonly keys: Keys;
  readonly #connection: Connection;
  readonly #publisher: Publisher;
  readonly #committer: Committer;
  #closed?: Promise<void>;

  constructor(connection: Connection, bufferBytes: number, onError?: OnError) {
    this.#connection = connection;
    this.#publisher = new Publisher(connection, bufferBytes, onError);
    this.#committer = new Committer(connection);
    this.keys = new Keys(connection);
  }

  /** Resolves to false if the topic exists, whatever its settings. */
  async createTopic(name: string, options: TopicOptions = {}): Promise<boolean> {
    const create = method<{ results: { error: ErrorMessage | null }[] }>("AdminService", "CreateTopics");
    const request = { topics: [newTopic(name, options)], requestId: randomBytes(16) };
    const { error } = (await this.#connection.call(create, request)).results[0];
    if (error && error.reason !== "TOPIC_ALREADY_EXISTS") throw fromMessage(error);
    return !error;
  }

  /** Resolves to false if the queue exists with these settings, and fails if it has others. */
  async createQueue(name: string, options: QueueOptions = {}): Promise<boolean> {
    const create = method<{ created: boolean; warnings: string[] }>("QueuesService", "CreateQueue");
    const request = newTopic(name, options, ["source", "filter", "fromBeginning"]);
    // A broker of 1.1.0 refuses this config, but would ignore the fields.
    if (options.source !== undefined) request.configs["share.source.topic"] = options.source;
    const { created, warnings } = await this.#connection.call(create, request);
    warnings.forEach((warning) => this.#connection.warn(warning));
    return created;
  }

  /** Stores a record once, and resolves when every in-sync replica has it. Concurrent calls share a request. */
  async publish(topic: string, value: Data | null, options?: RecordOptions): Promise<Published> {
    return this.#publisher.publish(topic, newPending(value, options));
  }

  /** Like `publish`, but waits only while the buffer is full. `flush` or `close` reports a failure. */
  async send(topic: string, value: Data | null, options?: RecordOptions): Promise<void> {
    return this.#publisher.send(topic, newPending(value, options));
  }

  /** Waits for the records that were sent so far. */
  flush(timeoutMs = Infinity): Promise<void> {
    return this.#publisher.flush(timeoutMs);
  }

  /** Reads to the end of a topic, without a group. */
  read(topic: string, options: ReadOptions = {}): ReadSource {
    return new Reader(this.#connection, topic, options);
  }

  /** Reads each record at least once, as a member of a group. */
  consume(topics: string | string[], options: ConsumeOptions): Source<ConsumedRecord> {
    return new Consumer(this.#connection, topics, options);
  }

  /** Like `consume`, but yields arrays of up to `maxBatch` records, which it collects for up to `maxWaitMs`. */
  consumeBatches(topics: string | string[], options: BatchOptions): Source<ConsumedRecord[]> {
    return new BatchConsumer(this.#connection, topics, options);
  }

  /** Like `consume`, but yields [record, output]. What the loop publishes to `output` is stored exactly once. */
  transform(topics: string | string[], options: TransformOptions): Source<[ConsumedRecord, Transaction]> {
    return new Transformer(this.#connection, topics, options);
  }

  /** Commits all records that the function publishes, or none if it throws. */
  transaction<T>(body: (transaction: Transaction) => T | Promise<T>, options: TransactionOptions = {}): Promise<T> {
    return this.#committer.run(body, options);
  }

  /**
   * Runs the jobs of the queues, which are in order of priority. A job whose handler throws is retried.
   * So is one with a failed `send`.
   * With the option `topics`, the first argument is a share group.
   * After `stop`, SIGTERM or SIGINT, it finishes the running jobs and resolves.
   */
  async work(queues: string | string[], handler: (job: Job) => unknown, options: WorkOptions = {}): Promise<void> {
    await new Worker(this.#connection, [queues].flat(), handler, options).run();
  }

  /** Removes a job from its queue, or from a `queue` that is bound to its topic. False if it was already finished. */
  async cancel({ topic, partition, offset }: Published, options: { queue?: string } = {}): Promise<boolean> {
    const request = {
      name: options.queue ?? topic,
      topic,
      partition: checkRange("partition", partition ?? NaN, 0),
      offset: checkRange("offset", offset ?? NaN, 0, Number.MAX_SAFE_INTEGER),
    };
    const cancel = method<{ cancelled: boolean }>("QueuesService", "CancelJob");
    return (await this.#connection.call(cancel, request)).cancelled;
  }

  /** Waits for the lock, and holds it while the function runs. */
  async lock<T>(name: string, body: (lock: Lock) => T | Promise<T>, options: LockOptions = {}): Promise<T> {
    const lock = await Lock.acquire(this.#connection, name, options);
    return lock.lease.holdDuring(`Lock '${name}'`, () => body(lock));
  }

  /** Renews a lease while the function runs. */
  async lease<T>(body: (lease: Lease) => T | Promise<T>, options: LeaseOptions = {}): Promise<T> {
    checkOptions(options, ["ttlMs"]);
    const lease = await Lease.grant(this.#connection, options.ttlMs);
    return lease.holdDuring(`Lease ${lease.id}`, () => body(lease));
  }

  /** Calls any unary method of flotilla.v1 once, such as "QueuesService/DescribeQueue". An int64 is a string. */
  async call<R = Record<string, unknown>>(name: string, request: object = {}, timeoutMs = 60_000): Promise<R> {
    const [serviceName, methodName] = name.split("/");
    const found = service(serviceName)?.[methodName];
    if (!found || found.requestStream || found.responseStream) {
      throw new FlotillaError("INVALID_REQUEST", `'${name}' is not the SERVICE/METHOD of a unary call`);
    }
    return this.#connection.attempt(method<R>(serviceName, methodName), request, timeoutMs);
  }

  /** A grpc-js stub for the current broker, and the login to pass to its calls. The caller closes it. */
  async stub(name: string): Promise<{ stub: InstanceType<ServiceClientConstructor>; metadata: Metadata }> {
    const definition = service(name);
    if (!definition) throw new FlotillaError("INVALID_REQUEST", `flotilla.v1 has no service '${name}'`);
    const Stub = makeGenericClientConstructor(definition, name);
    const metadata = await this.#connection.metadata();
    const { address, host } = this.#connection.broker().target;
    const { credentials, options } = this.#connection.security(host);
    return { stub: new Stub(address, credentials, options), metadata };
  }

  /** Lets the running workers and loops end after their current job or record. Does not wait for that. */
  stop(): void {
    this.#connection.activities.forEach((activity) => activity.stop());
  }

  /** Waits up to the timeout for workers and loops to stop, and again to flush. Then releases the locks. */
  close(timeoutMs = 30_000): Promise<void> {
    return (this.#closed ??= this.#close(timeoutMs));
  }

  async #close(timeoutMs: number): Promise<void> {
    try {
      this.stop();
      const ended = await Promise.all([...this.#connection.activities].map((activity) => activity.drain(timeoutMs)));
      if (ended.includes(false)) this.#connection.warn("Closing while a handler or loop runs; inside one, call stop");
      await this.#publisher.flush(timeoutMs, true);
    } finally {
      this.#connection.grantsLeases = false;
      await Promise.all([...this.#connection.leases].map((lease) => lease.revoke()));
      this.#connection.close();
      await this.#publisher.onClosed();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function newTopic(name: string, options: TopicOptions, others: string[] = []) {
  checkOptions(options, ["partitions", "replicationFactor", "configs", ...others]);
  checkRange("partitions", options.partitions, 0);
  checkRange("replicationFactor", options.replicationFactor, 0);
  return { name, ...options, configs: Object.fromEntries(entriesOf(options.configs ?? {})) };
}
