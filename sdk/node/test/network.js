// The programs of LibraryNetworkTest and LibraryBalancerTest; sdk/python/tests/network.py has the same.
// Arguments: SCENARIO SERVERS NAME. The topic NAME exists.
import dns from "node:dns/promises";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "flotilla-client";

const [scenario, servers, name] = process.argv.slice(2);
const show = (...words) => console.log(words.join(" "));

async function showAll(word, records) {
  for await (const record of records) show(word, record.text);
}

const scenarios = {
  async steady(client, pauseMs = 100) {
    void showAll("consumed", client.consume(name, { group: name }));
    for (let number = 0; ; number++) {
      const started = performance.now();
      await client.publish(name, String(number));
      show("published", number, Math.round(performance.now() - started));
      await sleep(pauseMs);
    }
  },

  paced: (client) => scenarios.steady(client, 500),

  two_ips: (client) => scenarios.steady(client),

  async refused(client) {
    const values = ["first", "poison", "second", Buffer.alloc((1 << 20) + 1), "third"];
    for (const { value, reason: error } of await Promise.allSettled(values.map((each) => client.publish(name, each)))) {
      if (value) show("stored", value.offset);
      else show(`${error.reason}: ${error.message} retriable=${error.retriable} maybe_applied=${error.maybeApplied}`);
    }
  },

  // Holds its second record until a line of input, while a lock waits and a read is idle.
  async cut(client) {
    void showAll("read", client.read(name, { follow: true }));
    await client.publish(name, "first");
    for await (const record of client.consume(name, { group: name })) {
      show("consumed", record.text);
      if (record.text === "first") {
        await client.publish(name, "held");
      } else if (record.text === "held") {
        const holder = await connect(servers);
        await holder.lock(name, () => {
          void client.lock(name, () => show("locked"));
          return once(process.stdin, "data");
        }, { ttlMs: 60_000 });
        await client.publish(name, "last");
      }
    }
  },

  async many_reads(client) {
    await client.publish(name, "first");
    const loops = Array.from({ length: 600 }, () => client.read(name, { follow: true })[Symbol.asyncIterator]());
    show("reading", (await Promise.all(loops.map((loop) => loop.next()))).length);
    for await (const record of client.consume(name, { group: name })) {
      show("consumed", record.text);
      if (record.text === "last") return;
      await Promise.all(loops.map((loop) => loop.return()));
      await client.publish(name, "last");
    }
  },

  async slow_link(client) {
    await client.lease(async (lease) => {
      for (let number = 0; number < 1_500; number++) await client.send(name, Buffer.alloc(1_000));
      await client.flush();
      show("published", lease.held ? "held" : "lost");
    });
    const offsets = [];
    for await (const record of client.read(name)) offsets.push(record.offset);
    show("read", offsets.length);
  },

  async blocking(client) {
    for (let number = 0; number < 5; number++) await client.publish(name, String(number));
    for await (const record of client.consume(name, { group: name })) {
      show(record.text);
      if (record.text === "4") return;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6_000);
    }
  },

  // Publishes its second record through the address that it reads from its input.
  async drains(client) {
    await client.publish(name, "first");
    let other;
    for await (const record of client.consume(name, { group: name, ackTimeoutMs: 25_000, idleTimeoutMs: 1_000 })) {
      show("consumed", record.text);
      other ??= await connect(String(await once(process.stdin, "data")).trim());
      if (record.text === "first") await other.publish(name, "last", { key: Buffer.alloc(900_000) });
    }
    process.stdin.destroy();
    await other?.close();
  },

  async follows(client) {
    await client.publish(name, "old");
    try {
      for await (const record of client.read(name, { follow: true })) {
        show("read", record.topic);
        if (record.offset > 0) break;
      }
    } catch (error) {
      show(error.reason);
    }
  },

  connects: () => show("connected"),
};

if (scenario === "two_ips") dns.lookup = async () => ["127.0.0.1", "127.0.0.2"].map((address) => ({ address }));

const client = await connect(servers);
await scenarios[scenario](client);
await client.close();
