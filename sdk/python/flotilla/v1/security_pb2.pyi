from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ACL_OPERATION_TYPE_ALL: AclOperationType
ACL_OPERATION_TYPE_ALTER: AclOperationType
ACL_OPERATION_TYPE_ALTER_CONFIGS: AclOperationType
ACL_OPERATION_TYPE_CLUSTER_ACTION: AclOperationType
ACL_OPERATION_TYPE_CREATE: AclOperationType
ACL_OPERATION_TYPE_CREATE_TOKENS: AclOperationType
ACL_OPERATION_TYPE_DELETE: AclOperationType
ACL_OPERATION_TYPE_DESCRIBE: AclOperationType
ACL_OPERATION_TYPE_DESCRIBE_CONFIGS: AclOperationType
ACL_OPERATION_TYPE_DESCRIBE_TOKENS: AclOperationType
ACL_OPERATION_TYPE_IDEMPOTENT_WRITE: AclOperationType
ACL_OPERATION_TYPE_READ: AclOperationType
ACL_OPERATION_TYPE_TWO_PHASE_COMMIT: AclOperationType
ACL_OPERATION_TYPE_UNSPECIFIED: AclOperationType
ACL_OPERATION_TYPE_WRITE: AclOperationType
ACL_PATTERN_TYPE_LITERAL: AclPatternType
ACL_PATTERN_TYPE_MATCH: AclPatternType
ACL_PATTERN_TYPE_PREFIXED: AclPatternType
ACL_PATTERN_TYPE_UNSPECIFIED: AclPatternType
ACL_PERMISSION_TYPE_ALLOW: AclPermissionType
ACL_PERMISSION_TYPE_DENY: AclPermissionType
ACL_PERMISSION_TYPE_UNSPECIFIED: AclPermissionType
ACL_RESOURCE_TYPE_CLUSTER: AclResourceType
ACL_RESOURCE_TYPE_DELEGATION_TOKEN: AclResourceType
ACL_RESOURCE_TYPE_GROUP: AclResourceType
ACL_RESOURCE_TYPE_KEY: AclResourceType
ACL_RESOURCE_TYPE_TOPIC: AclResourceType
ACL_RESOURCE_TYPE_TRANSACTIONAL_ID: AclResourceType
ACL_RESOURCE_TYPE_UNSPECIFIED: AclResourceType
ACL_RESOURCE_TYPE_USER: AclResourceType
DESCRIPTOR: _descriptor.FileDescriptor

class AclBinding(_message.Message):
    __slots__ = ["host", "operation", "pattern_type", "permission", "principal", "resource_name", "resource_type"]
    HOST_FIELD_NUMBER: _ClassVar[int]
    OPERATION_FIELD_NUMBER: _ClassVar[int]
    PATTERN_TYPE_FIELD_NUMBER: _ClassVar[int]
    PERMISSION_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_NAME_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_TYPE_FIELD_NUMBER: _ClassVar[int]
    host: str
    operation: AclOperationType
    pattern_type: AclPatternType
    permission: AclPermissionType
    principal: str
    resource_name: str
    resource_type: AclResourceType
    def __init__(self, resource_type: _Optional[_Union[AclResourceType, str]] = ..., pattern_type: _Optional[_Union[AclPatternType, str]] = ..., resource_name: _Optional[str] = ..., principal: _Optional[str] = ..., host: _Optional[str] = ..., operation: _Optional[_Union[AclOperationType, str]] = ..., permission: _Optional[_Union[AclPermissionType, str]] = ...) -> None: ...

class AlterClientQuotasRequest(_message.Message):
    __slots__ = ["quotas", "request_id"]
    QUOTAS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    quotas: _containers.RepeatedCompositeFieldContainer[ClientQuota]
    request_id: bytes
    def __init__(self, quotas: _Optional[_Iterable[_Union[ClientQuota, _Mapping]]] = ..., request_id: _Optional[bytes] = ...) -> None: ...

class AlterClientQuotasResponse(_message.Message):
    __slots__ = ["revision"]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    revision: int
    def __init__(self, revision: _Optional[int] = ...) -> None: ...

class AlterUsersRequest(_message.Message):
    __slots__ = ["alterations", "request_id"]
    ALTERATIONS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    alterations: _containers.RepeatedCompositeFieldContainer[UserAlteration]
    request_id: bytes
    def __init__(self, alterations: _Optional[_Iterable[_Union[UserAlteration, _Mapping]]] = ..., request_id: _Optional[bytes] = ...) -> None: ...

class AlterUsersResponse(_message.Message):
    __slots__ = ["revision"]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    revision: int
    def __init__(self, revision: _Optional[int] = ...) -> None: ...

class ClientQuota(_message.Message):
    __slots__ = ["client_id", "fractional_value", "ip", "key", "user", "value"]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    FRACTIONAL_VALUE_FIELD_NUMBER: _ClassVar[int]
    IP_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    client_id: str
    fractional_value: float
    ip: str
    key: str
    user: str
    value: int
    def __init__(self, user: _Optional[str] = ..., client_id: _Optional[str] = ..., key: _Optional[str] = ..., value: _Optional[int] = ..., fractional_value: _Optional[float] = ..., ip: _Optional[str] = ...) -> None: ...

