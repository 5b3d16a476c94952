// Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts.
import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { afterEach, beforeEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { Server, ServerCredentials, status } from "@grpc/grpc-js";
import { connect } from "flotilla-client";

const servers = process.env.FLOTILLA_SERVERS;
const numbers = (count) => Array.from({ length: count }, (_, number) => String(number));
let client, name;

beforeEach(async () => {
  client = await connect(servers, { bufferBytes: 100_000, logger: { warn() {} } });
  name = randomUUID();
});
afterEach(() => client.close());

async function fill(count) {
  await client.createTopic(name);
  for (const number of numbers(count)) await client.send(name, number);
  await client.flush();
}

async function take(source, count = Infinity) {
  const items = [];
  for await (const item of source) if (items.push(item) === count) source.stop();
  return items;
}

const stored = async () => (await take(client.read(name))).map((record) => record.text);

test("every field is read back", async () => {
  ok(await client.createTopic(name, { partitions: 2, configs: { "max.message.bytes": 8 << 20 } }));
  equal(await client.createTopic(name), false);
  const timestampMs = Date.now() - 5;
  await client.publish(name, Buffer.alloc(5 << 20), { partition: 1 });
  const where = await client.publish(name, null, { key: "", headers: { a: "é" }, partition: 1, timestampMs });

  const [large, last] = await take(client.read(name));

  deepEqual(where, { topic: name, partition: 1, offset: 1 });
  deepEqual([large.key, large.value.length], [null, 5 << 20]);
  const headers = { a: Buffer.from("é") };
  deepEqual({ ...last }, { ...where, key: Buffer.alloc(0), value: null, timestampMs, headers });
  deepEqual(await take(client.read(name, { start: { 1: 1 } })), [last]);
});

test("records stay in order through a full buffer", async () => {
  await fill(12_000);
  deepEqual(await stored(), numbers(12_000));
});

test("concurrent calls get their own offsets, until they fill the buffer twice", async () => {
  await fill(0);
  const results = await Promise.allSettled(numbers(2_000).map((number) => client.publish(name, number)));
  deepEqual(results.filter(({ value }) => value).map(({ value }) => String(value.offset)), await stored());
  deepEqual([results[500].value.offset, results.at(-1).reason.reason], [500, "BUFFER_FULL"]);
});

test("an invalid record fails alone, and every flush reports it", async () => {
  await client.createTopic(name, { configs: { "cleanup.policy": "compact" } });
  for (const number of numbers(100)) {
    await client.send(name, number, { key: number === "50" ? null : number, partition: number === "20" ? 7 : 0 });
  }
  await rejects(client.flush(), /2 records have failed/);
  await rejects(client.flush(), /2 records have failed/);
  deepEqual(await stored(), numbers(100).filter((number) => number !== "20" && number !== "50"));
});

test("a topic that was created again gets a new token", async () => {
  await fill(2);
  await client.call("AdminService/DeleteTopics", { topics: [{ name }] });
  await fill(1);
  deepEqual(await stored(), ["0"]);
});

test("a program without close stores its records, or else fails", async () => {
  const program = `import("flotilla-client").then((f) => f.connect("${servers}")).then((c) => c.send("${name}", "x"))`;
  const run = () => spawnSync(process.execPath, ["-e", program], { cwd: import.meta.dirname }).status;
  equal(run(), 1);
  await fill(0);
  equal(run(), 0);
  deepEqual(await stored(), ["x"]);
});

test("a filter selects records and counts the others", async () => {
  await fill(10);
  const reader = client.read(name, { filter: "$value IN (3, 7)" });
  deepEqual([(await take(reader)).map((record) => record.text), reader.skipped], [["3", "7"], 8]);
  await rejects(take(client.read(name, { filter: "a=" })), { reason: "INVALID_REQUEST", message: /position 3/ });
});

test("a filter reports the records that it cannot read", async (t) => {
  await fill(3);
  const warnings = [];
  const logging = await connect(servers, { logger: { warn: (message) => warnings.push(message) } });
  t.after(() => logging.close());
  const reader = logging.read(name, { filter: "$value = 0 OR $value > '2027-01-01'" });
  deepEqual([(await take(reader)).map((record) => record.text), reader.skipped, reader.unreadable], [["0"], 0, 2]);
  match(warnings.join(), /cannot read offset 1 of .*-0: \$value is not a time/);
});

async function connectToFake(t, read) {
  const broker = new Server();
  t.after(() => broker.forceShutdown());
  const describe = (call, respond) => respond(null, Buffer.alloc(0));
  broker.register("/flotilla.v1.MetadataService/Describe", describe, Buffer.from, Buffer.from, "unary");
  broker.register("/flotilla.v1.StreamService/Read", read, Buffer.from, Buffer.from, "serverStream");
  const port = await promisify(broker.bindAsync).call(broker, "127.0.0.1:0", ServerCredentials.createInsecure());
  const fake = await connect(`127.0.0.1:${port}`, { logger: { warn() {} } });
  t.after(() => fake.close());
  return fake;
}

test("a read fails if the broker ignores its filter", async (t) => {
  const old = await connectToFake(t, (call) => call.write(Buffer.alloc(0)));
  await rejects(take(old.read(name, { filter: "a = 1" })), { reason: "UNSUPPORTED_VERSION", message: /ignored/ });
});

test("a read resumes with the epochs that it was given", async (t) => {
  // Entries of next_offsets and epochs: offset 5 in epoch 3 of partition 0, and offset 2 in epoch 1 of partition 1.
  const offsets = ["0408001005", "0408011002"];
  const epochs = ["080800120408051003", "080801120408021001"];
  const requests = [];
  const fake = await connectToFake(t, (call) => {
    if (requests.push(call.request.toString("hex")) > 1) return call.end();
    [0, 1].forEach((index) => call.write(Buffer.from(`12${offsets[index]}3a${epochs[index]}`, "hex")));
    call.emit("error", { code: status.UNAVAILABLE });
  });
  await take(fake.read(name));
  match(requests[1], new RegExp(`72${epochs[0]}72${epochs[1]}`));
});

test("a read is not truncated in silence", async () => {
  await fill(3);
  const seen = [];
  for await (const record of client.read(name)) if (seen.push(record.offset)) client.stop();
  deepEqual(seen, [0, 1, 2]);
  await rejects(take(client.read(name, { signal: AbortSignal.abort() })), { name: "AbortError" });
});

test("wrong names fail without retries", async () => {
  await rejects(client.publish(name, ""), { reason: "UNKNOWN_TOPIC_OR_PARTITION" });
  await rejects(take(client.consume(name, { group: name })), { reason: "UNKNOWN_TOPIC_OR_PARTITION" });
  await rejects(client.work(name, () => {}), new RegExp(name));
  await rejects(client.work(name, async function* () {}), TypeError);
  await rejects(client.publish(name, "", { delay: 5 }), /unknown option 'delay'/);
  await rejects(connect(servers, { ca: import.meta.filename }), /cannot load .*client.test.js/);
  await rejects(connect(`http://${servers}`), { reason: "INVALID_CONFIG" });
});

test("a group resumes at the record whose iteration did not complete", async () => {
  await fill(100);
  for await (const record of client.consume(name, { group: name })) if (record.offset === 50) break;
  for (const offset of [50, 51]) equal((await take(client.consume(name, { group: name }), 1))[0].offset, offset);
});

test("a loop that starts to block stays in its group", async () => {
  await fill(1_000);
  const seen = [];
  for await (const record of client.consume(name, { group: name, ackTimeoutMs: 4_000 })) {
    if (seen.push(record.text) === 1_000) break;
    if (seen.length >= 900 && seen.length < 910) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
  }
  deepEqual(seen, numbers(1_000));
});

test("transform repeats no output after an interruption", async () => {
  await fill(100);
  await client.createTopic(`${name}-out`);
  for (const last of [50, 99]) {
    for await (const [record, output] of client.transform(name, { group: name })) {
      output.publish(`${name}-out`, record.value);
      if (record.offset === last) client.stop();
    }
  }
  deepEqual((await take(client.read(`${name}-out`, { follow: true }), 100)).map(({ text }) => text), numbers(100));
});

test("transform takes smaller batches if its output does not fit", async () => {
  await fill(2);
  await client.createTopic(`${name}-out`);
  let previous;
  for await (const [record, output] of client.transform(name, { group: name, maxBatch: 2 })) {
    numbers(11).forEach(() => output.publish(`${name}-out`, Buffer.alloc(1_000_000), { key: record.value }));
    if (record.offset === 1 && previous !== output) client.stop();
    previous = output;
  }
  match((await take(client.read(`${name}-out`, { follow: true }), 22)).map(({ key }) => key).join(""), /0{11}1{11}/);
});

test("concurrent transactions commit, except one that throws", async () => {
  await fill(0);
  const results = await Promise.allSettled(numbers(3).map((number) => client.transaction((transaction) => {
    transaction.publish(name, number);
    if (number === "1") throw new Error("aborted");
    return transaction;
  })));
  throws(() => results[0].value.publish(name, "late"), { reason: "INVALID_TXN_STATE" });
  deepEqual((await take(client.read(name, { follow: true }), 2)).map(({ text }) => text), ["0", "2"]);
});

test("a job is postponed, retried and rejected", async () => {
  await client.createQueue(name, { configs: { "share.retry.backoff.ms": 1 } });
  await client.publish(name, "job");
  const attempts = [];

  await client.work(name, (job) => {
    if (attempts.push(job.attempt) === 1) return job.postpone(100);
    if (attempts.length === 2) throw new Error("\ud800".repeat(10_000));
    job.reject("hopeless");
    client.stop();
  });

  deepEqual(attempts, [1, 1, 2]);
  const [letter] = await take(client.read(`${name}.dlq`, { follow: true }), 1);
  match(String(letter.headers["__dlq.errors.message"]), /hopeless/);
});

test("the workers of one host are listed apart", async () => {
  await client.createQueue(name);
  for (const text of ["first", "second"]) {
    await client.publish(name, text);
    await client.work(name, () => client.stop());
  }

  equal((await client.call("QueuesService/DescribeQueue", { name, details: true })).workers.length, 2);
});

test("a job outlasts its lock and a stop, and a delayed one can be cancelled", async () => {
  await client.createQueue(name, { configs: { "share.retry.backoff.ms": 1 } });
  const jobs = [await client.publish(name, "later", { delayMs: 600_000 }), await client.publish(name, "now")];
  const stop = new AbortController();
  const runs = [];

  await client.work(name, async (job) => {
    runs.push(job.text);
    await sleep(4_000);
    stop.abort();
  }, { concurrency: 2, lockDurationMs: 3_000, signal: stop.signal });

  deepEqual(runs, ["now"]);
  deepEqual([await client.cancel(jobs[0]), await client.cancel(jobs[1])], [true, false]);
});

/** Creates the topics with the records "us" and "eu", and returns a share group that selects the second. */
async function filteredGroup(topics) {
  const resource = { type: "CONFIG_RESOURCE_TYPE_GROUP", name: randomUUID() };
  const changes = [{ key: "share.filter", value: "region = 'eu'" }];
  const { results } = await client.call("AdminService/AlterConfigs", { alterations: [{ resource, changes }] });
  equal(results[0].error, null);
  for (const topic of topics) {
    await client.createTopic(topic, { partitions: 1 });
    for (const region of ["us", "eu"]) await client.publish(topic, region, { headers: { region } });
  }
  return resource.name;
}

async function depths(group) {
  const { partitions } = await client.call("ShareGroupsService/DescribeShareGroup", { group });
  return partitions.map(({ depth }) => Number(depth));
}

test("a share group accepts and retries the records that its filter selects", async () => {
  const topics = [`${name}-a`, `${name}-b`];
  const group = await filteredGroup(topics);
  const runs = [];

  await client.work(group, (job) => {
    if (runs.push([job.topic, job.text, job.attempt]) === 3) client.stop();
    if (job.topic === topics[0] && job.attempt === 1) throw new Error("once");
  }, { topics });

  deepEqual(runs.sort(), [[topics[0], "eu", 1], [topics[0], "eu", 2], [topics[1], "eu", 1]]);
  deepEqual(await depths(group), [0, 0]);
});

test("a job of a share group outlasts its lock", async () => {
  const group = await filteredGroup([name]);
  const runs = [];

  await client.work(group, async (job) => {
    await sleep(4_000);
    runs.push([job.attempt, job.lost.aborted]);
    client.stop();
  }, { topics: [name], concurrency: 2, lockDurationMs: 3_000 });

  deepEqual(runs, [[1, false]]);
  deepEqual(await depths(group), [0]);
});

test("a bound queue gets the selected jobs that were not cancelled", async () => {
  const queue = `${name}-eu`;
  await client.createTopic(name);
  const cancelled = await client.publish(name, "cancelled", { headers: { region: "eu" } });
  ok(await client.createQueue(queue, { source: name, filter: "region = 'eu'", fromBeginning: true }));
  ok(await client.cancel(cancelled, { queue }));
  for (const region of ["us", "eu"]) await client.publish(name, region, { headers: { region } });
  const runs = [];

  await client.work(queue, (job) => {
    runs.push([job.topic, job.text]);
    client.stop();
  });

  deepEqual(runs, [[name, "eu"]]);
});

test("a share group needs one name and an array of topics", async () => {
  const work = (names, topics) => client.work(names, () => {}, { topics });
  for (const names of [["a", "b"], []]) await rejects(work(names, [name]), /with topics, work takes one share group/);
  await rejects(work(name, []), /topics is empty/);
  await rejects(work(name, "orders"), /TypeError: topics is 'orders'; pass an array/);
  await rejects(work("group", [name]), { reason: "UNKNOWN_TOPIC_OR_PARTITION" });
});

test("a job is lost once it could not be renewed for its lock duration", async () => {
  await client.createQueue(name);
  await client.publish(name, "job");
  let token = "unused", lost;
  const other = await connect(servers, { token: () => token, tls: false, logger: { warn() {} } });

  await other.work(name, async (job) => {
    token = undefined;
    lost = await sleep(20_000, false, { signal: job.lost }).catch(() => true);
    token = "unused";
    other.stop();
  }, { lockDurationMs: 1_000 });

  await other.close();
  ok(lost);
});

test("a Map serves in place of an object", async () => {
  await client.createTopic(name, { configs: new Map([["cleanup.policy", "compact"]]) });
  await rejects(client.publish(name, "without a key"), { reason: "INVALID_RECORD" });
  await client.publish(name, "", { key: "", headers: new Map([["a", null]]) });
  deepEqual((await take(client.read(name)))[0].headers, { a: null });
  equal(await client.keys.update(new Map([[name, ""]]), { ifRevisions: new Map([[name, 1n]]) }), false);
});

test("keys and their watch", async () => {
  const [keys, a, b] = [client.keys, `/${name}/a`, `/${name}/b`];
  const revision = await keys.put(a, "1");
  const changes = keys.watch(`/${name}/`)[Symbol.asyncIterator]();
  deepEqual((await changes.next()).value, { key: a, value: Buffer.from("1"), revision });
  equal(await keys.add(a, 2n ** 60n), 2n ** 60n + 1n);
  equal(await keys.update({ [a]: null }, { ifRevisions: { [a]: revision } }), false);
  await client.lease(async (lease) => {
    await keys.put(b, "", { lease });
    await keys.update({ [b]: "2" }, { lease });
    deepEqual((await keys.list(`/${name}/`)).map((entry) => entry.key), [a, b]);
  });
  equal(await keys.get(b), undefined);
  for (const expected of [`${2n ** 60n + 1n}`, "", "2", "null"]) {
    equal(`${(await changes.next()).value.value}`, expected);
  }
  await changes.return();
});

test("a lost lock is noticed, and fences writes", async () => {
  await fill(0);
  const token = await client.lock(name, async (lock) => {
    await rejects(client.lock(name, () => {}, { timeoutMs: 200 }), { reason: "LOCK_BUSY" });
    await rejects(client.lock(name, () => {}, { signal: AbortSignal.timeout(200) }), { name: "TimeoutError" });
    await Promise.all([once(lock.lost, "abort"), client.keys.delete((await client.keys.list(`${name}/`))[0].key)]);
    await rejects(client.keys.put(name, "stale", { lock }), { reason: "LOCK_LOST" });
    await rejects(client.transaction((each) => each.publish(name, "stale"), { lock }), { reason: "LOCK_LOST" });
    return lock.token;
  });
  ok((await client.lock(name, (successor) => successor.token)) > token);
});

test("close waits for the current iteration", async () => {
  await fill(1);
  const other = await connect(servers);
  for await (const record of other.consume(name, { group: name })) {
    void other.close();
    await other.publish(record.topic, "last");
  }
  await other.close();

  equal((await take(client.consume(name, { group: name }), 1))[0].text, "last");
  await rejects(other.publish(name, "late"), { reason: "CLOSED" });
});

test("a stub serves streams", async () => {
  await fill(1);
  const { stub, metadata } = await client.stub("StreamService");
  const responses = await stub.Read({ topic: name, stopAtEnd: true }, metadata).toArray();
  stub.close();
  equal(responses.flatMap((response) => response.records).length, 1);
});
