// Queues, groups and keys that change while their page is open. The tests share one node and run in order.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { click, dialogClosed, field, newPage, page, row, rows, see, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const cluster = new Cluster(11892);
const publish = (topic, ...values) => cluster.api(`topics/${topic}/records`, { records: values.map((value) => ({ value, partition: 0 })) });
const entry = (key) => `kv/entry?key=${encodeURIComponent(key)}`;
const put = (key, value) => cluster.api(entry(key), { value }, "PUT");
const valueOf = async (key) => (await cluster.api(entry(key))).value;
const card = (title) => page.locator(".card", { has: page.getByRole("heading", { name: title, exact: true }) });
const cell = (text, column) => row(text).locator(`[data-label="${column}"]`);
const inDialog = (text) => page.locator("dialog").getByText(text).first().waitFor();

async function open(path) {
  await newPage({ timezoneId: "UTC" });
  await page.goto(`http://${cluster.http(1)}/#/${path}`);
}

/** Makes a dead letter of each value. */
async function deadLetters(queue, values, reason = "") {
  await publish(queue, ...values);
  await eventually(async () => {
    const { records } = await cluster.api(`groups/${queue}/receive`, { max_records: values.length });
    const acknowledgements = records.map(({ receipt }) => ({ receipt, type: "REJECT", reason }));
    if (records.length) await cluster.api(`groups/${queue}/acknowledge`, { acknowledgements });
    assert.equal((await cluster.api(`queues/${queue}`)).dead_letters, values.length);
  });
}

async function recreate(queue, value) {
  await cluster.api(`queues/${queue}`, undefined, "DELETE");
  await cluster.api("queues", { name: queue, partitions: 1 });
  await deadLetters(queue, [value]);
}

/** Until the returned function is called, the page keeps the description that it has. */
async function holdPolls(queue) {
  const [held, released] = [Promise.withResolvers(), Promise.withResolvers()];
  await page.route(`**/v1/queues/${queue}?*`, (route) => (held.resolve(), released.promise.then(() => route.continue())));
  await held.promise;
  return released.resolve;
}

before(() => cluster.start("--nodes", "1"));

after(() => cluster.close());

test("the list counts the workers of each queue", async () => {
  const workers = { emails: ["mailer-1", "mailer-2"], reports: ["reporter"], unused: [] };
  for (const [name, ids] of Object.entries(workers)) {
    await cluster.api("queues", { name, partitions: 2 });
    for (const id of ids) {
      const response = await fetch(`http://${cluster.http(1)}/v1/groups/${name}/receive`, { method: "POST", body: "{}", headers: { "Flotilla-Client-Id": id } });
      assert.equal(response.status, 200);
    }
  }
  await open("queues");
  for (const [name, ids] of Object.entries(workers)) await cell(name, "Workers").getByText(String(ids.length), { exact: true }).waitFor();
  await shoot("queues-workers");
});

test("a queue that is created again shows its new dead letter", async () => {
  await recreate("thumbnails", "old job");
  await open("queues/thumbnails");
  await row("old job").waitFor();
  const release = await holdPolls("thumbnails");
  await recreate("thumbnails", "new job");
  release();
  await row("new job").waitFor();
  await see("Queue thumbnails was deleted and created again.");
  await row("new job").getByRole("button", { name: "Retry" }).click();
  await click("Retry");
  await see("Retried dead letter 0.");
});

test("no button of a deleted queue's page acts on the records of its successor", async () => {
  await recreate("thumbnails", "old job");
  await open("queues/thumbnails");
  await row("old job").waitFor();
  await holdPolls("thumbnails");
  await recreate("thumbnails", "new job");
  await publish("thumbnails", "waiting job");
  for (const name of ["Retry", "Delete", "Redrive dead letters", "Purge jobs", "Purge dead letters"]) {
    await click(name);
    if (name.startsWith("Purge")) await field("Type the queue's name to confirm").fill("thumbnails");
    await click(name.split(" ")[0]);
    await inDialog("created again");
    await click("Close");
  }
  const { depth, dead_letters } = await cluster.api("queues/thumbnails");
  assert.deepEqual([depth, dead_letters], [1, 1]);
});

test("a page that was opened before its queue existed becomes the queue's", async () => {
  await open("queues/later");
  await see("GROUP_ID_NOT_FOUND");
  await cluster.api("queues", { name: "later", partitions: 1 });
  await see("Edit queue");
});

