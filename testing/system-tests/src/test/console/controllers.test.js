// The overview of a cluster whose controllers are not brokers. The tests share one cluster and run in order.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { newPage, page, row, see, shoot } from "./browser.js";
import { Cluster } from "./cluster.js";

const BROKER = 4;
const cluster = new Cluster(10592);

before(async () => {
  await cluster.start("--controllers", "3", "--brokers", "1");
  await newPage();
  await page.goto(`http://${cluster.http(BROKER)}/`);
  await see("Healthy");
});

after(() => cluster.close());

async function killActiveController() {
  const id = await row("active controller").locator("td").first().textContent();
  await cluster.kill("--node", id);
  return id;
}

test("a killed controller shows as down", async () => {
  const id = await killActiveController();
  await see("Degraded: 1 controller down");
  assert.equal(await row("down").locator("td").first().textContent(), id);
  assert.match(await row("down").locator("td").last().textContent(), /^(unknown|\d+)$/, "the API has -1 for an unknown lag");
  await shoot("killed-controller");
});

test("a lost quorum is explained without an exception", async () => {
  await killActiveController();
  await see("Partly unavailable: no active controller");
  await see("No controller responds");
  assert.doesNotMatch(await page.locator("main").innerText(), /[Ee]xception|UNAVAILABLE|io\.|java\./);
  await shoot("lost-quorum");
});
