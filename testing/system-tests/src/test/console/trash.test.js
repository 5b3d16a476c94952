// The trash, and the cost of a config change. The tests share one node and run in order.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import { click, dialogClosed, field, newPage, page, row, see, shoot } from "./browser.js";
import { Cluster, eventually, ROOT } from "./cluster.js";

const HOUR_MS = 3_600_000;
const cluster = new Cluster(11392);
const open = (path) => page.goto(`http://${cluster.http(1)}/#/${path}`);
const dialogText = () => page.locator("dialog[open]").innerText();
const trashed = (text) => page.locator(".trash tbody tr").filter({ hasText: text });
const publish = (topic, values) => cluster.api(`topics/${topic}/records`, { records: values.map((value) => ({ value })) });
const numbered = (prefix, length) => Array.from({ length }, (_, i) => `${prefix}-${i}`);
const configOf = async (topic, key) => (await cluster.api(`topics/${topic}/configs`)).configs.find((config) => config.key === key).value;
const valuesOf = async (topic) => (await cluster.api(`topics/${topic}/records?position=earliest`)).records.map(({ value }) => value).sort();

async function create(name, values, configs = {}) {
  await cluster.api("topics", { name, partitions: 2, configs });
  await publish(name, values);
}

async function confirmDeletion(kind, name) {
  await field(`Type the ${kind}'s name to confirm`).fill(name);
  await click("Delete");
  await see(`Deleted ${kind} ${name}.`);
}

/** Pastes a row's command into a shell. */
async function paste(entry) {
  const env = { ...process.env, PATH: `${join(ROOT, "scripts")}:${process.env.PATH}`, FLOTILLA_OPTS: "-XX:TieredStopAtLevel=1" };
  await promisify(execFile)("bash", ["-O", "failglob", "-c", await entry.locator("code").innerText()], { env });
}

async function save(topic, key, value) {
  await open("mirrors");
  await open(`topics/${topic}/configs`);
  await row(new RegExp(`^${key}`)).getByRole("button", { name: "Edit" }).click();
  await field(key).fill(value);
  await click("Save");
}

before(async () => {
  await cluster.start("--nodes", "1");
  await newPage({ timezoneId: "UTC" });
});

after(() => cluster.close());

test("a deleted topic is listed with its deadline, its page leads to the trash, and the command restores it", async () => {
  assert.deepEqual(await cluster.api("trash"), { removals: [], gaps: [] }); // not even the topic of the first write
  await create("orders", numbered("order", 7));
  await open("topics/orders");
  await click("Delete topic");
  await see("The trash will keep the records of orders for 24 h.");
  await shoot("delete-topic");
  const earliest = Date.now() - 1000;
  await confirmDeletion("topic", "orders");
  const [, cause, offsets, deadline] = await trashed("orders").waitFor().then(() => trashed("orders").locator("td").allInnerTexts());
  const deletedMs = Date.parse(`${deadline.replace(" ", "T")}Z`) - 24 * HOUR_MS;
  assert.deepEqual([cause, offsets], ["topic deletion", "7"]);
  assert.ok(earliest <= deletedMs && deletedMs <= Date.now(), deadline);

  await page.goBack();
  await see("Topic orders was deleted.");
  assert.doesNotMatch(await page.locator("main").innerText(), /create it|UNKNOWN_TOPIC|Publish record/i);
  await shoot("deleted-topic");
  await paste(trashed("orders"));
  assert.deepEqual(await valuesOf("orders"), numbered("order", 7));
  await page.getByRole("button", { name: "Publish record" }).waitFor();
});

test("a deletion is refused if the trash's promise or the topic has changed since the dialog opened", async () => {
  await create("drafts", numbered("old", 2));
  await open("topics/drafts");
  await click("Delete topic");
  await see("The trash will keep the records of drafts");
  await cluster.api("topics/drafts/configs", { changes: [{ key: "trash.retention.ms", value: "0" }] });
  await field("Type the topic's name to confirm").fill("drafts");
  await click("Delete");
  await see("The effects of this deletion have changed");
  await see("The trash is off for drafts");
  assert.deepEqual(await valuesOf("drafts"), numbered("old", 2));

  await cluster.api("topics/drafts", undefined, "DELETE");
  await create("drafts", numbered("new", 3), { "trash.retention.ms": "0" });
  await click("Delete");
  await see("was deleted and created again");
  assert.deepEqual(await valuesOf("drafts"), numbered("new", 3));
  await click("Close");
});

