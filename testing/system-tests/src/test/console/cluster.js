import { execFile, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";

export const ROOT = resolve(import.meta.dirname, "../../../../..");
export const TIMEOUT_MS = 120_000;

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
    const env = { ...process.env, FLOTILLA_HEAP: "512m" };
    return (await promisify(execFile)(join(ROOT, "scripts", name), args, { env })).stdout;
  }

  /** @param {string[]} args */
  start(...args) {
    return this.script("start-cluster.sh", "--dir", this.dir, "--base-port", String(this.port), "--timeout", "180", ...args);
  }

  /** @param {string[]} args */
  kill(...args) {
    return this.script("stop-cluster.sh", "--dir", this.dir, "--kill", ...args);
  }

  /** Runs a program until the cluster is closed. @param {string} program @param {string[]} args */
  spawn(program, ...args) {
    const child = spawn(program, args, { stdio: "ignore" });
    this.children.push(child);
    return child;
  }

  /** @param {string} command @param {string[]} args */
  client(command, ...args) {
    return this.spawn(join(ROOT, "scripts/flotilla"), command, this.bootstrap, ...args);
  }

  /** Calls the HTTP API of node 1. @param {string} path @param {object} [body] @returns {Promise<any>} */
  async api(path, body) {
    const response = await fetch(`http://${this.http(1)}/v1/${path}`, { method: body ? "POST" : "GET", body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
    return response.json();
  }

  async close() {
    this.children.forEach((child) => child.kill("SIGKILL"));
    await this.kill();
    rmSync(this.dir, { recursive: true, force: true, maxRetries: 5 });
  }
}
