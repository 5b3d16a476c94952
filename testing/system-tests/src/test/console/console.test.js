// The overview, topics and consumer groups. The tests share one cluster and run in order.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { click, dialogClosed, field, MARKUP, newPage, page, row, rows, see, seeRows, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

// A cursor of 4,000 partitions exceeds the usual 4 KiB of a request line. WIDE_PARTITIONS=10000 is the largest topic.
const WIDE_PARTITIONS = Number(process.env.WIDE_PARTITIONS ?? 4000);
const cluster = new Cluster(10092);
const open = (path, node = 1) => page.goto(`http://${cluster.http(node)}/#/${path}`);

before(async () => {
  assert.match(await cluster.start(), new RegExp(`console +http://${cluster.http(1)}/`));
  await newPage();
});

after(() => cluster.close());

test("an empty cluster says what to do on every page", async () => {
  await open("");
  await see("Healthy");
  await see("active controller");
  await see("node-3/data");
  await shoot("empty-overview");
  await open("topics");
  await see("There are no topics yet");
  await open("groups");
  await see("There are no consumer groups yet");
  await open("topics/missing");
  await see("There is no topic missing, and the trash has none of its records.");
  await open("groups/missing");
  await see("GROUP_ID_NOT_FOUND");
  await open("topics/%zz");
  await see("Page not found");
});

test("a topic is created with its configs, after an error that keeps the form", async () => {
  await open("topics");
  await click("Create topic");
  await field("Name").fill("orders");
  await field("Partitions").fill("6");
  await field("Replication factor").fill("4");
  await field("Configs, one KEY=VALUE per line").fill("retention.ms=86400000");
  await click("Create");
  await see("INVALID_REPLICATION_FACTOR");
  await shoot("create-topic");
  await field("Replication factor").fill("3");
  await click("Create");
  await see("Health by partition");
  await seeRows(6);
  assert.equal(await page.locator("tbody .replica.leader").count(), 6);
  await page.getByRole("link", { name: "Configs" }).click();
  await rows().filter({ hasText: /^retention.ms86400000set for this topic/ }).waitFor();
  await shoot("configs");
});

test("a config is changed after an error that keeps the form, and returns to its default", async () => {
  const edit = () => row(/^retention.ms/).getByRole("button", { name: "Edit" }).click();
  await edit();
  await field("retention.ms").fill(MARKUP);
  await click("Save");
  await see("INVALID_CONFIG");
  await shoot("edit-config");
  await field("retention.ms").fill("3600000");
  await click("Save");
  await row(/^retention.ms3600000set for this topic/).waitFor();
  await edit();
  await page.getByLabel("Use the cluster's default").check();
  await click("Save");
  await row(/^retention.ms604800000/).waitFor();
});

test("a config change that deletes records says how many, and who has not read them", async () => {
  const edit = (key) => row(new RegExp(`^${key}`)).getByRole("button", { name: "Edit" }).click();
  await cluster.api("topics", { name: "archive", partitions: 1, configs: { "retention.ms": "-1" } });
  const old = Array.from({ length: 5 }, () => ({ value: "old", timestamp_ms: Date.now() - 30 * 86_400_000 }));
  await cluster.api("topics/archive/records", { records: [...old, { value: "new" }] });
  await cluster.api("groups/archivers/offsets", { topic: "archive", offsets: { 0: 2 } });
  await open("topics/archive/configs");
  for (const [key, value, text] of [["retention.bytes", "0", "About 6 records exceed"], ["cleanup.policy", "compact", "Of 6 records, compaction"]]) {
    await edit(key);
    await field(key).fill(value);
    await click("Save");
    await see(text);
    await click("Close");
  }
  await edit("retention.ms");
  await page.getByLabel("Use the cluster's default").check();
  await click("Save");
  await see("Up to 5 records are older than retention.ms=604800000");
  await see("Group archivers has not read 3 of them");
  await click("Save");
  await shoot("cost-of-change");
  assert.equal((await cluster.api("topics/archive/configs")).configs.find(({ key }) => key === "retention.ms").value, "-1");
  await page.getByLabel("Delete these records").check();
  await click("Save");
  await row(/^retention.ms604800000/).waitFor();
  for (const path of ["groups/archivers", "topics/archive"]) {
    assert.ok((await fetch(`http://${cluster.http(1)}/v1/${path}`, { method: "DELETE" })).ok);
  }
});

