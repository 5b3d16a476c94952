// Prints records as a member of a consumer group. Usage: node consumer.js BROKERS TOPIC GROUP
import { connect } from "flotilla-client";

const [brokers, topic, group] = process.argv.slice(2);
const client = await connect(brokers);
for await (const record of client.consume(topic, { group })) {
  console.log(`${record.key ?? ""} ${record.text}`);
}
