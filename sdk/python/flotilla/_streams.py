"""Iteration over a gRPC stream that is opened again after a failure."""

import asyncio
import math
import queue
import threading
import time
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import AsyncIterator, Iterable, Iterator
from concurrent.futures import wait
from typing import Any, Generic, TypeVar

import grpc

from ._connection import Connection, Retry
from ._errors import CONNECTION_FAILED, Error
from ._threads import Flag, in_thread, spawn
from .v1.stream_pb2 import ConsumeRequest

T = TypeVar("T")

_READ_AHEAD_RESPONSES = 8
_KEEPALIVE_SECONDS = 5
_LEAVE_SECONDS = 10
# Above the 10 s between a broker's keepalives.
_QUIET_SECONDS = 15
_PROGRESS_SECONDS = 0.5


class Stream:
    """One call. A thread reads ahead, so that a failure is noticed while the application is busy."""

    _read_ahead = _READ_AHEAD_RESPONSES

    def __init__(self, connection: Connection, method: str, request: object, bidirectional: bool = False) -> None:
        self._connection = connection
        self._bidirectional = bidirectional
        # How long the application has waited since the last response of any kind.
        self._silent_seconds = 0.0
        # Of the last response that `receive` does not get.
        self._heard_at = -math.inf
        self._requests: queue.SimpleQueue[object] = queue.SimpleQueue()  # gevent may replace it after the import.
        self._responses: deque[Any] = deque()
        self._changed = threading.Condition()
        self._ended = False
        self._cancelled = False
        self._delivered_at: float | None = None
        self.established = False
        self.error: Error | None = None
        self.send(request)
        broker, metadata = connection.broker(), connection.metadata()
        self._broker = broker
        requests = iter(self._requests.get, None) if bidirectional else request
        self._call = connection.guard(broker, lambda: broker.methods[method](requests, metadata=metadata))

        def run() -> None:
            try:
                connection.guard(broker, self._read, lasting=True)
            except Error as error:
                self._fail(error)
            finally:
                self._requests.put(None)
                self.interrupt()

        self._reader = spawn(run)

    def _read(self) -> None:
        try:
            for response in self._call:
                self.established, self._silent_seconds = True, 0
                self._broker.heard_at = time.monotonic()
                if self._bidirectional:
                    self._keep_alive(response)
                if not self._accept(response):
                    self._heard_at = time.monotonic()
                    continue
                with self._changed:
                    self._changed.wait_for(lambda: self._ended or len(self._responses) < self._read_ahead)
                    if not self._ended:
                        self._responses.append(response)
                        self._changed.notify_all()
        except grpc.RpcError:
            if not self._cancelled:
                raise

    def _keep_alive(self, response: Any) -> None:
        """Answers the broker's keepalives, since a proxy also ends a call whose client is silent."""
        if response.records and self._delivered_at is None:
            self._delivered_at = time.monotonic()
        # Before the first acknowledgement, an empty one would ask the broker for more records.
        if (self._delivered_at or 0) <= self._sent_at < time.monotonic() - _KEEPALIVE_SECONDS:
            self.send(ConsumeRequest(ack=0))

    def send(self, request: object) -> None:
        self._sent_at = time.monotonic()
        self._requests.put(request)

    def _accept(self, response: Any) -> bool:
        """Called by the thread that reads ahead. Returns whether `receive` gets the response."""
        return True

    def _fail(self, error: Error) -> None:
        self.error = error

    def receive(self, timeout: float | None = None) -> Any:
        """Returns None at the end of the stream, and after the timeout."""
        left = math.inf if timeout is None else timeout
        with self._changed:
            while left > 0 and not self._changed.wait_for(lambda: self._responses or self._ended, min(left, 1)):
                self._on_silence(min(left, 1))
                left -= 1
            self._changed.notify_all()
            # Records that can no longer be acknowledged go to another member.
            if self.error and (self._bidirectional or not self._responses):
                raise self.error
            return self._responses.popleft() if self._responses else None

    def _on_silence(self, seconds: float) -> None:
        """A proxy may have sent this call to a broker that is now frozen, and the watchdog's calls to another."""
        self._silent_seconds += seconds
        if self._silent_seconds > _QUIET_SECONDS + self._connection.stream_patience.base():
            self._connection.stream_patience.double()
            message = f"{self._broker.target.label}: a stream was silent for {self._silent_seconds:.0f} s"
            self._fail(Error(CONNECTION_FAILED, message, retriable=True))
            self._cancelled = self._ended = True
            self._call.cancel()

    def interrupt(self) -> None:
        with self._changed:
            self._ended = True
            self._changed.notify_all()

    def close(self) -> bool:
        """Returns whether the broker has confirmed all requests."""
        self.interrupt()
        self._requests.put(None)
        ended = bool(wait([self._reader], _LEAVE_SECONDS if self._bidirectional else 0).done)
        self._cancelled = True
        self._call.cancel()
        return ended and self.error is None


