// A member for LibraryGroupsTest, which prints each record. Its group has the topic's name.
// After COUNT records it takes SECONDS for each, for as long as the file FLAG exists. With inf, it hangs until then.
// Only the loop "async" lets the event loop run meanwhile.
// Arguments: LOOP SERVERS TOPIC ACK_TIMEOUT COUNT SECONDS FLAG
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "flotilla-client";

const [loop, servers, topic, ackTimeout, count, seconds, flag] = process.argv.slice(2);
const options = { group: topic, ackTimeoutMs: ackTimeout * 1000 };
const client = await connect(servers);
let handled = 0;

async function handle(record) {
  console.log(record.text);
  if (++handled <= Number(count)) return;
  const end = seconds === "inf" ? Infinity : performance.now() + seconds * 1000;
  while (existsSync(flag) && performance.now() < end) {
    if (loop === "async") await sleep(20);
    else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  }
}

if (loop === "transform") {
  for await (const [record, output] of client.transform(topic, options)) {
    await handle(record);
    output.publish(`${topic}-out`, record.value);
  }
} else if (loop === "batches") {
  for await (const batch of client.consumeBatches(topic, { ...options, maxBatch: 40 })) {
    for (const record of batch) await handle(record);
  }
} else {
  for await (const record of client.consume(topic, options)) await handle(record);
}
