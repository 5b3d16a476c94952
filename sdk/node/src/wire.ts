/** The methods of flotilla.v1, and the types of their messages. */
import { fromJSON, type MethodDefinition, type ServiceDefinition } from "@grpc/proto-loader";
import { readRecord, readResult, withItems } from "./codec.js";
import type { KvServiceDefinition } from "./generated/exact/flotilla/v1/KvService.js";
import type { PublishRecord } from "./generated/records/flotilla/v1/PublishRecord.js";
import type { PublishRequest } from "./generated/records/flotilla/v1/PublishRequest.js";
import type { StreamServiceDefinition } from "./generated/records/flotilla/v1/StreamService.js";
import { streamSchema, wholeSchema } from "./generated/schemas.js";

export type { KeyOperation } from "./generated/exact/flotilla/v1/KeyOperation.js";
export type { Acknowledgement } from "./generated/records/flotilla/v1/Acknowledgement.js";
export type { ConsumedRecord__Output as Consumed } from "./generated/records/flotilla/v1/ConsumedRecord.js";
export type { Error__Output as ErrorMessage } from "./generated/records/flotilla/v1/Error.js";
export type { Subscribe } from "./generated/records/flotilla/v1/Subscribe.js";

export type { PublishRecord };

/** A record to publish. The usual one, with only a key and a value, is already encoded. */
export type Pending = PublishRecord | Buffer;

export interface Method<Q, R> {
  path: string;
  requestSerialize(request: Q): Buffer;
  responseDeserialize(bytes: Buffer): R;
}

export type RequestOf<M> = M extends Method<infer Q, unknown> ? Q : never;
export type ResponseOf<M> = M extends Method<never, infer R> ? R : never;

// Offsets and timestamps fit a number, which is faster to decode. Revisions and counters do not.
const records = fromJSON(streamSchema, { longs: Number, defaults: true });
const exact = fromJSON(wholeSchema, { longs: String, defaults: true });

export const streams = records["flotilla.v1.StreamService"] as unknown as StreamServiceDefinition;
const { Publish, Read, Consume } = streams;
Publish.responseDeserialize = withItems(Publish.responseDeserialize, "results", readResult);
Read.responseDeserialize = withItems(Read.responseDeserialize, "records", readRecord);
Consume.responseDeserialize = withItems(Consume.responseDeserialize, "records", readRecord);

export const publish = { ...Publish, requestSerialize: encodePublish };

function encodePublish({ records, ...fields }: Omit<PublishRequest, "records"> & { records: Pending[] }): Buffer {
  const parts = [Publish.requestSerialize(fields)];
  for (let at = 0; at < records.length; ) {
    const start = at;
    while (at < records.length && !Buffer.isBuffer(records[at])) at++;
    if (at > start) parts.push(Publish.requestSerialize({ records: records.slice(start, at) as PublishRecord[] }));
    else parts.push(records[at++] as Buffer);
  }
  return Buffer.concat(parts);
}

export function fieldsOf(record: Pending): PublishRecord {
  if (!Buffer.isBuffer(record)) return record;
  const { key, value } = Publish.requestDeserialize(record).records[0];
  return { key, value };
}

export const kv = exact["flotilla.v1.KvService"] as unknown as KvServiceDefinition;

export function service(name: string): ServiceDefinition | undefined {
  return name.endsWith("Service") ? (exact[`flotilla.v1.${name}`] as ServiceDefinition | undefined) : undefined;
}

export function method<R>(serviceName: string, name: string): Method<object, R> {
  return service(serviceName)?.[name] as MethodDefinition<object, object, object, R>;
}
