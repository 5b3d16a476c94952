// Logins and ACLs. The tests share one secure node and run in order.
import assert from "node:assert/strict";
import { generateKeyPairSync, sign } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { click, dialogClosed, field, MARKUP, newPage, page, row, rows, see, seeRows, shoot } from "./browser.js";
import { Cluster, eventually } from "./cluster.js";

const PASSWORD = "correct hörse";
const cluster = new Cluster(10192);
const base = `https://${cluster.http(1)}/`;
const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const open = (path) => page.goto(`${base}#/${path}`);
const logged = (text) => readFileSync(`${cluster.dir}/node-1/server.log`, "utf8").split("\n").filter((line) => line.includes(text));
const allow = (user, ...args) => cluster.flotilla("acls", "--add", `--allow-principal=User:${user}`, ...args);

function token(user, seconds = 3600) {
  const claims = { sub: user, iss: "tests", aud: "flotilla", exp: Math.floor(Date.now() / 1000) + seconds };
  const signed = [{ alg: "RS256", kid: "1" }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
}

/** A short-lived token comes from a function, so that its time does not run while the page loads. */
async function logIn(bearer, path = "", keepPrevious = false) {
  await newPage({ ignoreHTTPSErrors: true, colorScheme: "dark" }, keepPrevious);
  await open(path);
  await field("Token").waitFor();
  await field("Token").fill(typeof bearer === "function" ? bearer() : bearer);
  await click("Log in");
  await dialogClosed();
}

async function asAdmin(path, data, method = "POST") {
  const response = await page.request.fetch(`${base}v1/${path}`, { method, data, headers: { Authorization: `Bearer ${token("CN=admin")}` } });
  assert.ok(response.ok(), await response.text());
  return response.json();
}

/** Submits the open dialog, and expects that an ACL refuses it. */
async function refused(button, resource) {
  await click(button);
  await page.locator("dialog").getByText(`${resource}_AUTHORIZATION_FAILED`).first().waitFor();
  await click("Close");
}

before(async () => {
  writeFileSync(`${cluster.dir}/jwks.json`, JSON.stringify({ keys: [{ ...publicKey.export({ format: "jwk" }), kid: "1" }] }));
  const oauth = { "jwks.endpoint.url": `file:${cluster.dir}/jwks.json`, "expected.issuer": "tests", "expected.audience": "flotilla", "clock.skew.seconds": 0 };
  await cluster.start("--nodes", "1", "--secure", ...Object.entries(oauth).flatMap(([key, value]) => ["--set", `sasl.oauthbearer.${key}=${value}`]));
  writeFileSync(`${cluster.dir}/password`, PASSWORD);
  await cluster.flotilla("users", "--create", "--user=alice", `--password-file=${cluster.dir}/password`);
  await allow("alice", "--operation=Read", "--topic=visible");
  await allow("lister", "--operation=Describe", "--cluster");
  await allow("viewer", "--operation=Describe", "--operation=DescribeConfigs", "--topic=*", "--group=*");
  await allow("viewer", "--operation=Describe", "--transactional-id=*");
  await allow("viewer", "--operation=Read", "--key=/config/", "--resource-pattern-type=prefixed");
  await allow(MARKUP, "--operation=Read", `--group=${MARKUP}`);
  await newPage({ ignoreHTTPSErrors: true });
  await asAdmin("topics", { name: "visible" });
  await asAdmin("topics", { name: "hidden" });
  await asAdmin("topics/visible/records", { records: [{ value: "first" }] });
  await eventually(() => asAdmin("groups/billing/offsets", { topic: "visible", offsets: { 0: 0 } }));
  await eventually(() => asAdmin("groups/workers/receive", { topics: ["visible"] }));
  await eventually(() => asAdmin("kv/entry?key=/config/rate", { value: "0.19" }, "PUT"));
  cluster.transactions("payments-1", "hidden", 600_000);
  await eventually(async () => assert.equal((await asAdmin("transactional-ids/payments-1", undefined, "GET")).state, "Ongoing"));
});

after(() => cluster.close());

test("a user logs in with a password, sees only what the ACLs allow, and logs out", async () => {
  assert.equal((await page.request.get(`${base}v1/topics`)).status(), 401);
  await page.goto(base);
  await field("User").fill("alice");
  await field("Password").fill("wrong");
  await click("Log in");
  await see("Login failed");
  await shoot("login");
  await field("Password").fill(PASSWORD);
  await click("Log in");
  await see("Seeing the cluster's health needs Describe on the cluster");
  await see("CLUSTER_AUTHORIZATION_FAILED");
  await shoot("secure-overview");
  await open("topics");
  await see("visible");
  assert.equal(await rows().count(), 1);
  await open("topics/visible");
  await row(/healthy011–/).waitFor();
  await open("topics/visible/records");
  await row("first").waitFor();
  await open("topics/hidden/records");
  await see("TOPIC_AUTHORIZATION_FAILED");
  assert.doesNotMatch(await page.evaluate("JSON.stringify([sessionStorage, localStorage])"), /Basic|correct/);
  await click("Log out");
  await see("Log in to Flotilla");
});

test("a token outlasts a reload and serves a tail, and an expired one brings back the form", async () => {
  await logIn(token("alice"));
  await open("topics/visible/records");
  await page.reload();
  await click("Tail");
  await see("Tailing");
  await asAdmin("topics/visible/records", { records: [{ value: "second" }] });
  await seeRows(1);
  await click("Log out");
  await field("Token").fill(token("alice", 10));
  await click("Log in");
  await open("topics");
  await see("Your login has expired");
  await field("Token").fill(`Bearer ${token(MARKUP)}`);
  await click("Log in");
  await see("needs Describe on all topics");
  await seeRows(0);
  await page.locator("#user").getByText(MARKUP).waitFor();
});

test("a token that expires interrupts neither a tail nor a form", async () => {
  await asAdmin("topics", { name: "live", partitions: 1 });
  await logIn(() => token("CN=admin", 15), "topics/live/records");
  await click("Tail");
  await see("Tailing");
  await click("Publish record");
  await field("Value").fill("typed before");
  await see("Your login has expired");
  await asAdmin("topics/live/records", { records: [{ value: "sent meanwhile" }] });
  const form = page.getByRole("dialog", { name: "Log in" });
  for (const [pasted, problem] of [[token("CN=admin", -60), /Login failed.*Expired/], ["two words", "A token has no spaces"]]) {
    await field("Token").fill(pasted);
    await click("Log in");
    await form.getByText(problem).waitFor();
  }
  await field("Token").fill(token("CN=admin"));
  await click("Log in");
  await form.waitFor({ state: "detached" });
  await click("Publish");
  await row("typed before").waitFor();
  await row("sent meanwhile").waitFor();
  assert.equal(await rows().count(), 2);
  await asAdmin("topics/live", undefined, "DELETE");
});

test("after a token expires, another user sees nothing of the previous one's page", async () => {
  await logIn(() => token("viewer", 20), "groups/billing");
  await row("visible").waitFor();
  await see("Your login has expired");
  await field("Token").fill(token("nobody"));
  await click("Log in");
  await see("GROUP_AUTHORIZATION_FAILED");
  await seeRows(0);
});

test("the manual's viewer is told which ACL hides transactions and a filter", async () => {
  await allow("manual", "--operation=Describe", "--cluster", "--topic=*", "--group=*");
  await allow("manual", "--operation=Read", "--operation=DescribeConfigs", "--topic=*");
  await asAdmin("queues", { name: "eu-orders", partitions: 1, source: "visible", filter: "region = 'eu'" });
  await logIn(token("manual"), "transactions");
  await see("needs Describe on all transactional ids");
  assert.doesNotMatch(await page.locator("main").innerText(), /No transaction is open/);
  await shoot("viewer-transactions");
  for (const group of ["workers", "eu-orders"]) {
    await open(`queues/${group}`);
    await page.getByRole("heading", { name: group }).waitFor();
    await see("Seeing the filter, if there is one, needs DescribeConfigs on the group");
    assert.equal(await page.getByRole("button", { name: /Edit filter|Make it a queue/ }).count(), 0);
  }
  await see("Seeing all configs needs DescribeConfigs on the group.");
  await shoot("viewer-queue");
  await open("topics");
  await row("hidden").waitFor();
  assert.doesNotMatch(await page.locator("main").innerText(), /ACLs may hide/);
  await open("transactions");
  await allow("manual", "--operation=Describe", "--transactional-id=*");
  await row("payments-1").waitFor();
  await page.getByText("ACLs may hide").waitFor({ state: "hidden" });
  await logIn(token("viewer"), "queues/eu-orders");
  await see("region = 'eu'");
  assert.doesNotMatch(await page.locator("main").innerText(), /needs DescribeConfigs/);
  await asAdmin("queues/eu-orders", undefined, "DELETE");
});

test("each list that ACLs shorten names the missing ACL", async () => {
  await allow("team", "--operation=Describe", "--group=billing", "--group=workers", "--transactional-id=payments-1", "--topic=other");
  await logIn(token("team"));
  const missing = {
    "": "Describe on all topics, Describe on all groups, and Describe on the cluster",
    topics: "Describe on all topics and Describe on the cluster",
    groups: "Describe on all topics and Describe on all groups",
    "groups/billing": "Describe on all topics",
    queues: "Describe on all topics and Describe on all groups",
    "queues/workers": "Describe on all topics",
    transactions: "Describe on all transactional ids",
  };
  for (const [path, acls] of Object.entries(missing)) {
    await open(path);
    await see(`needs ${acls}.`);
    assert.doesNotMatch(await page.locator("main").innerText(), /There are no|has committed no|has read no/, path);
    assert.doesNotMatch(await page.locator("main").innerText(), /(Lag|Depth), records\s+0/, path);
    await shoot(`team-${path.replace("/", "-")}`);
  }
  await click("payments-1");
  await page.locator("dialog").getByText("needs Describe on all topics and Describe on all groups.").waitFor();
  await logIn(token("alice"), "topics/visible/consumers");
  await see("needs Describe on all groups.");
  assert.doesNotMatch(await page.locator("main").innerText(), /No group reads/);
  await logIn(token("viewer"), "keys");
  await row("/config/rate").waitFor();
  await page.locator(".card", { hasText: "Locks and elections" }).getByText("needs Read on all keys.").waitFor();
  assert.doesNotMatch(await page.locator("main").innerText(), /No lock is held/);
});

test("a user who may describe the cluster and one group sees every group, and the lag of that one", async () => {
  await allow("auditor", "--operation=Describe", "--cluster", "--group=audit", "--topic=*");
  await asAdmin("groups/audit/offsets", { topic: "visible", offsets: { 0: 0 } });
  const { records } = await asAdmin("topics/visible/records", undefined, "GET");
  await logIn(token("auditor"), "groups");
  await row(new RegExp(`^auditempty0${records.length}$`)).waitFor();
  await row(/^billingemptyunknownunknown$/).waitFor();
  await see("needs Describe on all groups.");
});

test("a page that is left open causes no more audit lines", async () => {
  const cases = [["alice", "", /\/cluster$/], ["lister", "", /\/share-groups$/], ["alice", "topics", /\/topics$/], ["lister", "groups", /\/groups$/], ["lister", "queues", /\/share-groups$/], ["viewer", "queues/workers", /workers$/]];
  const tabs = [];
  for (const [user, path, polled] of cases) {
    await logIn(token(user), path, tabs.length > 0);
    tabs.push({ tab: page, polled });
  }
  const twoPolls = async ({ tab, polled }) => {
    for (let i = 0; i < 2; i++) await tab.waitForResponse(polled);
  };
  await Promise.all(tabs.map(twoPolls));
  const before = logged("event=denied").length;
  await Promise.all(tabs.map(twoPolls));
  const later = logged("event=denied").slice(before);
  await Promise.all(tabs.slice(0, -1).map(({ tab }) => tab.close()));
  assert.ok(before > 0);
  assert.deepEqual(later, []);
});

test("a user without rights is told the missing right on each page", async () => {
  await logIn(token("nobody"));
  const texts = {
    queues: "needs Describe on all topics and Describe on all groups",
    "queues/workers": "GROUP_AUTHORIZATION_FAILED",
    transactions: "needs Describe on all transactional ids",
    keys: "KEY_AUTHORIZATION_FAILED",
    "topics/visible/consumers": "TOPIC_AUTHORIZATION_FAILED",
    security: "CLUSTER_AUTHORIZATION_FAILED",
    "topics/visible/configs": "TOPIC_AUTHORIZATION_FAILED",
  };
  for (const [path, text] of Object.entries(texts)) {
    await open(path);
    await see(text);
    assert.equal(await rows().count(), 0, path);
  }
});

test("a user sees the bytes of a record whose schema the ACLs hide", async () => {
  const { id } = await asAdmin("../subjects/hidden-value/versions", { schema: '"string"' });
  await asAdmin("topics/visible/records", { records: [{ key: "secret", value_json: "hi", schema_id: id }] });
  await logIn(token("alice"), "topics/visible/records");
  await row(/secret.*04 68 69Not decoded/).waitFor();
  await row("first").waitFor();
  await open("topics/hidden/schemas");
  await page.getByRole("alert").getByText("hidden").first().waitFor();
  assert.equal(await page.locator("pre").count(), 0);
});

test("a user who may only look is refused each action", async () => {
  await logIn(token("viewer"));
  await open("topics/visible/configs");
  await row(/^retention.ms/).getByRole("button", { name: "Edit" }).click();
  await refused("Save", "TOPIC");
  await open("topics/visible");
  await see("healthy");
  await click("Add partitions");
  await refused("Add", "TOPIC");
  await open("topics/visible/records");
  await field("Search").fill("first");
  await click("Read");
  await see("TOPIC_AUTHORIZATION_FAILED");
  await open("groups/billing");
  await see("The group has no members");
  await click("Reset offsets");
  await field("Reset to").selectOption("An offset");
  await page.getByLabel("Offset;").fill("1");
  await refused("Preview", "TOPIC");
  await click("Delete group");
  await field("Type the group's name to confirm").fill("billing");
  await refused("Delete", "GROUP");
  await open("queues/workers");
  await see("The group has no dead-letter topic");
  await click("Redrive dead letters");
  await field("Dead-letter topic").fill("hidden");
  await refused("Preview", "GROUP");
  await open("transactions");
  await click("payments-1");
  await refused("Abort transaction", "TRANSACTIONAL_ID");
  await open("keys");
  await click("Edit");
  await refused("Save", "KEY");
  await click("Delete");
  await refused("Delete key", "KEY");
});

test("a user who may only look sees a queue's counts, but cannot read its dead letters or change it", async () => {
  await asAdmin("queues", { name: "jobs", partitions: 1 });
  await asAdmin("topics/jobs.dlq/records", { records: [{ value: "secret" }] });
  await logIn(token("viewer"), "queues");
  await row(/^jobsqueue0none01(–|0\/s){2}\d$/).waitFor();
  await click("Create queue");
  await field("Name").fill("mine");
  await refused("Create", "TOPIC");
  await open("queues/jobs");
  await page.locator(".card", { hasText: "Oldest dead letters" }).getByText("TOPIC_AUTHORIZATION_FAILED").waitFor();
  await shoot("secure-queue");
  await click("Edit queue");
  await field("Partitions").fill("2");
  await refused("Save", "TOPIC");
  await click("Redrive dead letters");
  await refused("Redrive", "TOPIC");
  for (const action of ["Purge jobs", "Purge dead letters", "Delete queue"]) {
    await click(action);
    await field("Type the queue's name to confirm").fill("jobs");
    await refused(action.split(" ")[0], "TOPIC");
  }
  await logIn(token("lister"));
  await see("Checked 0 of 3 share groups. Checking a group needs Describe on it.");
});

test("an abort is audited with its user and transaction, and a refused one only as a denial", async () => {
  const aborts = () => logged("action=InitTransactions");
  assert.equal((await asAdmin("transactional-ids/payments-1/abort", {})).aborted, true);
  await eventually(async () => assert.match(aborts().at(-1) ?? "", /User:CN=admin.* result=OK .*payments-1/));
  assert.equal(aborts().length, 1);
});

test("users and ACLs are listed and filtered", async () => {
  await logIn(token("lister"));
  await open("security");
  await row(/^aliceSCRAM/).waitFor();
  await row("User:viewerallowreadkeystarts with /config/").waitFor();
  await row(`User:${MARKUP}`).waitFor();
  await shoot("security");
  await page.getByPlaceholder("Filter by name").fill("alice");
  await seeRows(2);
});
