from flotilla.v1 import log_pb2 as _log_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Broker(_message.Message):
    __slots__ = ["cordoned", "endpoint", "epoch", "fenced", "id", "rack", "shutting_down"]
    CORDONED_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    FENCED_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    SHUTTING_DOWN_FIELD_NUMBER: _ClassVar[int]
    cordoned: bool
    endpoint: str
    epoch: int
    fenced: bool
    id: int
    rack: str
    shutting_down: bool
    def __init__(self, id: _Optional[int] = ..., endpoint: _Optional[str] = ..., rack: _Optional[str] = ..., fenced: bool = ..., epoch: _Optional[int] = ..., shutting_down: bool = ..., cordoned: bool = ...) -> None: ...

class DescribeQuorumRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeQuorumResponse(_message.Message):
    __slots__ = ["cluster_id", "high_watermark", "leader_epoch", "leader_id", "max_follower_lag", "metadata_revision", "observers", "voters"]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    HIGH_WATERMARK_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LEADER_ID_FIELD_NUMBER: _ClassVar[int]
    MAX_FOLLOWER_LAG_FIELD_NUMBER: _ClassVar[int]
    METADATA_REVISION_FIELD_NUMBER: _ClassVar[int]
    OBSERVERS_FIELD_NUMBER: _ClassVar[int]
    VOTERS_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    high_watermark: int
    leader_epoch: int
    leader_id: int
    max_follower_lag: int
    metadata_revision: int
    observers: _containers.RepeatedCompositeFieldContainer[QuorumNode]
    voters: _containers.RepeatedCompositeFieldContainer[QuorumNode]
    def __init__(self, cluster_id: _Optional[str] = ..., leader_id: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., high_watermark: _Optional[int] = ..., max_follower_lag: _Optional[int] = ..., voters: _Optional[_Iterable[_Union[QuorumNode, _Mapping]]] = ..., observers: _Optional[_Iterable[_Union[QuorumNode, _Mapping]]] = ..., metadata_revision: _Optional[int] = ...) -> None: ...

class MetadataServiceDescribeRequest(_message.Message):
    __slots__ = ["min_revision", "topics"]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    min_revision: int
    topics: _containers.RepeatedCompositeFieldContainer[_log_pb2.TopicRef]
    def __init__(self, topics: _Optional[_Iterable[_Union[_log_pb2.TopicRef, _Mapping]]] = ..., min_revision: _Optional[int] = ...) -> None: ...

class MetadataServiceDescribeResponse(_message.Message):
    __slots__ = ["brokers", "cluster_id", "controller_id", "revision", "topics", "unknown_topics"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    CONTROLLER_ID_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    UNKNOWN_TOPICS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[Broker]
    cluster_id: str
    controller_id: int
    revision: int
    topics: _containers.RepeatedCompositeFieldContainer[Topic]
    unknown_topics: _containers.RepeatedCompositeFieldContainer[_log_pb2.TopicRef]
    def __init__(self, cluster_id: _Optional[str] = ..., revision: _Optional[int] = ..., controller_id: _Optional[int] = ..., brokers: _Optional[_Iterable[_Union[Broker, _Mapping]]] = ..., topics: _Optional[_Iterable[_Union[Topic, _Mapping]]] = ..., unknown_topics: _Optional[_Iterable[_Union[_log_pb2.TopicRef, _Mapping]]] = ...) -> None: ...

class Partition(_message.Message):
    __slots__ = ["adding", "elr", "index", "isr", "leader", "leader_epoch", "partition_epoch", "removing", "replicas"]
    ADDING_FIELD_NUMBER: _ClassVar[int]
    ELR_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    ISR_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    PARTITION_EPOCH_FIELD_NUMBER: _ClassVar[int]
    REMOVING_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    adding: _containers.RepeatedScalarFieldContainer[int]
    elr: _containers.RepeatedScalarFieldContainer[int]
    index: int
    isr: _containers.RepeatedScalarFieldContainer[int]
    leader: int
    leader_epoch: int
    partition_epoch: int
    removing: _containers.RepeatedScalarFieldContainer[int]
    replicas: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, index: _Optional[int] = ..., leader: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., partition_epoch: _Optional[int] = ..., replicas: _Optional[_Iterable[int]] = ..., isr: _Optional[_Iterable[int]] = ..., elr: _Optional[_Iterable[int]] = ..., adding: _Optional[_Iterable[int]] = ..., removing: _Optional[_Iterable[int]] = ...) -> None: ...

