// The pages of a topic whose records are only in the object store.
import { after, before, test } from "node:test";
import { newPage, page, row, see, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const cluster = new Cluster(10992);
const timers = ["--set", "remote.log.manager.task.interval.ms=200", "--set", "log.retention.check.interval.ms=200"];

before(async () => {
  await cluster.start("--nodes", "1", ...cluster.bucketOptions(), ...timers);
  const configs = { "remote.storage.enable": "true", "local.retention.ms": "1" };
  await eventually(() => cluster.api("topics", { name: "history", partitions: 1, configs }));
  await cluster.api("topics/history/records", { records: [{ value: "from the bucket" }] });
  await newPage();
});

after(() => cluster.close());

test("a tiered topic shows its local and remote bytes, and its remote records", async () => {
  await page.goto(`http://${cluster.http(1)}/#/topics`);
  await row(/^history\D+10 B local, [1-9]\d+ B remote/).waitFor();
  await page.goto(`http://${cluster.http(1)}/#/topics/history`);
  await see("Remote size");
  await shoot("tiered");
  await page.goto(`http://${cluster.http(1)}/#/topics/history/records`);
  await see("from the bucket");
});
