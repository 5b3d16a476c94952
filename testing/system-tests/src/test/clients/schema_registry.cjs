// Confluent's serializers, or kafkajs's registry client: writes the record of each line of stdin, and prints what its group reads.
const { createInterface } = require("node:readline");
const { Kafka, logLevel } = require("kafkajs");

// Each record uses a new client, whose cache is empty.
function confluent(baseURLs) {
  const serdes = require("@confluentinc/schemaregistry");
  const protobuf = require("@bufbuild/protobuf");
  const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");
  // Every request retries a dead address before it tries the next, by default for about 4 s.
  const client = () => new serdes.SchemaRegistryClient({ baseURLs, retriesWaitMs: 20 });
  const { VALUE } = serdes.SerdeType;
  return {
    async encode({ topic, schemaType, schema, descriptors, record }) {
      if (schemaType === "PROTOBUF") {
        const files = protobuf.createFileRegistry(protobuf.fromBinary(FileDescriptorSetSchema, Buffer.from(descriptors, "base64")));
        const order = files.getMessage("shop.Order");
        const conf = { autoRegisterSchemas: true, registry: protobuf.createMutableRegistry(files) };
        return new serdes.ProtobufSerializer(client(), VALUE, conf).serialize(topic, protobuf.fromJson(order, record));
      }
      const useSchemaId = await client().register(`${topic}-value`, { schemaType, schema });
      const Serializer = schemaType === "AVRO" ? serdes.AvroSerializer : serdes.JsonSerializer;
      return new Serializer(client(), VALUE, { useSchemaId }).serialize(topic, record);
    },
    async decode(topic, value) {
      if (topic.endsWith("PROTOBUF")) {
        const message = await new serdes.ProtobufDeserializer(client(), VALUE, {}).deserialize(topic, value);
        // Without type names and unset fields.
        return JSON.parse(JSON.stringify(message, (name, field) => (name === "$typeName" || field === 0 ? undefined : field)));
      }
      const Deserializer = topic.endsWith("AVRO") ? serdes.AvroDeserializer : serdes.JsonDeserializer;
      return new Deserializer(client(), VALUE, {}).deserialize(topic, value);
    },
  };
}

function kafkajs([host]) {
  const { SchemaRegistry } = require("@kafkajs/confluent-schema-registry");
  const client = () => new SchemaRegistry({ host }, { PROTOBUF: { messageName: "Order" } });
  return {
    async encode({ topic, schemaType, schema, record }) {
      const { id } = await client().register({ type: schemaType, schema }, { subject: `${topic}-value` });
      return client().encode(id, record);
    },
    decode: (topic, value) => client().decode(value),
  };
}

async function main() {
  const [library, bootstrap, urls] = process.argv.slice(2);
  const serde = { confluent, kafkajs }[library](urls.split(","));
  const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING, retry: { retries: 10 } });
  const consumer = kafka.consumer({ groupId: library });
  const producer = kafka.producer({ idempotent: true });
  await Promise.all([consumer.connect(), producer.connect()]);
  await consumer.subscribe({ topics: [new RegExp(`^${library}-`)], fromBeginning: true });
  await consumer.run({
    // kafkajs would retry a failure, and so hide it.
    eachMessage: ({ topic, message }) => serde.decode(topic, message.value).then((record) => console.log(JSON.stringify(record)), fail),
  });
  for await (const line of createInterface({ input: process.stdin })) {
    const request = JSON.parse(line);
    await producer.send({ topic: request.topic, messages: [{ value: await serde.encode(request) }] });
  }
}

function fail(error) {
  console.error(error);
  process.exit(1);
}

main().catch(fail);
