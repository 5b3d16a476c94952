// Publishes values under one key. Usage: node producer.js BROKERS TOPIC KEY VALUE...
import { connect } from "flotilla-client";

const [brokers, topic, key, ...values] = process.argv.slice(2);
const client = await connect(brokers);
for (const value of values) {
  const { partition, offset } = await client.publish(topic, value, { key });
  console.log(`partition ${partition} offset ${offset}`);
}
await client.close();