test("a dead letter's reason has room, and the card counts the other dead letters", async () => {
  const reason = "SMTPRecipientsRefused: 550 5.1.1 The email account that you tried to reach does not exist. Check the address for typos or unnecessary spaces (mail.py, line 212)";
  const jobs = Array.from({ length: 23 }, (_, i) => JSON.stringify({ to: `customer-${i}@example.com`, template: "order-shipped", order: 48_100 + i }));
  await deadLetters("emails", jobs, reason);
  await open("queues/emails");
  await row(reason).waitFor();
  const width = async (column) => (await cell(reason, column).boundingBox()).width;
  assert.ok((await width("Reason")) >= Math.max(380, await width("Value")), `the reason has ${await width("Reason")} px`);
  await see("13 more dead letters");
  await card("Oldest dead letters").scrollIntoViewIfNeeded();
  await shoot("dead-letters");
  await row(reason).getByRole("button", { name: "Delete" }).click();
  await click("Delete");
  await see("12 more dead letters");
});

test("a share group is filtered, paused, resumed, and turned into a bound queue", async () => {
  const receive = async (wait_ms) => (await cluster.api("groups/eu/receive", { topics: ["orders"], max_records: 9, wait_ms })).records;
  await cluster.api("topics", { name: "orders", partitions: 1 });
  await receive(0);
  await open("queues/eu");
  await click("Edit filter");
  await field("Filter").fill("$value LIKE");
  await click("Save");
  await inDialog("INVALID_CONFIG");
  await field("Filter").fill("$value LIKE 'eu-%'");
  await shoot("edit-filter");
  await click("Save");
  await page.locator("pre").getByText("$value LIKE 'eu-%'").waitFor();
  await click("Pause");
  await page.locator(".badge", { hasText: "paused" }).waitFor();
  await publish("orders", "us-0", "eu-0");
  assert.deepEqual(await receive(0), []);
  await shoot("paused-share-group");
  await click("Resume");
  const jobs = await receive(20_000);
  assert.deepEqual(jobs.map(({ value }) => value), ["eu-0"]);

  await click("Make it a queue");
  await shoot("bind-share-group");
  await click("Create");
  await click("Open queue");
  await see("Edit queue");
  const { source, filter, locked } = await cluster.api("queues/eu");
  assert.deepEqual([source, filter, locked], ["orders", "$value LIKE 'eu-%'", 1]);
});

test("a share group's redrive is not applied to a dead-letter topic that was created after the preview", async () => {
  const create = () => cluster.api("topics", { name: "audit-dead", partitions: 1, configs: { "errors.deadletterqueue.group.enable": "true" } });
  await create();
  await cluster.api("groups/audit/receive", { topics: ["orders"] });
  await open("queues/audit");
  await click("Redrive dead letters");
  await field("Dead-letter topic").fill("audit-dead");
  await click("Preview");
  await see("There is nothing to deliver again");
  await cluster.api("topics/audit-dead", undefined, "DELETE");
  await create();
  await click("Apply");
  await inDialog("was created again after the preview");
});

test("a queue is bound from the page of its source", async () => {
  await open("topics/orders/consumers");
  await click("Bind a queue");
  await field("Name").fill("us");
  await field("Filter").fill("$value LIKE 'us-%'");
  await page.getByLabel("Start from the beginning").check();
  await shoot("bind-queue");
  await click("Create");
  await see("Created queue us.");
  const { records } = await cluster.api("groups/us/receive", { max_records: 9, wait_ms: 20_000 });
  assert.deepEqual(records.map(({ value }) => value), ["us-0"]);
});

test("a queue that exists, or is adopted, is not confirmed as created", async () => {
  await cluster.api("queues", { name: "present" });
  await cluster.api("topics", { name: "plain", partitions: 1 });
  for (const [name, outcome] of [["present", "Queue present already exists."], ["plain", "Adopted queue plain."]]) {
    await open("queues");
    await click("Create queue");
    await field("Name").fill(name);
    await page.getByLabel("Adopt an existing topic").setChecked(name === "plain");
    await click("Create");
    assert.equal(await page.locator("#outcomes span").innerText(), outcome);
  }
});

test("a reset is previewed against the current offsets, and is not applied once they have moved", async () => {
  const commit = (offset) => cluster.api("groups/billing/offsets", { topic: "invoices", offsets: { 0: offset } });
  const committed = async () => (await cluster.api("groups/billing")).offsets[0].offset;
  await cluster.api("topics", { name: "invoices", partitions: 1 });
  await publish("invoices", ..."abcdefgh");
  await commit(1);
  await open("groups/billing");
  await row("invoices").waitFor();
  await click("Reset offsets");
  await field("Reset to").selectOption("An offset");
  await page.getByLabel("Offset;").fill("2");
  await click("Preview");
  await see("skips 1");
  await commit(5);
  await click("Preview");
  await see("rereads 3");
  await commit(7);
  await click("Apply");
  await inDialog("has committed since the preview");
  assert.equal(await committed(), 7);
  await field("Reset to").selectOption("Earliest offset");
  await click("Preview");
  await see("rereads 7");
  await click("Apply");
  await see("Reset the offsets of billing in invoices.");
  assert.equal(await committed(), 0);
});

