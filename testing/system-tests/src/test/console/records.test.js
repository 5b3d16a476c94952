// The records page. The tests share one node and run in order.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { click, dialogClosed, field, MARKUP, newPage, page, row, rows, see, seeRows, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const SCHEMA = `
  syntax = "proto3";
  package shop;
  message Order {
    enum Status { NEW = 0; PAID = 1; }
    message Item { string sku = 1; sint32 change = 2; }
    string customer = 1;
    int64 id = 2;
    Status status = 3;
    repeated Item items = 4;
    repeated int32 shelves = 5;
    double total = 6;
    map<string, bool> flags = 7;
  }`;
const ORDER = `customer: ${JSON.stringify(MARKUP)}
id: -9007199254740993
status: PAID
items {
  sku: "chair"
  change: -2
}
shelves: [1, -2, 300]
total: 19.5
flags {
  key: "gift"
  value: true
}`;

const cluster = new Cluster(10392);
const startMs = Math.floor(Date.now() / 1000) * 1000 - 300_000;
const open = (topic) => page.goto(`http://${cluster.http(1)}/#/topics/${topic}/records`);
const column = (label) => page.locator(`td[data-label="${label}"]`).allTextContents();
const keys = (from, to) => Array.from({ length: Math.abs(to - from) + 1 }, (_, i) => `order-${from + i * Math.sign(to - from)}`);
const seeKeys = (expected) => eventually(async () => assert.deepEqual(await column("Key"), expected));
const binary = (value) => ({ value_base64: Buffer.from(value).toString("base64") });
const openRecord = (text) => row(text).getByRole("button", { name: "Open" }).click();

async function fill(topic, partitions, records) {
  await cluster.api("topics", { name: topic, partitions });
  await cluster.api(`topics/${topic}/records`, { records });
}

/** A field 1 that holds itself, this many levels deep. */
function nested(depth) {
  const headers = [];
  for (let length = 0; headers.length < depth; length += headers.at(-1).length) {
    const header = [0x0a];
    for (let rest = length; header.length === 1 || rest; rest >>>= 7) header.push((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));
    headers.push(header);
  }
  return headers.reverse().flat();
}

before(async () => {
  await cluster.start("--nodes", "1");
  await newPage();
  const orders = Array.from({ length: 250 }, (_, i) => ({
    partition: i < 200 ? i % 3 : 0,
    timestamp_ms: startMs + i * 1000,
    key: `order-${i}`,
    value: `{"id":9007199254740993,"item":"sku-${i}","tags":[]}`,
    headers: i === 7 ? [{ key: "trace", value: "4bf92f35" }] : [],
  }));
  await fill("orders", 4, orders);
});

after(() => cluster.close());

test("the newest records of all partitions come first, and older ones follow without gaps", async () => {
  await open("orders");
  await seeKeys(keys(249, 150));
  await shoot("records");
  await cluster.api("topics/orders/records", { records: [{ partition: 3, key: "order-250", value: "late" }] });
  await click("Older");
  await seeKeys(keys(149, 50));
  await click("Older");
  await seeKeys(keys(49, 0));
  await see("50 records, newest first; reached the oldest");
});

test("records are read from the beginning, an offset or a time", async () => {
  await field("From").selectOption("Beginning");
  await field("Partition").fill("0");
  await click("Read");
  await see("100 records.");
  await click("Newer");
  await see("17 records; reached the end");
  await field("From").selectOption("Offset");
  await field("Offset").fill("114");
  await click("Read");
  await seeKeys(keys(247, 249));
  await field("From").selectOption("Time");
  await field("Local time").fill(new Date(startMs + 240_000).toLocaleString("sv").replace(" ", "T").replace(/:00$/, ""));
  await field("Isolation").selectOption("Uncommitted");
  const uncommitted = page.waitForResponse(/isolation_level=read_uncommitted/);
  await click("Read");
  assert.equal((await uncommitted).status(), 200);
  await seeKeys(keys(240, 249));
});

