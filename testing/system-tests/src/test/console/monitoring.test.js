// Runs the files in monitoring/ in a real Prometheus, against a live cluster.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Cluster, eventually, ROOT } from "./cluster.js";

const PROMETHEUS = "127.0.0.1:10390";
const cluster = new Cluster(10292);
const read = (file) => readFileSync(join(ROOT, file), "utf8");
const { panels } = JSON.parse(read("monitoring/grafana-dashboard.json"));
const queries = ({ targets = [] }) =>
  targets.map(({ expr }) => expr.replaceAll("$job", "flotilla").replaceAll("$__rate_interval", "1m"));

/** Writes a tool's input file, and returns the option that names it. */
function partitionsFile(option, partitions) {
  const file = join(cluster.dir, `${option}.json`);
  writeFileSync(file, JSON.stringify({ version: 1, partitions }));
  return `--${option}=${file}`;
}

async function prometheus(path, query = {}) {
  const body = await (await fetch(`http://${PROMETHEUS}/api/v1/${path}?${new URLSearchParams(query)}`)).json();
  assert.equal(body.status, "success", body.error);
  return body.data;
}

async function assertWasPositive(query) {
  const { result } = await prometheus("query", { query: `max_over_time((${query})[10m:1s]) > 0` });
  assert.ok(result.length > 0, `never above 0: ${query}`);
}

/** Every query of every panel in a row of the dashboard has been above 0. */
async function assertRowShowsActivity(title) {
  const rowOf = (index) => panels.slice(0, index).findLast(({ type }) => type === "row")?.title;
  const inRow = panels.filter((_, index) => rowOf(index) === title).flatMap(queries);
  assert.ok(inRow.length > 0, `no row ${title}`);
  for (const query of inRow) await assertWasPositive(query);
}

const rules = async () => (await prometheus("rules")).groups.flatMap((group) => group.rules);
const nodesAlertedAsDown = async () =>
  (await prometheus("alerts")).alerts
    .filter(({ state, labels }) => state === "firing" && labels.alertname === "FlotillaNodeDown")
    .map(({ labels }) => labels.instance);

before(async () => {
  await cluster.start(...cluster.bucketOptions(), "--set", "remote.log.manager.task.interval.ms=1000");
  const config = read("monitoring/prometheus.yml")
    .replaceAll("15s", "2s")
    .replace(/targets: .*/, `targets: ${JSON.stringify([1, 2, 3].map((node) => cluster.http(node)))}`);
  writeFileSync(join(cluster.dir, "prometheus.yml"), config);
  // alerts.test.yml checks how long this alert really waits.
  const alerts = read("monitoring/alerts.yml").replace(/(?<=alert: FlotillaNodeDown\n.*\n +for: )1m/, "15s");
  writeFileSync(join(cluster.dir, "alerts.yml"), alerts);
  cluster.spawn(
    "prometheus",
    `--config.file=${cluster.dir}/prometheus.yml`,
    `--storage.tsdb.path=${cluster.dir}/tsdb`,
    `--web.listen-address=${PROMETHEUS}`,
  );
  await cluster.api("topics", { name: "orders", partitions: 3 });
  await eventually(() => cluster.api("groups/billing/offsets", { topic: "orders", offsets: { 0: 0, 1: 0, 2: 0 } }));
  await eventually(() => cluster.api("groups/workers/receive", { topics: ["orders"] }));
  await eventually(() => cluster.api("topics", { name: "tiered", partitions: 1, configs: { "remote.storage.enable": "true" } }));
  cluster.client("verifiable-producer", "--topic=orders", "--throughput=20");
});

after(() => cluster.close());

