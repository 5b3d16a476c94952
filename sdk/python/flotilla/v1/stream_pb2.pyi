from flotilla.v1 import error_pb2 as _error_pb2
from flotilla.v1 import kv_pb2 as _kv_pb2
from flotilla.v1 import log_pb2 as _log_pb2
from flotilla.v1 import record_pb2 as _record_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ACKNOWLEDGE_TYPE_ACCEPT: AcknowledgeType
ACKNOWLEDGE_TYPE_POSTPONE: AcknowledgeType
ACKNOWLEDGE_TYPE_REJECT: AcknowledgeType
ACKNOWLEDGE_TYPE_RELEASE: AcknowledgeType
ACKNOWLEDGE_TYPE_RENEW: AcknowledgeType
ACKNOWLEDGE_TYPE_UNSPECIFIED: AcknowledgeType
DESCRIPTOR: _descriptor.FileDescriptor
POSITION_EARLIEST: Position
POSITION_LATEST: Position
POSITION_UNSPECIFIED: Position

class AcknowledgeRequest(_message.Message):
    __slots__ = ["acknowledgements", "group"]
    ACKNOWLEDGEMENTS_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    acknowledgements: _containers.RepeatedCompositeFieldContainer[Acknowledgement]
    group: str
    def __init__(self, group: _Optional[str] = ..., acknowledgements: _Optional[_Iterable[_Union[Acknowledgement, _Mapping]]] = ...) -> None: ...

class AcknowledgeResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[AcknowledgeResult]
    def __init__(self, results: _Optional[_Iterable[_Union[AcknowledgeResult, _Mapping]]] = ...) -> None: ...

class AcknowledgeResult(_message.Message):
    __slots__ = ["error"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    def __init__(self, error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class Acknowledgement(_message.Message):
    __slots__ = ["delay_ms", "offsets", "reason", "receipt", "type"]
    DELAY_MS_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    delay_ms: int
    offsets: _containers.RepeatedScalarFieldContainer[int]
    reason: str
    receipt: str
    type: AcknowledgeType
    def __init__(self, receipt: _Optional[str] = ..., type: _Optional[_Union[AcknowledgeType, str]] = ..., delay_ms: _Optional[int] = ..., reason: _Optional[str] = ..., offsets: _Optional[_Iterable[int]] = ...) -> None: ...

class AssignedPartitions(_message.Message):
    __slots__ = ["partitions", "topic"]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedScalarFieldContainer[int]
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partitions: _Optional[_Iterable[int]] = ...) -> None: ...

class ConsumeAssignment(_message.Message):
    __slots__ = ["topics"]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    topics: _containers.RepeatedCompositeFieldContainer[AssignedPartitions]
    def __init__(self, topics: _Optional[_Iterable[_Union[AssignedPartitions, _Mapping]]] = ...) -> None: ...

class ConsumeRequest(_message.Message):
    __slots__ = ["ack", "ack_recall", "ack_record", "subscribe"]
    ACK_FIELD_NUMBER: _ClassVar[int]
    ACK_RECALL_FIELD_NUMBER: _ClassVar[int]
    ACK_RECORD_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIBE_FIELD_NUMBER: _ClassVar[int]
    ack: int
    ack_recall: int
    ack_record: RecordAck
    subscribe: Subscribe
    def __init__(self, subscribe: _Optional[_Union[Subscribe, _Mapping]] = ..., ack: _Optional[int] = ..., ack_record: _Optional[_Union[RecordAck, _Mapping]] = ..., ack_recall: _Optional[int] = ...) -> None: ...

class ConsumeResponse(_message.Message):
    __slots__ = ["ack_token", "assignment", "committed_delivery_id", "delivery_id", "recall_id", "records"]
    ACK_TOKEN_FIELD_NUMBER: _ClassVar[int]
    ASSIGNMENT_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_DELIVERY_ID_FIELD_NUMBER: _ClassVar[int]
    DELIVERY_ID_FIELD_NUMBER: _ClassVar[int]
    RECALL_ID_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    ack_token: str
    assignment: ConsumeAssignment
    committed_delivery_id: int
    delivery_id: int
    recall_id: int
    records: _containers.RepeatedCompositeFieldContainer[ConsumedRecord]
    def __init__(self, records: _Optional[_Iterable[_Union[ConsumedRecord, _Mapping]]] = ..., delivery_id: _Optional[int] = ..., committed_delivery_id: _Optional[int] = ..., assignment: _Optional[_Union[ConsumeAssignment, _Mapping]] = ..., ack_token: _Optional[str] = ..., recall_id: _Optional[int] = ...) -> None: ...

class ConsumedRecord(_message.Message):
    __slots__ = ["decode_error", "headers", "key", "key_json", "key_message_name", "key_schema_id", "message_name", "offset", "partition", "schema_id", "stored_key", "timestamp_ms", "topic", "value", "value_json"]
    DECODE_ERROR_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    KEY_JSON_FIELD_NUMBER: _ClassVar[int]
    KEY_MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    KEY_SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    STORED_KEY_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_MS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VALUE_JSON_FIELD_NUMBER: _ClassVar[int]
    decode_error: str
    headers: _containers.RepeatedCompositeFieldContainer[_record_pb2.Header]
    key: bytes
    key_json: str
    key_message_name: str
    key_schema_id: int
    message_name: str
    offset: int
    partition: int
    schema_id: int
    stored_key: bytes
    timestamp_ms: int
    topic: str
    value: bytes
    value_json: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., timestamp_ms: _Optional[int] = ..., key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., headers: _Optional[_Iterable[_Union[_record_pb2.Header, _Mapping]]] = ..., value_json: _Optional[str] = ..., schema_id: _Optional[int] = ..., key_json: _Optional[str] = ..., key_schema_id: _Optional[int] = ..., decode_error: _Optional[str] = ..., message_name: _Optional[str] = ..., key_message_name: _Optional[str] = ..., stored_key: _Optional[bytes] = ...) -> None: ...

