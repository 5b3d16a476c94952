"""Confluent's serializers for HardValuesTest; ValueClients describes the protocol."""

import base64
import json
import sys
from datetime import datetime
from decimal import Decimal
from typing import Any

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

registry = SchemaRegistryClient({"url": sys.argv[1]})


def message_class(request: dict[str, Any]) -> Any:
    files = descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(request["descriptors"]))
    pool: Any = next(iter(message_factory.GetMessages(list(files.file)).values())).DESCRIPTOR.file.pool
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(request["message"]))


def write(request: dict[str, Any], context: Any) -> dict[str, Any]:
    value = json.loads(request["json"], parse_float=lambda text: Decimal(text) if len(text) > 17 else float(text))
    conf = request["config"]
    if request["schemaType"] == "AVRO":
        serializer = AvroSerializer(registry, request["schema"], conf=conf)
        if "decimal" in request["schema"]:
            value["v"] = Decimal(value["v"])
        elif "timestamp" in request["schema"]:
            value["v"] = datetime.fromisoformat(value["v"])
    elif request["schemaType"] == "JSON":
        serializer = JSONSerializer(request["schema"], registry, conf=conf)
    else:
        message = message_class(request)
        serializer = ProtobufSerializer(message, registry, conf)
        value = value and json_format.ParseDict(value, message())
    data = serializer(value, context)
    return {"bytes": data and base64.b64encode(data).decode()}


def read(request: dict[str, Any], context: Any) -> dict[str, Any]:
    data = request["bytes"] and base64.b64decode(request["bytes"])
    if request["schemaType"] == "AVRO":
        value = AvroDeserializer(registry)(data, context)
    elif request["schemaType"] == "JSON":
        value = JSONDeserializer(None, schema_registry_client=registry)(data, context)
    else:
        # This deserializer takes the message's type from its caller, not from the record.
        value = ProtobufDeserializer(message_class(request), {}, registry)(data, context)
        value = None if value is None else json_format.MessageToDict(value)
    return {"json": json.dumps(value, default=text), "message": request["message"]}


def text(value: object) -> str:
    return value.isoformat().replace("+00:00", "Z") if isinstance(value, datetime) else str(value)


for line in sys.stdin:
    parsed = json.loads(line)
    step = write if "json" in parsed else read
    try:
        response = step(parsed, SerializationContext(parsed["topic"], MessageField.VALUE))
    except Exception as error:
        response = {"error": repr(error)}
    print(json.dumps(response), flush=True)
