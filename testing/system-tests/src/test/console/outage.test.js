// What the console shows while a node is down. The tests share three nodes and run in order.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { click, dialogClosed, field, newPage, page, row, rows, see, seeRows, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const cluster = new Cluster(11592);
const open = (node, path) => page.goto(`http://${cluster.http(node)}/#/${path}`);
const text = () => page.locator("main").innerText();
/** Whether the element, or one around it, is faded. */
const isDimmed = (locator) =>
  locator.evaluate((element) => {
    const style = (box) => box.ownerDocument.defaultView.getComputedStyle(box);
    const dimmed = (box) => box !== null && (style(box).opacity < 1 || dimmed(box.parentElement));
    return dimmed(element);
  });

/** The node that dies. It coordinates the transaction and the lost group, and has the only replica of the lost partition. */
let victim, survivor, lostGroup, keptGroup, lostPartition;

before(async () => {
  const settings = ["offsets.topic", "transaction.state.log"].flatMap((topic) => [`${topic}.replication.factor=1`, `${topic}.num.partitions=3`]);
  await cluster.start(...settings.flatMap((setting) => ["--set", setting]));
  await cluster.api("topics", { name: "orders", partitions: 3, replication_factor: 1 });
  await cluster.api("topics", { name: "payments", partitions: 1 });
  cluster.transactions("checkout-1", "payments", 600_000);
  await eventually(() => cluster.api("topics/orders/records", { records: [0, 1, 2].map((partition) => ({ partition, value: "paid" })) }));
  await eventually(() => cluster.api("queues", { name: "emails", partitions: 1 }));
  await eventually(() => cluster.api("kv/entry?key=/config/rate", { value: "0.19" }, "PUT"));
  await eventually(async () => assert.equal((await cluster.api("transactional-ids/checkout-1")).state, "Ongoing"));
  victim = (await cluster.api("transactional-ids/checkout-1")).coordinator_id;
  survivor = (victim % 3) + 1;
  lostPartition = (await cluster.api("topics/orders")).partitions.find(({ leader }) => leader === victim).index;
  for (let i = 0; !lostGroup || !keptGroup; i++) {
    const group = `billing-${i}`;
    await eventually(() => cluster.api(`groups/${group}/offsets`, { topic: "orders", offsets: { 0: 0, 1: 0, 2: 0 } }));
    if ((await cluster.api(`groups/${group}`)).coordinator_id === victim) lostGroup = group;
    else keptGroup = group;
  }
  await newPage();
});

after(() => cluster.close());

test("a request that fails after its dialog was closed is reported on the page", async () => {
  for (const leave of [() => click("Close"), () => open(survivor, "mirrors")]) {
    const { promise: left, resolve } = Promise.withResolvers();
    await page.route("**/v1/topics", (route) => (route.request().method() === "POST" ? left.then(() => route.continue()) : route.continue()));
    await open(survivor, "topics");
    await click("Create topic");
    await field("Name").fill("orders");
    await click("Create");
    await leave();
    await dialogClosed();
    resolve();
    await see(/^Create topic: TOPIC_ALREADY_EXISTS/);
    await shoot("late-failure");
    await click("Dismiss");
    await page.unrouteAll();
  }
});

test("figures are marked while the console's node hangs, and no longer once it responds", async () => {
  await open(victim, "");
  await see("3 of 3");
  const pid = await cluster.pid(victim);
  process.kill(pid, "SIGSTOP");
  try {
    await page.getByText(/This page was last updated at/).waitFor({ timeout: 25_000 }); // sooner than a request times out
    assert.ok(await isDimmed(page.getByText("3 of 3", { exact: true })));
  } finally {
    process.kill(pid, "SIGCONT");
  }
  await page.getByText(/last updated at/).waitFor({ state: "hidden" });
  assert.ok(!(await isDimmed(page.getByText("Brokers serving"))));
});

