"""Gives the JSON of a record its schema id, so that a retry stores the same bytes.

A client keeps the version of TOPIC-value that it found first, until only a later one accepts a record. A record with
a number that it would round goes to the latest version if that has a double instead, and fails if that refuses it.
"""

from collections.abc import Callable

from ._connection import Connection, Retry
from ._errors import Error
from ._floats import Floats
from .v1.schemas_pb2 import GetSchemaRequest, GetSchemaVersionRequest, SchemaVersion
from .v1.stream_pb2 import PublishRecord, TransactRequest

_OLDEST = -2


def has_default_schema(record: PublishRecord) -> bool:
    return record.HasField("value_json") and not record.schema_id


def pin(connection: Connection, topic: str, record: PublishRecord, retry: Retry) -> None:
    if has_default_schema(record):
        record.schema_id = _choose(connection, topic, record) or _look_up(connection, f"{topic}-value", retry)
    elif record.HasField("value_json"):
        _look_up(connection, record.schema_id, retry)
    if record.HasField("key_json"):
        record.key_schema_id = _look_up(connection, record.key_schema_id or f"{topic}-key", retry)


def may_round(connection: Connection, topic: str, record: PublishRecord) -> bool:
    """For a record without a schema id of its own."""
    own = connection.floats.get(_choose(connection, topic, record))
    return own is not None and own.may_round(record.value_json)


def widen(connection: Connection, topic: str, retry: Retry) -> None:
    """Looks up the latest version, which may have a double for a float. A float rounds, so no refusal shows that."""
    subject = f"{topic}-value"
    try:
        _fetch(connection, subject, retry)
    except Error as error:
        if error.reason == "SUBJECT_NOT_FOUND":
            return
        cause = f"a float would round a number, and cannot look up whether subject '{subject}' now has a double"
        raise Error(error.reason, f"{cause} (a schema_id skips that): {error.message}", error.retriable) from None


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


def with_remedy(connection: Connection, topic: str, records: list[PublishRecord], error: Error) -> Error:
    """Explains the refusal of records without a schema id of their own, if they needed the latest version's double."""
    own = connection.schema_ids[f"{topic}-value"]
    if not is_mismatch(error) or all(_choose(connection, topic, record) == own for record in records):
        return error
    remedy = f"the earlier version would round a number, so match the latest, or pass schema_id={own} to allow it"
    return Error(error.reason, f"{error.message}; {remedy}")


def is_mismatch(error: Error) -> bool:
    return error.reason in ("INVALID_RECORD", "SCHEMA_NOT_FOUND") and not error.maybe_applied


def commit_pinned(
    connection: Connection, request: TransactRequest, retry: Callable[[], Retry], commit: Callable[[], object]
) -> None:
    defaults = {each.topic: own for each in request.topics if (own := list(filter(has_default_schema, each.records)))}
    pinning = retry()
    for name, records in defaults.items():
        if any(may_round(connection, name, record) for record in records):
            widen(connection, name, pinning)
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
            if not topic or not is_mismatch(error):
                raise
            if topic in moved or not pin_latest(connection, topic, defaults[topic], retry()):
                raise with_remedy(connection, topic, defaults[topic], error) from None
            moved.append(topic)
    for name in moved:
        adopt(connection, name, defaults[name][0])


def _choose(connection: Connection, topic: str, record: PublishRecord) -> int:
    """Returns 0 before the first look-up."""
    own, floats = connection.schema_ids.get(f"{topic}-value", 0), connection.floats
    latest = connection.latest_ids.get(f"{topic}-value", own)
    return latest if own and latest != own and floats[latest].may_widen(floats[own], record.value_json) else own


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
            found = _remember(connection, connection.call("GetSchemaVersion", request, retry).version, retry)
            connection.latest_ids[schema] = found
            return found
        return int(connection.call("GetSchema", GetSchemaRequest(id=schema), retry).id)
    except Error as error:
        raise Error(error.reason, error.message, error.retriable) from None


def _remember(connection: Connection, version: SchemaVersion, retry: Retry) -> int:
    if version.id not in connection.floats:
        schemas, seen = [version.schema], set[tuple[str, int]]()
        for schema in schemas:
            for subject, number in {(each.subject, each.version) for each in schema.references} - seen:
                seen.add((subject, number))
                request = GetSchemaVersionRequest(subject=subject, version=number, include_deleted=True)
                schemas.append(connection.call("GetSchemaVersion", request, retry).version.schema)
        connection.floats[version.id] = Floats(schemas)
    return version.id
