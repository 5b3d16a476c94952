from flotilla.v1 import admin_operations_pb2 as _admin_operations_pb2
from flotilla.v1 import share_groups_pb2 as _share_groups_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AlterQueueRequest(_message.Message):
    __slots__ = ["changes", "name", "partitions"]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    changes: _containers.RepeatedCompositeFieldContainer[_admin_operations_pb2.ConfigChange]
    name: str
    partitions: int
    def __init__(self, name: _Optional[str] = ..., changes: _Optional[_Iterable[_Union[_admin_operations_pb2.ConfigChange, _Mapping]]] = ..., partitions: _Optional[int] = ...) -> None: ...

class AlterQueueResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class CancelJobRequest(_message.Message):
    __slots__ = ["dead_letter", "name", "offset", "partition", "topic", "topic_id"]
    DEAD_LETTER_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    dead_letter: bool
    name: str
    offset: int
    partition: int
    topic: str
    topic_id: str
    def __init__(self, name: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., dead_letter: bool = ..., topic: _Optional[str] = ..., topic_id: _Optional[str] = ...) -> None: ...

class CancelJobResponse(_message.Message):
    __slots__ = ["cancelled", "locked"]
    CANCELLED_FIELD_NUMBER: _ClassVar[int]
    LOCKED_FIELD_NUMBER: _ClassVar[int]
    cancelled: bool
    locked: bool
    def __init__(self, cancelled: bool = ..., locked: bool = ...) -> None: ...

class CreateQueueRequest(_message.Message):
    __slots__ = ["adopt", "configs", "filter", "from_beginning", "name", "partitions", "replication_factor", "source"]
    class ConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ADOPT_FIELD_NUMBER: _ClassVar[int]
    CONFIGS_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    FROM_BEGINNING_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    adopt: bool
    configs: _containers.ScalarMap[str, str]
    filter: str
    from_beginning: bool
    name: str
    partitions: int
    replication_factor: int
    source: str
    def __init__(self, name: _Optional[str] = ..., partitions: _Optional[int] = ..., replication_factor: _Optional[int] = ..., configs: _Optional[_Mapping[str, str]] = ..., adopt: bool = ..., source: _Optional[str] = ..., filter: _Optional[str] = ..., from_beginning: bool = ...) -> None: ...

