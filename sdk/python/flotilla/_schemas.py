"""Gives the JSON of a record its schema id, so that a retry stores the same bytes.

A client keeps the version of TOPIC-value that it found first, until only a later one accepts a record, or may keep
digits that a float would round.
"""

import re
import time
from collections.abc import Callable, Iterable

from ._connection import Connection, Retry
from ._errors import Error
from .v1.schemas_pb2 import GetSchemaRequest, GetSchemaVersionRequest, SchemaVersion
from .v1.stream_pb2 import PublishRecord, TransactRequest

_OLDEST = -2
# A float keeps six digits, so a number that it rounds has at least four on one side of its point.
_LONG_FRACTION = re.compile(rb"\.\d{4}|\d{4}\.")
_WIDEN_SECONDS, _PAUSE_SECONDS = 1, 5


def has_default_schema(record: PublishRecord) -> bool:
    return record.HasField("value_json") and not record.schema_id


def pin(connection: Connection, topic: str, record: PublishRecord, retry: Retry) -> None:
    if record.HasField("value_json"):
        record.schema_id = _look_up(connection, record.schema_id or f"{topic}-value", retry)
    if record.HasField("key_json"):
        record.key_schema_id = _look_up(connection, record.key_schema_id or f"{topic}-key", retry)


def widen(connection: Connection, topic: str, texts: Iterable[bytes]) -> None:
    """Moves to the latest version if it may have a double for a float. A float rounds, so no refusal shows that."""
    subject = f"{topic}-value"
    own_id = connection.schema_ids.get(subject, 0)
    if not (own := connection.float_schemas.get(own_id)) or not any(map(_LONG_FRACTION.search, texts)):
        return
    if time.monotonic() < connection.widening_failed_at + _PAUSE_SECONDS:
        return
    try:
        request = GetSchemaVersionRequest(subject=subject)
        latest = connection.attempt("GetSchemaVersion", request, _WIDEN_SECONDS).version
    except Error:
        connection.widening_failed_at = time.monotonic()
        return  # An outage of the registry must not stop a publisher whose schema the brokers have cached.
    new = latest.schema
    may_be_wider = new.text.count("double") > own.text.count("double") or new.references != own.references
    if may_be_wider and latest.id not in connection.widened.get(subject, ()):
        connection.widened[subject] = latest.id, own_id
        connection.schema_ids[subject] = _remember(connection, latest)


def pin_latest(connection: Connection, topic: str, records: list[PublishRecord], retry: Retry) -> bool:
    """Returns whether that changes a record's id."""
    try:
        latest = _fetch(connection, f"{topic}-value", retry)
    except Error:
        return False  # The caller reports why the records were refused.
    wider, replaced = connection.widened.get(f"{topic}-value", (0, 0))
    if latest == wider == records[0].schema_id:  # It may lack a field that the program still sends.
        latest = replaced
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
    for name, records in defaults.items():
        widen(connection, name, (record.value_json.encode() for record in records))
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
            if not topic or topic in moved or not is_mismatch(error):
                raise
            if not pin_latest(connection, topic, defaults[topic], retry()):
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
            return _remember(connection, connection.call("GetSchemaVersion", request, retry).version)
        return int(connection.call("GetSchema", GetSchemaRequest(id=schema), retry).id)
    except Error as error:
        raise Error(error.reason, error.message, error.retriable) from None


def _remember(connection: Connection, version: SchemaVersion) -> int:
    if version.schema.references or "float" in version.schema.text:
        connection.float_schemas[version.id] = version.schema
    return version.id