test("the dialog that deletes a topic names the queues that need it", async () => {
  await create("events", numbered("event", 2));
  await cluster.api("queues", { name: "audit", source: "events" });
  for (const [topic, warning] of [["events", "Queue audit takes its jobs from events"], ["audit.dlq", "audit.dlq holds the dead letters of queue audit"]]) {
    await open(`topics/${topic}`);
    await click("Delete topic");
    await see(warning);
    await click("Close");
  }
});

test("a name in the trash is reused only after a warning, and each topic of that name has its own command", async () => {
  const name = "-hot.v1"; // the command must not take it for an option
  await create(name, numbered("first", 3));
  await cluster.api(`topics/${name}`, undefined, "DELETE");
  await open("topics");
  await click("Create topic");
  await field("Name").fill(name);
  await click("Create");
  await see(`The trash has the records of a deleted ${name}.`);
  await click("Create");
  await shoot("create-trashed-name");
  await assert.rejects(cluster.api(`topics/${name}`), /UNKNOWN_TOPIC/);
  await page.getByLabel("Create it without those records").check();
  await click("Create");
  await see(`Created topic ${name}.`);
  await publish(name, numbered("second", 5));
  await cluster.api(`topics/${name}`, undefined, "DELETE");
  await create(name, ["third"]);
  await create(`${name}-restored`, ["unrelated"]);

  await open("topics");
  await eventually(async () => assert.equal(await trashed(name).count(), 2));
  await shoot("trash");
  await paste(trashed(name).filter({ has: page.getByRole("cell", { name: "3", exact: true }) }));
  assert.deepEqual(await valuesOf(`${name}-restored-2`), numbered("first", 3));
  assert.deepEqual(await valuesOf(name), ["third"]);
});

test("the dialog says how long this topic will be kept, or that it will not", async () => {
  await create("brief", ["a"], { "trash.retention.ms": String(3 * HOUR_MS) });
  await open("topics/brief");
  await click("Delete topic");
  await see("The trash will keep the records of brief for 3 h.");
  await create("secrets", ["a"], { "trash.retention.ms": "0" });
  await open("topics/secrets");
  await click("Delete topic");
  await see("The trash is off for secrets, so its records cannot be restored from there.");
  await confirmDeletion("topic", "secrets");
  await page.goBack();
  await see("There is no topic secrets, and the trash has none of its records.");
});

test("a deleted queue leads to the trash too", async () => {
  await cluster.api("queues", { name: "emails", partitions: 1, configs: { "trash.retention.ms": String(5 * HOUR_MS) } });
  await publish("emails", numbered("email", 4));
  await open("queues/emails");
  await click("Delete queue");
  await see("The trash will keep the records of emails for 5 h.");
  await see("The trash will keep the records of emails.dlq for 24 h.");
  await shoot("delete-queue");
  await confirmDeletion("queue", "emails");
  await trashed("emails").waitFor();
  assert.equal(await trashed("orders").count(), 0);
  await click("Create queue");
  await field("Name").fill("emails");
  await click("Create");
  await see("The trash has the records of a deleted emails.");
  await click("Close");

  await page.goBack();
  await see("Queue emails was deleted.");
  await shoot("deleted-queue");
  await paste(trashed("emails"));
  await open("queues");
  await click("Create queue");
  await field("Name").fill("emails");
  await page.getByLabel("Adopt an existing topic").check();
  await click("Create");
  await eventually(async () => assert.equal((await cluster.api("queues/emails")).depth, 4));
});

test("the cost of a change includes the records that are about to expire", async () => {
  await cluster.api("topics", { name: "fresh", partitions: 1 });
  await publish("fresh", numbered("event", 12));
  await cluster.api("groups/billing/offsets", { topic: "fresh", offsets: { 0: 5 } });
  await save("fresh", "retention.ms", "60000");
  await see("up to 12 records will expire within an hour under retention.ms=60000");
  await see("group billing has not read 7 of them");
  await shoot("cost-about-to-expire");
  assert.equal(await configOf("fresh", "retention.ms"), "604800000");

  await page.getByLabel("Delete these records").check();
  await field("retention.ms").fill(String(2 * HOUR_MS));
  assert.doesNotMatch(await dialogText(), /expire/);
  await click("Save");
  await see("Saved retention.ms of fresh.");
  assert.equal(await configOf("fresh", "retention.ms"), String(2 * HOUR_MS));
});

