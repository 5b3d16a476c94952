// Calls the HTTP API. The types name the fields of openapi.yaml that the console uses.

/** @typedef {{reason: string, message: string}} Failure */
/** @typedef {{id: number, endpoint: string, rack: string, fenced: boolean, shutting_down: boolean, cordoned: boolean}} Broker */
/** @typedef {{node_id: number, endpoint: string, lag: number}} Voter */
/** @typedef {{cluster_id: string, brokers: Broker[], quorum?: {leader_id: number, voters: Voter[]}, quorum_error?: Failure}} Cluster */
/** @typedef {{name: string, partition_count: number, replication_factor: number, offline_partitions: number, under_replicated_partitions: number}} ListedTopic */
/** @typedef {{index: number, leader: number, leader_epoch: number, replicas: number[], isr: number[], adding: number[]}} Partition */
/** @typedef {{name: string, partitions: Partition[], durability: string, min_insync_replicas: number}} Topic */
/** @typedef {{topic: string, partition: number, offset: number, lag?: {log_end_offset: number, records: number, age_ms: number}}} Commit */
/** @typedef {{member_id: string, client_id: string, host: string, assigned: {topic: string, partitions: number[]}[]}} Member */
/** @typedef {{group: string, state: string, coordinator_id: number, members: Member[], offsets: Commit[]}} Group */
/** @typedef {{topic: string, offsets: Record<string, number>}} Offsets */

const TIMEOUT_MS = 35_000;

/** An error response. */
export class ApiError extends Error {
  /** @param {{error: Failure}} body which may also hold a partial result */
  constructor(body) {
    super(`${body.error.reason}: ${body.error.message}`);
    this.reason = body.error.reason;
    this.body = body;
  }
}

/**
 * Relative to the page, so that a proxy may add a prefix.
 * @param {string[]} path segments, which are escaped
 * @param {Record<string, string>} query
 */
export function url(path, query = {}) {
  const target = new URL(`v1/${path.map(encodeURIComponent).join("/")}`, location.origin + location.pathname);
  target.search = new URLSearchParams(query).toString();
  return target;
}

/**
 * @param {"GET" | "POST" | "DELETE"} method
 * @param {URL} target
 * @param {object} [body]
 * @returns {Promise<any>}
 */
export async function request(method, target, body) {
  let json;
  let response;
  try {
    response = await fetch(target, { method, body: JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT_MS) });
    json = await response.json();
  } catch (cause) {
    const outcome = method === "GET" ? "" : " The request may have been applied.";
    throw new Error(`${location.host} is not responding.${outcome} If it is down, open another broker's console.`, { cause });
  }
  if (!response.ok) throw new ApiError(json);
  return json;
}

/** @param {string[]} path @param {Record<string, string>} [query] */
export const get = (path, query) => request("GET", url(path, query));