test("the queue panels show held, retried, dead-lettered, dropped, skipped, unreadable and lost records, and a pause", async () => {
  await cluster.api("topics", { name: "jobs", partitions: 1 });
  const configs = { "errors.deadletterqueue.group.enable": "true", "partition.max.bytes": "1073741824" };
  await cluster.api("topics", { name: "jobs-dead", partitions: 1, configs });
  const deadLetters = "--add-config=errors.deadletterqueue.topic.name=jobs-dead";
  await cluster.flotilla("configs", "--alter", "--entity-type=groups", "--entity-name=careful", deadLetters);
  const filter = "--add-config=share.filter=$value.region IS NOT NULL";
  await cluster.flotilla("configs", "--alter", "--entity-type=groups", "--entity-name=selective", filter);
  const failJob = async (group, type) => {
    const { records } = await cluster.api(`groups/${group}/receive`, { topics: ["jobs"], wait_ms: 5_000 });
    const acknowledgements = records.map(({ receipt }) => ({ receipt, type }));
    await cluster.api(`groups/${group}/acknowledge`, { acknowledgements });
  };
  const failJobs = async () => {
    await cluster.api("topics/jobs/records", { records: [{ value: "job" }, { value: '{"region": ' }] });
    await failJob("careful", "RELEASE");
    await failJob("careful", "REJECT");
    await failJob("careless", "REJECT");
  };
  await eventually(failJobs);
  await cluster.api("queues", { name: "held", source: "orders" });
  await cluster.api("queues/held/pause", {});
  await cluster.api("topics/jobs/records", { records: [{ value: "deleted unfinished" }] });
  // A rate needs a sample from before the increase.
  await eventually(() => assertWasPositive('flotilla_share_group_depth{group="careless"}'));
  await cluster.flotilla("delete-records", partitionsFile("offset-json-file", [{ topic: "jobs", partition: 0, offset: -1 }]));
  await eventually(async () => {
    await cluster.api("groups/workers/receive", { topics: ["orders"] });
    await failJobs();
    await cluster.api("groups/selective/receive", { topics: ["jobs"] });
    await assertRowShowsActivity("Work queues");
  });
});

test("the transaction panels show commits, aborts and an open transaction", async () => {
  await cluster.api("topics", { name: "ledger", partitions: 1 });
  const producer = cluster.transactions("ledger", "ledger", 1_000);
  await eventually(() => assertRowShowsActivity("Transactions"));
  producer.kill();
});

test("the key-value panels show keys, leases, a watch and the expiry of a killed lock holder's lease", async () => {
  const watcher = cluster.client("kv", "watch", "/locks/", "--prefix");
  // The command ends when the tool that started it is gone.
  const holder = cluster.client("kv", "lock", "/locks/a", "--", "sh", "-c", "while kill -0 $PPID; do sleep 1; done");
  await eventually(() => assertWasPositive("flotilla_kv_keys"));
  holder.kill("SIGKILL");
  await eventually(() => assertRowShowsActivity("Key-value store"));
  watcher.kill();
});

test("the balance panels show a reassignment that changes a preferred leader", async () => {
  await cluster.api("topics", { name: "moved", partitions: 1, replication_factor: 1 });
  const [{ leader }] = (await eventually(() => cluster.api("topics/moved"))).partitions;
  const plan = [{ topic: "moved", partition: 0, replicas: [(leader % 3) + 1, leader] }];
  await cluster.flotilla("reassign-partitions", "--execute", partitionsFile("reassignment-json-file", plan));
  await eventually(() => assertRowShowsActivity("Balance and reassignment"));
});

test("a mirror whose source is down reports failing partitions", async (context) => {
  const source = new Cluster(10892);
  context.after(() => source.close());
  await source.start("--nodes", "1");
  await source.api("topics", { name: "copied", partitions: 1 });
  await cluster.flotilla("mirror", "--create", "--name=old", `--source-bootstrap-server=127.0.0.1:${source.port}`);
  await eventually(() => cluster.api("topics/copied"));
  await source.kill();
  await eventually(() => assertWasPositive('flotilla_mirror_failing_partitions{mirror="old"}'));
});

test("every dashboard query returns a number, and consumer lag comes first", async () => {
  assert.equal(panels[0].title, "Consumer lag");
  for (const query of panels.flatMap(queries)) {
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

test("the alerts for transactions, queues, keys, mirrors and the bucket fire, and end with their cause", () => {
  execFileSync("promtool", ["test", "rules", join(import.meta.dirname, "alerts.test.yml")]);
});

test("a killed broker fires its alert", async () => {
  await eventually(async () => assert.deepEqual(await nodesAlertedAsDown(), []));
  await cluster.kill("--node", "3");
  await eventually(async () => assert.deepEqual(await nodesAlertedAsDown(), [cluster.http(3)]), 180_000);
});
