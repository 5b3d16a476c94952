"""Confluent's serializers. For each line of stdin: writes its record, if any, and prints the topic's next record."""

import base64
import json
import sys
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

bootstrap, urls = sys.argv[1:]
producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
consumers: dict[str, Any] = {}


def registry() -> Any:
    """A new client has an empty cache, so every record needs the registry."""
    # Every request retries a dead address before it tries the next, by default for about 4 s.
    return SchemaRegistryClient({"url": urls, "retries.wait.ms": 20})


def message_class(request: dict[str, Any]) -> Any:
    files = descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(request["descriptors"]))
    return message_factory.GetMessages(list(files.file))["shop.Order"]


def write(request: dict[str, Any]) -> None:
    conf: dict[str, Any] = {"auto.register.schemas": not request.get("lookUp")}
    if request.get("header"):
        conf["schema.id.serializer"] = header_schema_id_serializer
    record = request["record"]
    if request["schemaType"] == "AVRO":
        serializer = AvroSerializer(registry(), request["schema"], conf=conf)
    elif request["schemaType"] == "JSON":
        serializer = JSONSerializer(request["schema"], registry(), conf=conf)
    else:
        order = message_class(request)
        serializer = ProtobufSerializer(order, registry(), conf)
        record = json_format.ParseDict(record, order())
    context = SerializationContext(request["topic"], MessageField.VALUE, {})
    value = serializer(record, context)
    producer.produce(request["topic"], value, headers=context.headers)
    producer.flush()


def read(request: dict[str, Any]) -> Any:
    topic = request["topic"]
    if topic not in consumers:
        consumers[topic] = Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "enable.auto.commit": False})
        consumers[topic].assign([TopicPartition(topic, 0, 0)])
    message = consumers[topic].poll()
    context = SerializationContext(topic, MessageField.VALUE, message.headers())
    if request["schemaType"] == "AVRO":
        return AvroDeserializer(registry())(message.value(), context)
    if request["schemaType"] == "JSON":
        return JSONDeserializer(None, schema_registry_client=registry())(message.value(), context)
    order = ProtobufDeserializer(message_class(request), {}, registry())(message.value(), context)
    return json_format.MessageToDict(order)


for line in sys.stdin:
    parsed = json.loads(line)
    if "record" in parsed:
        write(parsed)
    print(json.dumps(read(parsed)), flush=True)
