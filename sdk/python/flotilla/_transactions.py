"""Transactions. Their records stay in the client until one request commits them all."""

import threading
import time
import uuid
from typing import Self, Unpack
from weakref import WeakValueDictionary

from ._connection import Connection, Retry
from ._errors import Error
from ._locks import Lock
from ._records import Fields, Value, new_record
from ._schemas import commit_pinned
from ._threads import in_thread
from .v1.stream_pb2 import PublishRecord, TransactRequest, TransactTopic


class Batch:
    """The records of one transaction."""

    def __init__(self) -> None:
        self._records: dict[str, list[PublishRecord]] | None = {}

    def publish(self, topic: str, value: Value = ..., **fields: Unpack[Fields]) -> None:
        """Adds a record. Nothing is sent before the commit."""
        if self._records is None:
            raise Error("INVALID_TXN_STATE", "the transaction is not open; publish inside its block")
        self._records.setdefault(topic, []).append(new_record(value, **fields))

    def _seal(self) -> TransactRequest:
        topics, self._records = self._records or {}, None
        return TransactRequest(topics=[TransactTopic(topic=name, records=records) for name, records in topics.items()])


class Committer:
    """Commits one transaction at a time for each id, because a second call would abort the first. Thread-safe."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._default_id = f"flotilla-{uuid.uuid4()}"
        self._lock = threading.Lock()
        self._turns: WeakValueDictionary[str, threading.Lock] = WeakValueDictionary()
        self._sequence = 0

    def commit(self, request: TransactRequest, transactional_id: str | None, lock: Lock | None) -> None:
        request.transactional_id = transactional_id or (lock.name if lock else self._default_id)
        if lock:
            request.lock.CopyFrom(lock._proof())
        with self._lock:
            turn = self._turns.setdefault(request.transactional_id, threading.Lock())
        with turn:
            try:
                commit_pinned(self._connection, request, self._retry, lambda: self._send(request))
            except Error as error:
                if lock and error.reason == "PRODUCER_FENCED":
                    raise lock._on_fenced(error.maybe_applied) from error
                raise

    def _retry(self) -> Retry:
        return Retry(self._connection, self._connection.retry_timeout)

    def _send(self, request: TransactRequest) -> None:
        with self._lock:  # The clock continues the sequence of an earlier process.
            request.sequence = self._sequence = max(self._sequence + 1, time.time_ns())
        self._connection.call("Transact", request, self._retry())


class Transaction(Batch):
    """Commits at the end of its `with` or `async with` block, unless that raises an exception."""

    def __init__(self, committer: Committer, transactional_id: str | None, lock: Lock | None) -> None:
        self._records = None
        self._committer = committer
        self._id = transactional_id
        self._lock = lock

    def __enter__(self) -> Self:
        self._records = {}
        return self

    def __exit__(self, kind: object, *exception: object) -> None:
        request = self._seal()
        if kind is None and request.topics:
            self._committer.commit(request, self._id, self._lock)

    async def __aenter__(self) -> Self:
        return self.__enter__()

    async def __aexit__(self, kind: object, *exception: object) -> None:
        await in_thread(lambda: self.__exit__(kind))
