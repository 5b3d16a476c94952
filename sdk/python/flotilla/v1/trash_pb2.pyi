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
    __slots__ = ["after", "broker_id", "min_revision", "rooms", "topic"]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    ROOMS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    after: str
    broker_id: int
    min_revision: int
    rooms: bool
    topic: str
    def __init__(self, broker_id: _Optional[int] = ..., topic: _Optional[str] = ..., after: _Optional[str] = ..., min_revision: _Optional[int] = ..., rooms: bool = ...) -> None: ...

class ListTrashResponse(_message.Message):
    __slots__ = ["can_release", "entries", "error", "next_after", "rooms"]
    CAN_RELEASE_FIELD_NUMBER: _ClassVar[int]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    NEXT_AFTER_FIELD_NUMBER: _ClassVar[int]
    ROOMS_FIELD_NUMBER: _ClassVar[int]
    can_release: bool
    entries: _containers.RepeatedCompositeFieldContainer[TrashEntry]
    error: _error_pb2.Error
    next_after: str
    rooms: _containers.RepeatedCompositeFieldContainer[TrashRoom]
    def __init__(self, error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., entries: _Optional[_Iterable[_Union[TrashEntry, _Mapping]]] = ..., next_after: _Optional[str] = ..., rooms: _Optional[_Iterable[_Union[TrashRoom, _Mapping]]] = ..., can_release: bool = ...) -> None: ...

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

class ReleaseTrashRequest(_message.Message):
    __slots__ = ["broker_id", "entry_id", "min_revision", "moves"]
    class MovesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: TrashMove
        def __init__(self, key: _Optional[int] = ..., value: _Optional[_Union[TrashMove, _Mapping]] = ...) -> None: ...
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    ENTRY_ID_FIELD_NUMBER: _ClassVar[int]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    MOVES_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    entry_id: str
    min_revision: int
    moves: _containers.MessageMap[int, TrashMove]
    def __init__(self, broker_id: _Optional[int] = ..., entry_id: _Optional[str] = ..., moves: _Optional[_Mapping[int, TrashMove]] = ..., min_revision: _Optional[int] = ...) -> None: ...

class ReleaseTrashResponse(_message.Message):
    __slots__ = ["error"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    def __init__(self, error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class TrashEntry(_message.Message):
    __slots__ = ["cause", "empty_in_sync", "empty_out_of_sync", "evicted", "expires_ms", "id", "logs", "removals", "removed_ms", "topic"]
    CAUSE_FIELD_NUMBER: _ClassVar[int]
    EMPTY_IN_SYNC_FIELD_NUMBER: _ClassVar[int]
    EMPTY_OUT_OF_SYNC_FIELD_NUMBER: _ClassVar[int]
    EVICTED_FIELD_NUMBER: _ClassVar[int]
    EXPIRES_MS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOGS_FIELD_NUMBER: _ClassVar[int]
    REMOVALS_FIELD_NUMBER: _ClassVar[int]
    REMOVED_MS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    cause: TrashCause
    empty_in_sync: bytes
    empty_out_of_sync: bytes
    evicted: bool
    expires_ms: int
    id: str
    logs: _containers.RepeatedCompositeFieldContainer[TrashedLog]
    removals: int
    removed_ms: int
    topic: TrashedTopic
    def __init__(self, id: _Optional[str] = ..., topic: _Optional[_Union[TrashedTopic, _Mapping]] = ..., cause: _Optional[_Union[TrashCause, str]] = ..., removed_ms: _Optional[int] = ..., expires_ms: _Optional[int] = ..., evicted: bool = ..., logs: _Optional[_Iterable[_Union[TrashedLog, _Mapping]]] = ..., removals: _Optional[int] = ..., empty_in_sync: _Optional[bytes] = ..., empty_out_of_sync: _Optional[bytes] = ...) -> None: ...

class TrashMove(_message.Message):
    __slots__ = ["complete", "end_offset", "open_records", "records", "start_offset", "topic_id"]
    COMPLETE_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    OPEN_RECORDS_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    complete: bool
    end_offset: int
    open_records: int
    records: int
    start_offset: int
    topic_id: bytes
    def __init__(self, topic_id: _Optional[bytes] = ..., start_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., records: _Optional[int] = ..., open_records: _Optional[int] = ..., complete: bool = ...) -> None: ...

class TrashRoom(_message.Message):
    __slots__ = ["max_bytes", "max_inodes", "restoring", "spare_bytes"]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_INODES_FIELD_NUMBER: _ClassVar[int]
    RESTORING_FIELD_NUMBER: _ClassVar[int]
    SPARE_BYTES_FIELD_NUMBER: _ClassVar[int]
    max_bytes: int
    max_inodes: int
    restoring: bool
    spare_bytes: int
    def __init__(self, spare_bytes: _Optional[int] = ..., max_bytes: _Optional[int] = ..., restoring: bool = ..., max_inodes: _Optional[int] = ...) -> None: ...

class TrashedAbort(_message.Message):
    __slots__ = ["first_offset", "producer_id"]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    first_offset: int
    producer_id: int
    def __init__(self, producer_id: _Optional[int] = ..., first_offset: _Optional[int] = ...) -> None: ...

class TrashedLog(_message.Message):
    __slots__ = ["aborts", "end_offset", "in_sync", "last_epoch", "log_end_offset", "moved", "partition", "segments", "stable_offset", "start_offset"]
    ABORTS_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    IN_SYNC_FIELD_NUMBER: _ClassVar[int]
    LAST_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LOG_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    MOVED_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SEGMENTS_FIELD_NUMBER: _ClassVar[int]
    STABLE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    aborts: _containers.RepeatedCompositeFieldContainer[TrashedAbort]
    end_offset: int
    in_sync: bool
    last_epoch: int
    log_end_offset: int
    moved: TrashMove
    partition: int
    segments: _containers.RepeatedCompositeFieldContainer[TrashedSegment]
    stable_offset: int
    start_offset: int
    def __init__(self, partition: _Optional[int] = ..., start_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., log_end_offset: _Optional[int] = ..., last_epoch: _Optional[int] = ..., in_sync: bool = ..., stable_offset: _Optional[int] = ..., aborts: _Optional[_Iterable[_Union[TrashedAbort, _Mapping]]] = ..., segments: _Optional[_Iterable[_Union[TrashedSegment, _Mapping]]] = ..., moved: _Optional[_Union[TrashMove, _Mapping]] = ...) -> None: ...

class TrashedSegment(_message.Message):
    __slots__ = ["base_offset", "size_bytes"]
    BASE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    base_offset: int
    size_bytes: int
    def __init__(self, base_offset: _Optional[int] = ..., size_bytes: _Optional[int] = ...) -> None: ...

class TrashedTopic(_message.Message):
    __slots__ = ["configs", "id", "moving", "name", "partitions", "replication_factor", "tiered"]
    class ConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONFIGS_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    MOVING_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    TIERED_FIELD_NUMBER: _ClassVar[int]
    configs: _containers.ScalarMap[str, str]
    id: bytes
    moving: bool
    name: str
    partitions: int
    replication_factor: int
    tiered: bool
    def __init__(self, name: _Optional[str] = ..., id: _Optional[bytes] = ..., partitions: _Optional[int] = ..., replication_factor: _Optional[int] = ..., configs: _Optional[_Mapping[str, str]] = ..., tiered: bool = ..., moving: bool = ...) -> None: ...

class TrashCause(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
