// The pages of queues, transactions and keys. The tests share one node and run in order.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { click, dialogClosed, field, MARKUP, newPage, page, row, rows, see, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const cluster = new Cluster(10492);
const open = (path) => page.goto(`http://${cluster.http(1)}/#/${path}`);
const stat = (label, value) => page.locator(".stats .card", { hasText: label }).getByText(value, { exact: true }).waitFor();
const lock = (value) => cluster.client("kv", "lock", "/locks/scheduler", `--value=${value}`, "--", "sh", "-c", "while kill -0 $PPID; do sleep 1; done");
const CONFIGS = "Configs, one KEY=VALUE per line";
const publish = (topic, ...values) => cluster.api(`topics/${topic}/records`, { records: values.map((value) => ({ value, partition: 0 })) });

/** Rejects the group's next jobs, and returns their values. */
async function fail(group, topic, count, reason = "") {
  const values = [];
  await eventually(async () => {
    const { records } = await cluster.api(`groups/${group}/receive`, { topics: [topic], max_records: count - values.length, wait_ms: 5000 });
    await cluster.api(`groups/${group}/acknowledge`, { acknowledgements: records.map(({ receipt }) => ({ receipt, type: "REJECT", reason })) });
    assert.equal(values.push(...records.map(({ value }) => value)), count);
  });
  return values;
}

async function confirm(verb, name) {
  await field("Type the queue's name to confirm").fill(name);
  await click(verb);
}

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

