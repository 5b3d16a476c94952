// Calls the HTTP API. The types name the fields of openapi.yaml that the console uses.
import { logIn, loginHeaders } from "./login.js";

/** @typedef {{reason: string, message: string}} Failure */
/** @typedef {{id: number, endpoint: string, rack: string, fenced: boolean, shutting_down: boolean, cordoned: boolean}} Broker */
/** @typedef {{node_id: number, endpoint: string, lag: number, last_contact_ms: number, unresponsive: boolean}} Voter */
/** @typedef {{cluster_id: string, brokers: Broker[], quorum?: {leader_id: number, voters: Voter[]}, quorum_error?: Failure}} Cluster */
/** @typedef {{name: string, partition_count: number, queue: boolean, compacted: boolean, internal: boolean, replication_factor: number, offline_partitions: number, under_replicated_partitions: number}} ListedTopic */
/** @typedef {{index: number, leader: number, leader_epoch: number, replicas: number[], isr: number[], adding: number[]}} Partition */
/** @typedef {{name: string, partitions: Partition[], durability: string, min_insync_replicas: number}} Topic */
/** @typedef {{topic: string, partition: number, offset: number, lag?: {log_end_offset: number, records: number, deleted_records?: number, age_ms: number}}} Commit */
/** @typedef {{member_id: string, client_id: string, host: string, assigned: {topic: string, partitions: number[]}[]}} Member */
/** @typedef {{group: string, state: string, coordinator_id: number, members: Member[], offsets: Commit[], uncommitted: Omit<Commit, "offset">[]}} Group */
/** @typedef {{topic: string, offsets: Record<string, number>}} Offsets */

export const TIMEOUT_MS = 35_000;

/** An error response. */
export class ApiError extends Error {
  /** @param {{error: Failure}} body which may also hold a partial result @param {number} status */
  constructor(body, status) {
    const { reason, message } = body.error;
    super(reason === "NETWORK_EXCEPTION" ? "A broker that this needs is down or unreachable." : `${reason}: ${message}`);
    this.reason = reason;
    this.body = body;
    this.status = status;
  }
}

/** The console's own node did not respond. */
export class NoResponseError extends Error {}

/** Whether an ACL refused the request. @param {unknown} error */
export const isDenial = (error) => error instanceof ApiError && error.reason.endsWith("_AUTHORIZATION_FAILED");

/**
 * Relative to the page, so that a proxy may add a prefix.
 * @param {string[]} path segments, which are escaped
 * @param {Record<string, string>} query
 */
export function url(path, query = {}) {
  const target = new URL(`v1/${path.map(encodeURIComponent).join("/")}`, location.origin + location.pathname);
  target.search = new URLSearchParams(query).toString().replaceAll("+", "%20"); // the broker reads + as a plus sign
  return target;
}

/**
 * Sends a request with the user's credentials. If the broker asks for a login, repeats it afterwards.
 * @param {URL} target
 * @param {RequestInit} init
 * @param {number} [timeoutMs] for each attempt
 * @returns {Promise<Response>}
 */
export async function send(target, init, timeoutMs) {
  const signals = [init.signal, timeoutMs && AbortSignal.timeout(timeoutMs)].filter((signal) => signal instanceof AbortSignal);
  const response = await fetch(target, { ...init, headers: { ...init.headers, ...loginHeaders() }, signal: AbortSignal.any(signals) });
  const schemes = response.headers.get("WWW-Authenticate") ?? "";
  if (response.status !== 401 || !/Password|Bearer/.test(schemes)) return response;
  await logIn(schemes, async (headers) => {
    const verified = await fetch(url(["principal"]), { headers });
    if (!verified.ok) throw new Error(`Login failed: ${(await verified.json()).error.message.replace(/^authentication failed: /, "")}`);
  });
  return send(target, init, timeoutMs);
}

/** Parses a response, but leaves each key_json and value_json as text: parsing would round large integers. @param {string} json */
export function parse(json) {
  if (!json.includes('_json"')) return JSON.parse(json);
  let [quoted, copied, start, depth] = ["", 0, 0, 0];
  for (const { 0: token, index } of json.matchAll(/"(?:key|value)_json":|"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],]/g)) {
    if (!start) {
      if (token.endsWith(":")) start = index + token.length;
    } else if (depth === 0 && (token === "," || token === "}")) {
      quoted += json.slice(copied, start) + JSON.stringify(json.slice(start, index));
      [copied, start] = [index, 0];
    } else if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") depth--;
  }
  return JSON.parse(quoted + json.slice(copied));
}

/**
 * @param {"GET" | "POST" | "PUT" | "DELETE"} method
 * @param {URL} target
 * @param {object | string} [body] a string is JSON already
 * @param {AbortSignal} [signal]
 * @returns {Promise<any>}
 */
export async function request(method, target, body, signal) {
  let json;
  let response;
  try {
    response = await send(target, { method, body: typeof body === "string" ? body : JSON.stringify(body), signal }, TIMEOUT_MS);
    json = parse(await response.text());
  } catch (cause) {
    const outcome = method === "GET" ? "" : " The request may have been applied.";
    throw new NoResponseError(`${location.host} is not responding.${outcome} If it is down, open another broker's console.`, { cause });
  }
  if (!response.ok) throw new ApiError(json, response.status);
  return json;
}

/** @param {string[]} path @param {Record<string, string>} [query] @param {AbortSignal} [signal] */
export const get = (path, query, signal) => request("GET", url(path, query), undefined, signal);

/**
 * Gets a listing. If a coordinator is down, the result has its `error` and the other coordinators' entries.
 * @param {string[]} path
 * @param {string} entries the field that holds them
 * @param {Record<string, string>} [query]
 */
export const getPartial = (path, entries, query) =>
  get(path, query).catch((error) => {
    if (error instanceof ApiError && entries in error.body) return error.body;
    throw error;
  });
