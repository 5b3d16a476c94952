// Batches and time limits. Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts.
import { deepEqual, equal, match, ok, rejects, throws } from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { afterEach, beforeEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "flotilla-client";

const servers = process.env.FLOTILLA_SERVERS;
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const offsets = (records) => records.map((record) => record.offset);
const batches = (options) => client.consumeBatches(name, { group: name, ...options });
let client, name, warnings;

beforeEach(async () => {
  warnings = [];
  client = await connect(servers, { logger: { warn: (message) => warnings.push(message) } });
  name = randomUUID();
});
afterEach(() => client.close());

async function fill(count, size = 1) {
  await client.createTopic(name);
  await Promise.all(range(0, count).map(() => client.publish(name, Buffer.alloc(size))));
}

async function take(source, count = Infinity) {
  const items = [];
  for await (const item of source) if (items.push(item) === count) source.stop();
  return items;
}

test("a batch that fails comes again whole", async () => {
  await fill(1_000, 3_000); // A delivery holds fewer records than a batch.
  await rejects(async () => {
    for await (const batch of batches({ maxWaitMs: 600_000 })) {
      equal(batch.length, 500);
      if (batch.splice(0)[0].offset === 500) throw new RangeError();
    }
  }, RangeError);
  deepEqual((await take(batches({ maxWaitMs: 600_000 }), 1)).map(offsets), [range(500, 1_000)]);
});

test("stop commits the current batch only", async () => {
  await fill(30);
  for (const first of [0, 10, 20]) {
    deepEqual((await take(batches({ maxBatch: 10, maxWaitMs: 600_000 }), 1)).map(offsets), [range(first, first + 10)]);
  }
});

test("a batch ends in time while records keep arriving", async () => {
  await fill(0);
  let done = false;
  const trickle = (async () => {
    while (!done) await Promise.all([client.publish(name, ""), sleep(50)]);
  })();
  const three = await take(batches({ maxBatch: 10_000, maxWaitMs: 300 }), 3).finally(() => (done = true));
  await trickle;
  deepEqual(offsets(three.flat()), range(0, three.flat().length));
  ok(three[2].length < 100);
});

test("the wait for a batch does not count towards the ack timeout", async () => {
  await fill(1);
  equal((await take(batches({ ackTimeoutMs: 3_000, maxWaitMs: 3_500, idleTimeoutMs: 3_000 }))).length, 1);
  deepEqual(warnings, []);
});

test("a batch that is still filling is given up to a new member", async () => {
  await client.createTopic(name, { partitions: 2 });
  for (const partition of [0, 0, 0]) await client.publish(name, "", { partition });
  const loop = batches({ maxBatch: 3, maxWaitMs: 600_000 })[Symbol.asyncIterator]();
  await loop.next();
  const rest = take({ [Symbol.asyncIterator]: () => loop });
  for (const partition of [0, 1]) await client.publish(name, "", { partition });

  const [first] = await take(client.consume(name, { group: name }), 1);

  equal(first.offset, [3, 0][first.partition]);
  client.stop();
  await rest;
});

test("idle loops end after their last record, and commit it", async () => {
  await fill(3);
  equal((await take(client.consume(name, { group: name, idleTimeoutMs: 3_000 }))).length, 3);
  deepEqual(await take(client.transform(name, { group: name, idleTimeoutMs: 500 })), []);
  deepEqual(await take(batches({ idleTimeoutMs: 500 })), []);
});

test("a loop without a broker is not idle", async () => {
  await fill(1);
  let failures = 0;
  const token = () => (failures > 0 ? Promise.reject(new Error(String(failures--))) : "unused");
  const other = await connect(servers, { token, tls: false, logger: { warn() {} } });
  failures = 4;
  await take(other.consume(name, { group: name, idleTimeoutMs: 1 })).finally(() => other.close());
  equal(failures, 0);
});

test("errors name the options", async () => {
  throws(() => batches({ maxBatch: 0 }), /maxBatch is 0; use/);
  throws(() => batches({ maxWaitMs: -1 }), /maxWaitMs is -1; use/);
  throws(() => batches({ maxWaitMs: 3_599_000 }), /ackTimeoutMs \+ maxWaitMs is/);
  throws(() => batches({ idleTimeoutMs: 0 }), /idleTimeoutMs is 0; use/);
  throws(() => batches({ maxWait: 1 }), /unknown option 'maxWait'.*maxWaitMs/);
  await rejects(client.work(name, () => {}, { jobTimeoutMs: 0 }), /jobTimeoutMs is 0; use/);
});

test("a stuck job is retried, and frees its place", async () => {
  await client.createQueue(name, { configs: { "share.retry.backoff.ms": 1 } });
  await client.publish(name, "job");
  const jobs = [];
  async function handle(job) {
    jobs.push(job);
    if (job.attempt === 1) await new Promise(() => {});
    if (job.attempt > 2) return client.stop();
    await once(job.lost, "abort");
    await sleep(0);
    job.reject("too late");
  }

  await client.work(name, handle, { jobTimeoutMs: 500 });

  deepEqual(jobs.map((job) => [job.attempt, job.lost.aborted]), [[1, true], [2, true], [3, false]]);
  match(warnings[0], /longer than jobTimeoutMs=500/);
});
