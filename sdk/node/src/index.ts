/** The Node client of Flotilla. Start with `connect`. */
export { connect } from "./client.js";
export { FlotillaError } from "./errors.js";
export { LongDecimal } from "./json.js";
export type { Client, QueueOptions, TopicOptions } from "./client.js";
export type { ConnectOptions } from "./connection.js";
export type { BatchOptions, ConsumeOptions, ReadOptions, ReadSource, TransformOptions } from "./consumer.js";
export type { Change, Entry, Keys } from "./keys.js";
export type { Lease, LeaseOptions, Lock, LockOptions } from "./locks.js";
export type { ConsumedRecord, Data, OnError, Published, RecordOptions } from "./records.js";
export type { Source } from "./streams.js";
export type { Transaction, TransactionOptions } from "./transactions.js";
export type { Job, WorkOptions } from "./worker.js";