test("a topic shows its records, size and offsets, and gains partitions", async () => {
  const records = Array.from({ length: 150 }, (_, i) => ({ partition: 0, key: `order-${i}`, value: "x".repeat(100) }));
  await cluster.api("topics/orders/records", { records });
  await cluster.api("topics", { name: "payments", partitions: 1 });
  await open("topics");
  await row(/^ordershealthy150\d+ kB63$/).waitFor();
  await shoot("topics");
  await open("topics/orders");
  await row(/healthy0150150\d+ kB/).waitFor();
  await shoot("topic");
  await open("topics/payments");
  await seeRows(1);
  await click("Add partitions");
  await field("Partitions in all; now 1").fill("3");
  await click("Add");
  await seeRows(3);
});

test("offsets are reset only after their preview, in a group with markup in its name", async () => {
  const path = `groups/${encodeURIComponent(MARKUP)}`;
  const committed = async () => (await cluster.api(path)).offsets.find(({ partition }) => partition === 0).offset;
  await eventually(() => cluster.api(`${path}/offsets`, { topic: "orders", offsets: { 0: 40 } }));
  await open("groups");
  await rows().filter({ hasText: "110" }).getByRole("link", { name: MARKUP }).click();
  await see("The group has no members");
  assert.equal(await page.locator("h1").textContent(), MARKUP);
  await click("Reset offsets");
  await click("Preview");
  await see("rereads 40");
  await field("Reset to").selectOption("Latest offset");
  await click("Preview");
  await see("skips 110");
  await shoot("reset");
  assert.equal(await committed(), 40);
  await click("Apply");
  await dialogClosed();
  assert.equal(await committed(), 150);

  await row("150").waitFor();
  await click("Reset offsets");
  await field("Reset to").selectOption("An offset");
  await page.getByLabel("Offset;").fill("25");
  await click("Preview");
  await row(/^0\d+25/).waitFor();
  await click("Apply");
  await dialogClosed();
  assert.deepEqual((await cluster.api(path)).offsets.map(({ offset }) => offset), [25, 0, 0, 0, 0, 0]);
});

test("a topic lists its consumers, and a group is deleted only after its name is typed", async () => {
  await open("topics/payments/consumers");
  await see("No group reads this topic");
  await open("topics/orders/consumers");
  await row("consumer group0125").getByRole("link", { name: MARKUP }).click();
  await click("Delete group");
  await click("Delete");
  await see("nothing was deleted");
  await field("Type the group's name to confirm").fill(MARKUP);
  await click("Delete");
  await see("There are no consumer groups yet");
});

test("under load the charts move, and a group shows its members and lag", async () => {
  const load = [
    cluster.client("producer-perf-test", "--topic=orders", "--num-records=9999999", "--record-size=500", "--throughput=2000"),
    cluster.client("console-consumer", "--topic=orders", "--group=billing", "--consumer-property=client.id=billing-1"),
  ];
  await open("groups/billing");
  await rows().filter({ hasText: "billing-1" }).filter({ hasText: "0, 1, 2, 3, 4, 5" }).waitFor();
  const samples = async (least) =>
    assert.ok((await page.locator("polyline").first().getAttribute("points")).split(" ").length >= least);
  await eventually(() => samples(5));
  await shoot("group");
  await click("Reset offsets");
  await see("Stop its consumers first");
  await click("Close");
  await click("Delete group");
  await field("Type the group's name to confirm").fill("billing");
  await click("Delete");
  await see("NON_EMPTY_GROUP");
  await open("topics/orders/consumers");
  await row("billingconsumer group1").waitFor();
  await shoot("consumers");
  await open("");
  await see(/Produced [\d.]+ [kM]B\/s/);
  await see(/Consumed [\d.]+ [kM]B\/s/);
  await eventually(() => samples(Number(process.env.CHART_SAMPLES ?? 2)));
  await shoot("overview");
  load.forEach((client) => client.kill());
});

