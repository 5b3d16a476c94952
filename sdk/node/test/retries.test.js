// Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts.
import { rejects } from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { FlotillaError, connect } from "flotilla-client";
import { Connection } from "../dist/connection.js";

/** Publishes a record, whose deadline passes during the last of these attempts. */
async function publishWith(context, ...outcomes) {
  const [client, name] = [await connect(process.env.FLOTILLA_SERVERS, { logger: { warn() {} } }), randomUUID()];
  context.after(() => client.close());
  await client.createTopic(name, { partitions: 1 });
  await client.publish(name, "first");
  context.mock.method(Connection.prototype, "attempt", async (rpc, request, retry, { check }) => {
    const outcome = outcomes.shift();
    if (outcomes.length === 0) retry.leftMs = () => 0;
    if (outcome instanceof Error) throw outcome;
    check({ error: outcome, results: [{ error: outcome }] });
  });
  return client.publish(name, "second");
}

const overloaded = (message) => new FlotillaError("OVERLOADED", message, true);

test("timeouts keep the cause and the unknown outcome", async (context) => {
  const timeout = () => new FlotillaError("REQUEST_TIMED_OUT", "silent", true, true);

  await rejects(publishWith(context, overloaded("busy"), timeout(), timeout()), {
    reason: "REQUEST_TIMED_OUT",
    message: "silent; an earlier attempt failed with OVERLOADED: busy",
    maybeApplied: true,
  });
});

test("the timeout of a record keeps the cause", async (context) => {
  const errors = ["no leader", "silent"].map((message) => ({ reason: "REQUEST_TIMED_OUT", message, retriable: true }));

  await rejects(publishWith(context, ...errors), {
    message: /^silent; an earlier attempt failed .*no leader$/,
    maybeApplied: true,
  });
});

test("another last error stands alone", async (context) => {
  await rejects(publishWith(context, overloaded("busy"), overloaded("full")), { message: "full", maybeApplied: false });
});