test("a record opens with its JSON indented, and downloads whole", async () => {
  const value = JSON.stringify({ note: "x".repeat(500_000), last: true });
  await fill("large", 1, [{ key: "big", value, headers: [{ key: MARKUP, value: MARKUP }] }]);
  await openRecord("order-247");
  assert.equal(await page.locator("dialog pre").last().textContent(), '{\n  "id": 9007199254740993,\n  "item": "sku-247",\n  "tags": []\n}');
  await shoot("record");
  await open("large");
  await openRecord("big");
  await see("Only the start is shown");
  const downloaded = async (button) => {
    const [download] = await Promise.all([page.waitForEvent("download"), click(button)]);
    return readFileSync(await download.path(), "utf8");
  };
  assert.equal(await downloaded("Download value"), value);
  const record = JSON.parse(await downloaded("Download record"));
  assert.deepEqual([atob(record.key_base64), atob(record.value_base64), record.headers[0].key], ["big", value, MARKUP]);
});

test("the broker searches keys, values and headers in both directions", async () => {
  await open("orders");
  await field("Search").fill("SKU-24");
  await click("Read");
  await seeKeys([...keys(249, 240), "order-24"]);
  await see("11 found; searched 251 records; reached the oldest");
  await field("From").selectOption("Beginning");
  await field("Search").fill("4BF92");
  await click("Read");
  await seeKeys(["order-7"]);
});

test("a filter selects the records of a search and a tail, and its error shows the position", async () => {
  await fill("filtered", 1, [1, 2, 3].map((n) => ({ key: `k${n}`, value: `{"n":${n}}` })));
  await open("filtered");
  await field("Filter").fill("$value.n >= +2");
  await click("Read");
  await seeKeys(["k3", "k2"]);
  await see("2 found; searched 3 records; reached the oldest");
  await click("Tail");
  await see("Tailing the newest 100 records.");
  await cluster.api("topics/filtered/records", { records: [{ value: "{}" }, { key: "k4", value: '{"n":4}' }] });
  await seeKeys(["k4"]);
  await see("the filter has skipped 1.");
  await cluster.api("topics/filtered/records", { records: [{ value: '{"n":' }] });
  const unreadable = "The filter could not read 1 record, such as offset 5 of partition 0: $value.n cannot be read: the JSON is malformed.";
  await see(unreadable);
  await click("Read");
  await see(`reached the oldest. ${unreadable}`);
  await field("Filter").fill("a '<b>x</b>'");
  await click("Read");
  await see(/invalid filter at position 3: .*<b>x<\/b>/);
});

test("a long search shows its progress, stops and continues", async () => {
  await fill("clicks", 3, [{ value: "the needle" }]);
  await cluster.flotilla("producer-perf-test", "--topic=clicks", "--num-records=200000", "--record-size=20", "--throughput=-1");
  await open("clicks");
  await seeRows(100);
  let allowed = 1;
  await page.route(/\/newest\?/, (route) => allowed-- > 0 && route.continue());
  await field("Search").fill("the needle");
  await click("Read");
  await see("0 found; searched 1,000 of about 200,001 records");
  assert.equal(await page.getByRole("progressbar").getAttribute("value"), "1000");
  await shoot("search");
  await click("Stop");
  await page.unrouteAll();
  await click("Search older");
  await see("1 found; searched 200,001 records; reached the oldest");
  await row("the needle").waitFor();
});

test("keys and values are detected separately, and protobuf is shown by name with a descriptor set", async () => {
  writeFileSync(join(cluster.dir, "shop.proto"), SCHEMA);
  const protoc = (option, input) => execFileSync("protoc", [option, "shop.proto"], { cwd: cluster.dir, input });
  protoc("--descriptor_set_out=shop.binpb");
  const order = protoc("--encode=shop.Order", ORDER);
  await fill("mixed", 1, [
    { key: "binary", ...binary([0xff, 0xfe, 0x00]) },
    { key_base64: "CCo=", value: "plain text" },
    { key: "framed", ...binary([0, 0, 0, 0, 7, 0, ...order]) },
    { key: "order", ...binary(order) },
  ]);
  await open("mixed");
  await seeKeys(["order", "framed", "protobuf1: 42", "binary"]);
  const values = await column("Value");
  assert.ok(values[0].startsWith(`protobuf1: ${JSON.stringify(MARKUP)}, 2: -9007199254740993, 3: 1, 4 { 1: "chair", 2: 3 }`), values[0]);
  assert.deepEqual(values.slice(1), [`${values[0]}Not decoded with schema 7: value: Schema 7 not found`, "plain text", "hexff fe 00"]);
  await shoot("detected");

  await click("Protobuf schema");
  await field("Descriptor set").setInputFiles(join(cluster.dir, "shop.proto"));
  await click("Use");
  await see("Cannot use shop.proto");
  await field("Descriptor set").setInputFiles(join(cluster.dir, "shop.binpb"));
  await click("Use");
  await dialogClosed();
  await field("Value as").selectOption("shop.Order");
  await field("Key as").selectOption("Hex");
  await page.reload();
  await row("ff fe 00").getByText("not shown as protobuf").waitFor();
  await openRecord("6f 72 64 65 72");
  assert.equal(await page.locator("dialog pre").last().textContent(), ORDER);
  await shoot("protobuf");
});