class CreateProducerTokenRequest(_message.Message):
    __slots__ = ["topic"]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    topic: str
    def __init__(self, topic: _Optional[str] = ...) -> None: ...

class CreateProducerTokenResponse(_message.Message):
    __slots__ = ["producer_token"]
    PRODUCER_TOKEN_FIELD_NUMBER: _ClassVar[int]
    producer_token: str
    def __init__(self, producer_token: _Optional[str] = ...) -> None: ...

class OffsetAndEpoch(_message.Message):
    __slots__ = ["leader_epoch", "offset"]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    leader_epoch: int
    offset: int
    def __init__(self, offset: _Optional[int] = ..., leader_epoch: _Optional[int] = ...) -> None: ...

class PublishRecord(_message.Message):
    __slots__ = ["delay_ms", "headers", "key", "key_json", "key_message_name", "key_schema_id", "message_name", "partition", "schema_id", "timestamp_ms", "value", "value_json"]
    DELAY_MS_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    KEY_FIELD_NUMBER: _ClassVar[int]
    KEY_JSON_FIELD_NUMBER: _ClassVar[int]
    KEY_MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    KEY_SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_NAME_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_ID_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_MS_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    VALUE_JSON_FIELD_NUMBER: _ClassVar[int]
    delay_ms: int
    headers: _containers.RepeatedCompositeFieldContainer[_record_pb2.Header]
    key: bytes
    key_json: str
    key_message_name: str
    key_schema_id: int
    message_name: str
    partition: int
    schema_id: int
    timestamp_ms: int
    value: bytes
    value_json: str
    def __init__(self, key: _Optional[bytes] = ..., value: _Optional[bytes] = ..., headers: _Optional[_Iterable[_Union[_record_pb2.Header, _Mapping]]] = ..., partition: _Optional[int] = ..., timestamp_ms: _Optional[int] = ..., delay_ms: _Optional[int] = ..., value_json: _Optional[str] = ..., schema_id: _Optional[int] = ..., message_name: _Optional[str] = ..., key_json: _Optional[str] = ..., key_schema_id: _Optional[int] = ..., key_message_name: _Optional[str] = ...) -> None: ...

class PublishRequest(_message.Message):
    __slots__ = ["producer_token", "records", "sequence", "timeout_ms", "topic"]
    PRODUCER_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    producer_token: str
    records: _containers.RepeatedCompositeFieldContainer[PublishRecord]
    sequence: int
    timeout_ms: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., records: _Optional[_Iterable[_Union[PublishRecord, _Mapping]]] = ..., producer_token: _Optional[str] = ..., sequence: _Optional[int] = ..., timeout_ms: _Optional[int] = ...) -> None: ...

