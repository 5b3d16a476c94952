from flotilla.v1 import admin_pb2 as _admin_pb2
from flotilla.v1 import metadata_pb2 as _metadata_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class BeginTopicRestoreRequest(_message.Message):
    __slots__ = ["source", "topic", "validate_only"]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    source: _metadata_pb2.RestoreSource
    topic: _admin_pb2.NewTopic
    validate_only: bool
    def __init__(self, topic: _Optional[_Union[_admin_pb2.NewTopic, _Mapping]] = ..., source: _Optional[_Union[_metadata_pb2.RestoreSource, _Mapping]] = ..., validate_only: bool = ...) -> None: ...

class BeginTopicRestoreResponse(_message.Message):
    __slots__ = ["effective_configs", "revision", "topic_id"]
    class EffectiveConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    EFFECTIVE_CONFIGS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    effective_configs: _containers.ScalarMap[str, str]
    revision: int
    topic_id: bytes
    def __init__(self, topic_id: _Optional[bytes] = ..., revision: _Optional[int] = ..., effective_configs: _Optional[_Mapping[str, str]] = ...) -> None: ...

class CompleteTopicRestoreRequest(_message.Message):
    __slots__ = ["start_offsets", "topic_id"]
    START_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    start_offsets: _containers.RepeatedScalarFieldContainer[int]
    topic_id: bytes
    def __init__(self, topic_id: _Optional[bytes] = ..., start_offsets: _Optional[_Iterable[int]] = ...) -> None: ...

class CompleteTopicRestoreResponse(_message.Message):
    __slots__ = ["revision"]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    revision: int
    def __init__(self, revision: _Optional[int] = ...) -> None: ...

class RestoreBatchesRequest(_message.Message):
    __slots__ = ["batches", "leader_epoch", "log_start_offset", "partition", "topic_id"]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    batches: bytes
    leader_epoch: int
    log_start_offset: int
    partition: int
    topic_id: bytes
    def __init__(self, topic_id: _Optional[bytes] = ..., partition: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., batches: _Optional[bytes] = ..., log_start_offset: _Optional[int] = ...) -> None: ...

class RestoreBatchesResponse(_message.Message):
    __slots__ = ["high_watermark", "log_end_offset", "log_start_offset"]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LOG_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    LOG_START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    high_watermark: int
    log_end_offset: int
    log_start_offset: int
    def __init__(self, log_start_offset: _Optional[int] = ..., log_end_offset: _Optional[int] = ..., high_watermark: _Optional[int] = ...) -> None: ...

class RestoreGroupRequest(_message.Message):
    __slots__ = ["group", "state", "topic_id"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    group: str
    state: bytes
    topic_id: bytes
    def __init__(self, topic_id: _Optional[bytes] = ..., group: _Optional[str] = ..., state: _Optional[bytes] = ...) -> None: ...

class RestoreGroupResponse(_message.Message):
    __slots__ = ["kept_partitions"]
    KEPT_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    kept_partitions: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, kept_partitions: _Optional[_Iterable[int]] = ...) -> None: ...
