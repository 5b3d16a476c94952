/**
 * Gives the JSON of a record its schema id, so that a retry stores the same bytes.
 *
 * A client keeps the version of TOPIC-value that it found first, until only a later one accepts a record. A record with
 * a number that it would round goes to the latest version if that has a double instead, and fails if that refuses it.
 */
import type { Connection, Retry } from "./connection.js";
import { FlotillaError, known } from "./errors.js";
import { Floats, type Schema } from "./floats.js";
import { hasJson } from "./records.js";
import { method, type PublishRecord } from "./wire.js";

const OLDEST = -2;

const defaultOf = (subject: string) => ({ subject, version: subject.endsWith("-key") ? OLDEST : 0 });

type Version = { id: number; schema: Schema };
const getSchema = method<{ id: number }>("SchemaService", "GetSchema");
const getVersion = method<{ version: Version }>("SchemaService", "GetSchemaVersion");

/** Without `version`, the program gave the id. A record gets the latest version once the client's has refused it. */
export type Pinned = PublishRecord & { version?: "client's" | "latest" };

export async function pin(connection: Connection, topic: string, record: Pinned, retry: Retry): Promise<void> {
  if (record.valueJson && record.version !== "latest") {
    const given = record.version ? undefined : record.schemaId;
    record.schemaId = await lookUp(connection, given || `${topic}-value`, retry);
    if (!given) [record.schemaId, record.version] = [choose(connection, topic, record.valueJson), "client's"];
  }
  if (record.keyJson) record.keySchemaId = await lookUp(connection, record.keySchemaId || `${topic}-key`, retry);
}

export function mayRound(connection: Connection, topic: string, { valueJson, schemaId, version }: Pinned): boolean {
  if (!valueJson || (schemaId && version !== "client's")) return false;
  return connection.floats.get(choose(connection, topic, valueJson))?.mayRound(valueJson) ?? false;
}

/** Looks up the latest version, which may have a double for a float. A float rounds, so no refusal shows that. */
export async function widen(connection: Connection, topic: string, retry: Retry): Promise<void> {
  const subject = `${topic}-value`;
  await fetchId(connection, subject, retry).catch(({ reason, message, retriable }: FlotillaError) => {
    if (reason === "SUBJECT_NOT_FOUND") return;
    const cause = `a float would round a number, and cannot look up whether subject '${subject}' now has a double`;
    throw new FlotillaError(reason, `${cause} (a schemaId skips that): ${message}`, retriable);
  });
}

/** Returns whether refused records have another version to try. */
export async function pinLatest(
  connection: Connection,
  topic: string,
  records: Pinned[],
  retry: Retry,
): Promise<boolean> {
  const own = records.filter((record) => record.version === "client's");
  // If the look-up fails, the caller reports why the records were refused.
  const schemaId = own.length > 0 && (await fetchId(connection, `${topic}-value`, retry).catch(() => 0));
  if (!schemaId || own.every((record) => record.schemaId === schemaId)) return false;
  for (const record of own) [record.schemaId, record.version] = [schemaId, "latest"];
  return true;
}

export function adopt(connection: Connection, topic: string, stored: Pinned): void {
  if (stored.version === "latest" && stored.schemaId) connection.schemaIds.set(`${topic}-value`, stored.schemaId);
}

/** Explains the refusal of records that needed the latest version's double. */
export function withRemedy(connection: Connection, topic: string, records: Pinned[], error: FlotillaError) {
  const own = connection.schemaIds.get(`${topic}-value`);
  const isWide = (each: Pinned) => each.version && each.valueJson && choose(connection, topic, each.valueJson) !== own;
  if (!isMismatch(error) || !records.some(isWide)) return error;
  const remedy = `the earlier version would round a number, so match the latest, or pass schemaId: ${own} to allow it`;
  return new FlotillaError(error.reason, `${error.message}; ${remedy}`);
}

export const isMismatch = (error: FlotillaError) =>
  ["INVALID_RECORD", "SCHEMA_NOT_FOUND"].includes(error.reason) && !error.maybeApplied;

export async function commitPinned(
  connection: Connection,
  topics: { topic: string; records: PublishRecord[] }[],
  retry: () => Retry,
  commit: () => Promise<unknown>,
): Promise<void> {
  const pinning = retry();
  for (const { topic, records } of topics) {
    if (records.some((record) => mayRound(connection, topic, record))) await widen(connection, topic, pinning);
    for (const record of records.filter(hasJson)) await pin(connection, topic, record, pinning);
  }
  for (;;) {
    try {
      await commit();
      break;
    } catch (error) {
      // The other topics keep their versions, since the latest may lack a field that their records have.
      const refused = topics.find(({ topic }) => known(error).message.includes(`topic '${topic}',`));
      if (!refused || !isMismatch(known(error))) throw error;
      if (!(await pinLatest(connection, refused.topic, refused.records, retry()))) {
        throw withRemedy(connection, refused.topic, refused.records, known(error));
      }
    }
  }
  for (const { topic, records } of topics) records.forEach((record) => adopt(connection, topic, record));
}

/** Returns 0 before the first look-up. */
function choose({ schemaIds, latestIds, floats }: Connection, topic: string, json: string): number {
  const [own = 0, latest = own] = [schemaIds.get(`${topic}-value`), latestIds.get(`${topic}-value`)];
  const before = floats.get(own);
  return before && latest !== own && floats.get(latest)?.mayWiden(before, json) ? latest : own;
}

async function lookUp(connection: Connection, schema: number | string, retry: Retry): Promise<number> {
  const id = connection.schemaIds.get(schema) ?? (await fetchId(connection, schema, retry));
  connection.schemaIds.set(schema, id);
  return id;
}

/** Also checks a given id: a broker without a registry would ignore the JSON, and store null. */
async function fetchId(connection: Connection, schema: number | string, retry: Retry): Promise<number> {
  try {
    if (typeof schema === "number") return (await connection.call(getSchema, { id: schema }, { retry })).id;
    // Keys take the oldest version, so that their bytes stay the same.
    const { version } = await connection.call(getVersion, defaultOf(schema), { retry });
    connection.latestIds.set(schema, await remember(connection, version, retry));
    return version.id;
  } catch (error) {
    const { reason, message, retriable } = known(error);
    throw new FlotillaError(reason, message, retriable);
  }
}

async function remember(connection: Connection, { id, schema }: Version, retry: Retry): Promise<number> {
  if (connection.floats.has(id)) return id;
  const schemas = new Map([["", schema]]);
  for (const { references } of schemas.values()) {
    for (const { subject, version } of references) {
      const [key, request] = [`${version} ${subject}`, { subject, version, includeDeleted: true }];
      if (!schemas.has(key)) schemas.set(key, (await connection.call(getVersion, request, { retry })).version.schema);
    }
  }
  connection.floats.set(id, new Floats([...schemas.values()]));
  return id;
}
