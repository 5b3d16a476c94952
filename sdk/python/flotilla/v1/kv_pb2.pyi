from flotilla.v1 import error_pb2 as _error_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AddOperation(_message.Message):
    __slots__ = ["delta", "key"]
    DELTA_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    delta: int
    key: str
    def __init__(self, key: _Optional[str] = ..., delta: _Optional[int] = ...) -> None: ...

class DeleteRequest(_message.Message):
    __slots__ = ["key"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    key: str
    def __init__(self, key: _Optional[str] = ...) -> None: ...

class DeleteResponse(_message.Message):
    __slots__ = ["deleted", "revision"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    revision: int
    def __init__(self, deleted: bool = ..., revision: _Optional[int] = ...) -> None: ...

class DescribeStoreRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeStoreResponse(_message.Message):
    __slots__ = ["broker_endpoints", "history_start_revision", "keys", "leader_endpoint", "leader_id", "leases", "limit_bytes", "revision", "used_bytes"]
    BROKER_ENDPOINTS_FIELD_NUMBER: _ClassVar[int]
    HISTORY_START_REVISION_FIELD_NUMBER: _ClassVar[int]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    LEADER_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    LEADER_ID_FIELD_NUMBER: _ClassVar[int]
    LEASES_FIELD_NUMBER: _ClassVar[int]
    LIMIT_BYTES_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    USED_BYTES_FIELD_NUMBER: _ClassVar[int]
    broker_endpoints: _containers.RepeatedScalarFieldContainer[str]
    history_start_revision: int
    keys: int
    leader_endpoint: str
    leader_id: int
    leases: int
    limit_bytes: int
    revision: int
    used_bytes: int
    def __init__(self, revision: _Optional[int] = ..., history_start_revision: _Optional[int] = ..., keys: _Optional[int] = ..., leases: _Optional[int] = ..., used_bytes: _Optional[int] = ..., limit_bytes: _Optional[int] = ..., leader_id: _Optional[int] = ..., leader_endpoint: _Optional[str] = ..., broker_endpoints: _Optional[_Iterable[str]] = ...) -> None: ...

class GetRequest(_message.Message):
    __slots__ = ["key"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    key: str
    def __init__(self, key: _Optional[str] = ...) -> None: ...

class GetResponse(_message.Message):
    __slots__ = ["entry", "revision"]
    ENTRY_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    entry: KeyValue
    revision: int
    def __init__(self, entry: _Optional[_Union[KeyValue, _Mapping]] = ..., revision: _Optional[int] = ...) -> None: ...

class GrantLeaseRequest(_message.Message):
    __slots__ = ["ttl_ms"]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    ttl_ms: int
    def __init__(self, ttl_ms: _Optional[int] = ...) -> None: ...

class GrantLeaseResponse(_message.Message):
    __slots__ = ["lease", "ttl_ms"]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    lease: int
    ttl_ms: int
    def __init__(self, lease: _Optional[int] = ..., ttl_ms: _Optional[int] = ...) -> None: ...

class KeepAliveRequest(_message.Message):
    __slots__ = ["lease"]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    lease: int
    def __init__(self, lease: _Optional[int] = ...) -> None: ...

class KeepAliveResponse(_message.Message):
    __slots__ = ["locks", "ttl_ms"]
    LOCKS_FIELD_NUMBER: _ClassVar[int]
    TTL_MS_FIELD_NUMBER: _ClassVar[int]
    locks: _containers.RepeatedCompositeFieldContainer[LockToken]
    ttl_ms: int
    def __init__(self, ttl_ms: _Optional[int] = ..., locks: _Optional[_Iterable[_Union[LockToken, _Mapping]]] = ...) -> None: ...

class KeyCondition(_message.Message):
    __slots__ = ["exists", "holds", "key", "mod_revision", "value"]
    EXISTS_FIELD_NUMBER: _ClassVar[int]
    HOLDS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    MOD_REVISION_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    exists: bool
    holds: LockToken
    key: str
    mod_revision: int
    value: bytes
    def __init__(self, key: _Optional[str] = ..., exists: bool = ..., mod_revision: _Optional[int] = ..., value: _Optional[bytes] = ..., holds: _Optional[_Union[LockToken, _Mapping]] = ...) -> None: ...

class KeyEvent(_message.Message):
    __slots__ = ["deleted", "entry"]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    ENTRY_FIELD_NUMBER: _ClassVar[int]
    deleted: bool
    entry: KeyValue
    def __init__(self, entry: _Optional[_Union[KeyValue, _Mapping]] = ..., deleted: bool = ...) -> None: ...

class KeyOperation(_message.Message):
    __slots__ = ["add", "delete", "put"]
    ADD_FIELD_NUMBER: _ClassVar[int]
    DELETE_FIELD_NUMBER: _ClassVar[int]
    PUT_FIELD_NUMBER: _ClassVar[int]
    add: AddOperation
    delete: DeleteRequest
    put: PutRequest
    def __init__(self, put: _Optional[_Union[PutRequest, _Mapping]] = ..., delete: _Optional[_Union[DeleteRequest, _Mapping]] = ..., add: _Optional[_Union[AddOperation, _Mapping]] = ...) -> None: ...

class KeyOperationResult(_message.Message):
    __slots__ = ["counter", "existed", "key"]
    COUNTER_FIELD_NUMBER: _ClassVar[int]
    EXISTED_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    counter: int
    existed: bool
    key: str
    def __init__(self, key: _Optional[str] = ..., existed: bool = ..., counter: _Optional[int] = ...) -> None: ...

class KeyValue(_message.Message):
    __slots__ = ["create_revision", "key", "lease", "lock", "mod_revision", "value"]
    CREATE_REVISION_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    LOCK_FIELD_NUMBER: _ClassVar[int]
    MOD_REVISION_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    create_revision: int
    key: str
    lease: int
    lock: bool
    mod_revision: int
    value: bytes
    def __init__(self, key: _Optional[str] = ..., value: _Optional[bytes] = ..., create_revision: _Optional[int] = ..., mod_revision: _Optional[int] = ..., lease: _Optional[int] = ..., lock: bool = ...) -> None: ...

class ListRequest(_message.Message):
    __slots__ = ["holders", "keys_only", "limit", "locks_only", "prefix", "revision", "start_after"]
    HOLDERS_FIELD_NUMBER: _ClassVar[int]
    KEYS_ONLY_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    LOCKS_ONLY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    START_AFTER_FIELD_NUMBER: _ClassVar[int]
    holders: bool
    keys_only: bool
    limit: int
    locks_only: bool
    prefix: str
    revision: int
    start_after: str
    def __init__(self, prefix: _Optional[str] = ..., start_after: _Optional[str] = ..., revision: _Optional[int] = ..., limit: _Optional[int] = ..., keys_only: bool = ..., locks_only: bool = ..., holders: bool = ...) -> None: ...

class ListResponse(_message.Message):
    __slots__ = ["entries", "holders", "more", "revision"]
    ENTRIES_FIELD_NUMBER: _ClassVar[int]
    HOLDERS_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    entries: _containers.RepeatedCompositeFieldContainer[KeyValue]
    holders: _containers.RepeatedCompositeFieldContainer[LockHolder]
    more: bool
    revision: int
    def __init__(self, entries: _Optional[_Iterable[_Union[KeyValue, _Mapping]]] = ..., revision: _Optional[int] = ..., more: bool = ..., holders: _Optional[_Iterable[_Union[LockHolder, _Mapping]]] = ...) -> None: ...

class LockHolder(_message.Message):
    __slots__ = ["acquired_time_ms", "client_id", "host", "key", "principal"]
    ACQUIRED_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PRINCIPAL_FIELD_NUMBER: _ClassVar[int]
    acquired_time_ms: int
    client_id: str
    host: str
    key: str
    principal: str
    def __init__(self, key: _Optional[str] = ..., principal: _Optional[str] = ..., host: _Optional[str] = ..., client_id: _Optional[str] = ..., acquired_time_ms: _Optional[int] = ...) -> None: ...

class LockRequest(_message.Message):
    __slots__ = ["lease", "name", "request_id", "value", "wait_ms"]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    lease: int
    name: str
    request_id: str
    value: bytes
    wait_ms: int
    def __init__(self, name: _Optional[str] = ..., lease: _Optional[int] = ..., value: _Optional[bytes] = ..., wait_ms: _Optional[int] = ..., request_id: _Optional[str] = ...) -> None: ...

class LockResponse(_message.Message):
    __slots__ = ["lock"]
    LOCK_FIELD_NUMBER: _ClassVar[int]
    lock: LockToken
    def __init__(self, lock: _Optional[_Union[LockToken, _Mapping]] = ...) -> None: ...

class LockToken(_message.Message):
    __slots__ = ["name", "token"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    name: str
    token: int
    def __init__(self, name: _Optional[str] = ..., token: _Optional[int] = ...) -> None: ...

class PutRequest(_message.Message):
    __slots__ = ["key", "lease", "sequential", "value"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    SEQUENTIAL_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    key: str
    lease: int
    sequential: bool
    value: bytes
    def __init__(self, key: _Optional[str] = ..., value: _Optional[bytes] = ..., lease: _Optional[int] = ..., sequential: bool = ...) -> None: ...

class PutResponse(_message.Message):
    __slots__ = ["key", "revision"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    key: str
    revision: int
    def __init__(self, key: _Optional[str] = ..., revision: _Optional[int] = ...) -> None: ...

class RevokeLeaseRequest(_message.Message):
    __slots__ = ["lease"]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    lease: int
    def __init__(self, lease: _Optional[int] = ...) -> None: ...

class RevokeLeaseResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class TxnBatchRequest(_message.Message):
    __slots__ = ["transactions"]
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    transactions: _containers.RepeatedCompositeFieldContainer[TxnRequest]
    def __init__(self, transactions: _Optional[_Iterable[_Union[TxnRequest, _Mapping]]] = ...) -> None: ...

class TxnBatchResponse(_message.Message):
    __slots__ = ["leader_endpoint", "results"]
    LEADER_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    leader_endpoint: str
    results: _containers.RepeatedCompositeFieldContainer[TxnResult]
    def __init__(self, results: _Optional[_Iterable[_Union[TxnResult, _Mapping]]] = ..., leader_endpoint: _Optional[str] = ...) -> None: ...

class TxnRequest(_message.Message):
    __slots__ = ["conditions", "known_revision", "operations", "request_id"]
    CONDITIONS_FIELD_NUMBER: _ClassVar[int]
    KNOWN_REVISION_FIELD_NUMBER: _ClassVar[int]
    OPERATIONS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    conditions: _containers.RepeatedCompositeFieldContainer[KeyCondition]
    known_revision: int
    operations: _containers.RepeatedCompositeFieldContainer[KeyOperation]
    request_id: str
    def __init__(self, conditions: _Optional[_Iterable[_Union[KeyCondition, _Mapping]]] = ..., operations: _Optional[_Iterable[_Union[KeyOperation, _Mapping]]] = ..., request_id: _Optional[str] = ..., known_revision: _Optional[int] = ...) -> None: ...

class TxnResponse(_message.Message):
    __slots__ = ["failed_condition", "results", "revision", "succeeded"]
    FAILED_CONDITION_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    SUCCEEDED_FIELD_NUMBER: _ClassVar[int]
    failed_condition: int
    results: _containers.RepeatedCompositeFieldContainer[KeyOperationResult]
    revision: int
    succeeded: bool
    def __init__(self, succeeded: bool = ..., revision: _Optional[int] = ..., results: _Optional[_Iterable[_Union[KeyOperationResult, _Mapping]]] = ..., failed_condition: _Optional[int] = ...) -> None: ...

class TxnResult(_message.Message):
    __slots__ = ["error", "response"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    RESPONSE_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    response: TxnResponse
    def __init__(self, response: _Optional[_Union[TxnResponse, _Mapping]] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class UnlockRequest(_message.Message):
    __slots__ = ["lock"]
    LOCK_FIELD_NUMBER: _ClassVar[int]
    lock: LockToken
    def __init__(self, lock: _Optional[_Union[LockToken, _Mapping]] = ...) -> None: ...

class UnlockResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class WatchKeysRequest(_message.Message):
    __slots__ = ["after_revision", "key", "prefix"]
    AFTER_REVISION_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    after_revision: int
    key: str
    prefix: bool
    def __init__(self, key: _Optional[str] = ..., prefix: bool = ..., after_revision: _Optional[int] = ...) -> None: ...

class WatchKeysResponse(_message.Message):
    __slots__ = ["events", "revision", "snapshot"]
    EVENTS_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_FIELD_NUMBER: _ClassVar[int]
    events: _containers.RepeatedCompositeFieldContainer[KeyEvent]
    revision: int
    snapshot: bool
    def __init__(self, events: _Optional[_Iterable[_Union[KeyEvent, _Mapping]]] = ..., revision: _Optional[int] = ..., snapshot: bool = ...) -> None: ...
