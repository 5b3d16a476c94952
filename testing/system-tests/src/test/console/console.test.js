// Drives the web console in Chromium. The tests share one cluster and run in order. Screenshots go to target/console.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { chromium } from "playwright-core";
import { Cluster, eventually, ROOT, TIMEOUT_MS } from "./cluster.js";

const MARKUP = `<img src=x onerror="alert(1)"></td><b id=injected>'&amp;/#?`;
const cluster = new Cluster(23092);
const problems = [];
let browser;
let page;

async function newPage(options = {}) {
  const opened = await browser.newPage({ viewport: { width: 1280, height: 800 }, ...options });
  opened.setDefaultTimeout(TIMEOUT_MS / 2);
  opened.on("pageerror", (error) => problems.push(error.stack));
  opened.on("dialog", (dialog) => problems.push(`a script ran: ${dialog.message()}`));
  opened.on("request", (request) => request.url().includes("//127.0.0.1:") || problems.push(request.url()));
  return opened;
}

const open = (path, node = 1) => page.goto(`http://${cluster.http(node)}/#/${path}`);
const see = (text) => page.getByText(text).first().waitFor();
const click = (name) => page.getByRole("button", { name, exact: true }).first().click();
const field = (label) => page.getByLabel(label, { exact: true }).last();
const rows = () => page.locator("tbody tr");
const shoot = (name) => page.screenshot({ path: join(ROOT, `target/console/${name}.png`) });
const seeRows = (count) => eventually(async () => assert.equal(await rows().count(), count));

before(async () => {
  assert.match(await cluster.start(), new RegExp(`console +http://${cluster.http(1)}/`));
  const executablePath = execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim();
  browser = await chromium.launch({ executablePath, args: ["--disable-quic"] });
  page = await newPage();
});

afterEach(async () => {
  assert.equal(await page.locator("#injected, main img").count(), 0);
  assert.deepEqual(problems.splice(0), []);
});

after(async () => {
  await browser?.close();
  await cluster.close();
});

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
  await see("UNKNOWN_TOPIC_OR_PARTITION");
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

test("records are browsed by offset and time, filtered, and shown as text, JSON or hex", async () => {
  const startMs = Math.floor(Date.now() / 1000) * 1000 - 300_000;
  const records = Array.from({ length: 150 }, (_, i) => ({
    partition: 0,
    timestamp_ms: startMs + i * 1000,
    key: `order-${i}`,
    value: `{"id":9007199254740993,"item":"sku-${i}","tags":[]}`,
  }));
  await cluster.api("topics/orders/records", { records });
  await open("topics/orders/records");
  await seeRows(100);
  await click("Read more");
  await see("50 records; reached the end");

  await field("Partition").fill("0");
  await field("From").selectOption("Offset");
  await field("Offset").fill("147");
  await click("Read");
  await seeRows(3);
  await field("View as").selectOption("JSON");
  assert.equal(
    await rows().first().locator("pre").last().textContent(),
    '{\n  "id": 9007199254740993,\n  "item": "sku-147",\n  "tags": []\n}',
  );
  await shoot("records");
  await field("View as").selectOption("Hex");
  await see("6f 72 64 65 72 2d 31 34 37");

  await field("View as").selectOption("Text");
  await field("From").selectOption("Time");
  const local = new Date(startMs + 140_000).toLocaleString("sv").replace(" ", "T");
  await field("Local time").fill(local.replace(/:00$/, ""));
  await click("Read");
  await seeRows(10);
  await field("From").selectOption("Beginning");
  await field("Filter").fill("SKU-149");
  await click("Read");
  await see("1 of 150 records match");

  await field("Isolation").selectOption("Uncommitted");
  const uncommitted = page.waitForResponse(/isolation_level=read_uncommitted/);
  await click("Read");
  assert.equal((await uncommitted).status(), 200);
  await field("Isolation").selectOption("Committed");
});

