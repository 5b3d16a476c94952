"""Gives the JSON of a record its schema id, so that a retry stores the same bytes.

A client keeps the version of TOPIC-value that it found first, until only a later one accepts a record.
"""

from collections.abc import Callable

from ._connection import Connection, Retry
from ._errors import Error
from .v1.schemas_pb2 import GetSchemaRequest, GetSchemaVersionRequest
from .v1.stream_pb2 import PublishRecord, TransactRequest

_OLDEST = -2


def has_default_schema(record: PublishRecord) -> bool:
    return record.HasField("value_json") and not record.schema_id


def pin(connection: Connection, topic: str, record: PublishRecord, retry: Retry) -> None:
    if record.HasField("value_json"):
        record.schema_id = _look_up(connection, record.schema_id or f"{topic}-value", retry)
    if record.HasField("key_json"):
        record.key_schema_id = _look_up(connection, record.key_schema_id or f"{topic}-key", retry)


def pin_latest(connection: Connection, topic: str, records: list[PublishRecord], retry: Retry) -> bool:
    """Returns whether that changes a record's id."""
    try:
        latest = _fetch(connection, f"{topic}-value", retry)
    except Error:
        return False  # The caller reports why the records were refused.
    changed = any(record.schema_id != latest for record in records)
    for record in records:
        record.schema_id = latest
    return changed


def adopt(connection: Connection, topic: str, stored: PublishRecord) -> None:
    connection.schema_ids[f"{topic}-value"] = stored.schema_id


def is_mismatch(error: Error) -> bool:
    return error.reason in ("INVALID_RECORD", "SCHEMA_NOT_FOUND") and not error.maybe_applied


def commit_pinned(
    connection: Connection, request: TransactRequest, retry: Callable[[], Retry], commit: Callable[[], object]
) -> None:
    defaults = {each.topic: own for each in request.topics if (own := list(filter(has_default_schema, each.records)))}
    pinning = retry()
    for each in request.topics:
        for record in each.records:
            pin(connection, each.topic, record, pinning)
    moved: list[str] = []
    while True:
        try:
            commit()
            break
        except Error as error:
            # The other topics keep their versions, since the latest may lack a field that their records have.
            topic = next((name for name in defaults if f"topic '{name}'," in error.message), None)
            if not (topic and is_mismatch(error) and pin_latest(connection, topic, defaults[topic], retry())):
                raise
            moved.append(topic)
    for name in moved:
        adopt(connection, name, defaults[name][0])


def _look_up(connection: Connection, schema: int | str, retry: Retry) -> int:
    if schema not in connection.schema_ids:
        connection.schema_ids.setdefault(schema, _fetch(connection, schema, retry))
    return connection.schema_ids[schema]


def _fetch(connection: Connection, schema: int | str, retry: Retry) -> int:
    """Also checks a given id: a broker without a registry would ignore the JSON, and store null."""
    try:
        if isinstance(schema, str):
            # Keys take the oldest version, so that their bytes stay the same.
            request = GetSchemaVersionRequest(subject=schema, version=_OLDEST if schema.endswith("-key") else 0)
            found = connection.call("GetSchemaVersion", request, retry).version
        else:
            found = connection.call("GetSchema", GetSchemaRequest(id=schema), retry)
    except Error as error:
        raise Error(error.reason, error.message, error.retriable) from None
    return int(found.id)
