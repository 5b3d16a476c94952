// Records with registered schemas, and a topic's subjects. The tests share one node and run in order.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { click, field, MARKUP, newPage, page, row, see, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const ID = { name: "id", type: "long" };
const NOTE = { name: "note", type: "string", default: "", doc: MARKUP };
const PAID = { name: "paid", type: "boolean", default: false };
/** Looks like the end of the value, and like another value. */
const TRICKY = `${MARKUP}"},"value_json":[\\`;

const cluster = new Cluster(11092);
const open = (path) => page.goto(`http://${cluster.http(1)}/#/topics/${path}`);
const column = (label) => page.locator(`td[data-label="${label}"]`).allTextContents();
const lines = async (selector) => (await page.locator(selector).allTextContents()).join("").replace(/^(.) +/gm, "$1");
const order = (...fields) => JSON.stringify({ type: "record", name: "Order", fields });
let keyId;
let valueId;

/** The body is text, because JavaScript would round its numbers. */
async function post(path, body) {
  const response = await fetch(`http://${cluster.http(1)}/${path}`, { method: "POST", body, headers: { "Content-Type": "application/json" } });
  assert.ok(response.ok, await response.clone().text());
  return response.json();
}

const register = async (subject, schema, schemaType) => (await post(`subjects/${subject}/versions`, JSON.stringify({ schema, schemaType }))).id;
const publish = (key, value) => post("v1/topics/orders/records", `{"records":[{"key_json":${key},"value_json":${value}}]}`);

before(async () => {
  await cluster.start("--nodes", "1");
  await newPage();
  await cluster.api("topics", { name: "orders", partitions: 1 });
  keyId = await register("orders-key", '"long"');
  await register("orders-value", order(ID, PAID));
  await register("orders-value", order(ID));
  valueId = await register("orders-value", order(ID, NOTE));
  await publish("9007199254740993", `{"id":73314510714175488,"note":${JSON.stringify(TRICKY)}}`);
  await cluster.api("topics/orders/records", { records: [{ key: "unknown", value_base64: "AAAAAAf/" }, { key: "plain", value: "text" }] });
});

after(() => cluster.close());

test("records are decoded with all their digits, and the others keep their bytes", async () => {
  await open("orders/records");
  await row("plain").waitFor();
  assert.deepEqual(await column("Key"), ["plain", "unknown", `schema ${keyId}9007199254740993`]);
  const [plain, unknown, decoded] = await column("Value");
  assert.equal(plain, "text");
  assert.match(unknown, /^hex00 00 00 00 07 ffNot decoded with schema 7: .*not found/);
  assert.equal(decoded, `schema ${valueId}{ "id": 73314510714175488, "note": ${JSON.stringify(TRICKY)} }`);
  await shoot("decoded");
});

test("the stored bytes of a decoded record can be seen and downloaded", async () => {
  const [{ value }] = (await cluster.api("topics/orders/records?encoding=base64")).records;
  const start = Buffer.from(value, "base64").toString("hex", 0, 8).replace(/..(?!$)/g, "$& ");
  await row("73314510714175488").getByRole("button", { name: "Open" }).click();
  await page.getByText("Stored value").click();
  await see(start);
  await shoot("decoded-record");
  const [download] = await Promise.all([page.waitForEvent("download"), click("Download value")]);
  assert.equal(readFileSync(await download.path(), "base64"), value);
  await click("Close");
  await field("Value as").selectOption("Hex");
  await row(start).getByText("9007199254740993").waitFor();
  await field("Value as").selectOption("Detect");
});

test("a tail decodes records, and searches their JSON", async () => {
  await field("Search").fill("-9223372036854775807");
  await click("Tail");
  await see("Tailing");
  await publish("1", '{"id":1}');
  await publish("2", '{"id":-9223372036854775807}');
  await eventually(async () => assert.deepEqual(await column("Value"), [`schema ${valueId}{ "id": -9223372036854775807, "note": "" }`]));
  await click("Stop");
});

test("a version is compared with the one before it, or with any other", async () => {
  await page.getByRole("link", { name: "Schemas" }).click();
  await see(`AVRO schema ${valueId} · compatibility BACKWARD`);
  await see(`AVRO schema ${keyId}`);
  await see("Changes from version 2");
  assert.equal(await lines(".diff del"), "");
  assert.ok((await lines(".diff ins")).includes(`+"doc": ${JSON.stringify(MARKUP)}`));
  await page.getByLabel("Compare with").first().selectOption("1");
  await see("Changes from version 1");
  assert.match(await lines(".diff del"), /^-"name": "paid",\n-"type": "boolean",\n-"default": false\n$/);
  await shoot("schemas");
  await page.getByLabel("Version", { exact: true }).first().selectOption("1");
  await page.locator(".diff").waitFor({ state: "detached" });
  await see('"paid"');
});

test("large Protobuf versions are compared, and a missing subject says so", async () => {
  const proto = (first, last) => `syntax = "proto3";\n${[first, ...Array.from({ length: 2500 }, (_, i) => `M${i}`), last].map((name) => `message ${name} {}\n`).join("")}`;
  await cluster.flotilla("schemas", "--alter", "--subject=large-value", "--compatibility=none");
  await register("large-value", proto("A", "Y"), "PROTOBUF");
  await register("large-value", proto("B", "Z"), "PROTOBUF");
  await open("large/schemas");
  await see("No schema is registered");
  await see("Changes from version 1");
  assert.match(await lines(".diff del"), /^-message A[^]*^-message Y/m);
  assert.match(await lines(".diff ins"), /^\+message B[^]*^\+message Z/m);
});

test("a queue's dead letters are decoded", async () => {
  await cluster.api("queues", { name: "jobs", partitions: 1 });
  await cluster.api("topics/jobs/records", { records: [{ value_json: { id: 42 }, schema_id: valueId }] });
  await eventually(async () => {
    const [{ receipt }] = (await cluster.api("groups/jobs/receive", { topics: ["jobs"], wait_ms: 5000 })).records;
    await cluster.api("groups/jobs/acknowledge", { acknowledgements: [{ receipt, type: "REJECT" }] });
  });
  await page.goto(`http://${cluster.http(1)}/#/queues/jobs`);
  await row(`schema ${valueId}{ "id": 42, "note": "" }`).waitFor();
});
