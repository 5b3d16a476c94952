"""Records, as applications write and read them."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from types import EllipsisType
from typing import Any, NamedTuple, TypedDict, TypeVar, Unpack, overload

from ._errors import Error
from ._json import dump, parse
from .v1.stream_pb2 import ConsumedRecord, PublishRecord

T = TypeVar("T")
Data = bytes | str
# The ellipsis stands for a value that is left out, in favour of `json`.
Value = Data | None | EllipsisType
Headers = Mapping[str, Data | None] | Iterable[tuple[str, Data | None]]


class JsonFields(TypedDict, total=False):
    """What the broker encodes with a registered schema, in place of the value or the key."""

    json: object
    schema_id: int | None
    message_name: str | None
    key_json: object
    key_schema_id: int | None
    key_message_name: str | None


class Fields(JsonFields, total=False):
    """The optional parts of a new record. `delay` is in seconds, and applies to queues."""

    key: Data | None
    headers: Headers | None
    partition: int | None
    timestamp_ms: int | None
    delay: float | None


class Published(NamedTuple):
    """Where a record is stored. In a queue, this is the job's id."""

    topic: str
    partition: int
    offset: int


_KEY_SCHEMA, _VALUE_SCHEMA = "__key_schema_id", "__value_schema_id"


class _SchemaHeader(bytes):
    """The value of a header that names the schema of these bytes. Readers would apply it to any others too."""

    described: bytes

    def misdescribes(self, name: str, record: PublishRecord) -> bool:
        return self.described != {_KEY_SCHEMA: record.key, _VALUE_SCHEMA: record.value}.get(name, self.described)


class Record:
    """A record that was read. Its fields are decoded when they are used."""

    __slots__ = ("_message",)

    def __init__(self, message: ConsumedRecord) -> None:
        self._message = message

    @property
    def topic(self) -> str:
        return self._message.topic

    @property
    def partition(self) -> int:
        return self._message.partition

    @property
    def offset(self) -> int:
        return self._message.offset

    @property
    def timestamp_ms(self) -> int:
        return self._message.timestamp_ms

    @property
    def key(self) -> bytes | None:
        """The stored bytes, also with `decode`."""
        message = self._message
        return message.key or (b"" if message.HasField("key") else _stored_key(message))

    @property
    def value(self) -> bytes | None:
        """None for a tombstone. With `decode`, the JSON of a value that has a schema."""
        message = self._message
        return message.value or (b"" if message.HasField("value") else message.value_json.encode() or None)

    @property
    def text(self) -> str:
        """The value as UTF-8, with U+FFFD for invalid bytes. Empty for a tombstone."""
        return self._message.value.decode(errors="replace") or self._message.value_json

    @property
    def json(self) -> Any:
        """The value, parsed. None for a tombstone. Raises INVALID_RECORD if it is not JSON.

        A number that a float cannot hold is a Decimal.
        """
        return self._parse("value", self.value)

    @property
    def key_json(self) -> Any:
        return self._parse("key", self._message.key_json.encode() or self.key)

    @property
    def schema_id(self) -> int | None:
        return self._message.schema_id or None

    @property
    def key_schema_id(self) -> int | None:
        return self._message.key_schema_id or None

    @property
    def message_name(self) -> str | None:
        """With `decode`, the full name of the value's Protobuf message."""
        return self._message.message_name or None

    @property
    def key_message_name(self) -> str | None:
        return self._message.key_message_name or None

    @property
    def decode_error(self) -> str | None:
        """Why a key or value that names a schema has kept its bytes."""
        return self._message.decode_error or None

    def _parse(self, part: str, data: bytes | None) -> Any:
        try:
            return None if data is None else parse(data.decode())
        except (ValueError, ArithmeticError):
            cause = self.decode_error or "if it has a schema, read with decode=True"
            where = f"{self.topic}-{self.partition}@{self.offset}"
            raise Error("INVALID_RECORD", f"the {part} of {where} is not JSON: {cause}") from None

    @property
    def headers(self) -> dict[str, bytes | None]:
        """The last value of each header."""
        message = self._message
        headers = {header.key: header.value if header.HasField("value") else None for header in message.headers}
        for name in (_KEY_SCHEMA, _VALUE_SCHEMA):
            if data := headers.get(name):
                headers[name] = header = _SchemaHeader(data)
                header.described = message.key or message.stored_key if name == _KEY_SCHEMA else message.value
        return headers

    def __repr__(self) -> str:
        key = self._message.key_json or self.key
        return f"<{type(self).__name__} {self.topic}-{self.partition}@{self.offset} {key!r}: {self.value!r:.200}>"


def _stored_key(message: ConsumedRecord) -> bytes | None:
    if not message.key_json:
        return None
    if message.HasField("stored_key"):
        return message.stored_key
    raise Error("UNSUPPORTED_VERSION", "the broker sent only the key's JSON; upgrade it to 2.0, or use key_json")


class Records(Sequence[Record]):
    """A batch of records."""

    def __init__(self, messages: list[ConsumedRecord], decoded: bool = False) -> None:
        self._messages = messages
        self._decoded = decoded

    @cached_property
    def messages(self) -> list[ConsumedRecord]:
        """The records as protobuf messages, whose fields take no Python call to read."""
        for message in self._messages if self._decoded else ():
            if message.value_json:
                message.value = message.value_json.encode()
            if (key := _stored_key(message)) is not None:
                message.key = key
        return self._messages

    @cached_property
    def _records(self) -> list[Record]:
        return list(map(Record, self._messages))

    def __len__(self) -> int:
        return len(self._messages)

    def __iter__(self) -> Iterator[Record]:
        return iter(self._records)

    @overload
    def __getitem__(self, index: int) -> Record: ...

    @overload
    def __getitem__(self, index: slice) -> list[Record]: ...

    def __getitem__(self, index: int | slice) -> Record | list[Record]:
        return self._records[index]

    def __repr__(self) -> str:
        return f"<Records, {len(self)} from {self[0]!r}>" if self else "<Records, 0>"


