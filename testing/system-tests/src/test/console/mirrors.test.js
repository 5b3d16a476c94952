// The page of mirrors, on a standby of another cluster. The tests share both clusters and run in order.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { MARKUP, newPage, page, row, see, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const source = new Cluster(10692);
const standby = new Cluster(10792);
const mirror = (...args) => standby.flotilla("mirror", "--name=old", ...args);

before(async () => {
  await Promise.all([source.start("--nodes", "1"), standby.start("--nodes", "1")]);
  await newPage();
  await page.goto(`http://${standby.http(1)}/#/mirrors`);
  await see("There are no mirrors");
});

after(() => Promise.all([source.close(), standby.close()]));

test("a mirror shows the state and lag of its topics, and what it cannot copy", async () => {
  await standby.api("topics", { name: "taken", partitions: 1 });
  await source.api("topics", { name: "taken", partitions: 1 });
  await source.api("topics", { name: "orders", partitions: 3 });
  await eventually(() => source.api("topics/orders/records", { records: [{ value: "paid" }] }));
  await mirror("--create", `--source-bootstrap-server=127.0.0.1:${source.port}`);
  await row(/^ordersoldcopying30$/).waitFor();
  await see("topic taken");
  await shoot("mirrors");
});

test("a running mirror's lag is unknown while it is paused or its source is down", async () => {
  const publish = (count) => source.api("topics/orders/records", { records: Array.from({ length: count }, (_, i) => ({ partition: i % 3, value: "paid" })) });
  const copied = (count) => eventually(async () => assert.equal((await standby.api("topics/orders/size")).records, count));
  await publish(40);
  await copied(41);
  await row(/^ordersoldcopying30$/).waitFor();
  await mirror("--pause");
  await row(/^ordersoldpaused/).waitFor();
  await publish(25);
  await row(/^ordersoldpaused3unknown$/).waitFor();
  await shoot("mirror-paused");
  await mirror("--resume");
  await copied(66);
  await row(/^ordersoldcopying30$/).waitFor();
  await source.kill();
  await see(/^ordersoldretrying3unknown$/);
  await shoot("mirror-source-down");
  await source.start();
  await row(/^ordersoldcopying30$/).waitFor();
});

test("a topic that the source re-creates is stopped, until it is promoted", async () => {
  await source.api("topics/orders", undefined, "DELETE");
  await source.api("topics", { name: "orders", partitions: 3 });
  await row(/^ordersoldstopped/).waitFor();
  await see("partition orders-0");
  await shoot("mirror-stopped");
  await mirror("--promote", "--force");
  await row(/^ordersoldpromoted/).waitFor();
});

test("markup from the source stays text", async () => {
  const json = await standby.api("mirrors");
  json.mirrors[0].findings = [{ resource: MARKUP, problem: MARKUP, remedy: MARKUP }];
  await page.route("**/v1/mirrors", (route) => route.fulfill({ json }));
  await see(`${MARKUP}; ${MARKUP}`);
});
