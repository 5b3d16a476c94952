// Confluent's serializers, or the Node library, for HardValuesTest; ValueClients describes the protocol.
const { createInterface } = require("node:readline");

/**
 * @typedef {Record<"topic" | "schemaType" | "schema" | "descriptors" | "message" | "json", string>
 *   & { config: Record<string, boolean>, bytes: string | null, offset: number }} Call
 * @typedef {{ write(call: Call): Promise<object>, read(call: Call): Promise<object | undefined> }} Client
 */

/** @type {(name: string) => any} The test puts these packages on NODE_PATH, where the type checker does not look. */
const load = require;
/** @type {any} The types of ES2025 lack Temporal, JSON.rawJSON and a reviver's source. */
const runtime = globalThis;

/** @param {string} text */
function parse(text) {
  return runtime.JSON.parse(text, (/** @type {string} */ name, /** @type {unknown} */ value, /** @type {{ source: string }} */ { source }) => {
    if (typeof value !== "number" || source.length < 16) return value;
    return source.includes(".") ? runtime.JSON.rawJSON(source) : BigInt(source);
  });
}

/** @param {unknown} json */
const print = (json) => JSON.stringify(json, (name, value) => (typeof value === "bigint" ? runtime.JSON.rawJSON(`${value}`) : value));

/**
 * Confluent's Avro serializer has no logical types, and wraps the value of a union of numbers.
 * @param {string} schema
 * @returns {Record<"to" | "from", (value: any) => unknown> | undefined}
 */
function avroField(schema) {
  if (schema.includes("decimal")) {
    return {
      to: (text) => Buffer.from(BigInt.asUintN(128, BigInt(text.replace(".", ""))).toString(16).padStart(32, "0"), "hex"),
      from: (bytes) => `${BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString("hex")}`))}`.replace(/\d{9}$/, ".$&"),
    };
  } else if (schema.includes("timestamp")) {
    return {
      to: (text) => parse(`${runtime.Temporal.Instant.from(text).epochNanoseconds / 1000n}`),
      from: (micros) => `${new runtime.Temporal.Instant(BigInt(micros) * 1000n)}`,
    };
  }
  return schema.includes("double") ? { to: (double) => ({ double }), from: ({ double }) => double } : undefined;
}

/** @type {(url: string) => Client} */
function confluent(url) {
  const serdes = load("@confluentinc/schemaregistry");
  const protobuf = load("@bufbuild/protobuf");
  const { FileDescriptorSetSchema } = load("@bufbuild/protobuf/wkt");
  const client = new serdes.SchemaRegistryClient({ baseURLs: [url] });
  const { VALUE } = serdes.SerdeType;
  /** @param {string} descriptors */
  const link = (descriptors) => protobuf.createFileRegistry(protobuf.fromBinary(FileDescriptorSetSchema, Buffer.from(descriptors, "base64")));
  return {
    async write({ topic, schemaType, schema, descriptors, message, json, config }) {
      let value = parse(json);
      if (value === null) return { bytes: null }; // The serializers refuse null, so programs send a tombstone without them.
      let serializer;
      if (schemaType === "PROTOBUF") {
        const files = link(descriptors);
        const useLatestVersion = config["use.latest.version"];
        const registry = protobuf.createMutableRegistry(files);
        serializer = new serdes.ProtobufSerializer(client, VALUE, { autoRegisterSchemas: !useLatestVersion, useLatestVersion, registry });
        value = protobuf.fromJson(files.getMessage(message), value);
      } else {
        if (avroField(schema)) value.v = avroField(schema)?.to(value.v);
        serializer = new (schemaType === "AVRO" ? serdes.AvroSerializer : serdes.JsonSerializer)(client, VALUE, { useLatestVersion: true });
      }
      return { bytes: (await serializer.serialize(topic, value)).toString("base64") };
    },
    async read({ topic, schemaType, schema, descriptors, bytes }) {
      const Deserializer = { AVRO: serdes.AvroDeserializer, JSON: serdes.JsonDeserializer, PROTOBUF: serdes.ProtobufDeserializer }[schemaType];
      const value = await new Deserializer(client, VALUE, {}).deserialize(topic, Buffer.from(bytes ?? "", "base64"));
      if (schemaType === "AVRO" && avroField(schema)) value.v = avroField(schema)?.from(value.v);
      const message = value?.$typeName;
      return { json: print(message ? protobuf.toJson(link(descriptors).getMessage(message), value) : value), message };
    },
  };
}

/** @type {(servers: string) => Promise<Client>} */
async function library(servers) {
  const client = await load("flotilla-client").connect(servers);
  return {
    async write({ topic, message, json }) {
      await client.publish(topic, null, json === "null" ? {} : { json: parse(json), messageName: message });
      return {};
    },
    async read({ topic, offset }) {
      for await (const record of client.read(topic, { start: { 0: offset }, decode: true })) {
        return { json: print(record.json), message: record.messageName };
      }
    },
  };
}

async function main() {
  const [name, address] = process.argv.slice(2);
  const client = await (name === "confluent" ? confluent : library)(address);
  for await (const line of createInterface({ input: process.stdin })) {
    const request = JSON.parse(line);
    const response = await ("json" in request ? client.write(request) : client.read(request)).catch((error) => ({ error: `${error}` }));
    console.log(JSON.stringify(response));
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