test("malformed, deeply nested and oversized values are shown within the limits", async () => {
  await cluster.api("topics", { name: "odd", partitions: 1 });
  const values = {
    deep: binary(nested(100_000)),
    wide: binary(Buffer.alloc(600_000, Buffer.from([0x08, 0x01]))),
    length: binary([0x0a, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f]),
    varint: binary([0x08, ...Array(50).fill(0xff)]),
    json: { value: "[".repeat(200_000) + "]".repeat(200_000) },
  };
  for (const [key, value] of Object.entries(values)) {
    await cluster.api("topics/odd/records", { records: [{ key, ...value }] });
  }
  await open("odd");
  await field("Value as").selectOption("Protobuf");
  await seeKeys(["json", "varint", "length", "wide", "deep"]);
  await row("varint").getByText("is too long").waitFor();
  await row("length").getByText("it ends within the value").waitFor();
  await row("wide").getByText("too many fields").waitFor();
  await openRecord("deep");
  await see("nested too deeply");
  await click("Close");
  await field("Value as").selectOption("Detect");
  await row(/json.*JSON\[/).waitFor();
});

test("a small integer is not taken for protobuf, and JSON that is cut off says so", async () => {
  await cluster.api("topics", { name: "lookalikes", partitions: 1 });
  const indented = JSON.stringify(Array.from({ length: 2000 }, (_, id) => ({ id })), null, 8);
  await cluster.api("topics/lookalikes/records", { records: [{ key: "long", ...binary([0, 0, 0, 0, 0, 0, 8, 9]) }, { key: "indented", value: indented }] });
  await open("lookalikes");
  await row(/long.*hex00 00 00 00 00 00 08 09/).waitFor();
  await openRecord("indented");
  await see("Only the start is shown");
  await click("Close");
});

test("a read waits out a quota, and can be retried after an error", async () => {
  const refusals = [{ status: 429, reason: "THROTTLING_QUOTA_EXCEEDED" }, { status: 503, reason: "LEADER_NOT_AVAILABLE" }];
  await page.route(/lookalikes\/records\?/, (route) => {
    const refusal = refusals.shift();
    return refusal ? route.fulfill({ status: refusal.status, json: { error: { reason: refusal.reason, message: "refused" } } }) : route.continue();
  });
  await click("Read");
  await see("LEADER_NOT_AVAILABLE");
  await click("Retry");
  await seeKeys(["indented", "long"]);
  await page.unrouteAll();
});

test("a published record appears in the tail as text, also after a restart of the broker", async () => {
  await open("orders");
  await click("Tail");
  await see("Tailing");
  await click("Publish record");
  await field("Key").fill(MARKUP);
  await field("Value").fill(MARKUP);
  await field("Headers, one KEY=VALUE per line").fill(`h=${MARKUP}`);
  await field("Partition").fill("3");
  await click("Publish");
  await see("Published to partition 3 at offset 1");
  await click("Close");
  await seeRows(1);
  assert.deepEqual(await rows().locator("code").allTextContents(), [MARKUP, MARKUP]);
  await shoot("tail");
  await cluster.kill();
  await see("Reconnecting");
  await cluster.start("--nodes", "1");
  await cluster.api("topics/orders/records", { records: [{ key: "after", value: "v" }] });
  await seeKeys(["after", MARKUP]);
  await click("Stop");
  await see("Tail stopped");
});