OnError = Callable[[Error, Record], object]


def to_bytes(data: Data) -> bytes:
    if isinstance(data, bytes):
        return data
    if isinstance(data, str):
        return data.encode()
    if isinstance(data, (bytearray, memoryview)):
        return bytes(data)
    raise TypeError(f"expected bytes or str, not {type(data).__name__}; encode it first, for example with json.dumps")


def to_ms(seconds: float) -> int:
    return round(seconds * 1000)


def to_list(names: str | Iterable[str]) -> list[str]:
    return [names] if isinstance(names, str) else list(names)


def to_pairs(what: str, pairs: Mapping[str, T] | Iterable[tuple[str, T]]) -> Iterable[tuple[str, T]]:
    if hasattr(pairs, "items"):
        return pairs.items()
    found: list[Any] = [pairs] if isinstance(pairs, (str, bytes)) or not isinstance(pairs, Iterable) else list(pairs)
    for pair in found:
        if not (isinstance(pair, (tuple, list)) and len(pair) == 2 and isinstance(pair[0], (str, bytes))):
            raise TypeError(f"{what} must be a dict or a list of (name, value) pairs, but has {pair!r:.100}")
    return found


def unstored(topic: str, data: bytes) -> Record:
    """A serialized PublishRecord. What the broker would have chosen is -1."""
    sent = PublishRecord.FromString(data)
    message = ConsumedRecord(topic=topic, partition=-1, offset=-1, timestamp_ms=-1, headers=sent.headers)
    for name in ("key", "value", "key_json", "value_json", "partition", "timestamp_ms"):
        if sent.HasField(name):
            setattr(message, name, getattr(sent, name))
    message.stored_key = sent.key_json.encode()  # It was never encoded.
    return Record(message)


def new_record(
    value: Value,
    key: Data | None = None,
    headers: Headers | None = None,
    partition: int | None = None,
    timestamp_ms: int | None = None,
    delay: float | None = None,
    **encoded: Unpack[JsonFields],
) -> PublishRecord:
    record = _json_record(value, key, encoded) if encoded or value is ... else PublishRecord()
    if value is not None and value is not ...:
        record.value = to_bytes(value)
    if key is not None:
        record.key = to_bytes(key)
    if headers:
        for name, data in to_pairs("headers", headers):
            if type(data) is _SchemaHeader and data.misdescribes(name, record):
                continue
            record.headers.add(key=name, value=None if data is None else to_bytes(data))
    if partition is not None:
        record.partition = partition
    if timestamp_ms is not None:
        record.timestamp_ms = timestamp_ms
    if delay is not None:
        record.delay_ms = to_ms(delay)
    return record


def _json_record(value: Value, key: Data | None, fields: JsonFields) -> PublishRecord:
    if unknown := fields.keys() - JsonFields.__optional_keys__:
        raise TypeError(f"unexpected keyword argument {min(unknown)!r}")
    record = PublishRecord(
        value_json=dump(fields["json"]) if "json" in fields else None,
        schema_id=fields.get("schema_id"),
        message_name=fields.get("message_name"),
        key_json=None if fields.get("key_json") is None else dump(fields["key_json"], is_key=True),
        key_schema_id=fields.get("key_schema_id"),
        key_message_name=fields.get("key_message_name"),
    )
    if value not in (None, ...) if record.value_json else value is ... or record.schema_id or record.message_name:
        raise TypeError("pass either a value, or json with its optional schema_id and message_name")
    if key is not None if record.key_json else record.key_schema_id or record.key_message_name:
        raise TypeError("pass either key, or key_json with its optional key_schema_id and key_message_name")
    return record


class Unpinned(bytes):
    """A serialized PublishRecord with JSON, whose schemas are yet to be looked up."""


class FieldPrefixes(dict[int, bytes]):
    """For each size, what precedes a protobuf field's bytes: its tag, and the size as a varint."""

    def __init__(self, field_number: int) -> None:
        self._tag = field_number << 3 | 2

    def __missing__(self, size: int) -> bytes:
        prefix, rest = bytearray([self._tag]), size
        while rest > 0x7F:
            prefix.append(rest & 0x7F | 0x80)
            rest >>= 7
        prefix.append(rest)
        return self.setdefault(size, bytes(prefix)) if size < _CACHED_SIZES else bytes(prefix)


_CACHED_SIZES = 4_096
_KEY, _VALUE = FieldPrefixes(PublishRecord.KEY_FIELD_NUMBER), FieldPrefixes(PublishRecord.VALUE_FIELD_NUMBER)


def serialize(value: Value, fields: Fields) -> bytes:
    """A PublishRecord. The usual one, with only a value and a key, needs no message object."""
    key = fields.get("key")
    if value is None or value is ... or len(fields) > (key is not None):
        data = new_record(value, **fields).SerializeToString()
        return Unpinned(data) if "json" in fields or "key_json" in fields else data
    data = value if type(value) is bytes else to_bytes(value)
    if key is None:
        return _VALUE[len(data)] + data
    key = key if type(key) is bytes else to_bytes(key)
    return b"".join((_KEY[len(key)], key, _VALUE[len(data)], data))