test("a bad value is refused before any cost is shown", async () => {
  await cluster.api("topics", { name: "aged", partitions: 1 });
  await cluster.api("topics/aged/records", { records: [{ value: "a", timestamp_ms: Date.now() - HOUR_MS }] });
  for (const [key, value] of [["retention.ms", "30d"], ["retention.bytes", "1GB"], ["cleanup.policy", "compacted"], ["delete.retention.ms", "-1"]]) {
    await save("aged", key, value);
    await page.locator("dialog[open]").getByText("INVALID_CONFIG").waitFor();
    assert.doesNotMatch(await dialogText(), /Delete these records/);
  }
});

test("a queue's cost counts with the queue's defaults, after refusing a bad value", async () => {
  await cluster.api("queues", { name: "reports", partitions: 1, configs: { "retention.ms": String(48 * HOUR_MS) } });
  await cluster.api("topics/reports/records", { records: numbered("report", 3).map((value) => ({ value, timestamp_ms: Date.now() - 5 * HOUR_MS })) });
  for (const offset of [0, 1]) await cluster.api("queues/reports/cancel", { partition: 0, offset });
  await open("queues/reports");
  await click("Edit queue");
  const configs = field("Configs, one KEY=VALUE per line");
  const withDefault = (await configs.inputValue()).replace(/^retention.ms=.*\n/m, "");
  await configs.fill(`${withDefault}retention.ms=1\nshare.delivery.count.limit=many`);
  await click("Save");
  await see("INVALID_CONFIG");
  assert.doesNotMatch(await dialogText(), /Delete these records/);
  await configs.fill(withDefault);
  await click("Save");
  await see("up to 2 finished jobs are older than retention.ms=3600000");
  await page.getByLabel("Delete these records").check();
  await click("Save");
  await dialogClosed();
  assert.equal(await configOf("reports", "retention.ms"), "3600000");
});

test("turning a topic's trash off counts the records that leave it", async () => {
  await cluster.api("topics", { name: "trimmed", partitions: 1 });
  await publish("trimmed", numbered("line", 10));
  const file = join(cluster.dir, "delete.json");
  writeFileSync(file, JSON.stringify({ version: 1, partitions: [{ topic: "trimmed", partition: 0, offset: 6 }] }));
  await cluster.flotilla("delete-records", `--offset-json-file=${file}`);
  await save("trimmed", "trash.retention.ms", "0");
  await see("up to 6 records in the trash (delete-records)");
});

test("adopting a topic with a lower retention names the groups that lose records", async () => {
  await cluster.api("topics", { name: "shared", partitions: 1 });
  await cluster.api("topics/shared/records", { records: numbered("event", 40).map((value) => ({ value, timestamp_ms: Date.now() - 5 * HOUR_MS })) });
  await cluster.api("groups/behind/offsets", { topic: "shared", offsets: { 0: 5 } });
  for (const name of ["absent", "shared"]) {
    await open("queues");
    await click("Create queue");
    await field("Name").fill(name);
    await field("Configs, one KEY=VALUE per line").fill("retention.ms=60000");
    await page.getByLabel("Adopt an existing topic").check();
    await click("Create");
    if (name === "absent") await see("Created queue absent.");
  }
  await see("group behind has not read 35 jobs that will be deleted as soon as they are finished");
  assert.equal(await configOf("shared", "retention.ms"), "604800000");
  await page.getByLabel("Delete these records").check();
  await click("Create");
  await click("Open queue");
  assert.equal(await configOf("shared", "retention.ms"), "60000");
});

test("records that were deleted unread are neither lag nor skipped by a reset", async () => {
  await cluster.api("topics", { name: "outrun", partitions: 2 });
  await cluster.api("topics/outrun/records", { records: [0, 1].flatMap((partition) => numbered("line", 40).map((value) => ({ value, partition }))) });
  await cluster.api("groups/slow/offsets", { topic: "outrun", offsets: { 0: 5, 1: 5 } });
  const file = join(cluster.dir, "delete.json");
  writeFileSync(file, JSON.stringify({ version: 1, partitions: [40, 12].map((offset, partition) => ({ topic: "outrun", partition, offset })) }));
  await cluster.flotilla("delete-records", `--offset-json-file=${file}`);
  const column = (label) => page.locator(`td[data-label="${label}"]`).allInnerTexts();
  await open("groups/slow");
  await row("outrun").waitFor();
  assert.deepEqual(await column("Lag, records"), ["0", "28"]);
  assert.deepEqual((await column("Oldest unread")).map(Boolean), [false, true]);
  await see(/^Lag, records28$/);
  await see("42 records were deleted before the group read them.");
  await shoot("group-deleted-unread");
  await click("Reset offsets");
  await click("Preview");
  await see("skips none; 35 deleted unread");
  await field("Reset to").selectOption("Latest offset");
  await click("Preview");
  await see("skips 28; 7 deleted unread");
});
