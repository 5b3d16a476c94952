from flotilla.v1 import admin_operations_pb2 as _admin_operations_pb2
from flotilla.v1 import error_pb2 as _error_pb2
from flotilla.v1 import log_dirs_pb2 as _log_dirs_pb2
from flotilla.v1 import metadata_pb2 as _metadata_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AdoptRemoteStorageRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class AdoptRemoteStorageResponse(_message.Message):
    __slots__ = ["generations"]
    GENERATIONS_FIELD_NUMBER: _ClassVar[int]
    generations: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, generations: _Optional[_Iterable[str]] = ...) -> None: ...

class CheckpointPin(_message.Message):
    __slots__ = ["checkpoint", "name"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    checkpoint: str
    name: str
    def __init__(self, checkpoint: _Optional[str] = ..., name: _Optional[str] = ...) -> None: ...

class CreateTopicResult(_message.Message):
    __slots__ = ["error", "name", "topic"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    name: str
    topic: _metadata_pb2.Topic
    def __init__(self, name: _Optional[str] = ..., topic: _Optional[_Union[_metadata_pb2.Topic, _Mapping]] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class CreateTopicsRequest(_message.Message):
    __slots__ = ["request_id", "topics", "validate_only"]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    VALIDATE_ONLY_FIELD_NUMBER: _ClassVar[int]
    request_id: bytes
    topics: _containers.RepeatedCompositeFieldContainer[NewTopic]
    validate_only: bool
    def __init__(self, topics: _Optional[_Iterable[_Union[NewTopic, _Mapping]]] = ..., validate_only: bool = ..., request_id: _Optional[bytes] = ...) -> None: ...

class CreateTopicsResponse(_message.Message):
    __slots__ = ["results", "revision"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[CreateTopicResult]
    revision: int
    def __init__(self, results: _Optional[_Iterable[_Union[CreateTopicResult, _Mapping]]] = ..., revision: _Optional[int] = ...) -> None: ...

class DeleteTopicResult(_message.Message):
    __slots__ = ["error", "id", "name"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    id: bytes
    name: str
    def __init__(self, name: _Optional[str] = ..., id: _Optional[bytes] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class DeleteTopicsRequest(_message.Message):
    __slots__ = ["request_id", "topics"]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    request_id: bytes
    topics: _containers.RepeatedCompositeFieldContainer[TopicToDelete]
    def __init__(self, topics: _Optional[_Iterable[_Union[TopicToDelete, _Mapping]]] = ..., request_id: _Optional[bytes] = ...) -> None: ...

class DeleteTopicsResponse(_message.Message):
    __slots__ = ["results", "revision"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[DeleteTopicResult]
    revision: int
    def __init__(self, results: _Optional[_Iterable[_Union[DeleteTopicResult, _Mapping]]] = ..., revision: _Optional[int] = ...) -> None: ...

class DescribeRemoteStorageRequest(_message.Message):
    __slots__ = ["include_pins"]
    INCLUDE_PINS_FIELD_NUMBER: _ClassVar[int]
    include_pins: bool
    def __init__(self, include_pins: bool = ...) -> None: ...

class DescribeRemoteStorageResponse(_message.Message):
    __slots__ = ["blocking_pins", "expiry_held", "generation", "hidden_topics", "inherited_generations", "saved_defaults"]
    class SavedDefaultsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    BLOCKING_PINS_FIELD_NUMBER: _ClassVar[int]
    EXPIRY_HELD_FIELD_NUMBER: _ClassVar[int]
    GENERATION_FIELD_NUMBER: _ClassVar[int]
    HIDDEN_TOPICS_FIELD_NUMBER: _ClassVar[int]
    INHERITED_GENERATIONS_FIELD_NUMBER: _ClassVar[int]
    SAVED_DEFAULTS_FIELD_NUMBER: _ClassVar[int]
    blocking_pins: _containers.RepeatedCompositeFieldContainer[CheckpointPin]
    expiry_held: bool
    generation: str
    hidden_topics: int
    inherited_generations: _containers.RepeatedScalarFieldContainer[str]
    saved_defaults: _containers.ScalarMap[str, str]
    def __init__(self, expiry_held: bool = ..., saved_defaults: _Optional[_Mapping[str, str]] = ..., generation: _Optional[str] = ..., inherited_generations: _Optional[_Iterable[str]] = ..., hidden_topics: _Optional[int] = ..., blocking_pins: _Optional[_Iterable[_Union[CheckpointPin, _Mapping]]] = ...) -> None: ...

class NewTopic(_message.Message):
    __slots__ = ["assignments", "auto_created", "configs", "name", "partitions", "replication_factor"]
    class ConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ASSIGNMENTS_FIELD_NUMBER: _ClassVar[int]
    AUTO_CREATED_FIELD_NUMBER: _ClassVar[int]
    CONFIGS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    assignments: _containers.RepeatedCompositeFieldContainer[ReplicaAssignment]
    auto_created: bool
    configs: _containers.ScalarMap[str, str]
    name: str
    partitions: int
    replication_factor: int
    def __init__(self, name: _Optional[str] = ..., partitions: _Optional[int] = ..., replication_factor: _Optional[int] = ..., configs: _Optional[_Mapping[str, str]] = ..., assignments: _Optional[_Iterable[_Union[ReplicaAssignment, _Mapping]]] = ..., auto_created: bool = ...) -> None: ...

class ReplicaAssignment(_message.Message):
    __slots__ = ["broker_ids", "partition"]
    BROKER_IDS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    broker_ids: _containers.RepeatedScalarFieldContainer[int]
    partition: int
    def __init__(self, partition: _Optional[int] = ..., broker_ids: _Optional[_Iterable[int]] = ...) -> None: ...

class ReplicaDigest(_message.Message):
    __slots__ = ["batches", "broker_id", "bytes", "end_offset", "error", "more", "partition", "sha256", "start_offset"]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SHA256_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    batches: int
    broker_id: int
    bytes: int
    end_offset: int
    error: _error_pb2.Error
    more: bool
    partition: int
    sha256: bytes
    start_offset: int
    def __init__(self, partition: _Optional[int] = ..., broker_id: _Optional[int] = ..., start_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., batches: _Optional[int] = ..., bytes: _Optional[int] = ..., sha256: _Optional[bytes] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., more: bool = ...) -> None: ...

class ResumeExpiryRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ResumeExpiryResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class TopicToDelete(_message.Message):
    __slots__ = ["id", "name"]
    ID_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    id: bytes
    name: str
    def __init__(self, name: _Optional[str] = ..., id: _Optional[bytes] = ...) -> None: ...

class VerifyReplicasRequest(_message.Message):
    __slots__ = ["partition_bytes_max", "partitions", "start_offsets", "topic"]
    class StartOffsetsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_BYTES_MAX_FIELD_NUMBER: _ClassVar[int]
    START_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partition_bytes_max: int
    partitions: _containers.RepeatedScalarFieldContainer[int]
    start_offsets: _containers.ScalarMap[int, int]
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partitions: _Optional[_Iterable[int]] = ..., start_offsets: _Optional[_Mapping[int, int]] = ..., partition_bytes_max: _Optional[int] = ...) -> None: ...

class VerifyReplicasResponse(_message.Message):
    __slots__ = ["digests"]
    DIGESTS_FIELD_NUMBER: _ClassVar[int]
    digests: _containers.RepeatedCompositeFieldContainer[ReplicaDigest]
    def __init__(self, digests: _Optional[_Iterable[_Union[ReplicaDigest, _Mapping]]] = ...) -> None: ...
