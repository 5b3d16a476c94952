"""Gives the JSON of a record its schema id, so that a retry stores the same bytes."""

from ._connection import Connection, Retry
from ._errors import Error
from .v1.schemas_pb2 import GetSchemaRequest, GetSchemaVersionRequest
from .v1.stream_pb2 import PublishRecord, TransactRequest

_OLDEST = -2


def pin(connection: Connection, topic: str, record: PublishRecord, retry: Retry) -> None:
    if record.HasField("value_json"):
        record.schema_id = _look_up(connection, record.schema_id or f"{topic}-value", retry)
    if record.HasField("key_json"):
        record.key_schema_id = _look_up(connection, record.key_schema_id or f"{topic}-key", retry)


def pin_all(connection: Connection, request: TransactRequest, retry: Retry) -> None:
    for each in request.topics:
        for record in each.records:
            pin(connection, each.topic, record, retry)


def _look_up(connection: Connection, schema: int | str, retry: Retry) -> int:
    """Also checks a given id: a broker without a registry would ignore the JSON, and store null."""
    if schema not in connection.schema_ids:
        try:
            if isinstance(schema, str):
                # Keys take the oldest version, so that their bytes stay the same.
                request = GetSchemaVersionRequest(subject=schema, version=_OLDEST if schema.endswith("-key") else 0)
                found = connection.call("GetSchemaVersion", request, retry).version
            else:
                found = connection.call("GetSchema", GetSchemaRequest(id=schema), retry)
        except Error as error:
            raise Error(error.reason, error.message, error.retriable) from None
        connection.schema_ids.setdefault(schema, found.id)
    return connection.schema_ids[schema]