test("a lock shows who holds it, and since when", async () => {
  const lock = (...options) => cluster.client("kv", "lock", "/jobs/backup", ...options, "--", "sh", "-c", "while kill -0 $PPID; do sleep 1; done");
  const now = () => Math.floor(Date.now() / 1000) * 1000;
  const assertHeldSince = async (earliest) => {
    const text = await cell("/jobs/backup", "Held since").textContent();
    const since = Date.parse(`${text.slice(0, 19)}Z`);
    assert.ok(earliest <= since && since <= Date.now(), `${text} is not after ${new Date(earliest).toISOString()}`);
  };
  const started = now();
  const first = lock();
  await open("keys");
  await cell("/jobs/backup", "Holder").getByText("127.0.0.1").waitFor();
  await assertHeldSince(started);
  const second = lock("--value=standby");
  await cell("/jobs/backup", "Waiting").getByText("1").waitFor();
  await shoot("lock");
  const queued = now();
  await eventually(async () => assert.ok(now() > queued));
  const released = now();
  first.kill();
  await row("standby").waitFor();
  await assertHeldSince(released);
  second.kill();
  await see("No lock is held");
});

test("saving a key that has changed keeps the text, shows the other value, and replaces it only on request", async () => {
  await put("/config/rate", "0.19");
  await open("keys");
  await click("Edit");
  await field("Value").fill("0.21");
  for (const other of ["0.20", "0.22"]) {
    await put("/config/rate", other);
    await click("Save");
    await inDialog(other);
    await inDialog("Another client has changed this key");
    await click("Save");
    assert.deepEqual([await field("Value").inputValue(), await valueOf("/config/rate")], ["0.21", other]);
    await page.getByLabel("Replace its current value").check();
  }
  await shoot("key-conflict");
  await click("Save");
  await see("Saved key /config/rate.");
  assert.equal(await valueOf("/config/rate"), "0.21");
});

test("creating a key that exists shows its value, and another name can be used", async () => {
  await put("/config/currency", "EUR");
  await open("keys");
  await click("Create key");
  await field("Key").fill("/config/currency");
  await field("Value").fill("JPY");
  await click("Save");
  await inDialog("This key already exists");
  await inDialog("EUR");
  await field("Key").fill("/config/currency-jp");
  await click("Save");
  await dialogClosed();
  assert.deepEqual([await valueOf("/config/currency"), await valueOf("/config/currency-jp")], ["EUR", "JPY"]);
});

test("a key that was deleted during an edit is created again, and one that has changed is deleted, only on request", async () => {
  await put("/config/region", "eu");
  await open("keys");
  await row("/config/region").getByRole("button", { name: "Edit" }).click();
  await cluster.api(entry("/config/region"), undefined, "DELETE");
  await click("Save");
  await inDialog("Another client has deleted this key");
  await page.getByLabel("Create it again").check();
  await click("Save");
  await dialogClosed();
  await row("/config/region").getByRole("button", { name: "Delete" }).click();
  await put("/config/region", "us-east");
  await click("Delete key");
  await inDialog("us-east");
  await page.getByLabel("Delete it anyway").check();
  await click("Delete key");
  await see("Deleted key /config/region.");
  await assert.rejects(valueOf("/config/region"), /does not exist/);
});

test("keys that differ in spaces look different, and one with a URL's special characters is edited", async () => {
  const special = "/odd/a@b:c+d%2F#e";
  for (const key of ["/odd/a b", "/odd/a  b", "/odd/a b ", special]) await put(key, "v");
  await open("keys");
  await row(special).getByRole("button", { name: "Edit" }).click();
  await field("Value").fill("edited");
  await click("Save");
  await dialogClosed();
  assert.equal(await valueOf(special), "edited");
  const shown = await rows().filter({ hasText: "/odd/" }).locator('[data-label="Key"]').allInnerTexts();
  assert.equal(new Set(shown.map((key) => key.trim())).size, 4);
});

test("paging through 1,100 keys shows each once, in both directions", async () => {
  const keys = Array.from({ length: 1100 }, (_, i) => `/many/${String(i).padStart(4, "0")}`);
  for (let i = 0; i < keys.length; i += 50) await Promise.all(keys.slice(i, i + 50).map((key) => put(key, "v")));
  const shown = () => card("Keys").locator('[data-label="Key"]').allTextContents();
  const buttons = (name) => card("Keys").getByRole("button", { name, disabled: false });
  const turn = async (name) => {
    const [first] = await shown();
    await buttons(name).first().click();
    await card("Keys").getByText(first, { exact: true }).waitFor({ state: "detached" });
    return shown();
  };
  await open("keys");
  await row("/config/").waitFor();
  await page.getByPlaceholder("Filter by prefix").fill("/many/");
  await row("/config/").waitFor({ state: "detached" });
  const pages = [await shown()];
  while (await buttons(/Next|following/).count()) pages.push(await turn(/Next|following/));
  assert.deepEqual(pages.flat(), keys);
  assert.deepEqual(await turn("Previous"), pages.at(-2));
  await shoot("many-keys");
});
