"""Publishes each record once. A topic has one request in flight, and later records share the next."""

import asyncio
import threading
import time
from collections import deque
from collections.abc import Generator
from concurrent.futures import Future, wait
from typing import Any

from . import _errors
from ._connection import Connection, Retry, log
from ._errors import Error
from ._records import Published
from ._threads import pending, spawn
from .v1.stream_pb2 import CreateProducerTokenRequest, PublishRecord, PublishRequest, PublishResponse, PublishResult

_REQUEST_BYTES = 1 << 20
# Estimates a record's heap, and keeps a request below the broker's limit of 10,000 records.
_RECORD_OVERHEAD_BYTES = 200
_SEQUENCE_MAX = 2**32 - 1
_IDLE_SECONDS = 1
# One such record makes the broker reject its whole request.
_RECORD_ERRORS = {"INVALID_RECORD", "INVALID_TIMESTAMP", "MESSAGE_TOO_LARGE", "REQUEST_REFUSED"}

_Results = list[PublishResult | Error]


class _Batch:
    def __init__(self, topic: str, deadline: float) -> None:
        self.topic = topic
        self.deadline = deadline
        self.request = PublishRequest(topic=topic)
        self.records = self.request.records
        self.count = 0
        self.bytes = 0
        self.sealed = False
        self.results: Future[_Results] = pending()


