from flotilla.v1 import error_pb2 as _error_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AlterReplicaLogDirsRequest(_message.Message):
    __slots__ = ["replicas"]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    replicas: _containers.RepeatedCompositeFieldContainer[ReplicaLogDir]
    def __init__(self, replicas: _Optional[_Iterable[_Union[ReplicaLogDir, _Mapping]]] = ...) -> None: ...

class AlterReplicaLogDirsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[ReplicaLogDirResult]
    def __init__(self, results: _Optional[_Iterable[_Union[ReplicaLogDirResult, _Mapping]]] = ...) -> None: ...

class BrokerLogDirs(_message.Message):
    __slots__ = ["broker_id", "dirs", "error"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    DIRS_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    dirs: _containers.RepeatedCompositeFieldContainer[LogDir]
    error: _error_pb2.Error
    def __init__(self, broker_id: _Optional[int] = ..., dirs: _Optional[_Iterable[_Union[LogDir, _Mapping]]] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class DescribeLogDirsRequest(_message.Message):
    __slots__ = ["broker_ids", "topics"]
    BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    broker_ids: _containers.RepeatedScalarFieldContainer[int]
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, broker_ids: _Optional[_Iterable[int]] = ..., topics: _Optional[_Iterable[str]] = ...) -> None: ...

class DescribeLogDirsResponse(_message.Message):
    __slots__ = ["brokers"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[BrokerLogDirs]
    def __init__(self, brokers: _Optional[_Iterable[_Union[BrokerLogDirs, _Mapping]]] = ...) -> None: ...

class LogDir(_message.Message):
    __slots__ = ["failure", "free_bytes", "id", "log_bytes", "path", "replicas", "scrub", "total_bytes"]
    FAILURE_FIELD_NUMBER: _ClassVar[int]
    FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    LOG_BYTES_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    SCRUB_FIELD_NUMBER: _ClassVar[int]
    TOTAL_BYTES_FIELD_NUMBER: _ClassVar[int]
    failure: str
    free_bytes: int
    id: bytes
    log_bytes: int
    path: str
    replicas: _containers.RepeatedCompositeFieldContainer[LogDirReplica]
    scrub: LogDirScrub
    total_bytes: int
    def __init__(self, path: _Optional[str] = ..., id: _Optional[bytes] = ..., failure: _Optional[str] = ..., log_bytes: _Optional[int] = ..., free_bytes: _Optional[int] = ..., replicas: _Optional[_Iterable[_Union[LogDirReplica, _Mapping]]] = ..., scrub: _Optional[_Union[LogDirScrub, _Mapping]] = ..., total_bytes: _Optional[int] = ...) -> None: ...

class LogDirReplica(_message.Message):
    __slots__ = ["damage", "durable_end_offset", "is_future", "log_end_offset", "log_start_offset", "offset_lag", "partition", "remote", "size_bytes", "topic", "topic_id"]
    DAMAGE_FIELD_NUMBER: _ClassVar[int]
    DURABLE_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    IS_FUTURE_FIELD_NUMBER: _ClassVar[int]
    LOG_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    OFFSET_LAG_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REMOTE_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    damage: str
    durable_end_offset: int
    is_future: bool
    log_end_offset: int
    log_start_offset: int
    offset_lag: int
    partition: int
    remote: RemoteLog
    size_bytes: int
    topic: str
    topic_id: bytes
    def __init__(self, topic: _Optional[str] = ..., topic_id: _Optional[bytes] = ..., partition: _Optional[int] = ..., size_bytes: _Optional[int] = ..., log_start_offset: _Optional[int] = ..., log_end_offset: _Optional[int] = ..., durable_end_offset: _Optional[int] = ..., damage: _Optional[str] = ..., is_future: bool = ..., offset_lag: _Optional[int] = ..., remote: _Optional[_Union[RemoteLog, _Mapping]] = ...) -> None: ...

class LogDirScrub(_message.Message):
    __slots__ = ["damaged_logs", "different_logs", "last", "last_end_ms", "present"]
    DAMAGED_LOGS_FIELD_NUMBER: _ClassVar[int]
    DIFFERENT_LOGS_FIELD_NUMBER: _ClassVar[int]
    LAST_END_MS_FIELD_NUMBER: _ClassVar[int]
    LAST_FIELD_NUMBER: _ClassVar[int]
    PRESENT_FIELD_NUMBER: _ClassVar[int]
    damaged_logs: int
    different_logs: int
    last: LogDirScrubPass
    last_end_ms: int
    present: LogDirScrubPass
    def __init__(self, last_end_ms: _Optional[int] = ..., last: _Optional[_Union[LogDirScrubPass, _Mapping]] = ..., present: _Optional[_Union[LogDirScrubPass, _Mapping]] = ..., damaged_logs: _Optional[int] = ..., different_logs: _Optional[int] = ...) -> None: ...

class LogDirScrubPass(_message.Message):
    __slots__ = ["bytes", "compared_bytes", "damaged_logs", "different_logs", "logs"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    COMPARED_BYTES_FIELD_NUMBER: _ClassVar[int]
    DAMAGED_LOGS_FIELD_NUMBER: _ClassVar[int]
    DIFFERENT_LOGS_FIELD_NUMBER: _ClassVar[int]
    LOGS_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    compared_bytes: int
    damaged_logs: int
    different_logs: int
    logs: int
    def __init__(self, logs: _Optional[int] = ..., bytes: _Optional[int] = ..., compared_bytes: _Optional[int] = ..., damaged_logs: _Optional[int] = ..., different_logs: _Optional[int] = ...) -> None: ...

class RemoteLog(_message.Message):
    __slots__ = ["end_offset", "size_bytes", "start_offset"]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    end_offset: int
    size_bytes: int
    start_offset: int
    def __init__(self, start_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., size_bytes: _Optional[int] = ...) -> None: ...

class ReplicaLogDir(_message.Message):
    __slots__ = ["broker_id", "partition", "path", "topic"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    partition: int
    path: str
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., broker_id: _Optional[int] = ..., path: _Optional[str] = ...) -> None: ...

class ReplicaLogDirResult(_message.Message):
    __slots__ = ["broker_id", "error", "partition", "topic"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    error: _error_pb2.Error
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., broker_id: _Optional[int] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...
