// kafkajs, idempotent: sends the lines of stdin, and prints what its group reads.
const { createInterface } = require("node:readline");
const { Kafka, logLevel } = require("kafkajs");

async function main() {
  const [bootstrap, topic] = process.argv.slice(2);
  const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.ERROR });
  const consumer = kafka.consumer({ groupId: topic });
  const producer = kafka.producer({ idempotent: true });
  await Promise.all([consumer.connect(), producer.connect()]);
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => console.log(String(message.value)) });
  for await (const value of createInterface({ input: process.stdin })) {
    await producer.send({ topic, messages: [{ value }] });
  }
}

main();
