from flotilla.v1 import error_pb2 as _error_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
TRASH_CAUSE_COMPACTION_CHANGE: TrashCause
TRASH_CAUSE_DELETE_RECORDS: TrashCause
TRASH_CAUSE_RETENTION_CHANGE: TrashCause
TRASH_CAUSE_TOPIC_DELETION: TrashCause
TRASH_CAUSE_UNSPECIFIED: TrashCause

class ListTrashRequest(_message.Message):
    __slots__ = ["after", "broker_id", "min_revision", "topic"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    after: str
    broker_id: int
    min_revision: int
    topic: str
    def __init__(self, broker_id: _Optional[int] = ..., topic: _Optional[str] = ..., after: _Optional[str] = ..., min_revision: _Optional[int] = ...) -> None: ...

class ListTrashResponse(_message.Message):
    __slots__ = ["entries", "error", "next_after"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    NEXT_AFTER_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedCompositeFieldContainer[TrashEntry]
    error: _error_pb2.Error
    next_after: str
    def __init__(self, error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., entries: _Optional[_Iterable[_Union[TrashEntry, _Mapping]]] = ..., next_after: _Optional[str] = ...) -> None: ...

class PurgeTrashRequest(_message.Message):
    __slots__ = ["broker_id", "min_revision", "topic"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    min_revision: int
    topic: str
    def __init__(self, broker_id: _Optional[int] = ..., topic: _Optional[str] = ..., min_revision: _Optional[int] = ...) -> None: ...

class PurgeTrashResponse(_message.Message):
    __slots__ = ["entries", "error"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    entries: int
    error: _error_pb2.Error
    def __init__(self, error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., entries: _Optional[int] = ...) -> None: ...

class ReadTrashRequest(_message.Message):
    __slots__ = ["base_offset", "broker_id", "entry_id", "partition", "position", "topic"]
    BASE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    ENTRY_ID_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    base_offset: int
    broker_id: int
    entry_id: str
    partition: int
    position: int
    topic: str
    def __init__(self, broker_id: _Optional[int] = ..., topic: _Optional[str] = ..., entry_id: _Optional[str] = ..., partition: _Optional[int] = ..., base_offset: _Optional[int] = ..., position: _Optional[int] = ...) -> None: ...

class ReadTrashResponse(_message.Message):
    __slots__ = ["data", "error"]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    error: _error_pb2.Error
    def __init__(self, error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., data: _Optional[bytes] = ...) -> None: ...

class TrashEntry(_message.Message):
    __slots__ = ["cause", "evicted", "expires_ms", "id", "logs", "removed_ms", "topic"]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    EVICTED_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_MS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOGS_FIELD_NUMBER: _ClassVar[int]
    REMOVED_MS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    cause: TrashCause
    evicted: bool
    expires_ms: int
    id: str
    logs: _containers.RepeatedCompositeFieldContainer[TrashedLog]
    removed_ms: int
    topic: TrashedTopic
    def __init__(self, id: _Optional[str] = ..., topic: _Optional[_Union[TrashedTopic, _Mapping]] = ..., cause: _Optional[_Union[TrashCause, str]] = ..., removed_ms: _Optional[int] = ..., expires_ms: _Optional[int] = ..., evicted: bool = ..., logs: _Optional[_Iterable[_Union[TrashedLog, _Mapping]]] = ...) -> None: ...

class TrashedAbort(_message.Message):
    __slots__ = ["first_offset", "producer_id"]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    first_offset: int
    producer_id: int
    def __init__(self, producer_id: _Optional[int] = ..., first_offset: _Optional[int] = ...) -> None: ...

class TrashedLog(_message.Message):
    __slots__ = ["aborts", "end_offset", "in_sync", "last_epoch", "log_end_offset", "partition", "segments", "stable_offset", "start_offset"]
    ABORTS_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    IN_SYNC_FIELD_NUMBER: _ClassVar[int]
    LAST_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LOG_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SEGMENTS_FIELD_NUMBER: _ClassVar[int]
    STABLE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    aborts: _containers.RepeatedCompositeFieldContainer[TrashedAbort]
    end_offset: int
    in_sync: bool
    last_epoch: int
    log_end_offset: int
    partition: int
    segments: _containers.RepeatedCompositeFieldContainer[TrashedSegment]
    stable_offset: int
    start_offset: int
    def __init__(self, partition: _Optional[int] = ..., start_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., log_end_offset: _Optional[int] = ..., last_epoch: _Optional[int] = ..., in_sync: bool = ..., stable_offset: _Optional[int] = ..., aborts: _Optional[_Iterable[_Union[TrashedAbort, _Mapping]]] = ..., segments: _Optional[_Iterable[_Union[TrashedSegment, _Mapping]]] = ...) -> None: ...

class TrashedSegment(_message.Message):
    __slots__ = ["base_offset", "size_bytes"]
    BASE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    base_offset: int
    size_bytes: int
    def __init__(self, base_offset: _Optional[int] = ..., size_bytes: _Optional[int] = ...) -> None: ...

class TrashedTopic(_message.Message):
    __slots__ = ["configs", "id", "name", "partitions", "replication_factor", "tiered"]
    class ConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONFIGS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    TIERED_FIELD_NUMBER: _ClassVar[int]
    configs: _containers.ScalarMap[str, str]
    id: bytes
    name: str
    partitions: int
    replication_factor: int
    tiered: bool
    def __init__(self, name: _Optional[str] = ..., id: _Optional[bytes] = ..., partitions: _Optional[int] = ..., replication_factor: _Optional[int] = ..., configs: _Optional[_Mapping[str, str]] = ..., tiered: bool = ...) -> None: ...

class TrashCause(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