class PublishResponse(_message.Message):
    __slots__ = ["error", "next_producer_token", "results"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    NEXT_PRODUCER_TOKEN_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    next_producer_token: str
    results: _containers.RepeatedCompositeFieldContainer[PublishResult]
    def __init__(self, results: _Optional[_Iterable[_Union[PublishResult, _Mapping]]] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., next_producer_token: _Optional[str] = ...) -> None: ...

class PublishResult(_message.Message):
    __slots__ = ["duplicate", "error", "offset", "partition"]
    DUPLICATE_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    duplicate: bool
    error: _error_pb2.Error
    offset: int
    partition: int
    def __init__(self, partition: _Optional[int] = ..., offset: _Optional[int] = ..., duplicate: bool = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class QueueSubscription(_message.Message):
    __slots__ = ["compact", "decode", "group", "lock_ms", "max_message_bytes", "prefetch", "processing_timeout_ms", "queues", "reports_idle", "topics", "worker_id"]
    COMPACT_FIELD_NUMBER: _ClassVar[int]
    DECODE_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    LOCK_MS_FIELD_NUMBER: _ClassVar[int]
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    PREFETCH_FIELD_NUMBER: _ClassVar[int]
    PROCESSING_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    QUEUES_FIELD_NUMBER: _ClassVar[int]
    REPORTS_IDLE_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    compact: bool
    decode: bool
    group: str
    lock_ms: int
    max_message_bytes: int
    prefetch: int
    processing_timeout_ms: int
    queues: _containers.RepeatedScalarFieldContainer[str]
    reports_idle: bool
    topics: _containers.RepeatedScalarFieldContainer[str]
    worker_id: int
    def __init__(self, group: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., prefetch: _Optional[int] = ..., lock_ms: _Optional[int] = ..., processing_timeout_ms: _Optional[int] = ..., max_message_bytes: _Optional[int] = ..., compact: bool = ..., queues: _Optional[_Iterable[str]] = ..., reports_idle: bool = ..., decode: bool = ..., worker_id: _Optional[int] = ...) -> None: ...

class ReadRequest(_message.Message):
    __slots__ = ["decode", "epochs", "filter", "isolation_level", "max_message_bytes", "max_records", "offset", "offsets", "partition", "position", "stop_at_end", "timestamp_ms", "topic", "topic_id"]
    class EpochsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: OffsetAndEpoch
        def __init__(self, key: _Optional[int] = ..., value: _Optional[_Union[OffsetAndEpoch, _Mapping]] = ...) -> None: ...
    class OffsetsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    DECODE_FIELD_NUMBER: _ClassVar[int]
    EPOCHS_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    ISOLATION_LEVEL_FIELD_NUMBER: _ClassVar[int]
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORDS_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    STOP_AT_END_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_MS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    decode: bool
    epochs: _containers.MessageMap[int, OffsetAndEpoch]
    filter: str
    isolation_level: _log_pb2.IsolationLevel
    max_message_bytes: int
    max_records: int
    offset: int
    offsets: _containers.ScalarMap[int, int]
    partition: int
    position: Position
    stop_at_end: bool
    timestamp_ms: int
    topic: str
    topic_id: bytes
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., position: _Optional[_Union[Position, str]] = ..., offset: _Optional[int] = ..., timestamp_ms: _Optional[int] = ..., offsets: _Optional[_Mapping[int, int]] = ..., max_records: _Optional[int] = ..., stop_at_end: bool = ..., max_message_bytes: _Optional[int] = ..., isolation_level: _Optional[_Union[_log_pb2.IsolationLevel, str]] = ..., topic_id: _Optional[bytes] = ..., decode: bool = ..., filter: _Optional[str] = ..., epochs: _Optional[_Mapping[int, OffsetAndEpoch]] = ...) -> None: ...

class ReadResponse(_message.Message):
    __slots__ = ["epochs", "filtered", "next_offsets", "records", "skipped_records", "topic_id", "unreadable_records"]
    class EpochsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: OffsetAndEpoch
        def __init__(self, key: _Optional[int] = ..., value: _Optional[_Union[OffsetAndEpoch, _Mapping]] = ...) -> None: ...
    class NextOffsetsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: int
        value: int
        def __init__(self, key: _Optional[int] = ..., value: _Optional[int] = ...) -> None: ...
    EPOCHS_FIELD_NUMBER: _ClassVar[int]
    FILTERED_FIELD_NUMBER: _ClassVar[int]
    NEXT_OFFSETS_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_ID_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_RECORDS_FIELD_NUMBER: _ClassVar[int]
    epochs: _containers.MessageMap[int, OffsetAndEpoch]
    filtered: bool
    next_offsets: _containers.ScalarMap[int, int]
    records: _containers.RepeatedCompositeFieldContainer[ConsumedRecord]
    skipped_records: int
    topic_id: bytes
    unreadable_records: _containers.RepeatedCompositeFieldContainer[UnreadableRecord]
    def __init__(self, records: _Optional[_Iterable[_Union[ConsumedRecord, _Mapping]]] = ..., next_offsets: _Optional[_Mapping[int, int]] = ..., topic_id: _Optional[bytes] = ..., filtered: bool = ..., skipped_records: _Optional[int] = ..., unreadable_records: _Optional[_Iterable[_Union[UnreadableRecord, _Mapping]]] = ..., epochs: _Optional[_Mapping[int, OffsetAndEpoch]] = ...) -> None: ...

class ReceiveRequest(_message.Message):
    __slots__ = ["compact", "decode", "group", "lock_ms", "max_message_bytes", "max_records", "queues", "topics", "wait_ms", "worker_id"]
    COMPACT_FIELD_NUMBER: _ClassVar[int]
    DECODE_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    LOCK_MS_FIELD_NUMBER: _ClassVar[int]
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORDS_FIELD_NUMBER: _ClassVar[int]
    QUEUES_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    WAIT_MS_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    compact: bool
    decode: bool
    group: str
    lock_ms: int
    max_message_bytes: int
    max_records: int
    queues: _containers.RepeatedScalarFieldContainer[str]
    topics: _containers.RepeatedScalarFieldContainer[str]
    wait_ms: int
    worker_id: int
    def __init__(self, group: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., max_records: _Optional[int] = ..., wait_ms: _Optional[int] = ..., lock_ms: _Optional[int] = ..., max_message_bytes: _Optional[int] = ..., compact: bool = ..., queues: _Optional[_Iterable[str]] = ..., decode: bool = ..., worker_id: _Optional[int] = ...) -> None: ...

class ReceiveResponse(_message.Message):
    __slots__ = ["records", "warnings"]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[ReceivedRecord]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, records: _Optional[_Iterable[_Union[ReceivedRecord, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class ReceiveStreamRequest(_message.Message):
    __slots__ = ["acknowledgements", "deferrable", "idle", "subscribe"]
    ACKNOWLEDGEMENTS_FIELD_NUMBER: _ClassVar[int]
    DEFERRABLE_FIELD_NUMBER: _ClassVar[int]
    IDLE_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIBE_FIELD_NUMBER: _ClassVar[int]
    acknowledgements: _containers.RepeatedCompositeFieldContainer[Acknowledgement]
    deferrable: bool
    idle: bool
    subscribe: QueueSubscription
    def __init__(self, subscribe: _Optional[_Union[QueueSubscription, _Mapping]] = ..., acknowledgements: _Optional[_Iterable[_Union[Acknowledgement, _Mapping]]] = ..., deferrable: bool = ..., idle: bool = ...) -> None: ...

class ReceiveStreamResponse(_message.Message):
    __slots__ = ["adaptive", "confirmed_request", "records", "results", "warnings"]
    ADAPTIVE_FIELD_NUMBER: _ClassVar[int]
    CONFIRMED_REQUEST_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    adaptive: bool
    confirmed_request: int
    records: _containers.RepeatedCompositeFieldContainer[ReceivedRecord]
    results: _containers.RepeatedCompositeFieldContainer[AcknowledgeResult]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, records: _Optional[_Iterable[_Union[ReceivedRecord, _Mapping]]] = ..., confirmed_request: _Optional[int] = ..., results: _Optional[_Iterable[_Union[AcknowledgeResult, _Mapping]]] = ..., warnings: _Optional[_Iterable[str]] = ..., adaptive: bool = ...) -> None: ...

class ReceivedRecord(_message.Message):
    __slots__ = ["delivery_count", "receipt", "record"]
    DELIVERY_COUNT_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_FIELD_NUMBER: _ClassVar[int]
    RECORD_FIELD_NUMBER: _ClassVar[int]
    delivery_count: int
    receipt: str
    record: ConsumedRecord
    def __init__(self, record: _Optional[_Union[ConsumedRecord, _Mapping]] = ..., receipt: _Optional[str] = ..., delivery_count: _Optional[int] = ...) -> None: ...

class RecordAck(_message.Message):
    __slots__ = ["offset", "partition", "topic"]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition: int
    topic: str
    def __init__(self, topic: _Optional[str] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class Subscribe(_message.Message):
    __slots__ = ["ack_timeout_ms", "decode", "group", "isolation_level", "max_batch_records", "max_grown_batch_records", "max_message_bytes", "max_unacked_records", "position", "regex", "serial", "topics", "transactional"]
    ACK_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    DECODE_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    ISOLATION_LEVEL_FIELD_NUMBER: _ClassVar[int]
    MAX_BATCH_RECORDS_FIELD_NUMBER: _ClassVar[int]
    MAX_GROWN_BATCH_RECORDS_FIELD_NUMBER: _ClassVar[int]
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_UNACKED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    REGEX_FIELD_NUMBER: _ClassVar[int]
    SERIAL_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONAL_FIELD_NUMBER: _ClassVar[int]
    ack_timeout_ms: int
    decode: bool
    group: str
    isolation_level: _log_pb2.IsolationLevel
    max_batch_records: int
    max_grown_batch_records: int
    max_message_bytes: int
    max_unacked_records: int
    position: Position
    regex: str
    serial: bool
    topics: _containers.RepeatedScalarFieldContainer[str]
    transactional: bool
    def __init__(self, group: _Optional[str] = ..., topics: _Optional[_Iterable[str]] = ..., regex: _Optional[str] = ..., position: _Optional[_Union[Position, str]] = ..., max_batch_records: _Optional[int] = ..., max_unacked_records: _Optional[int] = ..., ack_timeout_ms: _Optional[int] = ..., max_message_bytes: _Optional[int] = ..., transactional: bool = ..., isolation_level: _Optional[_Union[_log_pb2.IsolationLevel, str]] = ..., serial: bool = ..., max_grown_batch_records: _Optional[int] = ..., decode: bool = ...) -> None: ...

class TransactRequest(_message.Message):
    __slots__ = ["ack_tokens", "lock", "sequence", "timeout_ms", "topics", "transactional_id"]
    ACK_TOKENS_FIELD_NUMBER: _ClassVar[int]
    LOCK_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTIONAL_ID_FIELD_NUMBER: _ClassVar[int]
    ack_tokens: _containers.RepeatedScalarFieldContainer[str]
    lock: _kv_pb2.LockToken
    sequence: int
    timeout_ms: int
    topics: _containers.RepeatedCompositeFieldContainer[TransactTopic]
    transactional_id: str
    def __init__(self, transactional_id: _Optional[str] = ..., sequence: _Optional[int] = ..., topics: _Optional[_Iterable[_Union[TransactTopic, _Mapping]]] = ..., ack_tokens: _Optional[_Iterable[str]] = ..., timeout_ms: _Optional[int] = ..., lock: _Optional[_Union[_kv_pb2.LockToken, _Mapping]] = ...) -> None: ...

class TransactResponse(_message.Message):
    __slots__ = ["duplicate", "results"]
    DUPLICATE_FIELD_NUMBER: _ClassVar[int]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    duplicate: bool
    results: _containers.RepeatedCompositeFieldContainer[PublishResult]
    def __init__(self, results: _Optional[_Iterable[_Union[PublishResult, _Mapping]]] = ..., duplicate: bool = ...) -> None: ...

class TransactTopic(_message.Message):
    __slots__ = ["records", "topic"]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[PublishRecord]
    topic: str
    def __init__(self, topic: _Optional[str] = ..., records: _Optional[_Iterable[_Union[PublishRecord, _Mapping]]] = ...) -> None: ...

class UnreadableRecord(_message.Message):
    __slots__ = ["offset", "partition", "reason"]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition: int
    reason: str
    def __init__(self, partition: _Optional[int] = ..., offset: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class Position(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class AcknowledgeType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
