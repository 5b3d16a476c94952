// Compares the library's own encoding of records with protobufjs. Needs no cluster.
import { deepEqual, ok, throws } from "node:assert/strict";
import { test } from "node:test";
import { fromJSON } from "@grpc/proto-loader";
import { streamSchema } from "../dist/generated/schemas.js";
import { newPending, newRecord } from "../dist/records.js";
import { fieldsOf, publish, streams } from "../dist/wire.js";

const reference = fromJSON(streamSchema, { longs: Number, defaults: true })["flotilla.v1.StreamService"];
const sizes = [0, 1, 125, 126, 127, 128, 16_380, 16_383, 16_384, 2 ** 21];
const numbers = [0, 1, 127, 128, 2 ** 28 - 1, 2 ** 28, 2 ** 31, 2 ** 32, 2 ** 41 + 5, Number.MAX_SAFE_INTEGER];

/** Asserts that the bytes hold the same message for both decoders. */
function assertDecodes(name, bytes) {
  const { responseSerialize, responseDeserialize } = reference[name];
  const normalized = (response) => responseDeserialize(responseSerialize(response));
  deepEqual(normalized(streams[name].responseDeserialize(bytes)), normalized(responseDeserialize(bytes)));
}

test("a request has the records that protobufjs would encode, in order", () => {
  const data = [null, "", "é订单😀", "\ud800", new Uint8Array(2), ...sizes.map((size) => Buffer.alloc(size, 7))];
  const calls = data.flatMap((value) => [[value], [value, { key: "k" }], [null, { key: value }]]);
  calls.splice(5, 0, ["a", { partition: 0 }], ["b", { headers: { h: "1" } }]);
  calls.push(["c", Object.create({ get partition() { return 2; } })], ["d", { key: undefined, timestampMs: 5 }]);
  const fields = { topic: "t", producerToken: "p", sequence: 3 };
  const { requestSerialize, requestDeserialize } = reference.Publish;
  const objects = calls.map((call) => newRecord(...call));
  const expected = requestDeserialize(requestSerialize({ ...fields, records: objects }));
  const pending = calls.map((call) => newPending(...call));

  for (const records of [pending, pending.map(fieldsOf)]) {
    deepEqual(requestDeserialize(publish.requestSerialize({ ...fields, records })), expected);
  }
});

test("a record does not change with the caller's buffer", () => {
  const value = Buffer.from("a");
  const record = newPending(value, { key: value });
  value.fill("b");
  deepEqual(fieldsOf(record), { key: Buffer.from("a"), value: Buffer.from("a") });
});

test("responses decode as with protobufjs, wherever their other fields are", () => {
  const headers = [{ key: "é", value: Buffer.from("1") }, { key: "null" }, { key: "", value: Buffer.alloc(0) }];
  const usual = numbers.map((number, at) => ({
    topic: ["aa", "aa", "ab", "a", ""][at % 5],
    partition: number % 2 ** 31,
    offset: number,
    timestampMs: number,
    key: at % 2 ? Buffer.alloc(at - 1, at) : undefined,
    value: at % 3 ? Buffer.alloc(sizes[at], at) : undefined,
    headers: headers.slice(0, at % 4),
  }));
  for (const unusual of [{}, { timestampMs: -1 }, { valueJson: "{}", schemaId: 1 }, { decodeError: "why" }]) {
    const records = [...usual, unusual];
    for (const [name, rest] of [["Read", { nextOffsets: { 1: 5 }, filtered: true }], ["Consume", { deliveryId: 7 }]]) {
      const parts = [{ records }, rest, { records }].map(reference[name].responseSerialize);
      assertDecodes(name, Buffer.concat(parts));
    }
  }
  const results = numbers.map((offset, partition) => ({ partition, offset, duplicate: partition === 1 }));
  for (const last of [{}, { offset: -1 }, { error: { reason: "WHY" } }]) {
    const response = { results: [...results, last], nextProducerToken: "n" };
    assertDecodes("Publish", reference.Publish.responseSerialize(response));
  }
});

test("a truncated response is rejected", () => {
  const record = { topic: "t", offset: 300, value: Buffer.from("value"), headers: [{ key: "h" }] };
  const bytes = reference.Read.responseSerialize({ records: [record] });
  ok(bytes.length > 10);
  for (let end = 1; end < bytes.length; end++) throws(() => streams.Read.responseDeserialize(bytes.subarray(0, end)));
});
