/**
 * Gives the JSON of a record its schema id, so that a retry stores the same bytes.
 *
 * A client keeps the version of TOPIC-value that it found first, until only a later one accepts a record. Once a
 * float would round a number, it prefers a later version with a double, for the records whose fields that has.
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

/** Prefers the latest version if it may have a double for a float. A float rounds, so no refusal shows that. */
export async function widen(connection: Connection, topic: string, retry: Retry): Promise<void> {
  const subject = `${topic}-value`;
  const latest = await fetchId(connection, subject, retry).catch(({ reason, message, retriable }: FlotillaError) => {
    if (reason === "SUBJECT_NOT_FOUND") return 0;
    const cause = `a float would round a number, and cannot look up whether subject '${subject}' now has a double`;
    throw new FlotillaError(reason, `${cause} (a schemaId skips that): ${message}`, retriable);
  });
  const [before, after] = [connection.schemaIds.get(subject) ?? 0, latest].map((id) => connection.floats.get(id));
  if (before && after?.mayWiden(before) && connection.widened.get(subject)?.id !== latest) {
    connection.widened.set(subject, { id: latest, preferred: true });
  }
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
  const latest = own.length > 0 && (await fetchId(connection, `${topic}-value`, retry).catch(() => 0));
  const wider = connection.widened.get(`${topic}-value`);
  const refusedByWider = wider?.preferred && wider.id === latest && own.some((record) => record.schemaId === latest);
  const schemaId = refusedByWider ? connection.schemaIds.get(`${topic}-value`) : latest;
  if (!schemaId || own.every((record) => record.schemaId === schemaId)) return false;
  for (const record of own) [record.schemaId, record.version] = [schemaId, "latest"];
  return true;
}

export function adopt(connection: Connection, topic: string, stored: Pinned): void {
  if (stored.version !== "latest" || !stored.schemaId) return;
  connection.schemaIds.set(`${topic}-value`, stored.schemaId);
  const wider = connection.widened.get(`${topic}-value`);
  if (wider) wider.preferred = false;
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
      if (!(await pinLatest(connection, refused.topic, refused.records, retry()))) throw error;
    }
  }
  for (const { topic, records } of topics) records.forEach((record) => adopt(connection, topic, record));
}

/** Returns 0 before the first look-up. */
function choose({ schemaIds, widened, floats }: Connection, topic: string, json: string): number {
  const [own, wider] = [schemaIds.get(`${topic}-value`) ?? 0, widened.get(`${topic}-value`)];
  const before = floats.get(own);
  return before && wider?.preferred && !floats.get(wider.id)?.lacksAField(before, json) ? wider.id : own;
}

async function lookUp(connection: Connection, schema: number | string, retry: Retry): Promise<number> {
  const id = connection.schemaIds.get(schema) ?? (await fetchId(connection, schema, retry));
  connection.schemaIds.set(schema, id);
  return id;
}

/** Also checks a given id: a broker without a registry would ignore the JSON, and store null. */
async function fetchId(connection: Connection, schema: number | string, retry: Retry): Promise<number> {
  try {
    // Keys take the oldest version, so that their bytes stay the same.
    return typeof schema === "string"
      ? await remember(connection, (await connection.call(getVersion, defaultOf(schema), { retry })).version, retry)
      : (await connection.call(getSchema, { id: schema }, { retry })).id;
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