test("the overview shows the progress of a reassignment until it ends", async () => {
  await cluster.flotilla("topics", "--create", "--topic=moved", "--replica-assignment=1", "--config=min.insync.replicas=1");
  await cluster.flotilla("producer-perf-test", "--topic=moved", "--num-records=20000", "--record-size=1000", "--throughput=-1");
  writeFileSync(`${cluster.dir}/plan.json`, JSON.stringify({ version: 1, partitions: [{ topic: "moved", partition: 0, replicas: [2] }] }));
  const reassign = (...args) => cluster.flotilla("reassign-partitions", `--reassignment-json-file=${cluster.dir}/plan.json`, ...args);
  await reassign("--execute", "--throttle=300000");
  await row(/^moved012[\d.]+ [kM]B of 2\d MB/).waitFor();
  await shoot("reassignment");
  await reassign("--cancel");
  await page.getByText("Reassignments").waitFor({ state: "hidden" });
});

test("a killed node shows on every page, and a partition says why it is unhealthy", async () => {
  await cluster.flotilla("topics", "--create", "--topic=single", "--replica-assignment=1,2,3");
  await open("", 3);
  await see("Degraded: 1 topic with too few replicas");
  await see("single has 1 of 3 replicas");
  await cluster.flotilla("configs", "--alter", "--entity-type=topics", "--entity-name=single", "--add-config=min.insync.replicas=1");
  await see("Healthy");
  await cluster.kill("--node", "3");
  await see(`${cluster.http(3)} is not responding`);
  await page.getByText("Healthy").waitFor({ state: "hidden" });
  await open("");
  await see("Partly unavailable: 1 partition offline, 1 broker down");
  await eventually(async () => assert.equal(await page.locator(".badge", { hasText: "down" }).count(), 3));
  assert.doesNotMatch(await page.locator("main").innerText(), /[Ee]xception|UNAVAILABLE|io\.|java\./);
  await shoot("killed-overview");
  await open("topics");
  await rows().first().filter({ hasText: "single1 offline" }).waitFor();
  await shoot("killed-topics");
  await open("topics/orders");
  await eventually(async () => assert.equal(await page.locator("tbody .replica.lagging").count(), 6));
  await shoot("killed-topic");
  await click("Why?");
  await page.locator("dialog p").filter({ hasText: /broker 3/i }).first().waitFor();
  await shoot("killed-why");
  await open("topics/orders/records");
  await seeRows(100);
  await open("groups");
  await see("billing");
  await cluster.start();
  await open("");
  await see("Healthy");
});

test("a topic is deleted only after its name is typed", async () => {
  await open("topics/single");
  await click("Delete topic");
  await see("The trash will keep the records of single for 24 h.");
  await click("Delete");
  await see("nothing was deleted");
  await field("Type the topic's name to confirm").fill("single");
  await click("Delete");
  await page.getByRole("link", { name: "orders" }).waitFor();
  await assert.rejects(cluster.api("topics/single"), /UNKNOWN_TOPIC/);
});

test("a topic with two replicas is created with a warning", async () => {
  await open("topics");
  await click("Create topic");
  await field("Name").fill("pair");
  await field("Replication factor").fill("2");
  await click("Create");
  await see(/one broker that is down stops.*replication factor to 3.*min.insync.replicas=1/);
  await click("Open topic");
  await see("Health by partition");
  await cluster.flotilla("topics", "--delete", "--topic=pair");
});

test("thousands of partitions are paged", async () => {
  const count = WIDE_PARTITIONS.toLocaleString("en-US");
  await cluster.flotilla("topics", "--create", "--topic=wide", `--partitions=${WIDE_PARTITIONS}`, "--replication-factor=1");
  await open("topics/wide");
  await see(`1–50 of ${count}`);
  assert.equal(await page.locator(".map span").count(), WIDE_PARTITIONS);
  await click("Next");
  await see(`51–100 of ${count}`);
  await page.evaluate("scrollTo(0, 0)");
  await shoot("wide-topic");
  await open("topics");
  await row(new RegExp(`^widehealthy.*${count}1$`)).waitFor();
  const { offsets } = await eventually(() => cluster.api("topics/wide/offsets"));
  await cluster.api("topics/wide/records", { records: [{ partition: WIDE_PARTITIONS - 1, value: "in the last partition" }] });
  await eventually(() => cluster.api("groups/wide/offsets", { topic: "wide", offsets }));
  await open("groups/wide");
  await see(`1–50 of ${count}`);
  await open("topics/wide/records");
  await eventually(async () => {
    await click("Read");
    await page.getByText("in the last partition").waitFor({ timeout: 10_000 });
  });
  await open("");
  await see(new RegExp(`^${count.slice(0, -2)}\\d\\d$`));
});