test("every screen marks its figures when the console's node dies", async () => {
  const screens = {
    topics: "payments",
    "topics/orders": "Minimum in sync",
    "topics/orders/records": "paid",
    "topics/orders/schemas": "No schema is registered",
    "topics/orders/consumers": keptGroup,
    "topics/orders/configs": "retention.ms",
    groups: keptGroup,
    [`groups/${keptGroup}`]: "Coordinator",
    queues: "emails",
    "queues/emails": "Depth, records",
    transactions: "checkout-1",
    keys: "/config/rate",
    mirrors: "There are no mirrors",
    security: "This cluster has no authorizer",
    "": "3 of 3",
  };
  await eventually(async () => assert.ok((await cluster.api("topics")).topics.every((topic) => topic.offline_partitions === 0)));
  const tabs = [];
  const startMs = Date.now() - 1000;
  for (const [path, figure] of Object.entries(screens)) {
    await newPage({ timezoneId: "UTC" }, tabs.length > 0);
    await open(victim, path);
    await see(figure);
    tabs.push({ path, tab: page, figure: page.locator("main").getByText(figure).first() });
  }
  await cluster.kill("--node", String(victim));
  const killedMs = Date.now();
  for (const { path, tab, figure } of tabs) {
    const notice = tab.getByText(/is not responding.*This page was last updated at/);
    await notice.waitFor();
    const shownMs = Date.parse(`${(await notice.innerText()).match(/updated at (.*)\./)[1]}Z`);
    assert.ok(startMs <= shownMs && shownMs <= killedMs, path);
    assert.ok(await isDimmed(figure), path);
    assert.ok(!(await isDimmed(notice)), path);
    if (tab !== page) await tab.close();
  }
  await shoot("stale-overview");
  assert.equal(await page.getByText("is not responding").count(), 1);
  assert.doesNotMatch(await text(), /None found/);
});

test("a read of a topic names its offline partition, and the others can be read", async () => {
  await newPage();
  await open(survivor, "topics");
  await row(/^orders1 offline/).waitFor();
  const named = `partition orders-${lostPartition} is offline`;
  await open(survivor, "topics/orders/records");
  const reads = [["records", "application/json"], ["records", "text/event-stream"], ["offsets", "application/json"]].map(async ([route, Accept]) => {
    const response = await fetch(`http://${cluster.http(survivor)}/v1/topics/orders/${route}?partition=${lostPartition}`, { headers: { Accept } });
    return response.text();
  });
  for (const body of await Promise.all(reads)) assert.ok(body.includes(named), body);
  await see(named);
  await shoot("offline-records");
  await field("Partition").fill(String((lostPartition + 1) % 3));
  await click("Read");
  await seeRows(1);
});

test("a group's lag is unknown only for the offline partition", async () => {
  await open(survivor, `groups/${keptGroup}`);
  await seeRows(3);
  assert.deepEqual(await rows().locator('[data-label="Lag, records"]').allInnerTexts(), [0, 1, 2].map((index) => (index === lostPartition ? "unknown" : "1")));
  await see(/^Lag, recordsunknown$/);
});

for (const [path, warning, claim] of [
  ["transactions", "some transactions may be missing", /No transaction is open/],
  ["groups", "some groups may be missing", /There are no/],
  ["queues", "some groups may be missing", /There are no/],
  ["topics/payments/consumers", "The list may be incomplete", /No group reads/],
]) {
  test(`${path} does not claim to be complete while a coordinator is down`, async () => {
    await open(survivor, path);
    await see(warning);
    await shoot(`coordinator-down-${path.split("/").at(-1)}`);
    assert.doesNotMatch(await text(), claim);
  });
}

test("a group whose coordinator is down says so, and is shown again once it is back", async () => {
  await open(survivor, "groups");
  await row(keptGroup).waitFor();
  await open(survivor, `groups/${lostGroup}`);
  await page.getByRole("alert").filter({ hasText: /which coordinates .*billing.* has no leader/ }).waitFor();
  await shoot("coordinator-down-group");
  assert.doesNotMatch(await text(), /has no members|has committed no|does not exist/);
  await cluster.start();
  await see(/^Lag, records3$/);
  await open(survivor, "transactions");
  await row("checkout-1").waitFor();
  await page.getByText("may be missing").waitFor({ state: "hidden" });
  await click("checkout-1");
  await click("Abort transaction");
  await see("Aborted the transaction of checkout-1.");
  await see("No transaction is open");
});
