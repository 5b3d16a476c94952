// Finding and publishing records: their order, the query in the URL, and what a search finds. The tests share one node.
import assert from "node:assert/strict";
import { after, before, beforeEach, test } from "node:test";
import { click, field, newPage, page, row, see, seeRows, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const SHOWN_MS = 20_000;

const cluster = new Cluster(11192);
const startMs = Math.floor(Date.now() / 60_000) * 60_000 - 3_599_000;
const open = (topic, tab = "records") => page.goto(`http://${cluster.http(1)}/#/topics/${topic}/${tab}`);
const column = (label) => page.locator(`td[data-label="${label}"]`).allTextContents();
const seeKeys = (expected) => eventually(async () => assert.deepEqual(await column("Key"), expected), SHOWN_MS);
const keys = (from, to) => Array.from({ length: Math.abs(to - from) + 1 }, (_, i) => `e${from + i * Math.sign(to - from)}`);
const localTime = (ms) => new Date(ms).toLocaleString("sv").replace(" ", "T").replace(/:00$/, "");
const base64 = (bytes) => Buffer.from(bytes).toString("base64");
const hex = (bytes) => (bytes === null ? null : Buffer.from(bytes, "base64").toString("hex"));
const stored = async (topic) => (await cluster.api(`topics/${topic}/records?encoding=base64`)).records.map(({ key, value }) => [hex(key), hex(value)]);
const register = async (subject, schema) => (await cluster.api(`../subjects/${subject}/versions`, { schema: JSON.stringify(schema) })).id;
/** Confluent's prefix, in hex. */
const prefix = (id) => id.toString(16).padStart(10, "0");

async function fill(topic, partitions, records) {
  await cluster.api("topics", { name: topic, partitions });
  for (let i = 0; i < records.length; i += 10_000) await cluster.api(`topics/${topic}/records`, { records: records.slice(i, i + 10_000) });
}

async function search(text, expected) {
  await field("Search").fill(text);
  await click("Read");
  await see(new RegExp(`^${expected.length} found; .*reached`));
  await seeKeys(expected);
}

before(async () => {
  await cluster.start("--nodes", "1");
  // One event a second. Partition 0 has most of them, and partition 2 has few.
  const partition = (i) => (i % 20 === 3 ? 2 : i % 4 === 1 ? 1 : 0);
  await fill("events", 3, keys(0, 599).map((key, i) => ({ key, partition: partition(i), timestamp_ms: startMs + i * 1000, value: `{"n":${i}}` })));
});

beforeEach(async () => {
  await newPage();
  page.setDefaultTimeout(SHOWN_MS);
});

after(() => cluster.close());

test("three partitions are read from a time in order of time, in both directions", async () => {
  await open("events");
  await field("From").selectOption("Time");
  await field("Local time").fill(localTime(startMs + 143_000));
  await click("Read");
  await seeKeys(keys(143, 242));
  await shoot("records-from-time");
  await click("Newer");
  await seeKeys(keys(243, 342));
  await click("Older");
  await seeKeys(keys(143, 242));
  await click("Older");
  await seeKeys(keys(43, 142));
  await field("From").selectOption("Beginning");
  await click("Read");
  await seeKeys(keys(0, 99));
});

test("reload and Back keep the query and the page", async () => {
  await open("events");
  await seeKeys(keys(599, 500));
  await field("From").selectOption("Time");
  await field("Local time").fill(localTime(startMs + 143_000));
  await field("Filter").fill("$value.n >= +590 OR $key = 'a/b&c'");
  await click("Read");
  await seeRows(10);
  await page.reload();
  await seeKeys(keys(590, 599));
  assert.equal(await field("Local time").inputValue(), localTime(startMs + 143_000));
  await field("Filter").fill("");
  await click("Read");
  await seeKeys(keys(143, 242));
  await click("Newer");
  await seeKeys(keys(243, 342));
  await page.getByRole("link", { name: "Configs" }).click();
  for (const expected of [keys(243, 342), keys(143, 242), keys(590, 599)]) {
    await page.goBack();
    await seeKeys(expected);
  }
  assert.equal(await field("Filter").inputValue(), "$value.n >= +590 OR $key = 'a/b&c'");
});

test("Newer leads back from older records", async () => {
  await open("events");
  await seeKeys(keys(599, 500));
  await click("Older");
  await seeKeys(keys(499, 400));
  await click("Newer");
  await seeKeys(keys(599, 500));
  await see("reached the end");
});

test("a search that meets many matches after none returns them in order of time, from either end", async () => {
  const record = (key, i) => ({ key, partition: i % 7 === 0 ? 1 : 0, timestamp_ms: startMs + i, value: i >= 6000 && i < 7200 ? "failed" : "ok" });
  await fill("burst", 2, keys(0, 14_999).map(record));
  await open("burst");
  await field("Search").fill("failed");
  for (const [from, further, expected] of [["Newest", "Search older", keys(7199, 6000)], ["Beginning", "Search newer", keys(6000, 7199)]]) {
    await field("From").selectOption(from);
    await click("Read");
    const found = [];
    for (;;) {
      const summary = await page.getByRole("status").filter({ hasText: /^[\d,]+ found; .*\.$/ }).textContent();
      const next = page.getByRole("button", { name: "Next" });
      found.push(...(await column("Key")));
      while ((await next.isVisible()) && (await next.isEnabled())) {
        await next.dispatchEvent("click");
        found.push(...(await column("Key")));
      }
      if (summary.includes("reached")) {
        assert.match(summary, /searched 15,000 records/);
        break;
      }
      await click(further);
    }
    assert.deepEqual(found, expected);
  }
});

test("a search finds JSON, text, hex and protobuf as the list shows them", async () => {
  await fill("shown", 1, [
    { key: "yen", value: '{"total":{"currency":"JPY","amount":[1,2]}}' },
    { key: "spaced", value: '{\n\t"currency" :\n"EUR"\n}' },
    { key: "escaped", value: '{"city":"M\\u00fcnchen \\ud83c\\udf7a","path":"a\\/b"}' },
    { key: "lines", value: "first line\nsecond  line" },
    { key: "header", headers: [{ key: "route", value: '{"to":"Z\\u00FCrich"}' }] },
    { key: "bytes", value_base64: base64([0xff, 0xfe, 0x00]) },
    { key: "message", value_base64: base64([0x08, 0xb9, 0x60, 0x12, 0x02, 0x68, 0x69]) },
  ]);
  const id = await register("prices-value", { type: "record", name: "Price", fields: [{ name: "currency", type: "string" }] });
  await cluster.api("topics/shown/records", { records: [{ key: "avro", value_json: { currency: "JPY" }, schema_id: id }] });
  await open("shown");
  await seeRows(8);
  const shown = await page.locator('td[data-label="Value"] code').allInnerTexts();
  await search('"currency": "JPY"', ["avro", "yen"]);
  await search("München 🍺", ["escaped"]);
  await search("a/b", ["escaped"]);
  await search('"to": "Zürich"', ["header"]);
  await search("12345", ["message"]);
  await search('"currency": "USD"', []);
  for (const [i, key] of ["avro", "message", "bytes", "lines", "escaped", "spaced", "yen"].entries()) await search(shown[i], [key]);
  await field("Value as").selectOption("Hex");
  await search("66 69 72 73 74", ["lines"]);
});

test("a tail's search finds what the list shows", async () => {
  await fill("followed", 1, []);
  await open("followed");
  await field("Search").fill('"city": "München"');
  await click("Tail");
  await see("Tailing");
  await cluster.api("topics/followed/records", { records: [{ key: "no", value: '{"city":"Bonn"}' }, { key: "yes", value: '{"city":"M\\u00fcnchen"}' }] });
  await seeKeys(["yes"]);
});

test("Retry sends the corrected filter", async () => {
  await open("events");
  await field("Filter").fill("$value.n == = 7");
  await click("Read");
  await see("invalid filter");
  await field("Filter").fill("$value.n = 7");
  await click("Retry");
  await seeKeys(["e7"]);
});

test("JSON is published with the topic's schemas, unless the user chooses bytes", async () => {
  await fill("orders", 1, []);
  const keyId = await register("orders-key", "string");
  const valueId = await register("orders-value", { type: "record", name: "Order", fields: [{ name: "id", type: "long" }] });
  await open("orders");
  await click("Publish record");
  await field("Key").fill('"k"');
  await field("Value").fill('{"id": 9007199254740993}');
  await click("Publish");
  await see("at offset 0");
  // Avro writes a length or a long as a zigzag varint: 2^53 + 1 becomes 2^54 + 2.
  const encoded = [`${prefix(keyId)}026b`, `${prefix(valueId)}8280808080808020`];
  assert.deepEqual(await stored("orders"), [encoded]);
  await shoot("publish");

  for (const [value, error] of [['{"id": "x"}', /INVALID_RECORD.*id/], ["hi", /The value is not JSON/]]) {
    await field("Value").fill(value);
    await click("Publish");
    await see(error);
  }
  await field("Value format").selectOption("Bytes of the text");
  await click("Publish");
  await see("at offset 1");
  await field("Value format").selectOption({ index: 0 });
  await field("Value").fill(" null");
  await click("Publish");
  await see("null would be stored as a tombstone");
  await field("Value format").selectOption("Null (tombstone)");
  await click("Publish");
  await see("at offset 2");
  assert.deepEqual(await stored("orders"), [encoded, [encoded[0], "6869"], [encoded[0], null]]);
});

test("a bound queue's job is published with the schema of its source", async () => {
  await fill("invoices", 1, []);
  const id = await register("invoices-value", "int");
  await cluster.api("queues", { name: "billing", source: "invoices" });
  await page.goto(`http://${cluster.http(1)}/#/queues/billing`);
  await page.getByRole("link", { name: "invoices" }).first().waitFor();
  await click("Publish job");
  await field("Value").fill("3");
  await click("Publish");
  await see("at offset 0");
  assert.deepEqual(await stored("billing"), [[null, `${prefix(id)}06`]]);
});

test("a double click on Publish stores one record, and the list shows it", async () => {
  await fill("notes", 1, []);
  await open("notes");
  await see("No records.");
  await click("Publish record");
  await field("Key").fill("once");
  const publish = page.getByRole("button", { name: "Publish", exact: true });
  await publish.dblclick();
  await see("at offset 0");
  // A broker nearby responds between the two clicks.
  await publish.hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await field("Key").fill("next");
  await click("Publish");
  await eventually(async () => assert.deepEqual((await cluster.api("topics/notes/records")).records.map(({ key }) => key), ["once", "next"]), SHOWN_MS);
  await click("Close");
  await seeKeys(["next", "once"]);
});

test("the list refreshes after a publish", async () => {
  await fill("fresh", 1, []);
  await open("fresh");
  await see("No records.");
  await click("Publish record");
  await field("Key").fill("new");
  await click("Publish");
  await seeKeys(["new"]);
});

test("a long header value can be read whole", async () => {
  const trace = Array.from({ length: 900 }, (_, i) => `at shop.Checkout.step${i}(Checkout.java:${i})`).join("\n");
  await fill("traces", 1, [{ key: "failed", value: "{}", headers: [{ key: "attempt", value: "3" }, { key: "stack-trace", value: trace }] }]);
  await open("traces");
  await click("Open");
  assert.equal(await row("stack-trace").locator('td[data-label="Value"]').innerText(), trace);
  await shoot("record-headers");
});

test("an 8-byte number is not taken for a schema's id", async () => {
  const long = (value) => base64(Buffer.from(value.toString(16).padStart(16, "0"), "hex"));
  await fill("counters", 1, [1_700_000_000_000, 0x7_0000_0809].map((value) => ({ key: "n", value_base64: long(value) })));
  await open("counters");
  await seeRows(2);
  assert.deepEqual(await column("Value"), ["hex00 00 00 07 00 00 08 09", "hex00 00 01 8b cf e5 68 00"]);
});

test("a diff shows the name of the changed field", async () => {
  const text = (name) => ({ name, type: "string" });
  const status = (...more) => ({ name: "status", type: { type: "enum", name: "Stage", symbols: ["A", "B", "C", "D", "E", "F", "G", "H", ...more] } });
  await fill("parcels", 1, []);
  for (const changed of [status(), status("LOST")]) {
    await register("parcels-value", { type: "record", name: "Parcel", fields: [text("sender"), text("street"), changed, text("city"), text("country")] });
  }
  await open("parcels", "schemas");
  const diff = await page.locator(".diff").innerText();
  assert.match(diff, /"name": "status"[^]*^\+ +"LOST"/m);
  assert.doesNotMatch(diff, /sender|country/);
  await shoot("schema-diff");
});