test("a share group shows its depth and dead letters, which are redriven after a preview", async () => {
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
  await row(/7\d+ (s|min)03 in total–––$/).waitFor();
  await page.getByRole("link", { name: MARKUP }).click();
  await stat("Depth, records", "7");
  await stat("Dead-lettered", "3");
  await shoot("share-group");
  await page.getByRole("link", { name: "emails-dead" }).click();
  await row("job-2").getByText("rejected (1 attempt)").waitFor();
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

test("a queue is created after errors that keep the form, and is listed without its parts", async () => {
  await open("queues");
  await click("Create queue");
  for (const [name, error] of [[MARKUP, "INVALID_TOPIC_EXCEPTION"], ["emails", "exists, and is not a queue"]]) {
    await field("Name").fill(name);
    await click("Create");
    await see(error);
  }
  await shoot("create-queue");
  await field("Name").fill("images");
  await field("Partitions").fill("2");
  await field(CONFIGS).fill("share.delivery.count.limit=3");
  await click("Create");
  await row(/^share.delivery.count.limit3$/).waitFor();
  await stat("Depth, records", "0");
  await publish("images", "resize-0", "resize-1", "resize-2", "resize-3", "resize-4");
  await open("queues");
  await row(/^imagesqueue5\d+ (s|min)000\/s0\/s0$/).waitFor();
  assert.deepEqual(await rows().getByRole("link").allTextContents(), ["images", MARKUP]);
  await shoot("queues");
  await open("topics");
  for (const marked of [/^imagesqueuehealthy/, /^images.dlqdead lettershealthy/, /^__\w+compactedinternal/]) await row(marked).first().waitFor();
});

test("editing a queue sets and restores configs, adds partitions, and keeps a concurrent change", async () => {
  await open("queues/images");
  await click("Edit queue");
  const lines = await field(CONFIGS).inputValue();
  await cluster.api("queues/images/alter", { changes: [{ key: "share.retry.backoff.ms", value: "7000" }] });
  await field(CONFIGS).fill(lines.replace("images.dlq", "emails-dead"));
  await click("Save");
  await see("INVALID_CONFIG");
  await shoot("edit-queue");
  await field(CONFIGS).fill(lines.replace("share.delivery.count.limit=3", "max.message.bytes=50000"));
  await field("Partitions").fill("3");
  await click("Save");
  await row(/^max.message.bytes50000$/).waitFor();
  const { partitions, configs } = await cluster.api("queues/images");
  assert.deepEqual([partitions, configs["share.delivery.count.limit"], configs["share.retry.backoff.ms"]], [3, "10", "7000"]);
});

test("a queue shows why each dead letter failed", async () => {
  await fail("images", "images", 1, "the file is not a PNG");
  await fail("images", "images", 1, MARKUP);
  await stat("Dead letters", "2");
  await row("resize-0").getByText(/rejected.*the file is not a PNG \(1 attempt\)/).waitFor();
  await row("resize-1").getByText(MARKUP).waitFor();
  await shoot("queue");
  await row("resize-0").getByRole("button", { name: "Open" }).click();
  await page.locator("dialog .warn").getByText("the file is not a PNG").waitFor();
  await shoot("dead-letter");
  await click("Close");
});

test("a queue's redrive continues until it is done, and leaves newer dead letters", async () => {
  // The first response says what it would after 5 s of work, and another job fails meanwhile.
  const unfinished = async (route) => {
    const json = await (await route.fetch()).json();
    await fail("images", "images", 1, "out of disk");
    await eventually(async () => assert.equal((await cluster.api("queues/images")).dead_letters, 1));
    await route.fulfill({ json: { ...json, done: false } });
  };
  await page.route("**/redrive", unfinished, { times: 1 });
  await click("Redrive dead letters");
  await click("Redrive");
  await see("Redrove 2 dead letters.");
  await stat("Depth, records", "4");
  await row("out of disk").waitFor();
  await row("not a PNG").waitFor({ state: "detached" });
});

test("a queue's jobs and dead letters are purged separately, and a retry spares newer jobs", async () => {
  await click("Purge jobs");
  await confirm("Purge", "image");
  await see("The name does not match");
  await shoot("purge-queue");
  await page.route("**/purge", (route) => (route.request().postDataJSON().dry_run ? route.continue() : route.abort()));
  await confirm("Purge", "images");
  await see("The request may have been applied");
  await page.unroute("**/purge");
  await publish("images", "x".repeat(10_000));
  await click("Purge");
  await see("Purged 4 jobs.");
  await see("Purged: 4");
  await stat("Depth, records", "1");
  await click("Purge dead letters");
  await confirm("Purge", "images");
  await see("Purged 1 dead letter.");
  await stat("Dead letters", "0");
  await stat("Depth, records", "1");
  await row("out of disk").waitFor({ state: "hidden" });
});

test("the overview shows a job whose dead letter does not fit, until it is written", async () => {
  const limit = (value) => cluster.api("topics/images.dlq/configs", { changes: [{ key: "max.message.bytes", value }] });
  await limit("1000");
  await fail("images", "images", 1);
  await open("");
  await row(/^images100dead letters are not being written/).waitFor();
  await limit("100000");
  await page.getByText("Stuck and dropped jobs").waitFor({ state: "hidden" });
});

test("an adopted queue shows its rates and workers, and retries or deletes one dead letter", async () => {
  await cluster.api("topics", { name: "videos", partitions: 1 });
  await publish("videos", "cut-0", "cut-1", "cut-2");
  await open("queues");
  await click("Create queue");
  await field("Name").fill("videos");
  await page.getByLabel("Adopt an existing topic").check();
  await click("Create");
  await see("the topic has no size limit");
  await click("Open queue");
  await see("No worker has asked");
  await Promise.all([see(/Finished [0.]*[1-9][\d.]*\/s/), fail("videos", "videos", 3)]);
  await row(/127.0.0.1HTTP\d+ s ago/).waitFor();

  await row("cut-1").getByRole("button", { name: "Retry" }).click();
  await Promise.all([see(/Published [0.]*[1-9][\d.]*\/s/), click("Retry")]);
  await row("cut-1").waitFor({ state: "detached" });
  await row("HTTP").scrollIntoViewIfNeeded();
  await shoot("queue-workers");
  await row("cut-2").getByRole("button", { name: "Delete" }).click();
  await click("Delete");
  await row("cut-2").waitFor({ state: "detached" });
  await click("Redrive dead letters");
  await click("Redrive");
  await see("Redrove 1 dead letter.");
  await stat("Depth, records", "2");
});

test("a full queue shows on its page, in the list and in the overview", async () => {
  await publish("videos", "x".repeat(5000));
  await cluster.api("queues/videos/alter", { changes: [{ key: "partition.max.bytes", value: "4000" }] });
  await see("partition videos-0 is full");
  await open("queues");
  await row(/^videosqueuefull/).waitFor();
  await open("");
  await see("Degraded: 1 queue full");
  await shoot("overview-full");
  await cluster.flotilla("queues", "--delete", "--queue=videos");
  await see("Healthy");
});

test("the overview shows dropped, lost and stuck jobs behind many healthy groups, and a group shows its warning", async () => {
  await cluster.api("topics", { name: "texts", partitions: 1 });
  await cluster.api("topics", { name: "idle", partitions: 1 });
  await publish("texts", "a", "b", "c", "d", "e");
  await Promise.all(Array.from({ length: 30 }, (_, i) => cluster.api(`groups/idle-${i}/receive`, { topics: ["idle"] })));
  await cluster.flotilla("configs", "--alter", "--entity-type=groups", "--entity-name=typo", "--add-config=errors.deadletterqueue.topic.name=text-dead");
  await fail("senders", "texts", 1);
  writeFileSync(`${cluster.dir}/delete.json`, JSON.stringify({ version: 1, partitions: [{ topic: "texts", partition: 0, offset: 4 }] }));
  await cluster.flotilla("delete-records", `--offset-json-file=${cluster.dir}/delete.json`);
  assert.deepEqual(await fail("senders", "texts", 1), ["e"]);
  await fail("typo", "texts", 1);
  await open("");
  await row(/^senders023dropped for lack of a dead-letter topic; deleted/).waitFor();
  await row(/^typo100.*'text-dead' must exist/).waitFor();
  assert.equal(await row("idle-").count(), 0);
  await shoot("overview-jobs");
  await page.getByRole("link", { name: "typo" }).click();
  await see(/Warning: .*'text-dead' must exist/);
  await see("Waiting for a dead letter or a retry: 1");
  await shoot("share-group-warning");
  await open("queues");
  await page.getByPlaceholder("Filter by name").fill("typo");
  await row("misconfigured").waitFor();
});

test("a queue is deleted with its topics and groups", async () => {
  await open("queues/images");
  await click("Delete queue");
  await confirm("Delete", "images");
  await row("idle-0").waitFor();
  assert.doesNotMatch(JSON.stringify(await Promise.all(["queues", "topics", "share-groups"].map((path) => cluster.api(path)))), /images/);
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
  await see("Another client has changed this key");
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
  await see("Page 1");
  await row(/host-b\d+0$/).waitFor();
});

test("locks are collected from several listings", async () => {
  await page.route(/locks_only/, (route) => route.continue({ url: `${route.request().url()}&limit=1` }));
  lock("host-c");
  await row(/host-b\d+1$/).waitFor();
});

test("a share group shows its filter as text, and counts the records that it skips", async () => {
  const filter = `$value = 'wanted'\nOR $key = '${MARKUP.replaceAll("'", "''")}'`;
  await cluster.api("topics", { name: "parcels", partitions: 1 });
  await cluster.api("groups/picky/configs", { changes: [{ key: "share.filter", value: filter }, { key: "share.auto.offset.reset", value: "earliest" }] });
  await cluster.api("topics/parcels/records", { records: ["other", "another", "wanted"].map((value) => ({ value })) });
  await cluster.api("groups/picky/receive", { topics: ["parcels"], wait_ms: 5000 });

  await open("queues/picky");

  await see("Skipped records: 2");
  assert.equal(await page.locator("pre").textContent(), filter);
  assert.equal(await page.locator("#injected").count(), 0);
  await shoot("share-group-filter");
});

test("a share group without a dead-letter topic shows its failed and unreadable records, and retries them", async () => {
  const configs = { "share.filter": "$value.total > 1", "share.delivery.count.limit": "1" };
  await cluster.api("topics", { name: "bills", partitions: 1 });
  await cluster.api("groups/payers/configs", { changes: Object.entries(configs).map(([key, value]) => ({ key, value })) });
  await publish("bills", '{"total": 2}', '{"total": ');
  const receive = async () => (await cluster.api("groups/payers/receive", { topics: ["bills"], wait_ms: 20_000 })).records;
  await cluster.api("groups/payers/acknowledge", { acknowledgements: [{ receipt: (await receive())[0].receipt, type: "RELEASE" }] });

  await open("queues");
  await page.getByPlaceholder("Filter by name").fill("payers");
  await row(/^payersshare groupfailed records2/).getByRole("link").click();
  await see("Waiting for a dead letter or a retry: 2");
  await see("Unreadable by the filter, in total: 1");
  await shoot("share-group-failed");
  await click("Retry failed records");
  await click("Retry");
  await see("Retried 1 record. The filter still cannot read 1 record.");
  await see("Waiting for a dead letter or a retry: 1");
  assert.deepEqual((await receive()).map(({ value }) => value), ['{"total": 2}']);
});

test("a queue is bound to a topic, and shows its source, filter and warnings as text", async () => {
  const filter = `$value LIKE 'eu-%'\nOR $key = '${MARKUP.replaceAll("'", "''")}'`;
  await cluster.api("topics", { name: "orders", partitions: 2, configs: { "partition.max.bytes": "1073741824" } });
  await publish("orders", "eu-0", "us-0", "eu-1");
  await open("queues");
  await click("Create queue");
  await field("Name").fill("eu");
  await field("Filter").fill(filter);
  await page.getByLabel("Start from the beginning").check();
  await click("Create");
  await see("need a source");
  await field("Source topic").fill("orders");
  await click("Create");
  await see("Created eu");
  await see("this queue's backlog can fill it");
  await click("Open queue");

  await see("Skipped records: 1");
  await stat("Depth, records", "2");
  assert.equal(await page.locator("pre").textContent(), filter);
  assert.equal(await page.getByText("Bound to topic").getByRole("link").getAttribute("href"), "#/topics/orders");
  for (const partition of [/^eu000none/, /^orders002/, /^orders100none/]) await row(partition).waitFor();
  await shoot("bound-queue");
  await click("Edit queue");
  await field("Filter").fill("$value LIKE 'eu-%'");
  await click("Save");
  await page.locator("pre").getByText("$value LIKE 'eu-%'", { exact: true }).waitFor();
});

test("a bound queue's rates do not count a skipped record as finished", async () => {
  const rates = await page.evaluate(async () => {
    const { RateMeter } = await import("/console/queue-rates.js");
    const meter = new RateMeter();
    const sample = (end_offset, skipped, depth) => meter.sample({ depth, share_partitions: [{ end_offset, skipped, redelivered: 0, dead_lettered: 0 }] });
    sample(0, 0, 0);
    while (!sample(100, 90, 5)) await new Promise(globalThis.requestAnimationFrame);
    return meter.rates;
  });
  assert.equal(Math.round((100 * rates[1]) / rates[0]), 5);
  await see("Published includes the records that the filter skips");
});

test("a paused queue delivers nothing, and shows on its page, in the list and in the overview", async () => {
  await click("Pause");
  await page.locator(".badge", { hasText: "paused" }).waitFor();
  assert.deepEqual((await cluster.api("groups/eu/receive", { topics: ["orders"] })).records, []);
  await shoot("paused-queue");
  await open("");
  await see("1 queue or share group paused");
  await open("queues");
  await row(/^euqueue, bound to orderspaused2.* before the filter/).waitFor();
  await shoot("queues-bound");
  await page.getByRole("link", { name: "eu", exact: true }).click();
  await click("Resume");
  await page.getByRole("button", { name: "Pause" }).waitFor();
  assert.deepEqual(await fail("eu", "orders", 1), ["eu-0"]);
});

test("a bound queue retries a dead letter in its own topic, and a retried purge spares the source's newer jobs", async () => {
  await row("eu-0").getByRole("button", { name: "Retry" }).click();
  await click("Retry");
  await row(/^eu001/).waitFor();
  await click("Purge jobs");
  await see("Other readers of orders keep their records");
  await page.route("**/purge", (route) => (route.request().postDataJSON().dry_run ? route.continue() : route.abort()));
  await confirm("Purge", "eu");
  await see("The request may have been applied");
  await page.unroute("**/purge");
  await publish("orders", "eu-2");
  await click("Purge");
  await see("Purged 2 jobs.");
  await stat("Depth, records", "1");
});
