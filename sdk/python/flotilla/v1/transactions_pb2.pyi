from flotilla.v1 import admin_operations_pb2 as _admin_operations_pb2
from flotilla.v1 import error_pb2 as _error_pb2
from flotilla.v1 import kv_pb2 as _kv_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DescribeTransactionRequest(_message.Message):
    __slots__ = ["transactional_id"]
    TRANSACTIONAL_ID_FIELD_NUMBER: _ClassVar[int]
    transactional_id: str
    def __init__(self, transactional_id: _Optional[str] = ...) -> None: ...

class DescribeTransactionResponse(_message.Message):
    __slots__ = ["transaction"]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    transaction: TransactionDescription
    def __init__(self, transaction: _Optional[_Union[TransactionDescription, _Mapping]] = ...) -> None: ...

class EndTransactionRequest(_message.Message):
    __slots__ = ["commit", "producer"]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_FIELD_NUMBER: _ClassVar[int]
    commit: bool
    producer: TransactionalProducer
    def __init__(self, producer: _Optional[_Union[TransactionalProducer, _Mapping]] = ..., commit: bool = ...) -> None: ...

class EndTransactionResponse(_message.Message):
    __slots__ = ["coordinator_endpoint", "producer"]
    COORDINATOR_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_FIELD_NUMBER: _ClassVar[int]
    coordinator_endpoint: str
    producer: TransactionalProducer
    def __init__(self, producer: _Optional[_Union[TransactionalProducer, _Mapping]] = ..., coordinator_endpoint: _Optional[str] = ...) -> None: ...

class InitTransactionsRequest(_message.Message):
    __slots__ = ["lock", "timeout_ms", "transactional_id"]
    LOCK_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONAL_ID_FIELD_NUMBER: _ClassVar[int]
    lock: _kv_pb2.LockToken
    timeout_ms: int
    transactional_id: str
    def __init__(self, transactional_id: _Optional[str] = ..., timeout_ms: _Optional[int] = ..., lock: _Optional[_Union[_kv_pb2.LockToken, _Mapping]] = ...) -> None: ...

class InitTransactionsResponse(_message.Message):
    __slots__ = ["coordinator_endpoint", "producer"]
    COORDINATOR_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_FIELD_NUMBER: _ClassVar[int]
    coordinator_endpoint: str
    producer: TransactionalProducer
    def __init__(self, producer: _Optional[_Union[TransactionalProducer, _Mapping]] = ..., coordinator_endpoint: _Optional[str] = ...) -> None: ...

class ListTransactionsRequest(_message.Message):
    __slots__ = ["duration_filter_ms", "start_after"]
    DURATION_FILTER_MS_FIELD_NUMBER: _ClassVar[int]
    START_AFTER_FIELD_NUMBER: _ClassVar[int]
    duration_filter_ms: int
    start_after: str
    def __init__(self, start_after: _Optional[str] = ..., duration_filter_ms: _Optional[int] = ...) -> None: ...

class ListTransactionsResponse(_message.Message):
    __slots__ = ["errors", "more", "transactions"]
    ERRORS_FIELD_NUMBER: _ClassVar[int]
    MORE_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONS_FIELD_NUMBER: _ClassVar[int]
    errors: _containers.RepeatedCompositeFieldContainer[_error_pb2.Error]
    more: bool
    transactions: _containers.RepeatedCompositeFieldContainer[TransactionDescription]
    def __init__(self, transactions: _Optional[_Iterable[_Union[TransactionDescription, _Mapping]]] = ..., more: bool = ..., errors: _Optional[_Iterable[_Union[_error_pb2.Error, _Mapping]]] = ...) -> None: ...

class TransactionDescription(_message.Message):
    __slots__ = ["coordinator_id", "duration_ms", "groups", "producer", "start_time_ms", "state", "timeout_ms", "topics"]
    COORDINATOR_ID_FIELD_NUMBER: _ClassVar[int]
    DURATION_MS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_FIELD_NUMBER: _ClassVar[int]
    START_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    coordinator_id: int
    duration_ms: int
    groups: _containers.RepeatedScalarFieldContainer[str]
    producer: TransactionalProducer
    start_time_ms: int
    state: str
    timeout_ms: int
    topics: _containers.RepeatedCompositeFieldContainer[_admin_operations_pb2.TopicPartitions]
    def __init__(self, producer: _Optional[_Union[TransactionalProducer, _Mapping]] = ..., coordinator_id: _Optional[int] = ..., state: _Optional[str] = ..., timeout_ms: _Optional[int] = ..., start_time_ms: _Optional[int] = ..., duration_ms: _Optional[int] = ..., topics: _Optional[_Iterable[_Union[_admin_operations_pb2.TopicPartitions, _Mapping]]] = ..., groups: _Optional[_Iterable[str]] = ...) -> None: ...

class TransactionalProducer(_message.Message):
    __slots__ = ["producer_epoch", "producer_id", "transactional_id"]
    PRODUCER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONAL_ID_FIELD_NUMBER: _ClassVar[int]
    producer_epoch: int
    producer_id: int
    transactional_id: str
    def __init__(self, transactional_id: _Optional[str] = ..., producer_id: _Optional[int] = ..., producer_epoch: _Optional[int] = ...) -> None: ...
