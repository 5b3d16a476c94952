// Turns each record into a job, and counts the jobs under a lock. Usage: node service.js BROKERS TOPIC QUEUE
import { connect } from "flotilla-client";

const [brokers, topic, queue] = process.argv.slice(2);
const client = await connect(brokers);

async function enqueue() {
  for await (const record of client.consume(topic, { group: "service" })) {
    await client.publish(queue, record.value);
  }
}

// If the lock is lost, the write fails and the job is retried.
const worker = client.work(queue, (job) => client.lock("/locks/service", async (lock) => {
  console.log(`${await client.keys.add("/service/jobs", 1, { lock })} ${job.text}`);
}));
await Promise.race([enqueue(), worker]).finally(() => client.close());
