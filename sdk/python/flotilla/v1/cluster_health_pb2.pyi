from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
HEALTH_STATUS_DEGRADED: HealthStatus
HEALTH_STATUS_HEALTHY: HealthStatus
HEALTH_STATUS_NOT_USED: HealthStatus
HEALTH_STATUS_UNAVAILABLE: HealthStatus
HEALTH_STATUS_UNKNOWN: HealthStatus
HEALTH_STATUS_UNSPECIFIED: HealthStatus

class DescribeHealthRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeHealthResponse(_message.Message):
    __slots__ = ["checks", "cluster_id", "findings", "nodes", "status", "summary"]
    CHECKS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    checks: _containers.RepeatedCompositeFieldContainer[HealthCheck]
    cluster_id: str
    findings: _containers.RepeatedCompositeFieldContainer[HealthFinding]
    nodes: _containers.RepeatedCompositeFieldContainer[HealthNode]
    status: HealthStatus
    summary: str
    def __init__(self, cluster_id: _Optional[str] = ..., status: _Optional[_Union[HealthStatus, str]] = ..., summary: _Optional[str] = ..., checks: _Optional[_Iterable[_Union[HealthCheck, _Mapping]]] = ..., findings: _Optional[_Iterable[_Union[HealthFinding, _Mapping]]] = ..., nodes: _Optional[_Iterable[_Union[HealthNode, _Mapping]]] = ...) -> None: ...

class DescribeNodeRequest(_message.Message):
    __slots__ = ["node_id"]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    def __init__(self, node_id: _Optional[int] = ...) -> None: ...

class DescribeNodeResponse(_message.Message):
    __slots__ = ["files"]
    class FilesEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    FILES_FIELD_NUMBER: _ClassVar[int]
    files: _containers.ScalarMap[str, str]
    def __init__(self, files: _Optional[_Mapping[str, str]] = ...) -> None: ...

class HealthCheck(_message.Message):
    __slots__ = ["name", "status"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    name: str
    status: HealthStatus
    def __init__(self, name: _Optional[str] = ..., status: _Optional[_Union[HealthStatus, str]] = ...) -> None: ...

class HealthFinding(_message.Message):
    __slots__ = ["check", "code", "count", "details", "remedy", "status", "summary"]
    CHECK_FIELD_NUMBER: _ClassVar[int]
    CODE_FIELD_NUMBER: _ClassVar[int]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    REMEDY_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_FIELD_NUMBER: _ClassVar[int]
    check: str
    code: str
    count: int
    details: _containers.RepeatedScalarFieldContainer[str]
    remedy: str
    status: HealthStatus
    summary: str
    def __init__(self, check: _Optional[str] = ..., code: _Optional[str] = ..., status: _Optional[_Union[HealthStatus, str]] = ..., summary: _Optional[str] = ..., count: _Optional[int] = ..., details: _Optional[_Iterable[str]] = ..., remedy: _Optional[str] = ...) -> None: ...

class HealthNode(_message.Message):
    __slots__ = ["id", "version"]
    ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    id: int
    version: str
    def __init__(self, id: _Optional[int] = ..., version: _Optional[str] = ...) -> None: ...

class HealthStatus(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
