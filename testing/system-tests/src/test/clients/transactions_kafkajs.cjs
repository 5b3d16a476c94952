// Runs the scenario of KafkaTransactionProgramsTest with kafkajs.
const { Kafka, logLevel } = require("kafkajs");

const [bootstrap, name] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING });
const consumer = kafka.consumer({ groupId: `${name}-reader`, readUncommitted: false, maxWaitTimeInMs: 50 });

/** @param {string} transactionalId */
async function start(transactionalId) {
  const producer = kafka.producer({ transactionalId, idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  return producer;
}

/**
 * @param {import("kafkajs").Producer} producer
 * @param {string} value
 * @param {string} [offset]
 */
async function begin(producer, value, offset) {
  const transaction = await producer.transaction();
  await transaction.send({ topic: name, messages: [{ value }] });
  if (offset) {
    const topics = [{ topic: name, partitions: [{ partition: 0, offset }] }];
    await transaction.sendOffsets({ consumerGroupId: name, topics });
  }
  return transaction;
}

/**
 * Waits until the consumer has passed the marker at this offset, and has fetched once more.
 * @param {string} offset
 */
async function readPast(offset) {
  const { END_BATCH_PROCESS, FETCH } = consumer.events;
  await new Promise((resolve) => consumer.on(END_BATCH_PROCESS, (e) => e.payload.lastOffset === offset && resolve(e)));
  await new Promise((resolve) => consumer.on(FETCH, resolve));
  console.log("end");
}

async function main() {
  const first = await start(name);
  await (await begin(first, "committed", "1")).commit();
  await (await begin(first, "aborted", "2")).abort();
  const zombie = await begin(first, "zombie");
  const second = await start(name);
  const successor = await begin(second, "successor");
  await zombie.commit().catch((error) => console.log(error.type === "INVALID_PRODUCER_EPOCH" ? "fenced" : error));
  const admin = kafka.admin();
  await admin.connect();
  const [{ partitions }] = await admin.fetchOffsets({ groupId: name, topics: [name] });
  console.log("offset", partitions[0].offset);
  await successor.commit();
  const aborted = await begin(second, "aborted last");
  const open = await begin(await start(`${name}-other`), "open");
  await aborted.abort();

  const reader = readPast("7");
  await consumer.connect();
  await consumer.subscribe({ topic: name, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) });
  await reader;
  await Promise.all([readPast("11"), open.commit()]);
  process.exit(0);
}

main();
