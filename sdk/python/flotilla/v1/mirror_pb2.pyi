from flotilla.v1 import error_pb2 as _error_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
MIRROR_STATE_COPYING: MirrorState
MIRROR_STATE_PAUSED: MirrorState
MIRROR_STATE_PROMOTED: MirrorState
MIRROR_STATE_RETRYING: MirrorState
MIRROR_STATE_STOPPED: MirrorState
MIRROR_STATE_UNSPECIFIED: MirrorState

class AlterMirrorRequest(_message.Message):
    __slots__ = ["name", "settings"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    name: str
    settings: MirrorSettings
    def __init__(self, name: _Optional[str] = ..., settings: _Optional[_Union[MirrorSettings, _Mapping]] = ...) -> None: ...

class AlterMirrorResponse(_message.Message):
    __slots__ = ["findings"]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    findings: _containers.RepeatedCompositeFieldContainer[MirrorFinding]
    def __init__(self, findings: _Optional[_Iterable[_Union[MirrorFinding, _Mapping]]] = ...) -> None: ...

class CheckMirrorRequest(_message.Message):
    __slots__ = ["settings"]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    settings: MirrorSettings
    def __init__(self, settings: _Optional[_Union[MirrorSettings, _Mapping]] = ...) -> None: ...

class CheckMirrorResponse(_message.Message):
    __slots__ = ["findings", "groups", "omitted_findings", "partitions", "source_cluster_id", "topics"]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FINDINGS_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    findings: _containers.RepeatedCompositeFieldContainer[MirrorFinding]
    groups: int
    omitted_findings: int
    partitions: int
    source_cluster_id: str
    topics: int
    def __init__(self, source_cluster_id: _Optional[str] = ..., topics: _Optional[int] = ..., partitions: _Optional[int] = ..., groups: _Optional[int] = ..., findings: _Optional[_Iterable[_Union[MirrorFinding, _Mapping]]] = ..., omitted_findings: _Optional[int] = ...) -> None: ...

class CreateMirrorRequest(_message.Message):
    __slots__ = ["name", "settings"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    name: str
    settings: MirrorSettings
    def __init__(self, name: _Optional[str] = ..., settings: _Optional[_Union[MirrorSettings, _Mapping]] = ...) -> None: ...

class CreateMirrorResponse(_message.Message):
    __slots__ = ["created", "mirror"]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    MIRROR_FIELD_NUMBER: _ClassVar[int]
    created: bool
    mirror: MirrorDescription
    def __init__(self, created: bool = ..., mirror: _Optional[_Union[MirrorDescription, _Mapping]] = ...) -> None: ...

class DeleteMirrorRequest(_message.Message):
    __slots__ = ["force", "name"]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    force: bool
    name: str
    def __init__(self, name: _Optional[str] = ..., force: bool = ...) -> None: ...

class DeleteMirrorResponse(_message.Message):
    __slots__ = ["findings", "omitted_findings"]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FINDINGS_FIELD_NUMBER: _ClassVar[int]
    findings: _containers.RepeatedCompositeFieldContainer[MirrorFinding]
    omitted_findings: int
    def __init__(self, findings: _Optional[_Iterable[_Union[MirrorFinding, _Mapping]]] = ..., omitted_findings: _Optional[int] = ...) -> None: ...

class DescribeMirrorsRequest(_message.Message):
    __slots__ = ["name", "topics"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    name: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, name: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ...) -> None: ...

class DescribeMirrorsResponse(_message.Message):
    __slots__ = ["mirrors"]
    MIRRORS_FIELD_NUMBER: _ClassVar[int]
    mirrors: _containers.RepeatedCompositeFieldContainer[MirrorDescription]
    def __init__(self, mirrors: _Optional[_Iterable[_Union[MirrorDescription, _Mapping]]] = ...) -> None: ...

class MirrorDescription(_message.Message):
    __slots__ = ["findings", "name", "settings", "source_cluster_id", "state", "topics"]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    findings: _containers.RepeatedCompositeFieldContainer[MirrorFinding]
    name: str
    settings: MirrorSettings
    source_cluster_id: str
    state: MirrorState
    topics: _containers.RepeatedCompositeFieldContainer[MirrorTopic]
    def __init__(self, name: _Optional[str] = ..., settings: _Optional[_Union[MirrorSettings, _Mapping]] = ..., source_cluster_id: _Optional[str] = ..., state: _Optional[_Union[MirrorState, str]] = ..., topics: _Optional[_Iterable[_Union[MirrorTopic, _Mapping]]] = ..., findings: _Optional[_Iterable[_Union[MirrorFinding, _Mapping]]] = ...) -> None: ...

class MirrorFinding(_message.Message):
    __slots__ = ["blocking", "difference", "problem", "remedy", "resource"]
    BLOCKING_FIELD_NUMBER: _ClassVar[int]
    DIFFERENCE_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    REMEDY_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    blocking: bool
    difference: str
    problem: str
    remedy: str
    resource: str
    def __init__(self, resource: _Optional[str] = ..., problem: _Optional[str] = ..., remedy: _Optional[str] = ..., blocking: bool = ..., difference: _Optional[str] = ...) -> None: ...

class MirrorPartition(_message.Message):
    __slots__ = ["end_offset", "error", "may_lack_tombstones", "partition", "source_end_offset", "state"]
    END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    MAY_LACK_TOMBSTONES_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SOURCE_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    end_offset: int
    error: str
    may_lack_tombstones: bool
    partition: int
    source_end_offset: int
    state: MirrorState
    def __init__(self, partition: _Optional[int] = ..., state: _Optional[_Union[MirrorState, str]] = ..., end_offset: _Optional[int] = ..., source_end_offset: _Optional[int] = ..., error: _Optional[str] = ..., may_lack_tombstones: bool = ...) -> None: ...

class MirrorSettings(_message.Message):
    __slots__ = ["copy_acls", "exclude_topics", "groups", "paused", "source_bootstrap_servers", "source_registry", "throttle_bytes_per_second", "topics"]
    COPY_ACLS_FIELD_NUMBER: _ClassVar[int]
    EXCLUDE_TOPICS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    PAUSED_FIELD_NUMBER: _ClassVar[int]
    SOURCE_BOOTSTRAP_SERVERS_FIELD_NUMBER: _ClassVar[int]
    SOURCE_REGISTRY_FIELD_NUMBER: _ClassVar[int]
    THROTTLE_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    copy_acls: bool
    exclude_topics: str
    groups: str
    paused: bool
    source_bootstrap_servers: str
    source_registry: str
    throttle_bytes_per_second: int
    topics: str
    def __init__(self, source_bootstrap_servers: _Optional[str] = ..., topics: _Optional[str] = ..., exclude_topics: _Optional[str] = ..., groups: _Optional[str] = ..., copy_acls: bool = ..., throttle_bytes_per_second: _Optional[int] = ..., paused: bool = ..., source_registry: _Optional[str] = ...) -> None: ...

class MirrorTopic(_message.Message):
    __slots__ = ["lag", "name", "partition_count", "partitions", "state"]
    LAG_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_COUNT_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    lag: int
    name: str
    partition_count: int
    partitions: _containers.RepeatedCompositeFieldContainer[MirrorPartition]
    state: MirrorState
    def __init__(self, name: _Optional[str] = ..., state: _Optional[_Union[MirrorState, str]] = ..., partition_count: _Optional[int] = ..., lag: _Optional[int] = ..., partitions: _Optional[_Iterable[_Union[MirrorPartition, _Mapping]]] = ...) -> None: ...

class PromoteMirrorRequest(_message.Message):
    __slots__ = ["accept", "force", "list_differences", "name", "topics"]
    ACCEPT_FIELD_NUMBER: _ClassVar[int]
    FORCE_FIELD_NUMBER: _ClassVar[int]
    LIST_DIFFERENCES_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    accept: _containers.RepeatedScalarFieldContainer[str]
    force: bool
    list_differences: bool
    name: str
    topics: str
    def __init__(self, name: _Optional[str] = ..., topics: _Optional[str] = ..., force: bool = ..., accept: _Optional[_Iterable[str]] = ..., list_differences: bool = ...) -> None: ...

class PromoteMirrorResponse(_message.Message):
    __slots__ = ["error", "findings", "omitted_findings", "topics"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    OMITTED_FINDINGS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    findings: _containers.RepeatedCompositeFieldContainer[MirrorFinding]
    omitted_findings: int
    topics: _containers.RepeatedCompositeFieldContainer[MirrorTopic]
    def __init__(self, topics: _Optional[_Iterable[_Union[MirrorTopic, _Mapping]]] = ..., findings: _Optional[_Iterable[_Union[MirrorFinding, _Mapping]]] = ..., omitted_findings: _Optional[int] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class MirrorState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