test("a published record appears in the tail, with its markup as text", async () => {
  await field("Filter").fill("");
  await field("Partition").fill("");
  await click("Tail");
  await see("Tailing");
  await click("Publish record");
  await field("Key").fill(MARKUP);
  await field("Value").fill(MARKUP);
  await field("Headers, one KEY=VALUE per line").fill(`h=${MARKUP}`);
  await field("Partition").fill("1");
  await click("Publish");
  await see("Published to partition 1 at offset 0");
  await click("Close");
  await seeRows(1);
  assert.deepEqual(await rows().locator("pre").allTextContents(), [MARKUP, MARKUP, `headers: h=${MARKUP}`]);
  await shoot("tail");
  await click("Stop");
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
  await page.locator("dialog").waitFor({ state: "detached" });
  assert.equal(await committed(), 150);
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
  await open("");
  await see(/Produced [\d.]+ [kM]B\/s/);
  await see(/Consumed [\d.]+ [kM]B\/s/);
  await eventually(() => samples(Number(process.env.CHART_SAMPLES ?? 2)));
  await shoot("overview");
  load.forEach((client) => client.kill());
});

test("a killed node shows on every page, and a partition says why it is unhealthy", async () => {
  await cluster.script("flotilla", "topics", cluster.bootstrap, "--create", "--topic=single", "--replica-assignment=1,2,3");
  await open("", 3);
  await see("Healthy");
  await cluster.kill("--node", "3");
  await see(`${cluster.http(3)} is not responding`);
  await page.getByText("Healthy").waitFor({ state: "hidden" });
  await open("");
  await see("Partly unavailable: 1 partition offline, 1 broker down");
  await see("unreachable");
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
  await click("Delete");
  await see("nothing was deleted");
  await field("Type the topic's name to confirm").fill("single");
  await click("Delete");
  await page.getByRole("link", { name: "orders" }).waitFor();
  await assert.rejects(cluster.api("topics/single"), /UNKNOWN_TOPIC/);
});

test("10,000 partitions are paged", async () => {
  await cluster.script("flotilla", "topics", cluster.bootstrap, "--create", "--topic=wide", "--partitions=10000", "--replication-factor=1");
  await open("topics/wide");
  await see("1–50 of 10,000");
  assert.equal(await page.locator(".map span").count(), 10_000);
  await click("Next");
  await see("51–100 of 10,000");
  await page.evaluate("scrollTo(0, 0)");
  await shoot("wide-topic");
  await open("topics");
  await rows().filter({ hasText: "widehealthy10,000" }).waitFor();
  const { offsets } = await eventually(() => cluster.api("topics/wide/offsets"));
  await cluster.api("topics/wide/records", { records: [{ partition: 9999, value: "in the last partition" }] });
  await eventually(() => cluster.api("groups/wide/offsets", { topic: "wide", offsets }));
  await open("groups/wide");
  await see("1–50 of 10,000");
  await open("topics/wide/records");
  await eventually(async () => {
    await click("Read");
    await page.getByText("in the last partition").waitFor({ timeout: 10_000 });
  });
  await open("");
  await see(/^10,0\d\d$/);
});

test("a secure cluster needs a login, and shows only what the ACLs allow", async () => {
  await cluster.kill();
  const secure = new Cluster(23192);
  try {
    await secure.start("--nodes", "1", "--secure");
    const admin = (...args) => secure.script("flotilla", ...args, secure.bootstrap, `--command-config=${secure.dir}/secrets/client.properties`);
    writeFileSync(`${secure.dir}/password`, "correct horse");
    await admin("users", "--create", "--user=alice", `--password-file=${secure.dir}/password`);
    await admin("acls", "--add", "--allow-principal=User:alice", "--operation=Describe", "--topic=visible");
    await admin("topics", "--create", "--topic=visible");
    await admin("topics", "--create", "--topic=hidden");
    const url = `https://${secure.http(1)}/`;
    const anonymous = await browser.newContext({ ignoreHTTPSErrors: true });
    assert.equal((await anonymous.request.get(url)).status(), 401);

    page = await newPage({ ignoreHTTPSErrors: true, httpCredentials: { username: "alice", password: "correct horse" }, colorScheme: "dark" });
    await page.goto(url);
    await see("CLUSTER_AUTHORIZATION_FAILED");
    await see("Healthy");
    await shoot("secure-overview");
    await page.goto(`${url}#/topics`);
    await see("visible");
    assert.equal(await rows().count(), 1);
    await page.goto(`${url}#/topics/visible/records`);
    await see("TOPIC_AUTHORIZATION_FAILED");
  } finally {
    await secure.close();
  }
});
