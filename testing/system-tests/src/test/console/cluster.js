import { execFile, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";

export const ROOT = resolve(import.meta.dirname, "../../../../..");
export const TIMEOUT_MS = 120_000;

// These JVMs end before the C2 compiler would pay off.
const NO_C2 = "-XX:TieredStopAtLevel=1";
const env = { ...process.env, FLOTILLA_HEAP: "512m", FLOTILLA_OPTS: `${NO_C2} ${process.env.FLOTILLA_OPTS ?? ""}` };

// No tool holds a transaction open. Arguments: a client config file, the topic, and how long each one stays open.
const TRANSACTIONS_JAVA = `
  import io.flotilla.client.*;
  class Transactions {
    public static void main(String[] args) throws Exception {
      var file = new java.util.Properties();
      file.load(new java.io.FileReader(args[0]));
      var config = new java.util.HashMap<String, String>();
      file.stringPropertyNames().forEach(key -> config.put(key, file.getProperty(key)));
      var producer = new Producer(config);
      producer.initTransactions();
      for (boolean commit = true; ; commit = !commit) {
        producer.beginTransaction();
        producer.send(ProducerRecord.of(args[1], "key", "value")).join();
        Thread.sleep(Long.parseLong(args[2]));
        if (commit) producer.commitTransaction(); else producer.abortTransaction();
      }
    }
  }`;

/** Retries until the check stops throwing. @template T @param {() => Promise<T>} check */
export async function eventually(check, timeoutMs = TIMEOUT_MS) {
  for (const deadline = Date.now() + timeoutMs; ; await pause(200)) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
    }
  }
}

/** A local cluster of start-cluster.sh, and the clients that run against it. */
export class Cluster {
  dir = mkdtempSync(join(tmpdir(), "flotilla-"));
  /** @type {import("node:child_process").ChildProcess[]} */
  children = [];

  /** @param {number} port the client port of node 1 */
  constructor(port) {
    this.port = port;
    this.bootstrap = `--bootstrap-server=127.0.0.1:${port}`;
  }

  /** @param {number} node */
  http(node) {
    return `127.0.0.1:${this.port + 3 + 10 * (node - 1)}`;
  }

  /** @param {string} name @param {string[]} args */
  async script(name, ...args) {
    return (await promisify(execFile)(join(ROOT, "scripts", name), args, { env })).stdout;
  }

  /** @param {string[]} args */
  start(...args) {
    return this.script("start-cluster.sh", "--dir", this.dir, "--base-port", String(this.port), "--timeout", "180", ...args);
  }

  /** Creates a directory, and returns the options that make it the cluster's remote storage. */
  bucketOptions() {
    return ["--set", `remote.storage.uri=file://${mkdtempSync(join(this.dir, "bucket-"))}`];
  }

  /** @param {string[]} args */
  kill(...args) {
    return this.script("stop-cluster.sh", "--dir", this.dir, "--kill", ...args);
  }

  /** @param {number} node */
  async pid(node) {
    const lookUp = ["-c", `. "$0"; node_pid ${node}`, join(ROOT, "scripts/lib.sh")];
    const { stdout } = await promisify(execFile)("bash", lookUp, { env: { ...env, FLOTILLA_CLUSTER: this.dir } });
    if (!Number(stdout)) throw new Error(`node ${node} is not running`);
    return Number(stdout);
  }

  /** Runs a program until the cluster is closed. @param {string} program @param {string[]} args */
  spawn(program, ...args) {
    const child = spawn(program, args, { stdio: "ignore", env });
    this.children.push(child);
    return child;
  }

  /** @param {string} command @param {string[]} args */
  client(command, ...args) {
    return this.spawn(join(ROOT, "scripts/flotilla"), command, this.bootstrap, ...args);
  }

  /** The administrator's config file, if the cluster is secure. */
  get adminConfigs() {
    return [join(this.dir, "secrets/client.properties")].filter(existsSync);
  }

  /** Runs a tool to its end. @param {string} command @param {string[]} args */
  flotilla(command, ...args) {
    return this.script("flotilla", command, this.bootstrap, ...this.adminConfigs.map((file) => `--command-config=${file}`), ...args);
  }

  /** Starts a producer that commits and aborts in turn. @param {string} id @param {string} topic @param {number} openMs */
  transactions(id, topic, openMs) {
    const [program, config] = [join(this.dir, "Transactions.java"), join(this.dir, "transactions.properties")];
    const lines = [`bootstrap.servers=127.0.0.1:${this.port}`, `transactional.id=${id}`, "transaction.timeout.ms=900000"];
    writeFileSync(program, TRANSACTIONS_JAVA);
    writeFileSync(config, [...this.adminConfigs.map((file) => readFileSync(file, "utf8")), ...lines].join("\n"));
    const java = process.env.JAVA_HOME ? join(process.env.JAVA_HOME, "bin/java") : "java";
    return this.spawn(java, NO_C2, "-XX:+UseSerialGC", "-cp", join(ROOT, "cli/target/flotilla/lib/*"), program, config, topic, String(openMs));
  }

  /**
   * Calls the HTTP API of node 1, and waits for a coordinator that is loading.
   * @param {string} path @param {object} [body] @returns {Promise<any>}
   */
  async api(path, body, method = body ? "POST" : "GET") {
    for (const deadline = Date.now() + TIMEOUT_MS; ; await pause(200)) {
      const response = await fetch(`http://${this.http(1)}/v1/${path}`, { method, body: JSON.stringify(body) });
      if (response.ok) return response.json();
      const text = await response.text();
      if (!text.includes("COORDINATOR_LOAD_IN_PROGRESS") || Date.now() > deadline) throw new Error(`${path}: ${text}`);
    }
  }

  async close() {
    this.children.forEach((child) => child.kill("SIGKILL"));
    await this.kill();
    rmSync(this.dir, { recursive: true, force: true, maxRetries: 5 });
  }
}