class QuorumNode(_message.Message):
    __slots__ = ["endpoint", "lag", "last_contact_ms", "log_end_index", "node_id", "unresponsive"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    LAST_CONTACT_MS_FIELD_NUMBER: _ClassVar[int]
    LOG_END_INDEX_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    UNRESPONSIVE_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    lag: int
    last_contact_ms: int
    log_end_index: int
    node_id: int
    unresponsive: bool
    def __init__(self, node_id: _Optional[int] = ..., endpoint: _Optional[str] = ..., log_end_index: _Optional[int] = ..., lag: _Optional[int] = ..., last_contact_ms: _Optional[int] = ..., unresponsive: bool = ...) -> None: ...

class RestoreSource(_message.Message):
    __slots__ = ["checkpoint", "topic_id"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    checkpoint: str
    topic_id: bytes
    def __init__(self, checkpoint: _Optional[str] = ..., topic_id: _Optional[bytes] = ...) -> None: ...

class Topic(_message.Message):
    __slots__ = ["configs", "durability", "id", "min_insync_replicas", "name", "partitions", "restored_from", "restoring"]
    class ConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONFIGS_FIELD_NUMBER: _ClassVar[int]
    DURABILITY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    MIN_INSYNC_REPLICAS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    RESTORED_FROM_FIELD_NUMBER: _ClassVar[int]
    RESTORING_FIELD_NUMBER: _ClassVar[int]
    configs: _containers.ScalarMap[str, str]
    durability: _log_pb2.Durability
    id: bytes
    min_insync_replicas: int
    name: str
    partitions: _containers.RepeatedCompositeFieldContainer[Partition]
    restored_from: RestoreSource
    restoring: bool
    def __init__(self, name: _Optional[str] = ..., id: _Optional[bytes] = ..., partitions: _Optional[_Iterable[_Union[Partition, _Mapping]]] = ..., configs: _Optional[_Mapping[str, str]] = ..., durability: _Optional[_Union[_log_pb2.Durability, str]] = ..., min_insync_replicas: _Optional[int] = ..., restored_from: _Optional[_Union[RestoreSource, _Mapping]] = ..., restoring: bool = ...) -> None: ...

class WatchRequest(_message.Message):
    __slots__ = ["accept_partial_topics", "from_revision", "history_id", "topics"]
    ACCEPT_PARTIAL_TOPICS_FIELD_NUMBER: _ClassVar[int]
    FROM_REVISION_FIELD_NUMBER: _ClassVar[int]
    HISTORY_ID_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    accept_partial_topics: bool
    from_revision: int
    history_id: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, topics: _Optional[_Iterable[str]] = ..., history_id: _Optional[str] = ..., from_revision: _Optional[int] = ..., accept_partial_topics: bool = ...) -> None: ...

class WatchResponse(_message.Message):
    __slots__ = ["brokers", "cluster_id", "controller_id", "feature_level", "history_id", "last", "partial_topics", "removed_brokers", "removed_topics", "revision", "snapshot", "topics", "unauthorized_topics"]
    BROKERS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    CONTROLLER_ID_FIELD_NUMBER: _ClassVar[int]
    FEATURE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    HISTORY_ID_FIELD_NUMBER: _ClassVar[int]
    LAST_FIELD_NUMBER: _ClassVar[int]
    PARTIAL_TOPICS_FIELD_NUMBER: _ClassVar[int]
    REMOVED_BROKERS_FIELD_NUMBER: _ClassVar[int]
    REMOVED_TOPICS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    UNAUTHORIZED_TOPICS_FIELD_NUMBER: _ClassVar[int]
    brokers: _containers.RepeatedCompositeFieldContainer[Broker]
    cluster_id: str
    controller_id: int
    feature_level: int
    history_id: str
    last: bool
    partial_topics: _containers.RepeatedCompositeFieldContainer[Topic]
    removed_brokers: _containers.RepeatedScalarFieldContainer[int]
    removed_topics: _containers.RepeatedScalarFieldContainer[bytes]
    revision: int
    snapshot: bool
    topics: _containers.RepeatedCompositeFieldContainer[Topic]
    unauthorized_topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, history_id: _Optional[str] = ..., revision: _Optional[int] = ..., snapshot: bool = ..., last: bool = ..., brokers: _Optional[_Iterable[_Union[Broker, _Mapping]]] = ..., removed_brokers: _Optional[_Iterable[int]] = ..., topics: _Optional[_Iterable[_Union[Topic, _Mapping]]] = ..., removed_topics: _Optional[_Iterable[bytes]] = ..., cluster_id: _Optional[str] = ..., controller_id: _Optional[int] = ..., unauthorized_topics: _Optional[_Iterable[str]] = ..., partial_topics: _Optional[_Iterable[_Union[Topic, _Mapping]]] = ..., feature_level: _Optional[int] = ...) -> None: ...
