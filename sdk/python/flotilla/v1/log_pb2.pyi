from flotilla.v1 import error_pb2 as _error_pb2
from flotilla.v1 import record_pb2 as _record_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ACKS_ALL: Acks
ACKS_LEADER: Acks
ACKS_NONE: Acks
ACKS_UNSPECIFIED: Acks
DESCRIPTOR: _descriptor.FileDescriptor
DURABILITY_REPLICATED: Durability
DURABILITY_SYNCED: Durability
DURABILITY_UNSPECIFIED: Durability
ISOLATION_LEVEL_READ_COMMITTED: IsolationLevel
ISOLATION_LEVEL_READ_UNCOMMITTED: IsolationLevel
ISOLATION_LEVEL_UNSPECIFIED: IsolationLevel
OFFSET_SPEC_EARLIEST: OffsetSpec
OFFSET_SPEC_EARLIEST_LOCAL: OffsetSpec
OFFSET_SPEC_LATEST: OffsetSpec
OFFSET_SPEC_LATEST_TIERED: OffsetSpec
OFFSET_SPEC_MAX_TIMESTAMP: OffsetSpec
OFFSET_SPEC_TIMESTAMP: OffsetSpec
OFFSET_SPEC_UNSPECIFIED: OffsetSpec

class EpochQuery(_message.Message):
    __slots__ = ["asked_epoch", "leader_epoch", "partition", "topic"]
    ASKED_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    asked_epoch: int
    leader_epoch: int
    partition: int
    topic: TopicRef
    def __init__(self, topic: _Optional[_Union[TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., asked_epoch: _Optional[int] = ..., leader_epoch: _Optional[int] = ...) -> None: ...

class EpochResult(_message.Message):
    __slots__ = ["end_offset", "epoch", "error"]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    end_offset: int
    epoch: int
    error: _error_pb2.Error
    def __init__(self, epoch: _Optional[int] = ..., end_offset: _Optional[int] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class FetchRequest(_message.Message):
    __slots__ = ["accept_kafka_encoding", "announce_next_offset", "client_checks_crcs", "correlation_id", "isolation_level", "leader_epoch", "max_bytes", "max_message_bytes", "max_wait_ms", "min_bytes", "offset", "partition", "rack", "topic"]
    ACCEPT_KAFKA_ENCODING_FIELD_NUMBER: _ClassVar[int]
    ANNOUNCE_NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    CLIENT_CHECKS_CRCS_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    ISOLATION_LEVEL_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    MAX_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    MIN_BYTES_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    accept_kafka_encoding: bool
    announce_next_offset: bool
    client_checks_crcs: bool
    correlation_id: int
    isolation_level: IsolationLevel
    leader_epoch: int
    max_bytes: int
    max_message_bytes: int
    max_wait_ms: int
    min_bytes: int
    offset: int
    partition: int
    rack: str
    topic: TopicRef
    def __init__(self, correlation_id: _Optional[int] = ..., topic: _Optional[_Union[TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., max_bytes: _Optional[int] = ..., min_bytes: _Optional[int] = ..., max_wait_ms: _Optional[int] = ..., isolation_level: _Optional[_Union[IsolationLevel, str]] = ..., max_message_bytes: _Optional[int] = ..., accept_kafka_encoding: bool = ..., client_checks_crcs: bool = ..., rack: _Optional[str] = ..., announce_next_offset: bool = ...) -> None: ...

class FetchResponse(_message.Message):
    __slots__ = ["announced_next_offset", "batches", "correlation_id", "error", "high_watermark", "last_stable_offset", "leader_epoch", "log_start_offset", "preferred_read_replica"]
    ANNOUNCED_NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LAST_STABLE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PREFERRED_READ_REPLICA_FIELD_NUMBER: _ClassVar[int]
    announced_next_offset: int
    batches: _containers.RepeatedCompositeFieldContainer[_record_pb2.RecordBatch]
    correlation_id: int
    error: _error_pb2.Error
    high_watermark: int
    last_stable_offset: int
    leader_epoch: int
    log_start_offset: int
    preferred_read_replica: int
    def __init__(self, batches: _Optional[_Iterable[_Union[_record_pb2.RecordBatch, _Mapping]]] = ..., correlation_id: _Optional[int] = ..., high_watermark: _Optional[int] = ..., last_stable_offset: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., preferred_read_replica: _Optional[int] = ..., announced_next_offset: _Optional[int] = ...) -> None: ...

class InitProducerRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class InitProducerResponse(_message.Message):
    __slots__ = ["producer_epoch", "producer_id"]
    PRODUCER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    producer_epoch: int
    producer_id: int
    def __init__(self, producer_id: _Optional[int] = ..., producer_epoch: _Optional[int] = ...) -> None: ...

class ListOffsetsQuery(_message.Message):
    __slots__ = ["isolation_level", "leader_epoch", "partition", "spec", "timestamp_ms", "topic"]
    ISOLATION_LEVEL_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SPEC_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_MS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    isolation_level: IsolationLevel
    leader_epoch: int
    partition: int
    spec: OffsetSpec
    timestamp_ms: int
    topic: TopicRef
    def __init__(self, topic: _Optional[_Union[TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., spec: _Optional[_Union[OffsetSpec, str]] = ..., timestamp_ms: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., isolation_level: _Optional[_Union[IsolationLevel, str]] = ...) -> None: ...

class ListOffsetsRequest(_message.Message):
    __slots__ = ["queries"]
    QUERIES_FIELD_NUMBER: _ClassVar[int]
    queries: _containers.RepeatedCompositeFieldContainer[ListOffsetsQuery]
    def __init__(self, queries: _Optional[_Iterable[_Union[ListOffsetsQuery, _Mapping]]] = ...) -> None: ...

class ListOffsetsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[ListOffsetsResult]
    def __init__(self, results: _Optional[_Iterable[_Union[ListOffsetsResult, _Mapping]]] = ...) -> None: ...

class ListOffsetsResult(_message.Message):
    __slots__ = ["error", "leader_epoch", "offset", "record_leader_epoch", "timestamp_ms"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    RECORD_LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_MS_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    leader_epoch: int
    offset: int
    record_leader_epoch: int
    timestamp_ms: int
    def __init__(self, offset: _Optional[int] = ..., timestamp_ms: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., record_leader_epoch: _Optional[int] = ...) -> None: ...

class OffsetsForLeaderEpochRequest(_message.Message):
    __slots__ = ["queries"]
    QUERIES_FIELD_NUMBER: _ClassVar[int]
    queries: _containers.RepeatedCompositeFieldContainer[EpochQuery]
    def __init__(self, queries: _Optional[_Iterable[_Union[EpochQuery, _Mapping]]] = ...) -> None: ...

class OffsetsForLeaderEpochResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[EpochResult]
    def __init__(self, results: _Optional[_Iterable[_Union[EpochResult, _Mapping]]] = ...) -> None: ...

class ProduceRequest(_message.Message):
    __slots__ = ["acks", "batches", "correlation_id", "leader_epoch", "partition", "sparse", "timeout_ms", "topic", "transactional_id"]
    ACKS_FIELD_NUMBER: _ClassVar[int]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SPARSE_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONAL_ID_FIELD_NUMBER: _ClassVar[int]
    acks: Acks
    batches: _containers.RepeatedCompositeFieldContainer[_record_pb2.RecordBatch]
    correlation_id: int
    leader_epoch: int
    partition: int
    sparse: SparseSequences
    timeout_ms: int
    topic: TopicRef
    transactional_id: str
    def __init__(self, batches: _Optional[_Iterable[_Union[_record_pb2.RecordBatch, _Mapping]]] = ..., correlation_id: _Optional[int] = ..., topic: _Optional[_Union[TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., acks: _Optional[_Union[Acks, str]] = ..., timeout_ms: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., sparse: _Optional[_Union[SparseSequences, _Mapping]] = ..., transactional_id: _Optional[str] = ...) -> None: ...

class ProduceResponse(_message.Message):
    __slots__ = ["append_time_ms", "base_offset", "correlation_id", "duplicate", "durability", "error", "last_offset", "leader_epoch", "log_start_offset"]
    APPEND_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    BASE_OFFSET_FIELD_NUMBER: _ClassVar[int]
    CORRELATION_ID_FIELD_NUMBER: _ClassVar[int]
    DUPLICATE_FIELD_NUMBER: _ClassVar[int]
    DURABILITY_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    LAST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    append_time_ms: int
    base_offset: int
    correlation_id: int
    duplicate: bool
    durability: Durability
    error: _error_pb2.Error
    last_offset: int
    leader_epoch: int
    log_start_offset: int
    def __init__(self, correlation_id: _Optional[int] = ..., base_offset: _Optional[int] = ..., last_offset: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., append_time_ms: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., durability: _Optional[_Union[Durability, str]] = ..., duplicate: bool = ...) -> None: ...

class SparseSequences(_message.Message):
    __slots__ = ["previous"]
    PREVIOUS_FIELD_NUMBER: _ClassVar[int]
    previous: int
    def __init__(self, previous: _Optional[int] = ...) -> None: ...

class TopicRef(_message.Message):
    __slots__ = ["id", "name"]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    id: bytes
    name: str
    def __init__(self, name: _Optional[str] = ..., id: _Optional[bytes] = ...) -> None: ...

class Acks(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class Durability(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class IsolationLevel(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class OffsetSpec(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
