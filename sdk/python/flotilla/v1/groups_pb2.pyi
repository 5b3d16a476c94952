from flotilla.v1 import error_pb2 as _error_pb2
from flotilla.v1 import log_pb2 as _log_pb2
from flotilla.v1 import transactions_pb2 as _transactions_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
GROUP_STATE_ASSIGNING: GroupState
GROUP_STATE_DEAD: GroupState
GROUP_STATE_EMPTY: GroupState
GROUP_STATE_RECONCILING: GroupState
GROUP_STATE_STABLE: GroupState
GROUP_STATE_UNSPECIFIED: GroupState

class AssignedTopic(_message.Message):
    __slots__ = ["partitions", "topic"]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedScalarFieldContainer[int]
    topic: _log_pb2.TopicRef
    def __init__(self, topic: _Optional[_Union[_log_pb2.TopicRef, _Mapping]] = ..., partitions: _Optional[_Iterable[int]] = ...) -> None: ...

class CommitOffsetResult(_message.Message):
    __slots__ = ["error", "partition", "topic"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    partition: int
    topic: _log_pb2.TopicRef
    def __init__(self, topic: _Optional[_Union[_log_pb2.TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class CommitOffsetsRequest(_message.Message):
    __slots__ = ["group", "member_epoch", "member_id", "offsets", "transaction"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MEMBER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    TRANSACTION_FIELD_NUMBER: _ClassVar[int]
    group: str
    member_epoch: int
    member_id: str
    offsets: _containers.RepeatedCompositeFieldContainer[OffsetToCommit]
    transaction: _transactions_pb2.TransactionalProducer
    def __init__(self, group: _Optional[str] = ..., member_id: _Optional[str] = ..., member_epoch: _Optional[int] = ..., offsets: _Optional[_Iterable[_Union[OffsetToCommit, _Mapping]]] = ..., transaction: _Optional[_Union[_transactions_pb2.TransactionalProducer, _Mapping]] = ...) -> None: ...

class CommitOffsetsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[CommitOffsetResult]
    def __init__(self, results: _Optional[_Iterable[_Union[CommitOffsetResult, _Mapping]]] = ...) -> None: ...

class CommittedOffset(_message.Message):
    __slots__ = ["commit_time_ms", "copied", "lag", "leader_epoch", "metadata", "offset", "partition", "topic"]
    COMMIT_TIME_MS_FIELD_NUMBER: _ClassVar[int]
    COPIED_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    commit_time_ms: int
    copied: bool
    lag: PartitionLag
    leader_epoch: int
    metadata: str
    offset: int
    partition: int
    topic: _log_pb2.TopicRef
    def __init__(self, topic: _Optional[_Union[_log_pb2.TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., metadata: _Optional[str] = ..., commit_time_ms: _Optional[int] = ..., lag: _Optional[_Union[PartitionLag, _Mapping]] = ..., copied: bool = ...) -> None: ...

class DeleteGroupsRequest(_message.Message):
    __slots__ = ["groups"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, groups: _Optional[_Iterable[str]] = ...) -> None: ...

class DeleteGroupsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[GroupResult]
    def __init__(self, results: _Optional[_Iterable[_Union[GroupResult, _Mapping]]] = ...) -> None: ...

class DescribeGroupsRequest(_message.Message):
    __slots__ = ["groups", "with_lag"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    WITH_LAG_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedScalarFieldContainer[str]
    with_lag: bool
    def __init__(self, groups: _Optional[_Iterable[str]] = ..., with_lag: bool = ...) -> None: ...

class DescribeGroupsResponse(_message.Message):
    __slots__ = ["groups"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedCompositeFieldContainer[GroupDescription]
    def __init__(self, groups: _Optional[_Iterable[_Union[GroupDescription, _Mapping]]] = ...) -> None: ...

class ExpectedOffset(_message.Message):
    __slots__ = ["max", "min"]
    MAX_FIELD_NUMBER: _ClassVar[int]
    MIN_FIELD_NUMBER: _ClassVar[int]
    max: int
    min: int
    def __init__(self, min: _Optional[int] = ..., max: _Optional[int] = ...) -> None: ...

class FetchOffsetsRequest(_message.Message):
    __slots__ = ["group", "partitions", "renew"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    RENEW_FIELD_NUMBER: _ClassVar[int]
    group: str
    partitions: _containers.RepeatedCompositeFieldContainer[GroupPartitions]
    renew: bool
    def __init__(self, group: _Optional[str] = ..., partitions: _Optional[_Iterable[_Union[GroupPartitions, _Mapping]]] = ..., renew: bool = ...) -> None: ...

class FetchOffsetsResponse(_message.Message):
    __slots__ = ["offsets"]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    offsets: _containers.RepeatedCompositeFieldContainer[CommittedOffset]
    def __init__(self, offsets: _Optional[_Iterable[_Union[CommittedOffset, _Mapping]]] = ...) -> None: ...

class FindCoordinatorsRequest(_message.Message):
    __slots__ = ["groups"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, groups: _Optional[_Iterable[str]] = ...) -> None: ...

class FindCoordinatorsResponse(_message.Message):
    __slots__ = ["coordinators"]
    COORDINATORS_FIELD_NUMBER: _ClassVar[int]
    coordinators: _containers.RepeatedCompositeFieldContainer[GroupCoordinator]
    def __init__(self, coordinators: _Optional[_Iterable[_Union[GroupCoordinator, _Mapping]]] = ...) -> None: ...

class GroupAssignment(_message.Message):
    __slots__ = ["heartbeat_interval_ms", "member_epoch", "pending", "session_timeout_ms", "topics"]
    HEARTBEAT_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    MEMBER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    SESSION_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    heartbeat_interval_ms: int
    member_epoch: int
    pending: bool
    session_timeout_ms: int
    topics: _containers.RepeatedCompositeFieldContainer[AssignedTopic]
    def __init__(self, member_epoch: _Optional[int] = ..., topics: _Optional[_Iterable[_Union[AssignedTopic, _Mapping]]] = ..., heartbeat_interval_ms: _Optional[int] = ..., session_timeout_ms: _Optional[int] = ..., pending: bool = ...) -> None: ...

class GroupCoordinator(_message.Message):
    __slots__ = ["broker_id", "endpoint", "error", "group"]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    broker_id: int
    endpoint: str
    error: _error_pb2.Error
    group: str
    def __init__(self, group: _Optional[str] = ..., broker_id: _Optional[int] = ..., endpoint: _Optional[str] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class GroupDescription(_message.Message):
    __slots__ = ["assignment_epoch", "assignor", "coordinator_endpoint", "coordinator_id", "error", "group", "group_epoch", "members", "offsets", "state", "uncommitted"]
    ASSIGNMENT_EPOCH_FIELD_NUMBER: _ClassVar[int]
    ASSIGNOR_FIELD_NUMBER: _ClassVar[int]
    COORDINATOR_ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    COORDINATOR_ID_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    GROUP_EPOCH_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    UNCOMMITTED_FIELD_NUMBER: _ClassVar[int]
    assignment_epoch: int
    assignor: str
    coordinator_endpoint: str
    coordinator_id: int
    error: _error_pb2.Error
    group: str
    group_epoch: int
    members: _containers.RepeatedCompositeFieldContainer[MemberDescription]
    offsets: _containers.RepeatedCompositeFieldContainer[CommittedOffset]
    state: GroupState
    uncommitted: _containers.RepeatedCompositeFieldContainer[UncommittedPartition]
    def __init__(self, group: _Optional[str] = ..., state: _Optional[_Union[GroupState, str]] = ..., group_epoch: _Optional[int] = ..., assignment_epoch: _Optional[int] = ..., assignor: _Optional[str] = ..., coordinator_id: _Optional[int] = ..., coordinator_endpoint: _Optional[str] = ..., members: _Optional[_Iterable[_Union[MemberDescription, _Mapping]]] = ..., offsets: _Optional[_Iterable[_Union[CommittedOffset, _Mapping]]] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ..., uncommitted: _Optional[_Iterable[_Union[UncommittedPartition, _Mapping]]] = ...) -> None: ...

class GroupHeartbeat(_message.Message):
    __slots__ = ["member_epoch"]
    MEMBER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    member_epoch: int
    def __init__(self, member_epoch: _Optional[int] = ...) -> None: ...

class GroupPartitions(_message.Message):
    __slots__ = ["partitions", "topic"]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedScalarFieldContainer[int]
    topic: _log_pb2.TopicRef
    def __init__(self, topic: _Optional[_Union[_log_pb2.TopicRef, _Mapping]] = ..., partitions: _Optional[_Iterable[int]] = ...) -> None: ...

class GroupResult(_message.Message):
    __slots__ = ["error", "group"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    error: _error_pb2.Error
    group: str
    def __init__(self, group: _Optional[str] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class JoinHeartbeat(_message.Message):
    __slots__ = ["lease", "owned", "subscription"]
    LEASE_FIELD_NUMBER: _ClassVar[int]
    OWNED_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTION_FIELD_NUMBER: _ClassVar[int]
    lease: MemberLease
    owned: OwnedPartitions
    subscription: Subscription
    def __init__(self, owned: _Optional[_Union[OwnedPartitions, _Mapping]] = ..., subscription: _Optional[_Union[Subscription, _Mapping]] = ..., lease: _Optional[_Union[MemberLease, _Mapping]] = ...) -> None: ...

class JoinHello(_message.Message):
    __slots__ = ["assignor", "group", "instance_id", "member_epoch", "member_id", "owned", "rack", "rebalance_timeout_ms", "session_timeout_ms", "subscription"]
    ASSIGNOR_FIELD_NUMBER: _ClassVar[int]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    INSTANCE_ID_FIELD_NUMBER: _ClassVar[int]
    MEMBER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    OWNED_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    REBALANCE_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    SESSION_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTION_FIELD_NUMBER: _ClassVar[int]
    assignor: str
    group: str
    instance_id: str
    member_epoch: int
    member_id: str
    owned: _containers.RepeatedCompositeFieldContainer[GroupPartitions]
    rack: str
    rebalance_timeout_ms: int
    session_timeout_ms: int
    subscription: Subscription
    def __init__(self, group: _Optional[str] = ..., member_id: _Optional[str] = ..., member_epoch: _Optional[int] = ..., instance_id: _Optional[str] = ..., rack: _Optional[str] = ..., subscription: _Optional[_Union[Subscription, _Mapping]] = ..., assignor: _Optional[str] = ..., session_timeout_ms: _Optional[int] = ..., rebalance_timeout_ms: _Optional[int] = ..., owned: _Optional[_Iterable[_Union[GroupPartitions, _Mapping]]] = ...) -> None: ...

class JoinLeave(_message.Message):
    __slots__ = ["give_up_static_place"]
    GIVE_UP_STATIC_PLACE_FIELD_NUMBER: _ClassVar[int]
    give_up_static_place: bool
    def __init__(self, give_up_static_place: bool = ...) -> None: ...

class JoinRequest(_message.Message):
    __slots__ = ["heartbeat", "hello", "leave"]
    HEARTBEAT_FIELD_NUMBER: _ClassVar[int]
    HELLO_FIELD_NUMBER: _ClassVar[int]
    LEAVE_FIELD_NUMBER: _ClassVar[int]
    heartbeat: JoinHeartbeat
    hello: JoinHello
    leave: JoinLeave
    def __init__(self, hello: _Optional[_Union[JoinHello, _Mapping]] = ..., heartbeat: _Optional[_Union[JoinHeartbeat, _Mapping]] = ..., leave: _Optional[_Union[JoinLeave, _Mapping]] = ...) -> None: ...

class JoinResponse(_message.Message):
    __slots__ = ["assignment", "error", "heartbeat"]
    ASSIGNMENT_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    HEARTBEAT_FIELD_NUMBER: _ClassVar[int]
    assignment: GroupAssignment
    error: _error_pb2.Error
    heartbeat: GroupHeartbeat
    def __init__(self, assignment: _Optional[_Union[GroupAssignment, _Mapping]] = ..., heartbeat: _Optional[_Union[GroupHeartbeat, _Mapping]] = ..., error: _Optional[_Union[_error_pb2.Error, _Mapping]] = ...) -> None: ...

class ListGroupsRequest(_message.Message):
    __slots__ = ["states"]
    STATES_FIELD_NUMBER: _ClassVar[int]
    states: _containers.RepeatedScalarFieldContainer[GroupState]
    def __init__(self, states: _Optional[_Iterable[_Union[GroupState, str]]] = ...) -> None: ...

class ListGroupsResponse(_message.Message):
    __slots__ = ["errors", "groups"]
    ERRORS_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    errors: _containers.RepeatedCompositeFieldContainer[_error_pb2.Error]
    groups: _containers.RepeatedCompositeFieldContainer[ListedGroup]
    def __init__(self, groups: _Optional[_Iterable[_Union[ListedGroup, _Mapping]]] = ..., errors: _Optional[_Iterable[_Union[_error_pb2.Error, _Mapping]]] = ...) -> None: ...

class ListedGroup(_message.Message):
    __slots__ = ["group", "state"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    group: str
    state: GroupState
    def __init__(self, group: _Optional[str] = ..., state: _Optional[_Union[GroupState, str]] = ...) -> None: ...

class MemberDescription(_message.Message):
    __slots__ = ["assigned", "client_id", "connected", "host", "instance_id", "member_epoch", "member_id", "rack", "subscription", "target"]
    ASSIGNED_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ID_FIELD_NUMBER: _ClassVar[int]
    CONNECTED_FIELD_NUMBER: _ClassVar[int]
    HOST_FIELD_NUMBER: _ClassVar[int]
    INSTANCE_ID_FIELD_NUMBER: _ClassVar[int]
    MEMBER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    MEMBER_ID_FIELD_NUMBER: _ClassVar[int]
    RACK_FIELD_NUMBER: _ClassVar[int]
    SUBSCRIPTION_FIELD_NUMBER: _ClassVar[int]
    TARGET_FIELD_NUMBER: _ClassVar[int]
    assigned: _containers.RepeatedCompositeFieldContainer[GroupPartitions]
    client_id: str
    connected: bool
    host: str
    instance_id: str
    member_epoch: int
    member_id: str
    rack: str
    subscription: Subscription
    target: _containers.RepeatedCompositeFieldContainer[GroupPartitions]
    def __init__(self, member_id: _Optional[str] = ..., instance_id: _Optional[str] = ..., rack: _Optional[str] = ..., client_id: _Optional[str] = ..., host: _Optional[str] = ..., member_epoch: _Optional[int] = ..., subscription: _Optional[_Union[Subscription, _Mapping]] = ..., assigned: _Optional[_Iterable[_Union[GroupPartitions, _Mapping]]] = ..., target: _Optional[_Iterable[_Union[GroupPartitions, _Mapping]]] = ..., connected: bool = ...) -> None: ...

class MemberLease(_message.Message):
    __slots__ = ["broker_epoch", "broker_id", "duration_ms"]
    BROKER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    BROKER_ID_FIELD_NUMBER: _ClassVar[int]
    DURATION_MS_FIELD_NUMBER: _ClassVar[int]
    broker_epoch: int
    broker_id: int
    duration_ms: int
    def __init__(self, broker_id: _Optional[int] = ..., broker_epoch: _Optional[int] = ..., duration_ms: _Optional[int] = ...) -> None: ...

class OffsetToCommit(_message.Message):
    __slots__ = ["expected", "leader_epoch", "metadata", "offset", "partition", "topic"]
    EXPECTED_FIELD_NUMBER: _ClassVar[int]
    LEADER_EPOCH_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    expected: ExpectedOffset
    leader_epoch: int
    metadata: str
    offset: int
    partition: int
    topic: _log_pb2.TopicRef
    def __init__(self, topic: _Optional[_Union[_log_pb2.TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ..., leader_epoch: _Optional[int] = ..., metadata: _Optional[str] = ..., expected: _Optional[_Union[ExpectedOffset, _Mapping]] = ...) -> None: ...

class OffsetToReset(_message.Message):
    __slots__ = ["offset", "partition", "topic"]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    offset: int
    partition: int
    topic: _log_pb2.TopicRef
    def __init__(self, topic: _Optional[_Union[_log_pb2.TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., offset: _Optional[int] = ...) -> None: ...

class OwnedPartitions(_message.Message):
    __slots__ = ["partitions"]
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedCompositeFieldContainer[GroupPartitions]
    def __init__(self, partitions: _Optional[_Iterable[_Union[GroupPartitions, _Mapping]]] = ...) -> None: ...

class PartitionLag(_message.Message):
    __slots__ = ["age_ms", "deleted_records", "log_end_offset", "records"]
    AGE_MS_FIELD_NUMBER: _ClassVar[int]
    DELETED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    LOG_END_OFFSET_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    age_ms: int
    deleted_records: int
    log_end_offset: int
    records: int
    def __init__(self, log_end_offset: _Optional[int] = ..., records: _Optional[int] = ..., age_ms: _Optional[int] = ..., deleted_records: _Optional[int] = ...) -> None: ...

class ResetOffsetsRequest(_message.Message):
    __slots__ = ["group", "offsets"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    OFFSETS_FIELD_NUMBER: _ClassVar[int]
    group: str
    offsets: _containers.RepeatedCompositeFieldContainer[OffsetToReset]
    def __init__(self, group: _Optional[str] = ..., offsets: _Optional[_Iterable[_Union[OffsetToReset, _Mapping]]] = ...) -> None: ...

class ResetOffsetsResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[CommitOffsetResult]
    def __init__(self, results: _Optional[_Iterable[_Union[CommitOffsetResult, _Mapping]]] = ...) -> None: ...

class Subscription(_message.Message):
    __slots__ = ["regex", "topics"]
    REGEX_FIELD_NUMBER: _ClassVar[int]
    TOPICS_FIELD_NUMBER: _ClassVar[int]
    regex: str
    topics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, topics: _Optional[_Iterable[str]] = ..., regex: _Optional[str] = ...) -> None: ...

class UncommittedPartition(_message.Message):
    __slots__ = ["lag", "partition", "topic"]
    LAG_FIELD_NUMBER: _ClassVar[int]
    PARTITION_FIELD_NUMBER: _ClassVar[int]
    TOPIC_FIELD_NUMBER: _ClassVar[int]
    lag: PartitionLag
    partition: int
    topic: _log_pb2.TopicRef
    def __init__(self, topic: _Optional[_Union[_log_pb2.TopicRef, _Mapping]] = ..., partition: _Optional[int] = ..., lag: _Optional[_Union[PartitionLag, _Mapping]] = ...) -> None: ...

class GroupState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
