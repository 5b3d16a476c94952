// Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts.
import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { afterEach, beforeEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { FlotillaError, connect } from "flotilla-client";
import { Connection } from "../dist/connection.js";
import { ConsumedRecord } from "../dist/records.js";

const ID = { name: "id", type: "int" };
const NOTE = { name: "note", type: "string", default: "" };
const real = (name, type) => ({ name, type, default: 0 });
let client, name, id;

async function register(part, text, type = "AVRO", references = []) {
  const request = { subject: `${name}-${part}`, schema: { type: `SCHEMA_TYPE_${type}`, text, references } };
  return (await client.call("SchemaService/RegisterSchema", request)).version.id;
}

const registerFields = (...fields) => register("value", JSON.stringify({ type: "record", name: "Order", fields }));
const publish = (json, options) => client.publish(name, null, { json, ...options });
const encoded = (byte) => Buffer.from([0, id >> 24, id >> 16, id >> 8, id, byte]);
const decoded = () => take(client.read(name, { decode: true }));

async function take(source, count = Infinity) {
  const items = [];
  for await (const item of source) if (items.push(item) === count) source.stop();
  return items;
}

beforeEach(async () => {
  client = await connect(process.env.FLOTILLA_SERVERS);
  name = randomUUID();
  await client.createQueue(name, { partitions: 1 });
  id = await registerFields(ID);
});
afterEach(() => client.close());

test("JSON is stored encoded, and read back", async () => {
  const keyId = await register("key", 'syntax = "proto3"; message A {} message Key { string city = 1; }', "PROTOBUF");
  await publish({ id: 7 }, { keyJson: { city: "Köln" }, keyMessageName: "Key" });

  const [[stored], [record]] = [await take(client.read(name)), await decoded()];

  deepEqual(stored.value, encoded(14));
  deepEqual([record.json, record.text, record.schemaId], [{ id: 7 }, '{"id":7}', id]);
  deepEqual([record.keyJson, record.keySchemaId], [{ city: "Köln" }, keyId]);
  deepEqual([record.messageName, record.keyMessageName], [undefined, "Key"]);
  deepEqual(await take(client.read(name, { filter: "$value.id = 7" })), [stored]);
  throws(() => stored.json, { reason: "INVALID_RECORD", message: /read with decode/ });
});

test("keys use the oldest version", async () => {
  const oldest = await register("key", '"int"');
  await register("key", '"long"');
  await publish({ id: 1 }, { keyJson: 7 });

  deepEqual((await decoded())[0].keySchemaId, oldest);
});

test("a client keeps its version unless it is given an id", async () => {
  await publish({ id: 1 });
  const newer = await registerFields(ID, NOTE);
  await publish({ id: 2 });
  await publish({ id: 3, note: "new" }, { schemaId: newer });

  deepEqual((await decoded()).map((record) => record.schemaId), [id, id, newer]);
});

test("a running publisher uses a field of a new version", async () => {
  await publish({ id: 0 });
  const newer = await registerFields(ID, NOTE);
  await rejects(publish({ id: 1, note: "new" }, { schemaId: id }), { reason: "INVALID_RECORD", message: /note/ });

  const numbers = Array.from({ length: 49 }, (_, index) => index + 1);
  await Promise.all(numbers.map((number) => publish({ id: number, note: "new" })));

  const stored = (await decoded()).map((record) => [record.json.id, record.schemaId]);
  deepEqual(stored, [[0, id], ...numbers.map((number) => [number, newer])]);
});

test("an invalid record leaves the client on its version", async () => {
  await publish({ id: 1 });
  await registerFields(NOTE);
  await rejects(publish({ other: 1 }), { reason: "INVALID_RECORD" });
  await publish({ id: 2 });

  deepEqual((await decoded()).map((record) => record.json), [{ id: 1 }, { id: 2 }]);
});

test("a running publisher leaves a version that was deleted permanently", async () => {
  const schemaId = await registerFields(ID, { ...NOTE, doc: name }); // no other subject has its id
  const refusal = () => publish("invalid", { schemaId }).catch((error) => error.reason);
  await publish({ id: 0 });
  equal(await refusal(), "INVALID_RECORD");
  for (const permanent of [false, true]) {
    await client.call("SchemaService/DeleteSchemas", { subject: `${name}-value`, version: 2, permanent });
  }
  for (const deadline = Date.now() + 60_000; (await refusal()) !== "SCHEMA_NOT_FOUND"; await sleep(200)) {
    ok(Date.now() < deadline, "the broker still uses the deleted schema");
  }

  await Promise.all([0, 1, 2].map((number) => publish({ id: number })));

  deepEqual((await decoded()).slice(1).map((record) => record.schemaId), [id, id, id]);
});

test("transactions use a field of a new version", async () => {
  await publish({ id: 1 });
  await registerFields(ID, NOTE);
  await client.transaction((transaction) => transaction.publish(name, null, { json: { id: 2, note: "new" } }));
  await registerFields(ID, NOTE, { ...NOTE, name: "tag" });
  await client.createTopic(`${name}-in`);
  await client.publish(`${name}-in`, "one");
  for await (const [, output] of client.transform(`${name}-in`, { group: `${name}-in` })) {
    output.publish(name, null, { json: { id: 3, tag: "newer" } });
    client.stop();
  }

  const stored = await take(client.read(name, { follow: true, decode: true }), 3);
  deepEqual(stored.map((record) => Object.keys(record.json).length), [1, 2, 3]);
});

test("bad records fail alone", async () => {
  const bad = { 2: { json: { id: "two" } }, 4: { schemaId: 1 }, 5: { keyJson: 5 } };

  const results = await Promise.allSettled([0, 1, 2, 3, 4, 5, 6].map((number) => publish({ id: number }, bad[number])));

  const errors = results.flatMap((result) => result.reason ?? []);
  deepEqual(errors.map((error) => error.reason), ["INVALID_RECORD", "SCHEMA_NOT_FOUND", "SUBJECT_NOT_FOUND"]);
  match(errors[0].message, /Order\.id/);
  deepEqual((await decoded()).map((record) => record.json.id), [0, 1, 3, 6]);
});

test("other records keep their bytes", async () => {
  for (const value of [encoded(0xff), "[1]", null]) await client.publish(name, value);

  const [broken, plain, tombstone] = await decoded();

  deepEqual([broken.value, broken.schemaId], [encoded(0xff), id]);
  ok(broken.decodeError);
  deepEqual([plain.json, plain.schemaId, plain.decodeError, tombstone.json], [[1], undefined, undefined, null]);
});

test("every loop decodes, and transactions encode", async () => {
  await client.createTopic(`${name}-out`);
  await client.transaction((transaction) => transaction.publish(name, null, { json: { id: 1 } }));

  const seen = await take(client.consume(name, { group: `${name}-1`, decode: true }), 1);
  seen.push(...(await take(client.consumeBatches(name, { group: `${name}-2`, decode: true, maxBatch: 1 }), 1)).flat());
  for await (const [{ json, schemaId }, output] of client.transform(name, { group: `${name}-3`, decode: true })) {
    output.publish(`${name}-out`, null, { json, schemaId });
    client.stop();
  }
  seen.push(...(await take(client.read(`${name}-out`, { follow: true, decode: true }), 1)));
  await client.work(name, (job) => seen.push(job) && client.stop(), { decode: true });

  deepEqual(seen.map((record) => record.json), Array(4).fill({ id: 1 }));
});

test("contradicting options are refused", async () => {
  for (const options of [{ json: 1 }, { schemaId: 1 }, { key: "k", keyJson: 1 }, { keySchemaId: 1 }]) {
    await rejects(client.publish(name, "value", options), TypeError);
  }
  await rejects(publish(undefined), TypeError);
});

test("what JSON.stringify would turn into null or {} is refused", async () => {
  for (const value of [NaN, -Infinity, Object(NaN), new Date(NaN), new Map([["a", 1]]), new Set([1])]) {
    await rejects(publish({ id: value }), TypeError);
    await rejects(publish({ id: 1 }, { keyJson: [value] }), TypeError);
  }
});

test("a result gets the key of its decoded job, and no delay", async () => {
  const [out, seen] = [`${name}-out`, []];
  await client.createTopic(out, { partitions: 7 });
  await register("key", '"string"');
  await publish({ id: 1 }, { keyJson: "Köln", headers: { trace: "t" }, delayMs: 1 });
  const [{ key }] = await take(client.read(name));

  await client.work(name, async (job) => {
    seen.push(job.keyJson);
    await client.publish(out, "done", { key: job.key, headers: job.headers });
    client.stop();
  }, { decode: true });

  const [result] = await take(client.read(out));
  deepEqual([seen, result.key, result.headers], [["Köln"], key, { trace: Buffer.from("t") }]);
  equal(result.partition, (await client.publish(out, "", { key })).partition);
});

test("a key that an older broker has replaced by JSON is an error", () => {
  const record = new ConsumedRecord({ keyJson: "7", keySchemaId: 1, headers: [] });

  equal(record.keyJson, 7);
  throws(() => record.key, { reason: "UNSUPPORTED_VERSION", message: /keyJson/ });
});

test("a long arrives as it was written, and is a BigInt if a number cannot hold it", async () => {
  await register("key", '"long"');
  const schemaId = await registerFields({ name: "id", type: "long" });
  const ids = [7, 2 ** 53 - 1, -4503599627370497, 2n ** 53n, 1790000000000000001n, 2n ** 63n - 1n, -(2n ** 63n)];
  await Promise.all(ids.map((id) => publish({ id }, { keyJson: id, schemaId })));

  await Promise.all((await decoded()).map(({ json, keyJson }) => publish(json, { keyJson, schemaId })));

  const read = (await decoded()).map(({ text, json, keyJson }) => [text, json.id, keyJson]);
  deepEqual(read, [...ids, ...ids].map((id) => [`{"id":${id}}`, id, id]));
});

test("a double stays a number, and keeps its sign", async () => {
  const schemaId = await register("numbers", '{"type": "array", "items": "double"}');
  const doubles = [0.1 + 0.2, -0, 1e20, 1e23, 2 ** 63, Number.MAX_VALUE, Number.MIN_VALUE, 2.2250738585072014e-308];

  await publish(doubles, { schemaId });

  deepEqual((await decoded())[0].json, doubles);
});

test("a large number is published as its value, or refused in a key", async () => {
  await register("key", '"long"');
  const schemaId = await registerFields({ name: "id", type: "long" });

  await publish({ id: 2 ** 60 }, { keyJson: 1e18, schemaId });
  await publish({ id: -(2 ** 63) }, { keyJson: 1, schemaId });

  const stored = (await decoded()).map(({ keyJson, json }) => [keyJson, json.id]);
  deepEqual(stored, [[10n ** 18n, 2n ** 60n], [1, -(2n ** 63n)]]);
  await rejects(publish({ id: 1 }, { keyJson: 2 ** 60 }), { name: "TypeError", message: /1152921504606846976/ });
});

test("a large decimal with few digits is forwarded unchanged", async () => {
  const schemaId = await register("any", "{}", "JSON");
  await publish(JSON.rawJSON("1234567890123450000.00"), { schemaId });

  await publish((await decoded())[0].json, { schemaId });

  deepEqual((await decoded()).map((record) => record.text), Array(2).fill("1234567890123450000.00"));
});

test("a result keeps the header of a schema only with the bytes that it describes", async () => {
  const named = encoded(0).subarray(0, 5);
  await client.publish(name, "\x02", { key: "\x04", headers: { __key_schema_id: named, __value_schema_id: named } });
  const [{ key, value, headers }] = await take(client.read(name));

  await client.publish(name, "7", { key, headers: { ...headers, trace: "t" } });
  await client.publish(name, value, { key: "8", headers });

  const results = (await decoded()).slice(1);
  deepEqual(results.map(({ keyJson, json }) => [keyJson, json]), [[{ id: 2 }, 7], [8, { id: 1 }]]);
  equal(String(results[0].headers.trace), "t");
});

test("a running publisher uses a float that has become a double", async () => {
  await registerFields(ID, real("ratio", "float"));
  await publish({ id: 1, ratio: 1 / 3 });
  await registerFields(ID, real("ratio", "double"));

  await publish({ id: 2, ratio: 1 / 3 });

  deepEqual((await decoded()).map((record) => record.json.ratio), [0.33333334, 1 / 3]);
});

/** Until the mocks are restored. Returns the look-ups that have failed. */
function stopRegistry({ mock }, retriable = true) {
  const { attempt } = Connection.prototype;
  const failed = [];
  mock.method(Connection.prototype, "attempt", async function (rpc, request, ...others) {
    if (!request.subject) return attempt.call(this, rpc, request, ...others);
    failed.push(request);
    throw new FlotillaError("COORDINATOR_NOT_AVAILABLE", "no leader", retriable);
  });
  return failed;
}

test("a number that a float would round waits for the registry", async (context) => {
  await registerFields(ID, real("ratio", "float"));
  await publish({ id: 0 });
  await registerFields(ID, real("ratio", "double"));
  stopRegistry(context);

  const sent = [0.5, 1 / 3, 0.25].map((ratio) => publish({ id: 1, ratio }));
  await sent[0];
  context.mock.restoreAll();
  await Promise.all(sent);

  deepEqual((await decoded()).map((record) => record.json.ratio), [0, 0.5, 1 / 3, 0.25]);
});

for (const [type, text, first, rounded] of [
  ["AVRO", '"float"', 0, 1.234e-44],
  ["AVRO", '["null", "Part"]', { all: null }, { all: [0.5, 1 / 3] }],
  ["PROTOBUF", 'syntax = "proto3"; message A { float the_ratio = 1; }', {}, { theRatio: "0.123456789" }],
]) {
  test(`a number that a float would round fails with the look-up: ${text}`, async (context) => {
    const fields = [{ name: "all", type: ["null", { type: "array", items: "float" }] }];
    await register("part", JSON.stringify({ type: "record", name: "Part", fields }));
    const references = text.includes("Part") ? [{ name: "Part", subject: `${name}-part` }] : [];
    await client.createQueue((name = randomUUID()), { partitions: 1 });
    await register("value", text, type, references);
    await publish(first);
    stopRegistry(context, false);

    const expected = { message: new RegExp(`float would round.*${name}-value.*no leader`), maybeApplied: false };
    await rejects(publish(rounded), expected);
    await rejects(client.transaction((transaction) => transaction.publish(name, null, { json: rounded })), expected);
  });
}

test("records that lose nothing need no registry", { timeout: 30_000 }, async (context) => {
  const schemaId = await registerFields(ID, NOTE, real("ratio", "float"), real("wide", "double"));
  await Promise.all([publish({ id: 0 }), publish({ id: 0 }, { schemaId })]);
  const failed = stopRegistry(context);

  for (const ratio of [0.1, 1234.5, 0.33333334, 2 ** -20, 0.10000000149011612]) {
    await publish({ id: 1, ratio, wide: 1 / 3, note: "0.123456789" });
  }
  await publish({ id: 2, ratio: 1 / 3 }, { schemaId });

  deepEqual(failed, []);
});

test("one look-up covers the rounded records of a request", async (context) => {
  await registerFields(ID, real("ratio", "float"));
  await publish({ id: 0 });
  const { mock } = context.mock.method(Connection.prototype, "attempt");

  await Promise.all(Array.from({ length: 500 }, (_, number) => publish({ id: number, ratio: 1 / 3 })));

  equal(mock.calls.filter((call) => call.arguments[1].subject).length, 1);
});

test("a running publisher uses a double of a version that drops another", async () => {
  await registerFields(real("ratio", "float"), real("old", "double"));
  await publish({});
  await registerFields(real("ratio", "double"));

  await publish({ ratio: 1 / 3 });

  deepEqual((await decoded())[1].json, { ratio: 1 / 3 });
});

test("a record that the version with a double refuses is not rounded", async () => {
  const schemaId = await registerFields(real("ratio", "float"), NOTE);
  await publish({});
  await registerFields(real("ratio", "double"));
  const old = { ratio: 1 / 3, note: "old" };
  const remedy = { reason: "INVALID_RECORD", message: new RegExp(`note.*round.*schemaId: ${schemaId}`) };

  const send = () => [rejects(publish(old), remedy), publish({ ratio: 1 / 3 }), publish({ ratio: 0.5, note: "old" })];
  await Promise.all([...send(), ...send()]);
  await rejects(client.transaction((transaction) => transaction.publish(name, null, { json: old })), remedy);
  await publish(old, { schemaId });

  deepEqual((await decoded()).map((record) => record.json.ratio), [0, 1 / 3, 0.5, 1 / 3, 0.5, 0.33333334]);
});

test("a refusal by the version with a double does not bring the float back", async (context) => {
  const part = (...fields) => ({ name: "part", type: { type: "record", name: "Part", fields }, default: {} });
  await registerFields(real("ratio", "float"), part(real("ratio", "float")));
  await publish({});
  await registerFields(real("ratio", "double"), part());

  await rejects(publish({ ratio: 1 / 3, part: { ratio: 0.5 } }), { reason: "INVALID_RECORD", message: /schemaId: / });
  stopRegistry(context, false);
  await publish({ ratio: 1 / 3 });

  deepEqual((await decoded()).map((record) => record.json.ratio), [0, 1 / 3]);
});

test("a float that is renamed as it is widened is not rounded", async () => {
  await registerFields(real("ratio", "float"));
  await publish({});
  await registerFields({ ...real("share", "double"), aliases: ["ratio"] });

  await rejects(publish({ ratio: 1 / 3 }), { message: /schemaId: / });
});

test("a running publisher leaves its float for a JSON schema", async () => {
  await registerFields(real("ratio", "float"));
  await publish({});
  const request = { subject: `${name}-value`, compatibility: "COMPATIBILITY_NONE" };
  await client.call("SchemaService/ConfigureSubject", request);
  await register("value", "{}", "JSON");

  await publish({ ratio: 1 / 3 });

  deepEqual((await decoded())[1].json, { ratio: 1 / 3 });
});

test("a Protobuf float is kept until its own field is a double", async () => {
  const registerMessage = (fields) => register("value", `syntax = "proto3"; message A { ${fields} }`, "PROTOBUF");
  await client.createQueue((name = randomUUID()), { partitions: 1 });
  const value = { theRatio: 1 / 3, note: "old" };
  await registerMessage("float the_ratio = 1; string note = 2;");
  await publish(value);
  await registerMessage('reserved "the_ratio"; double other = 3;');
  await publish(value);
  await registerMessage("double the_ratio = 4;");

  await rejects(publish(value), { message: /note.*schemaId: / });
});

test("a transaction uses a double, unless its version lacks a field", async () => {
  const ratio = real("ratio", "double");
  await registerFields(ID, real("ratio", "float"), real("other", "float"));
  await publish({ id: 1 });
  for (const fields of [[ID, ratio, real("other", "float")], [ratio, real("other", "double")]]) {
    await registerFields(...fields);
    await client.transaction((transaction) => transaction.publish(name, null, { json: { id: 2, ratio: 1 / 3 } }));
  }

  const stored = await take(client.read(name, { follow: true, decode: true }), 3);
  deepEqual(stored.slice(1).map((record) => record.json), Array(2).fill({ id: 2, ratio: 1 / 3, other: 0 }));
});

test("a running publisher keeps its float if the latest version widens only another", async () => {
  const own = await registerFields(ID, real("ratio", "float"), real("other", "float"));
  await publish({ id: 0 });
  await registerFields(real("ratio", "float"), real("other", "double"));

  const numbers = Array.from({ length: 20 }, (_, index) => index);
  await Promise.all(numbers.slice(1).map((number) => publish({ id: number, ratio: 1 / 3 })));

  deepEqual((await decoded()).map(({ json, schemaId }) => [json.id, schemaId]), numbers.map((number) => [number, own]));
});

// Any other order would move the keys that are stored to other partitions.
test("a key keeps the order of its entries, in which JavaScript puts integers first", async () => {
  await register("key", '{"type": "map", "values": "int"}');
  await publish({ id: 1 }, { keyJson: { b: 1, 2: 2, a: 3 } });

  equal((await decoded())[0].key.toString("hex", 5), "0602320402620202610600");
});

test("a decimal keeps the digits that a number cannot hold", async () => {
  const schemaId = await register("any", "{}", "JSON");
  const texts = ["0.1234567890123456789012", "99999999999999.99", "9007199254740993.0", "-1E+400", "1E-400"];
  await client.publish(name, `{"a": [${texts.join(", ")}], "b": "1790000000000000001", "c": 1.500000000000000000}`);

  const { json } = (await decoded())[0];
  await publish(json, { schemaId });

  deepEqual([json.a.map(String), json.a[0] * 2, json.c], [texts, Number(texts[0]) * 2, 1.5]);
  equal((await decoded())[1].text, `{"a":[${texts}],"b":"1790000000000000001","c":1.5}`);
});

test("a broker without a registry gets no JSON", async (context) => {
  const server = new Server();
  let writes = 0;
  const serve = (path, count) => server.register(`/flotilla.v1.${path}`, (_, respond) => {
    writes += count;
    respond(null, "");
  }, Buffer.from, String, "unary");
  ["MetadataService/Describe", "StreamService/CreateProducerToken"].forEach((path) => serve(path, 0));
  ["StreamService/Publish", "StreamService/Transact"].forEach((path) => serve(path, 1));
  const port = await promisify(server.bindAsync).call(server, "127.0.0.1:0", ServerCredentials.createInsecure());
  const old = await connect(`127.0.0.1:${port}`);
  context.after(() => old.close().finally(() => server.forceShutdown()));

  const refused = { reason: "UNIMPLEMENTED", maybeApplied: false };
  await rejects(old.publish("orders", null, { json: 1, schemaId: 7 }), refused);
  await rejects(old.transaction((transaction) => transaction.publish("orders", "paid", { keyJson: 1 })), refused);

  equal(writes, 0);
});
