// The pages of queues, transactions and keys. The tests share one node and run in order.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { click, dialogClosed, field, MARKUP, newPage, page, row, see, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const cluster = new Cluster(23492);
const open = (path) => page.goto(`http://${cluster.http(1)}/#/${path}`);
const stat = (label, value) => page.locator(".stats .card", { hasText: label }).getByText(value, { exact: true }).waitFor();

before(async () => {
  await cluster.start("--nodes", "1");
  await newPage();
});

after(() => cluster.close());

test("the pages of an unused cluster say so", async () => {
  const texts = { queues: "There are no queues yet", transactions: "No transaction is open", keys: "No keys", security: "has no authorizer" };
  for (const [path, text] of Object.entries(texts)) {
    await open(path);
    await see(text);
  }
});

test("a queue shows its depth and dead letters, which are redriven after a preview", async () => {
  const group = `groups/${encodeURIComponent(MARKUP)}`;
  const receive = async (max) => (await cluster.api(`${group}/receive`, { topics: ["emails"], max_records: max, wait_ms: 5000 })).records;
  const reject = (records) => cluster.api(`${group}/acknowledge`, { acknowledgements: records.map(({ receipt }) => ({ receipt, type: "REJECT" })) });
  await cluster.api("topics", { name: "emails", partitions: 1 });
  await cluster.api("topics", { name: "emails-dead", partitions: 2, configs: { "errors.deadletterqueue.group.enable": "true" } });
  const configs = "--add-config=errors.deadletterqueue.topic.name=emails-dead,share.auto.offset.reset=earliest";
  await cluster.flotilla("configs", "--alter", "--entity-type=groups", `--entity-name=${MARKUP}`, configs);
  const jobs = Array.from({ length: 10 }, (_, i) => ({ key: "mail", value: `job-${i}` }));
  await cluster.api("topics/emails/records", { records: jobs });
  await reject(await eventually(() => receive(3)));

  await open("topics/emails/consumers");
  await row("queue").waitFor();
  await open("queues");
  await row(/7\d+ (s|min)03$/).waitFor();
  await shoot("queues");
  await page.getByRole("link", { name: MARKUP }).click();
  await stat("Depth, records", "7");
  await stat("Dead-lettered", "3");
  await shoot("queue");
  await page.getByRole("link", { name: "emails-dead" }).click();
  await row("job-2").waitFor();
  await page.goBack();
  await stat("Dead-lettered", "3");

  await click("Redrive dead letters");
  await click("Preview");
  await see("3 records will be delivered again");
  writeFileSync(`${cluster.dir}/delete.json`, JSON.stringify({ version: 1, partitions: [{ topic: "emails", partition: 0, offset: 1 }] }));
  await cluster.flotilla("delete-records", `--offset-json-file=${cluster.dir}/delete.json`);
  await click("Apply");
  await see("deleted after the preview");
  await click("Close");
  await click("Redrive dead letters");
  await click("Preview");
  await see("The redrive stops at a record that retention has deleted");
  await see("There is nothing to deliver again");
  await page.getByLabel("Skip records").check();
  await click("Preview");
  await see("2 records will be delivered again");
  await see("1 deleted record will be skipped");
  await shoot("redrive");
  await stat("Depth, records", "7");
  await click("Apply");
  await dialogClosed();
  await stat("Depth, records", "9");
  const delivered = [];
  while (delivered.length < 9) delivered.push(...(await receive(20)).map(({ value }) => value));
  assert.deepEqual(delivered.sort(), jobs.slice(1).map(({ value }) => value));
});

test("an open transaction is listed with its partitions, and aborted", async () => {
  await cluster.api("topics", { name: "ledger", partitions: 1 });
  cluster.transactions(MARKUP, "ledger", 600_000);
  await open("transactions");
  await row(MARKUP).getByText("open").waitFor();
  await shoot("transactions");
  await click(MARKUP);
  await see("Writes to ledger, partition 0");
  await shoot("transaction");
  await click("Abort transaction");
  await see("No transaction is open");
  assert.equal((await cluster.api(`transactional-ids/${encodeURIComponent(MARKUP)}`)).state, "Empty");
  assert.deepEqual((await cluster.api("topics/ledger/records")).records, []);
});

test("a key is created, edited unless it has changed meanwhile, and deleted", async () => {
  const entry = `kv/entry?key=${encodeURIComponent(MARKUP)}`;
  await open("keys");
  await click("Create key");
  await field("Key").fill(MARKUP);
  await field("Value").fill(MARKUP);
  await click("Save");
  await dialogClosed();
  await click("Edit");
  await cluster.api(entry, { value: "from another client" }, "PUT");
  await field("Value").fill("lost update");
  await click("Save");
  await see("read it again");
  await click("Close");
  await row("from another client").getByRole("button", { name: "Edit" }).click();
  await field("Value").fill('{"rate": 0.19}');
  await click("Save");
  await row("JSON").waitFor();
  assert.equal((await cluster.api(entry)).value, '{"rate": 0.19}');
  await click("Delete");
  await click("Delete key");
  await see("No keys");
  await assert.rejects(cluster.api(entry), /does not exist/);
});

test("a lock shows its holder, token and waiters, and keys are filtered by prefix", async () => {
  await cluster.api("kv/entry?key=/config/billing", { value: '{"vat":0.19,"currency":"EUR"}' }, "PUT");
  const lock = (value) => cluster.client("kv", "lock", "/locks/scheduler", `--value=${value}`, "--", "sh", "-c", "while kill -0 $PPID; do sleep 1; done");
  const holder = lock("host-a");
  await row(/host-a\d+0$/).waitFor();
  lock("host-b");
  await row(/host-a\d+1$/).waitFor();
  await stat("Leases", "2");
  await shoot("keys");
  holder.kill();
  await row(/host-b\d+0$/).waitFor();
  await page.getByPlaceholder("Filter by prefix").fill("/config");
  await see("No lock is held");
  await row("/config/billing").waitFor();
});

test("a lock is shown behind more keys than one listing holds", async () => {
  for (let i = 0; i < 50; i++) {
    await Promise.all(Array.from({ length: 20 }, (_, j) => cluster.api(`kv/entry?key=/a/${i}-${j}`, { value: "v" }, "PUT")));
  }
  await page.getByPlaceholder("Filter by prefix").fill("");
  await see("Load the following keys");
  await row(/host-b\d+0$/).waitFor();
});
