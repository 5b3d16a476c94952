// The Node counterpart of member.py, with the same arguments, input and output. CommonJS, so that NODE_PATH applies.
const { writeSync } = require("node:fs");
const { createInterface } = require("node:readline");
const grpc = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");
/** @import { ProtoGrpcType } from "generated/stream.js" */
/** @import { ConsumeResponse__Output } from "generated/flotilla/v1/ConsumeResponse.js" */

const DELIVERIES_BEFORE_KILL = 20;

const includeDirs = [`${__dirname}/../../../../../proto/src/main/proto`];
const schema = loadSync("flotilla/v1/stream.proto", { includeDirs, longs: String, defaults: true });
const { flotilla } = /** @type {grpc.GrpcObject & ProtoGrpcType} */ (grpc.loadPackageDefinition(schema));

const [name, topic, ...brokers] = process.argv.slice(2);
let victim = 0;
let countdown = 0;
const commands = createInterface({ input: process.stdin }).on("line", (line) => {
  victim = Number(line);
  countdown = DELIVERIES_BEFORE_KILL;
});

/** @param {number} attempt */
function consume(attempt) {
  /** @param {(string | number)[]} words */
  const log = (...words) => writeSync(1, `${name}/${attempt} ${words.join(" ")}\n`);
  const client = new flotilla.v1.StreamService(brokers[attempt % brokers.length], grpc.credentials.createInsecure());
  const stream = client.consume();
  const leave = () => stream.end();
  commands.on("close", leave);
  stream.write({ subscribe: { group: topic, topics: [topic], maxBatchRecords: 100 } });
  stream.on("data", (/** @type {ConsumeResponse__Output} */ response) => {
    log("committed", response.committedDeliveryId);
    if (response.assignment) {
      log("assigned", response.assignment.topics.flatMap((assigned) => assigned.partitions).length);
    }
    if (response.records.length > 0) {
      log("received", response.deliveryId, ...response.records.map((record) => `${record.key}=${record.value}`));
      if (--countdown === 0) process.kill(victim, "SIGKILL");
      stream.write({ ack: response.deliveryId });
      log("acked", response.deliveryId);
    }
  });
  stream.on("error", (/** @type {grpc.ServiceError} */ error) => {
    if (error.code !== grpc.status.UNAVAILABLE) throw error;
    console.error(error.message);
    commands.off("close", leave);
    client.close();
    consume(attempt + 1);
  });
}

consume(0);
