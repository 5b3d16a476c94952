// Publishes keyed records, and consumes them in a group. Usage: node rates.cjs CLIENT BROKER TOPIC RECORDS BYTES
const [name, broker, topic] = process.argv.slice(2);
const count = Number(process.argv[5]);
const value = Buffer.alloc(Number(process.argv[6]));
const warmUp = Math.floor(count / 5);

/** Returns a function that prints the rate since this call. */
function measure(operation) {
  const [wall, cpu] = [performance.now(), process.cpuUsage()];
  return () => {
    const { user, system } = process.cpuUsage(cpu);
    const rate = ((count / (performance.now() - wall)) * 1000).toFixed(0).padStart(9);
    const micros = ((user + system) / count).toFixed(1).padStart(6);
    console.log(`${name.padEnd(16)} ${operation} ${rate} records/s ${micros} us of client CPU each`);
  };
}

async function publish(run) {
  await run(warmUp);
  const report = measure("publish");
  await run(count);
  report();
}

let seen = 0;
let reportConsumed;

/** Returns whether this was the last record. */
function onRecord(record) {
  if (record.value.length !== value.length) throw new Error("a record has the wrong size");
  if (++seen === warmUp) reportConsumed = measure("consume");
  if (seen === warmUp + count) reportConsumed();
  return seen === warmUp + count;
}

async function flotilla() {
  const client = await (await import("../node/dist/index.js")).connect(broker);
  await publish(async (records) => {
    for (let number = 0; number < records; number++) await client.send(topic, value, { key: String(number) });
    await client.flush();
  });
  for await (const record of client.consume(topic, { group: topic })) if (onRecord(record)) break;
  await client.close();
}

async function kafkajs() {
  const { Kafka, Partitioners, logLevel } = require("kafkajs");
  const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  // It sends a request for each call, so the application has to batch.
  await publish(async (records) => {
    for (let first = 0; first < records; first += 1_000) {
      const length = Math.min(1_000, records - first);
      await producer.send({ topic, messages: Array.from({ length }, (_, i) => ({ key: String(first + i), value })) });
    }
  });
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 500 });
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((done) => consumer.run({ eachMessage: async ({ message }) => onRecord(message) && done() }));
  await Promise.all([producer.disconnect(), consumer.disconnect()]);
}

(name === "kafkajs" ? kafkajs : flotilla)();
