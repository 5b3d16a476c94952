// A job or a record is acknowledged only after its sends. Runs against the cluster in FLOTILLA_SERVERS.
import { deepEqual, equal, rejects } from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { randomUUID } from "node:crypto";
import { afterEach, beforeEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "flotilla-client";
import { guessOwners } from "../dist/sends.js";

const NUMBERS = ["0", "1", "2", "3", "4", "5"];
/** The topics have no such partition. */
const INVALID = 9;
const FAILED = { message: /sent to .*-out has failed/ };
let client, name, out, group, attempts;

/** Runs a function as a pool of tasks would, without the caller's context. */
const inPool = AsyncLocalStorage.snapshot();
const open = (options) => connect(process.env.FLOTILLA_SERVERS, { logger: { warn() {} }, ...options });
const forward = ({ text }, sender = client) => sender.send(out, text, { partition: text === "3" ? INVALID : 0 });

beforeEach(async () => {
  client = await open();
  name = randomUUID();
  [out, group, attempts] = [`${name}-out`, `${name}-group`, []];
  await client.createQueue(name, { partitions: 1, configs: { "share.retry.backoff.ms": 0 } });
  await client.createTopic(out, { partitions: 1 });
  await Promise.all(NUMBERS.map((number) => client.publish(name, number)));
});
afterEach(() => client.close());

/** The result of an odd job fails at its first attempt. */
function sendResult(job, sender = client) {
  attempts.push(job.text);
  return sender.send(out, job.value, { partition: job.text % 2 && job.attempt === 1 ? INVALID : 0 });
}

async function workUntilEmpty(handler, options) {
  const worker = client.work(name, handler, options);
  while ((await client.call("QueuesService/DescribeQueue", { name })).depth !== "0") await sleep(50);
  client.stop();
  await worker;
}

async function assertOnlyOddJobsRanAgain() {
  deepEqual((await Array.fromAsync(client.read(out), (record) => record.text)).sort(), NUMBERS);
  deepEqual(attempts.sort(), [...NUMBERS, "1", "3", "5"].sort());
}

async function firstUncommitted() {
  await client.publish(name, "end");
  for await (const record of client.consume(name, { group })) return record.text;
}

async function each(source, body) {
  for await (const item of source) await body(item);
}

/** Its requests wait for `release`. */
async function openStuck() {
  let token = "";
  const released = Promise.withResolvers();
  const stuck = await open({ token: () => token, tls: false });
  token = released.promise;
  const release = () => released.resolve("");
  const close = () => (release(), stuck.close());
  return { send: ({ value }) => stuck.send(out, value), release, [Symbol.asyncDispose]: close };
}

test("a job with a failed send is retried alone", async () => {
  await workUntilEmpty(sendResult, { concurrency: NUMBERS.length });

  await assertOnlyOddJobsRanAgain();
  await client.flush();
});

test("a job waits for another client, whose onError sends for no job", async () => {
  const onError = (error, { text }) => text && other.send(out, "", { partition: INVALID });
  const other = await open({ onError });

  await workUntilEmpty((job) => sendResult(job, other), { concurrency: NUMBERS.length });

  await assertOnlyOddJobsRanAgain();
  await rejects(other.close(), { message: /^3 records have failed/ });
});

test("flush in a handler throws only for its own job", async () => {
  await workUntilEmpty(async (job) => {
    await sendResult(job);
    if (job.text === "1" && job.attempt === 1) throw new Error();
    await client.flush();
  });

  await assertOnlyOddJobsRanAgain();
  await rejects(client.flush(), { message: /^1 records have failed/ });
});

test("a handler that catches the failure decides", async () => {
  await workUntilEmpty(async (job) => {
    attempts.push(job.text);
    await client.send(out, job.value, { partition: INVALID });
    await rejects(client.flush());
  });

  deepEqual(attempts, NUMBERS);
});

test("a job whose send is stuck is not accepted", async () => {
  await using stuck = await openStuck();

  await workUntilEmpty(async (job) => {
    attempts.push(job.text);
    if (job.attempt > 1) stuck.release();
    else if (job.text === "0") await stuck.send(job);
  }, { jobTimeoutMs: 500 });

  equal(attempts.filter((text) => text === "0").length, 2);
});

test("a loop throws, and commits the records before a failed send", async () => {
  await using other = await open();
  const records = client.consume(name, { group, idleTimeoutMs: 2_000 });

  await rejects(each(records, (record) => forward(record, other)), FAILED);

  equal(await firstUncommitted(), "3");
});

test("a loop that is left commits the records before a failed send", async () => {
  await rejects(async () => {
    for await (const record of client.consume(name, { group })) {
      await forward(record);
      if (record.text === "4") break;
    }
    await client.flush();
  }, { name: "FlotillaError" });

  equal(await firstUncommitted(), "3");
});

test("flush in a later iteration does not commit the failed record", async () => {
  await rejects(each(client.consume(name, { group }), async (record) => {
    await forward(record);
    if (record.text === "4") await client.flush();
  }), { name: "FlotillaError" });

  equal(await firstUncommitted(), "3");
});

test("a batch with a failed send is not committed, also if it is the first", async () => {
  const batches = client.consumeBatches(name, { group, maxBatch: 4, idleTimeoutMs: 2_000 });

  await rejects(each(batches, (batch) => Promise.all(batch.map((record) => forward(record)))), FAILED);

  equal(await firstUncommitted(), "0");
});

test("a transaction is not committed after a failed send", async () => {
  const pairs = client.transform(name, { group, maxBatch: 1, idleTimeoutMs: 2_000 });

  await rejects(each(pairs, ([record]) => forward(record)), FAILED);

  equal(await firstUncommitted(), "3");
});

test("the failed sends of code that runs beside a loop do not end it", async () => {
  const [otherFailed, reached, done] = [0, 1, 2].map(() => Promise.withResolvers());
  const consumer = client.consume(name, { group });
  const loop = each(consumer, async ({ text }) => {
    if (text === "0") await otherFailed.promise;
    if (text === "1") await (reached.resolve(), done.promise);
    if (text === "5") consumer.stop();
  });

  const other = client.consume(name, { group: `${group}-other`, idleTimeoutMs: 2_000 });
  await rejects(each(other, forward), FAILED).finally(otherFailed.resolve);
  await reached.promise;
  await client.send(out, "", { partition: INVALID });
  await rejects(client.flush(), { message: /^1 records have failed/ }).finally(done.resolve);
  await loop;

  equal(await firstUncommitted(), "end");
});

test("stop ends a worker and loops whose sends are stuck", { timeout: 20_000 }, async () => {
  await using stuck = await openStuck();
  const sent = Promise.withResolvers();
  const handle = async (record) => {
    await stuck.send(record);
    if (attempts.push(record.text) === 3) sent.resolve(client.stop());
    await sent.promise;
  };

  await Promise.all([
    client.work(name, handle),
    each(client.consume(name, { group: `${group}-other` }), handle),
    each(client.transform(name, { group }), ([record]) => handle(record)),
  ]);

  equal(await firstUncommitted(), "0");
  equal((await client.call("QueuesService/DescribeQueue", { name })).depth, String([...NUMBERS, "end"].length));
});

test("a loop that slows down stays in its group while each iteration is in time", async () => {
  await each(client.consume(name, { group, ackTimeoutMs: 2_000 }), async ({ text }) => {
    if (["2", "3"].includes(text) && !attempts.includes(text)) await sleep(1_200); // The slow work.
    attempts.push(text);
    await client.send(out, text);
    if (text === "5") client.stop();
  });

  deepEqual(attempts, NUMBERS);
});

test("a fast loop commits exactly the records before a failed send", async () => {
  for (let number = NUMBERS.length; number < 20_000; number++) await client.send(name, String(number));
  await client.flush();

  for (const failing of ["2500", "9000", "19999"]) {
    const send = ({ text }) => client.send(out, text, { partition: text === failing ? INVALID : 0 });
    await rejects(each(client.consume(name, { group }), send), FAILED);
    equal(await firstUncommitted(), failing);
  }
});

test("loops that are read together both wait for the sends", async () => {
  const sources = [group, `${group}-other`].map((group) => client.consume(name, { group, idleTimeoutMs: 2_000 }));
  const loops = sources.map((source) => source[Symbol.asyncIterator]());

  await rejects(async () => {
    for (;;) {
      const [{ value: { text } }] = await Promise.all(loops.map((loop) => loop.next()));
      await client.send(out, text, { partition: text === "0" ? INVALID : 0 });
    }
  }, FAILED);
  await Promise.all(loops.map((loop) => loop.return()));

  equal(await firstUncommitted(), "0");
});

test("a job whose send fails in code without its context is retried", async () => {
  await workUntilEmpty((job) => inPool(() => sendResult(job)));

  await assertOnlyOddJobsRanAgain();
  // They may have been a bystander's, who must also learn of them.
  await rejects(client.flush(), { message: /^3 records have failed/ });
});

test("a job whose send fails without its context and in another client is retried", async (context) => {
  const other = await open();
  context.after(() => other.close());

  await workUntilEmpty((job) => inPool(() => sendResult(job, other)));

  await assertOnlyOddJobsRanAgain();
  await rejects(other.flush(), { message: /^3 records have failed/ });
});

test("a loop that was left unfinished owns no sends once its client has closed", async () => {
  const other = await open();
  await other.consume(name, { group })[Symbol.asyncIterator]().next();
  equal(inPool(guessOwners).length, 1);

  await other.close(1);

  equal(inPool(guessOwners), undefined);
});

test("a detached client sends for no job", async (context) => {
  const other = await open({ detached: true });
  context.after(() => other.close());

  await workUntilEmpty(async (job) => {
    await inPool(() => sendResult(job, other));
    await other.send(out, job.value, { partition: INVALID });
  });

  deepEqual(attempts, NUMBERS);
  await rejects(other.flush(), { message: /^9 records have failed/ });
});

test("a loop throws if a send without its context fails twice at a record", async () => {
  const records = client.consume(name, { group, idleTimeoutMs: 2_000 });

  await rejects(each(records, (record) => inPool(() => forward(record))), FAILED);

  equal(await firstUncommitted(), "3");
  await rejects(client.flush(), { message: /^2 records have failed/ });
});

test("a failed send of the code that has started a loop does not end it", async () => {
  const [reached, sent] = [Promise.withResolvers(), Promise.withResolvers()];
  const loop = each(client.consume(name, { group }), async ({ text }) => {
    attempts.push(text);
    await (reached.resolve(), sent.promise);
    if (text === "5") client.stop();
  });

  await reached.promise;
  sent.resolve(await client.send(out, "", { partition: INVALID }));
  await loop;

  deepEqual(attempts, ["0", ...NUMBERS]);
  await rejects(client.flush(), { message: /^1 records have failed/ });
});
