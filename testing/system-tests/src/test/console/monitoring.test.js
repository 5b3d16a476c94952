// Runs the files in monitoring/ in a real Prometheus, against a live cluster.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Cluster, eventually, ROOT } from "./cluster.js";

const PROMETHEUS = "127.0.0.1:23390";
const cluster = new Cluster(23292);
const read = (file) => readFileSync(join(ROOT, file), "utf8");

async function prometheus(path, query = {}) {
  const body = await (await fetch(`http://${PROMETHEUS}/api/v1/${path}?${new URLSearchParams(query)}`)).json();
  assert.equal(body.status, "success", body.error);
  return body.data;
}

const rules = async () => (await prometheus("rules")).groups.flatMap((group) => group.rules);
const nodesAlertedAsDown = async () =>
  (await prometheus("alerts")).alerts
    .filter(({ state, labels }) => state === "firing" && labels.alertname === "FlotillaNodeDown")
    .map(({ labels }) => labels.instance);

before(async () => {
  await cluster.start();
  const config = read("monitoring/prometheus.yml")
    .replaceAll("15s", "2s")
    .replace(/targets: .*/, `targets: ${JSON.stringify([1, 2, 3].map((node) => cluster.http(node)))}`);
  writeFileSync(join(cluster.dir, "prometheus.yml"), config);
  copyFileSync(join(ROOT, "monitoring/alerts.yml"), join(cluster.dir, "alerts.yml"));
  cluster.spawn(
    "prometheus",
    `--config.file=${cluster.dir}/prometheus.yml`,
    `--storage.tsdb.path=${cluster.dir}/tsdb`,
    `--web.listen-address=${PROMETHEUS}`,
  );
  await cluster.api("topics", { name: "orders", partitions: 3 });
  await eventually(() => cluster.api("groups/billing/offsets", { topic: "orders", offsets: { 0: 0, 1: 0, 2: 0 } }));
  await eventually(() => cluster.api("groups/workers/receive", { topics: ["orders"] }));
  cluster.client("verifiable-producer", "--topic=orders", "--throughput=20");
});

after(() => cluster.close());

test("every dashboard query returns a number, and consumer lag comes first", async () => {
  const { panels } = JSON.parse(read("monitoring/grafana-dashboard.json"));
  assert.equal(panels[0].title, "Consumer lag");
  for (const { expr } of panels.flatMap((panel) => panel.targets)) {
    const query = expr.replaceAll("$job", "flotilla").replaceAll("$__rate_interval", "1m");
    await eventually(async () => {
      const { result } = await prometheus("query", { query });
      assert.ok(result.length > 0 && result.every(({ value }) => Number.isFinite(Number(value[1]))), query);
    });
  }
});

test("every alert reads a metric that exists, and names a section of the docs", async () => {
  const exported = await prometheus("label/__name__/values");
  const all = await rules();
  assert.equal(all.length, read("monitoring/alerts.yml").match(/- alert:/g).length);
  for (const { name, query, annotations } of all) {
    // SecureClusterTest and JwtVerifierTest cover the TLS and JWKS metrics, which a plaintext cluster lacks.
    for (const metric of query.match(/flotilla_(?!tls_|jwks_refresh_failing\b)\w+/g) ?? []) assert.ok(exported.includes(metric), `${name}: ${metric}`);
    const [file, anchor] = annotations.runbook.split("#");
    const anchors = read(file).match(/^#+ .*/gm).map((heading) => heading.replace(/^#+ /, "").toLowerCase().replaceAll(" ", "-"));
    assert.ok(anchors.includes(anchor), `${name}: ${annotations.runbook}`);
  }
});

test("the alerts for transactions and queues fire, and end with their cause", () => {
  execFileSync("promtool", ["test", "rules", join(import.meta.dirname, "alerts.test.yml")]);
});

test("a killed broker fires its alert", async () => {
  assert.deepEqual(await nodesAlertedAsDown(), []);
  await cluster.kill("--node", "3");
  await eventually(async () => assert.deepEqual(await nodesAlertedAsDown(), [cluster.http(3)]), 180_000);
});
