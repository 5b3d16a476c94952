from flotilla.v1 import metadata_pb2 as _metadata_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor
QUORUM_CHANGE_STATE_DONE: QuorumChangeState
QUORUM_CHANGE_STATE_NOT_NEEDED: QuorumChangeState
QUORUM_CHANGE_STATE_UNDER_WAY: QuorumChangeState
QUORUM_CHANGE_STATE_UNSPECIFIED: QuorumChangeState

class AddControllerRequest(_message.Message):
    __slots__ = ["endpoint", "node_id", "request_id"]
    ENDPOINT_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    endpoint: str
    node_id: int
    request_id: bytes
    def __init__(self, node_id: _Optional[int] = ..., endpoint: _Optional[str] = ..., request_id: _Optional[bytes] = ...) -> None: ...

class AddControllerResponse(_message.Message):
    __slots__ = ["detail", "state", "voters"]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    VOTERS_FIELD_NUMBER: _ClassVar[int]
    detail: str
    state: QuorumChangeState
    voters: _containers.RepeatedCompositeFieldContainer[_metadata_pb2.QuorumNode]
    def __init__(self, state: _Optional[_Union[QuorumChangeState, str]] = ..., detail: _Optional[str] = ..., voters: _Optional[_Iterable[_Union[_metadata_pb2.QuorumNode, _Mapping]]] = ...) -> None: ...

class RemoveControllerRequest(_message.Message):
    __slots__ = ["node_id", "request_id"]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    request_id: bytes
    def __init__(self, node_id: _Optional[int] = ..., request_id: _Optional[bytes] = ...) -> None: ...

class RemoveControllerResponse(_message.Message):
    __slots__ = ["detail", "state", "voters"]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    VOTERS_FIELD_NUMBER: _ClassVar[int]
    detail: str
    state: QuorumChangeState
    voters: _containers.RepeatedCompositeFieldContainer[_metadata_pb2.QuorumNode]
    def __init__(self, state: _Optional[_Union[QuorumChangeState, str]] = ..., detail: _Optional[str] = ..., voters: _Optional[_Iterable[_Union[_metadata_pb2.QuorumNode, _Mapping]]] = ...) -> None: ...

class TransferLeadershipRequest(_message.Message):
    __slots__ = ["node_id", "request_id"]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    request_id: bytes
    def __init__(self, node_id: _Optional[int] = ..., request_id: _Optional[bytes] = ...) -> None: ...

class TransferLeadershipResponse(_message.Message):
    __slots__ = ["detail", "state", "voters"]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    VOTERS_FIELD_NUMBER: _ClassVar[int]
    detail: str
    state: QuorumChangeState
    voters: _containers.RepeatedCompositeFieldContainer[_metadata_pb2.QuorumNode]
    def __init__(self, state: _Optional[_Union[QuorumChangeState, str]] = ..., detail: _Optional[str] = ..., voters: _Optional[_Iterable[_Union[_metadata_pb2.QuorumNode, _Mapping]]] = ...) -> None: ...

class QuorumChangeState(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