class Source(ABC, Generic[T]):
    """Iterate over it once, with `for` or `async for`. Only `stop` and `close` are thread-safe."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._stream: Stream | None = None
        self._stopped = Flag()
        self._lock = threading.RLock()
        self._owner: object = None
        self._finished = Flag()
        # The number of items of the last response whose iteration has completed.
        self._processed = 0
        self._progress_due = 0.0

    @abstractmethod
    def _open(self) -> Stream: ...

    @abstractmethod
    def _decode(self, response: Any) -> Iterable[T]:
        """The result must be false if it has no items."""

    def _receive(self, stream: Stream) -> Any:
        """Waits for what `_decode` takes. None ends the loop."""
        return stream.receive()

    def _is_endless(self) -> bool:
        return True

    def _can_resume(self, error: Error) -> bool:
        """Whether a new stream helps after an error that is not retriable."""
        return False

    def _on_progress(self) -> bool:
        """Called between the items of a slow loop; must not block. Returns False to skip the rest of the response."""
        return True

    def _commit(self) -> None:
        """Called before the next response."""

    def _on_unconfirmed(self) -> None:
        """Called if the last stream did not end cleanly."""

    def __iter__(self) -> Iterator[T]:
        self._start(threading.current_thread())
        try:
            while items := self._fetch():
                yield from self._track(items)
        finally:
            self.close()

    async def __aiter__(self) -> AsyncIterator[T]:
        self._start(asyncio.current_task())
        try:
            while items := await in_thread(self._fetch):
                for item in self._track(items):
                    yield item
        finally:
            await in_thread(self.close)

    def _start(self, owner: object) -> None:
        if self._owner:
            raise Error("CLOSED", f"a {type(self).__name__} serves one loop; get another from the client")
        self._owner = owner
        self._defer_progress()
        if self._is_endless():  # Stopping the client must not make a partial read look complete.
            self._connection.resources.add(self)

    def _track(self, items: Iterable[T]) -> Iterator[T]:
        stream, stopped, clock = self._stream, self._stopped.is_set, time.monotonic
        if not stream:
            return
        due = self._progress_due
        for item in items:
            if stopped():
                return
            yield item
            self._processed += 1
            if clock() > due or stream.error:
                due = self._defer_progress()
                if not self._on_progress():
                    return

    def _defer_progress(self) -> float:
        self._progress_due = time.monotonic() + _PROGRESS_SECONDS
        return self._progress_due

    def _fetch(self) -> Iterable[T]:
        """Returns no items at the end."""
        retry = Retry(self._connection, stop=self._stopped)
        while True:
            try:
                with self._lock:
                    self._commit()
                    if self._stopped.is_set():
                        return ()
                    stream = self._stream = self._stream or self._open()
                if self._stopped.is_set() or (response := self._receive(stream)) is None:
                    return ()
                with self._lock:
                    self._processed = 0
                    if items := self._decode(response):
                        return items
            except Error as error:
                if self._stopped.is_set() and error.retriable:
                    return ()
                self._recover(error, retry)

    def _recover(self, error: Error, retry: Retry) -> None:
        stream, self._stream = self._stream, None
        if stream:
            stream.close()
            token_expired = stream.established and error.reason == "SASL_AUTHENTICATION_FAILED"
            error.retriable = error.retriable or token_expired or self._can_resume(error)
        try:
            retry.back_off(error)
        except Error:
            if not error.retriable:
                raise

    def stop(self) -> None:
        """Ends the loop once its current iteration has completed. A signal handler may call it."""
        self._stopped.set()
        if stream := self._stream:
            stream.interrupt()

    def close(self) -> None:
        """Ends the stream without waiting for the current iteration. The end of a loop calls it."""
        if self._finished.is_set() or self._connection.closed.is_set():
            self._stopped.set()
            return
        self.stop()
        with self._lock:
            self._on_progress()
            stream, self._stream = self._stream, None
            if stream and not stream.close():
                self._on_unconfirmed()
        self._connection.resources.discard(self)
        self._finished.set()

    def _drain(self, closer: object, deadline: float) -> None:
        """Waits for the current iteration, unless the thread or task that runs it is the one that waits."""
        if self._owner is not closer:
            self._finished.wait(max(0, deadline - time.monotonic()))
        self.close()