class CreateQueueResponse(_message.Message):
    __slots__ = ["adopted", "created", "warnings"]
    ADOPTED_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    adopted: bool
    created: bool
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, created: bool = ..., adopted: bool = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class DeadLetterId(_message.Message):
    __slots__ = ["offset", "partition"]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition: int
    def __init__(self, partition: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class DeleteQueueRequest(_message.Message):
    __slots__ = ["name"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    name: str
    def __init__(self, name: _Optional[str] = ...) -> None: ...

class DeleteQueueResponse(_message.Message):
    __slots__ = ["deleted"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    def __init__(self, deleted: bool = ...) -> None: ...

class DescribeQueueRequest(_message.Message):
    __slots__ = ["details", "name"]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    details: bool
    name: str
    def __init__(self, name: _Optional[str] = ..., details: bool = ...) -> None: ...

class DescribeQueueResponse(_message.Message):
    __slots__ = ["configs", "dead_letter_topic_id", "dead_lettering", "dead_letters", "depth", "filter", "locked", "name", "oldest_age_ms", "oldest_dead_letters", "partitions", "paused", "replication_factor", "share_partitions", "source", "topic_id", "waiting", "warnings", "workers"]
    class ConfigsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONFIGS_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTERING_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTER_TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    DEPTH_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    LOCKED_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OLDEST_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_FACTOR_FIELD_NUMBER: _ClassVar[int]
    SHARE_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    WORKERS_FIELD_NUMBER: _ClassVar[int]
    configs: _containers.ScalarMap[str, str]
    dead_letter_topic_id: str
    dead_lettering: int
    dead_letters: int
    depth: int
    filter: str
    locked: int
    name: str
    oldest_age_ms: int
    oldest_dead_letters: _containers.RepeatedCompositeFieldContainer[DeadLetterId]
    partitions: int
    paused: bool
    replication_factor: int
    share_partitions: _containers.RepeatedCompositeFieldContainer[_share_groups_pb2.SharePartitionDescription]
    source: str
    topic_id: str
    waiting: int
    warnings: _containers.RepeatedScalarFieldContainer[str]
    workers: _containers.RepeatedCompositeFieldContainer[QueueWorker]
    def __init__(self, name: _Optional[str] = ..., partitions: _Optional[int] = ..., replication_factor: _Optional[int] = ..., configs: _Optional[_Mapping[str, str]] = ..., depth: _Optional[int] = ..., oldest_age_ms: _Optional[int] = ..., locked: _Optional[int] = ..., waiting: _Optional[int] = ..., dead_lettering: _Optional[int] = ..., dead_letters: _Optional[int] = ..., share_partitions: _Optional[_Iterable[_Union[_share_groups_pb2.SharePartitionDescription, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ..., workers: _Optional[_Iterable[_Union[QueueWorker, _Mapping]]] = ..., oldest_dead_letters: _Optional[_Iterable[_Union[DeadLetterId, _Mapping]]] = ..., source: _Optional[str] = ..., filter: _Optional[str] = ..., paused: bool = ..., topic_id: _Optional[str] = ..., dead_letter_topic_id: _Optional[str] = ...) -> None: ...

class ListQueuesRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListQueuesResponse(_message.Message):
    __slots__ = ["queues"]
    QUEUES_FIELD_NUMBER: _ClassVar[int]
    queues: _containers.RepeatedCompositeFieldContainer[ListedQueue]
    def __init__(self, queues: _Optional[_Iterable[_Union[ListedQueue, _Mapping]]] = ...) -> None: ...

class ListedQueue(_message.Message):
    __slots__ = ["name", "partitions", "paused", "source"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    name: str
    partitions: int
    paused: bool
    source: str
    def __init__(self, name: _Optional[str] = ..., partitions: _Optional[int] = ..., source: _Optional[str] = ..., paused: bool = ...) -> None: ...

class PurgeQueueRequest(_message.Message):
    __slots__ = ["dead_letters", "dry_run", "end_offsets", "name", "source_end_offsets", "source_topic_id", "topic_id"]
    DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    END_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SOURCE_END_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    dead_letters: bool
    dry_run: bool
    end_offsets: _containers.RepeatedScalarFieldContainer[int]
    name: str
    source_end_offsets: _containers.RepeatedScalarFieldContainer[int]
    source_topic_id: str
    topic_id: str
    def __init__(self, name: _Optional[str] = ..., dead_letters: bool = ..., dry_run: bool = ..., end_offsets: _Optional[_Iterable[int]] = ..., topic_id: _Optional[str] = ..., source_end_offsets: _Optional[_Iterable[int]] = ..., source_topic_id: _Optional[str] = ...) -> None: ...

class PurgeQueueResponse(_message.Message):
    __slots__ = ["end_offsets", "purged", "source_end_offsets", "source_topic_id", "topic_id"]
    END_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    PURGED_FIELD_NUMBER: _ClassVar[int]
    SOURCE_END_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    end_offsets: _containers.RepeatedScalarFieldContainer[int]
    purged: int
    source_end_offsets: _containers.RepeatedScalarFieldContainer[int]
    source_topic_id: str
    topic_id: str
    def __init__(self, purged: _Optional[int] = ..., end_offsets: _Optional[_Iterable[int]] = ..., topic_id: _Optional[str] = ..., source_end_offsets: _Optional[_Iterable[int]] = ..., source_topic_id: _Optional[str] = ...) -> None: ...

class QueueWorker(_message.Message):
    __slots__ = ["client_id", "host", "last_request_age_ms", "names_source", "protocol", "worker_id"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    LAST_REQUEST_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    NAMES_SOURCE_FIELD_NUMBER: _ClassVar[int]
    PROTOCOL_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    host: str
    last_request_age_ms: int
    names_source: bool
    protocol: str
    worker_id: int
    def __init__(self, protocol: _Optional[str] = ..., client_id: _Optional[str] = ..., host: _Optional[str] = ..., last_request_age_ms: _Optional[int] = ..., names_source: bool = ..., worker_id: _Optional[int] = ...) -> None: ...

class RedriveDeadLetterRequest(_message.Message):
    __slots__ = ["name", "offset", "partition", "topic_id"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    name: str
    offset: int
    partition: int
    topic_id: str
    def __init__(self, name: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., topic_id: _Optional[str] = ...) -> None: ...

class RedriveDeadLetterResponse(_message.Message):
    __slots__ = ["redriven"]
    REDRIVEN_FIELD_NUMBER: _ClassVar[int]
    redriven: bool
    def __init__(self, redriven: bool = ...) -> None: ...

class RedriveQueueRequest(_message.Message):
    __slots__ = ["end_offsets", "name", "topic_id"]
    END_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    end_offsets: _containers.RepeatedScalarFieldContainer[int]
    name: str
    topic_id: str
    def __init__(self, name: _Optional[str] = ..., end_offsets: _Optional[_Iterable[int]] = ..., topic_id: _Optional[str] = ...) -> None: ...

class RedriveQueueResponse(_message.Message):
    __slots__ = ["done", "end_offsets", "redriven", "topic_id"]
    DONE_FIELD_NUMBER: _ClassVar[int]
    END_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    REDRIVEN_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    done: bool
    end_offsets: _containers.RepeatedScalarFieldContainer[int]
    redriven: int
    topic_id: str
    def __init__(self, redriven: _Optional[int] = ..., done: bool = ..., end_offsets: _Optional[_Iterable[int]] = ..., topic_id: _Optional[str] = ...) -> None: ...
