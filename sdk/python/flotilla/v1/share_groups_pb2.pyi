from flotilla.v1 import error_pb2 as _error_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DeleteShareGroupOffsetsRequest(_message.Message):
    __slots__ = ["group", "topics"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    group: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, group: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ...) -> None: ...

class DeleteShareGroupOffsetsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[ShareOffsetsResult]
    def __init__(self, results: _Optional[_Iterable[_Union[ShareOffsetsResult, _Mapping]]] = ...) -> None: ...

class DeleteShareGroupRequest(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: str
    def __init__(self, group: _Optional[str] = ...) -> None: ...

class DeleteShareGroupResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeShareGroupRequest(_message.Message):
    __slots__ = ["group"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    group: str
    def __init__(self, group: _Optional[str] = ...) -> None: ...

class DescribeShareGroupResponse(_message.Message):
    __slots__ = ["coordinator_endpoint", "coordinator_id", "filter", "members", "partitions", "warnings"]
    COORDINATOR_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    COORDINATOR_ID_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    coordinator_endpoint: str
    coordinator_id: int
    filter: str
    members: _containers.RepeatedCompositeFieldContainer[ShareGroupMember]
    partitions: _containers.RepeatedCompositeFieldContainer[SharePartitionDescription]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, coordinator_id: _Optional[int] = ..., coordinator_endpoint: _Optional[str] = ..., members: _Optional[_Iterable[_Union[ShareGroupMember, _Mapping]]] = ..., partitions: _Optional[_Iterable[_Union[SharePartitionDescription, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ..., filter: _Optional[str] = ...) -> None: ...

class ListShareGroupsRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListShareGroupsResponse(_message.Message):
    __slots__ = ["errors", "groups"]
    ERRORS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    errors: _containers.RepeatedCompositeFieldContainer[_error_pb2.Error]
    groups: _containers.RepeatedCompositeFieldContainer[ListedShareGroup]
    def __init__(self, groups: _Optional[_Iterable[_Union[ListedShareGroup, _Mapping]]] = ..., errors: _Optional[_Iterable[_Union[_error_pb2.Error, _Mapping]]] = ...) -> None: ...

class ListedShareGroup(_message.Message):
    __slots__ = ["group", "members"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    group: str
    members: int
    def __init__(self, group: _Optional[str] = ..., members: _Optional[int] = ...) -> None: ...

class RedriveRequest(_message.Message):
    __slots__ = ["dry_run", "group", "max_records", "offset", "partition", "topic"]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORDS_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    dry_run: bool
    group: str
    max_records: int
    offset: int
    partition: int
    topic: str
    def __init__(self, group: _Optional[str] = ..., topic: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., max_records: _Optional[int] = ..., dry_run: bool = ...) -> None: ...

class RedriveResponse(_message.Message):
    __slots__ = ["end_offset", "first_offset", "gone_offsets", "next_offset", "reopened", "skipped", "unreadable"]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FIRST_OFFSET_FIELD_NUMBER: _ClassVar[int]
    GONE_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSET_FIELD_NUMBER: _ClassVar[int]
    REOPENED_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_FIELD_NUMBER: _ClassVar[int]
    end_offset: int
    first_offset: int
    gone_offsets: _containers.RepeatedScalarFieldContainer[int]
    next_offset: int
    reopened: int
    skipped: int
    unreadable: int
    def __init__(self, first_offset: _Optional[int] = ..., next_offset: _Optional[int] = ..., end_offset: _Optional[int] = ..., reopened: _Optional[int] = ..., skipped: _Optional[int] = ..., gone_offsets: _Optional[_Iterable[int]] = ..., unreadable: _Optional[int] = ...) -> None: ...

class ResetShareGroupOffsetsRequest(_message.Message):
    __slots__ = ["group", "offsets"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    group: str
    offsets: _containers.RepeatedCompositeFieldContainer[ShareStartOffset]
    def __init__(self, group: _Optional[str] = ..., offsets: _Optional[_Iterable[_Union[ShareStartOffset, _Mapping]]] = ...) -> None: ...

class ResetShareGroupOffsetsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[ShareOffsetsResult]
    def __init__(self, results: _Optional[_Iterable[_Union[ShareOffsetsResult, _Mapping]]] = ...) -> None: ...

class ShareGroupMember(_message.Message):
    __slots__ = ["client_id", "host", "member_id", "topics"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    host: str
    member_id: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, member_id: _Optional[str] = ..., client_id: _Optional[str] = ..., host: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ...) -> None: ...

class ShareOffsetsResult(_message.Message):
    __slots__ = ["error"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    def __init__(self, error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class SharePartitionDescription(_message.Message):
    __slots__ = ["dead_lettered", "dead_lettering", "depth", "dropped", "end_offset", "full", "locked", "lost", "oldest_age_ms", "partition", "purged", "redelivered", "skipped", "start_offset", "topic", "unreadable", "waiting"]
    DEAD_LETTERED_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTERING_FIELD_NUMBER: _ClassVar[int]
    DEPTH_FIELD_NUMBER: _ClassVar[int]
    DROPPED_FIELD_NUMBER: _ClassVar[int]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    FULL_FIELD_NUMBER: _ClassVar[int]
    LOCKED_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    OLDEST_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    PURGED_FIELD_NUMBER: _ClassVar[int]
    REDELIVERED_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_FIELD_NUMBER: _ClassVar[int]
    START_OFFSET_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_FIELD_NUMBER: _ClassVar[int]
    WAITING_FIELD_NUMBER: _ClassVar[int]
    dead_lettered: int
    dead_lettering: int
    depth: int
    dropped: int
    end_offset: int
    full: bool
    locked: int
    lost: int
    oldest_age_ms: int
    partition: int
    purged: int
    redelivered: int
    skipped: int
    start_offset: int
    topic: str
    unreadable: int
    waiting: int
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., start_offset: _Optional[int] = ..., depth: _Optional[int] = ..., oldest_age_ms: _Optional[int] = ..., locked: _Optional[int] = ..., waiting: _Optional[int] = ..., dead_lettering: _Optional[int] = ..., redelivered: _Optional[int] = ..., dead_lettered: _Optional[int] = ..., dropped: _Optional[int] = ..., lost: _Optional[int] = ..., purged: _Optional[int] = ..., end_offset: _Optional[int] = ..., full: bool = ..., skipped: _Optional[int] = ..., unreadable: _Optional[int] = ...) -> None: ...

class ShareStartOffset(_message.Message):
    __slots__ = ["offset", "partition", "topic"]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...
