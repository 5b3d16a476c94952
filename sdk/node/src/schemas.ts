/** Gives the JSON of a record its schema id, so that a retry stores the same bytes. */
import type { Connection, Retry } from "./connection.js";
import { FlotillaError, known } from "./errors.js";
import { hasJson } from "./records.js";
import { method, type PublishRecord } from "./wire.js";

const OLDEST = -2;

const defaultOf = (subject: string) => ({ subject, version: subject.endsWith("-key") ? OLDEST : 0 });

type Found = { id: number };
const getSchema = method<Found>("SchemaService", "GetSchema");
const getVersion = method<{ version: Found }>("SchemaService", "GetSchemaVersion");

export async function pin(connection: Connection, topic: string, record: PublishRecord, retry: Retry): Promise<void> {
  if (record.valueJson) record.schemaId = await lookUp(connection, record.schemaId || `${topic}-value`, retry);
  if (record.keyJson) record.keySchemaId = await lookUp(connection, record.keySchemaId || `${topic}-key`, retry);
}

export async function pinAll(
  connection: Connection,
  topics: { topic: string; records: PublishRecord[] }[],
  retry: Retry,
): Promise<void> {
  for (const { topic, records } of topics) {
    for (const record of records.filter(hasJson)) await pin(connection, topic, record, retry);
  }
}

/** Also checks a given id: a broker without a registry would ignore the JSON, and store null. */
async function lookUp(connection: Connection, schema: number | string, retry: Retry): Promise<number> {
  const cached = connection.schemaIds.get(schema);
  if (cached) return cached;
  try {
    // Keys take the oldest version, so that their bytes stay the same.
    const { id } = typeof schema === "string"
      ? (await connection.call(getVersion, defaultOf(schema), { retry })).version
      : await connection.call(getSchema, { id: schema }, { retry });
    connection.schemaIds.set(schema, id);
    return id;
  } catch (error) {
    const { reason, message, retriable } = known(error);
    throw new FlotillaError(reason, message, retriable);
  }
}