class _Failures:
    """Counts the failed records whose `result` has not raised. Thread-safe.

    A flush does not clear them: another thread may have sent the record, and would then see its own flush succeed.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._count = 0
        self._last: Error | None = None
        self._maybe_applied = False
        self.reported = False

    def add(self, topic: str, errors: list[Error]) -> None:
        with self._lock:
            if not self._count:
                log.warning("Failed to publish to %s: %s", topic, errors[0])
                self._maybe_applied = False
            self._count += len(errors)
            self._last = errors[0]
            self._maybe_applied |= any(error.maybe_applied for error in errors)
            self.reported = False

    def on_seen(self) -> None:
        with self._lock:
            self._count -= 1

    def report(self) -> None:
        with self._lock:
            self.reported = True
            if self._count and self._last:
                message = f"{self._count} records have failed in this client; the last failure: {self._last.message}"
                raise Error(self._last.reason, message, maybe_applied=self._maybe_applied)


class _Topic:
    def __init__(self, lock: threading.Lock) -> None:
        self.batches: deque[_Batch] = deque()
        self.appended = threading.Condition(lock)
        self.has_thread = False
        self.token = ""
        self.sequence = 0


class Delivery:
    """The outcome of `send`: call `result`, or await it."""

    __slots__ = ("_batch", "_failures", "_index")

    def __init__(self, batch: _Batch, index: int, failures: _Failures) -> None:
        self._batch = batch
        self._index = index
        self._failures: _Failures | None = failures

    def done(self) -> bool:
        return self._batch.results.done()

    def result(self, timeout: float | None = None) -> Published:
        """Waits until the record is stored. After a timeout, the client keeps sending it."""
        try:
            result = self._batch.results.result(timeout)[self._index]
        except TimeoutError:
            raise Error("REQUEST_TIMED_OUT", "the record is still being sent", True, True) from None
        if not isinstance(result, Error):
            return Published(self._batch.topic, result.partition, result.offset)
        failures, self._failures = self._failures, None
        if failures:
            failures.on_seen()
        raise Error(result.reason, result.message, result.retriable, result.maybe_applied)

    def __await__(self) -> Generator[Any, None, Published]:
        if not self.done():
            yield from asyncio.wrap_future(self._batch.results).__await__()
        return self.result()


class Publisher:
    """Thread-safe. Each topic with records to send has a thread."""

    def __init__(self, connection: Connection, buffer_bytes: int) -> None:
        self._connection = connection
        self._free_bytes = buffer_bytes
        self._lock = threading.Lock()
        self._topics: dict[str, _Topic] = {}
        self._room: Future[None] = pending()
        self._failures = _Failures()
        self._closed = False

    def offer(self, name: str, record: PublishRecord) -> Delivery | Future[None]:
        """Buffers the record, or returns a future that completes when the buffer may have room."""
        size = record.ByteSize() + _RECORD_OVERHEAD_BYTES
        self._connection.check_process()
        with self._lock:
            if self._closed:
                raise _errors.closed()
            if self._free_bytes <= 0:
                return self._room
            topic = self._topics.get(name) or self._topics.setdefault(name, _Topic(self._lock))
            batch = topic.batches[-1] if topic.batches else None
            if batch is None or batch.sealed or batch.bytes + size > _REQUEST_BYTES:
                batch = _Batch(name, time.monotonic() + self._connection.retry_timeout)
                topic.batches.append(batch)
                topic.appended.notify()
                if not topic.has_thread:
                    spawn(lambda: self._run(topic))
                    topic.has_thread = True
            batch.records.append(record)
            batch.count += 1
            batch.bytes += size
            self._free_bytes -= size
            return Delivery(batch, batch.count - 1, self._failures)

    def _run(self, topic: _Topic) -> None:
        while True:
            with self._lock:
                if not topic.appended.wait_for(lambda: topic.batches, _IDLE_SECONDS):
                    topic.has_thread = False
                    return
                batch = topic.batches[0]
                batch.sealed = True
            try:
                results = self._send(topic, batch.request, batch.deadline)
            except Exception as unexpected:
                results = [Error("UNKNOWN_SERVER_ERROR", repr(unexpected), maybe_applied=True)] * batch.count
            if errors := [result for result in results if isinstance(result, Error)]:
                self._failures.add(batch.topic, errors)
            del batch.request, batch.records  # The application may keep its deliveries.
            with self._lock:
                topic.batches.popleft()
                self._free_bytes += batch.bytes
                room, self._room = self._room, pending()
            batch.results.set_result(results)
            room.set_result(None)

    def _send(self, topic: _Topic, request: PublishRequest, deadline: float) -> _Results:
        count = len(request.records)
        reuses_token = bool(topic.token) and topic.sequence < _SEQUENCE_MAX
        try:
            if time.monotonic() >= deadline:
                raise Error("REQUEST_TIMED_OUT", "the record was not sent within retry_timeout", retriable=True)
            if not reuses_token:
                retry = Retry(self._connection, deadline - time.monotonic())
                create = CreateProducerTokenRequest(topic=request.topic)
                topic.token = self._connection.call("CreateProducerToken", create, retry).producer_token
                topic.sequence = 0
        except Error as error:
            return [Error(error.reason, error.message, error.retriable)] * count

        topic.sequence += 1
        request.producer_token, request.sequence = topic.token, topic.sequence
        outcomes = _Outcomes(count)
        retry = Retry(self._connection, deadline - time.monotonic())
        try:
            response: PublishResponse = self._connection.call("Publish", request, retry, outcomes.check)
        except Error as error:
            # The topic was created again, or its max.message.bytes was lowered.
            outdated = reuses_token and "producer_token" in error.message
            # If a proxy refuses every request, asking for a new token ends the splitting.
            topic.token = "" if outdated or error.reason == _errors.REFUSED else topic.token
            if error.maybe_applied:
                return outcomes.results(error, retry.maybe_applied)
            if outdated:
                return self._send(topic, request, deadline)
            if count == 1 or not (error.reason in _RECORD_ERRORS or "has no partition" in error.message):
                return [error] * count
            first = PublishRequest(topic=request.topic, records=request.records[: count // 2])
            second = PublishRequest(topic=request.topic, records=request.records[count // 2 :])
            return self._send(topic, first, deadline) + self._send(topic, second, deadline)
        topic.token = response.next_producer_token or topic.token
        if response.HasField("error"):
            return outcomes.results(_errors.from_message(response.error), retry.maybe_applied)
        return list(response.results)

    def flush(self, timeout: float | None, close: bool = False) -> None:
        with self._lock:
            self._closed |= close
            batches = [batch for topic in self._topics.values() for batch in topic.batches]
        wait([batch.results for batch in batches], timeout)
        if unsent := sum(batch.count for batch in batches if not batch.results.done()):
            raise Error("REQUEST_TIMED_OUT", f"{unsent} records are not acknowledged, and may be lost", True, True)
        if not (close and self._failures.reported):
            self._failures.report()


class _Outcomes:
    """What the attempts of a partly failed request have reported for each record."""

    def __init__(self, count: int) -> None:
        self._known: list[PublishResult | None] = [None] * count

    def check(self, response: PublishResponse) -> None:
        if response.HasField("error"):
            for index, (known, result) in enumerate(zip(self._known, response.results, strict=True)):
                if known is None or known.HasField("error"):
                    self._known[index] = result
            for result in response.results:
                if result.error.retriable:
                    raise Error(result.error.reason, response.error.message, retriable=True, maybe_applied=True)

    def results(self, error: Error, retried: bool) -> _Results:
        def outcome(result: PublishResult) -> PublishResult | Error:
            if not result.HasField("error"):
                return result
            own = _errors.from_message(result.error)
            return Error(own.reason, own.message or error.message, own.retriable, own.maybe_applied or retried)

        return [error if result is None else outcome(result) for result in self._known]