class CreateAclsRequest(_message.Message):
    __slots__ = ["acls", "request_id"]
    ACLS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    acls: _containers.RepeatedCompositeFieldContainer[AclBinding]
    request_id: bytes
    def __init__(self, acls: _Optional[_Iterable[_Union[AclBinding, _Mapping]]] = ..., request_id: _Optional[bytes] = ...) -> None: ...

class CreateAclsResponse(_message.Message):
    __slots__ = ["revision"]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    revision: int
    def __init__(self, revision: _Optional[int] = ...) -> None: ...

class DeleteAclsRequest(_message.Message):
    __slots__ = ["filters", "include_host_ranges", "include_keys", "include_transactional_ids", "request_id"]
    FILTERS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_HOST_RANGES_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_KEYS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_TRANSACTIONAL_IDS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    filters: _containers.RepeatedCompositeFieldContainer[AclBinding]
    include_host_ranges: bool
    include_keys: bool
    include_transactional_ids: bool
    request_id: bytes
    def __init__(self, filters: _Optional[_Iterable[_Union[AclBinding, _Mapping]]] = ..., request_id: _Optional[bytes] = ..., include_transactional_ids: bool = ..., include_keys: bool = ..., include_host_ranges: bool = ...) -> None: ...

class DeleteAclsResponse(_message.Message):
    __slots__ = ["acls", "revision"]
    ACLS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    acls: _containers.RepeatedCompositeFieldContainer[AclBinding]
    revision: int
    def __init__(self, acls: _Optional[_Iterable[_Union[AclBinding, _Mapping]]] = ..., revision: _Optional[int] = ...) -> None: ...

class DescribeAclsRequest(_message.Message):
    __slots__ = ["filter", "include_host_ranges", "include_keys", "include_transactional_ids", "min_revision"]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_HOST_RANGES_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_KEYS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_TRANSACTIONAL_IDS_FIELD_NUMBER: _ClassVar[int]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    filter: AclBinding
    include_host_ranges: bool
    include_keys: bool
    include_transactional_ids: bool
    min_revision: int
    def __init__(self, filter: _Optional[_Union[AclBinding, _Mapping]] = ..., min_revision: _Optional[int] = ..., include_transactional_ids: bool = ..., include_keys: bool = ..., include_host_ranges: bool = ...) -> None: ...

class DescribeAclsResponse(_message.Message):
    __slots__ = ["acls"]
    ACLS_FIELD_NUMBER: _ClassVar[int]
    acls: _containers.RepeatedCompositeFieldContainer[AclBinding]
    def __init__(self, acls: _Optional[_Iterable[_Union[AclBinding, _Mapping]]] = ...) -> None: ...

class DescribeClientQuotasRequest(_message.Message):
    __slots__ = ["include_extended", "min_revision"]
    INCLUDE_EXTENDED_FIELD_NUMBER: _ClassVar[int]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    include_extended: bool
    min_revision: int
    def __init__(self, min_revision: _Optional[int] = ..., include_extended: bool = ...) -> None: ...

class DescribeClientQuotasResponse(_message.Message):
    __slots__ = ["quotas"]
    QUOTAS_FIELD_NUMBER: _ClassVar[int]
    quotas: _containers.RepeatedCompositeFieldContainer[ClientQuota]
    def __init__(self, quotas: _Optional[_Iterable[_Union[ClientQuota, _Mapping]]] = ...) -> None: ...

class DescribeUsersRequest(_message.Message):
    __slots__ = ["min_revision"]
    MIN_REVISION_FIELD_NUMBER: _ClassVar[int]
    min_revision: int
    def __init__(self, min_revision: _Optional[int] = ...) -> None: ...

class DescribeUsersResponse(_message.Message):
    __slots__ = ["credentials"]
    CREDENTIALS_FIELD_NUMBER: _ClassVar[int]
    credentials: _containers.RepeatedCompositeFieldContainer[UserCredential]
    def __init__(self, credentials: _Optional[_Iterable[_Union[UserCredential, _Mapping]]] = ...) -> None: ...

class UserAlteration(_message.Message):
    __slots__ = ["iterations", "mechanism", "salt", "salted_password", "user"]
    ITERATIONS_FIELD_NUMBER: _ClassVar[int]
    MECHANISM_FIELD_NUMBER: _ClassVar[int]
    SALTED_PASSWORD_FIELD_NUMBER: _ClassVar[int]
    SALT_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    iterations: int
    mechanism: str
    salt: bytes
    salted_password: bytes
    user: str
    def __init__(self, user: _Optional[str] = ..., mechanism: _Optional[str] = ..., iterations: _Optional[int] = ..., salt: _Optional[bytes] = ..., salted_password: _Optional[bytes] = ...) -> None: ...

class UserCredential(_message.Message):
    __slots__ = ["iterations", "mechanism", "user"]
    ITERATIONS_FIELD_NUMBER: _ClassVar[int]
    MECHANISM_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    iterations: int
    mechanism: str
    user: str
    def __init__(self, user: _Optional[str] = ..., mechanism: _Optional[str] = ..., iterations: _Optional[int] = ...) -> None: ...

class AclResourceType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class AclPatternType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class AclOperationType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class AclPermissionType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
