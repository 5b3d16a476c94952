"""Buffers records, and reports their outcomes.

A signal handler can interrupt a call here and then flush or close, so the application's threads take no lock. They
rely on the GIL, under which a list operation and `+=` on an attribute are atomic.
"""

import math
import os
import threading
import time
from collections import Counter
from collections.abc import Generator, Sequence
from contextvars import ContextVar
from typing import Any, cast

from . import _errors
from ._connection import Connection, log
from ._errors import Error
from ._lanes import RECORD_OVERHEAD_BYTES, Lane, Outgoing, Result, Topic
from ._process import cached_pid
from ._records import OnError, Published, unstored
from ._sends import Guessed, Sends, raise_first, running, senders
from ._threads import Runner, Waiters, log_aside, spawn

_LOG_INTERVAL_SECONDS = 1
_LAST_REPORTS_SECONDS = 5

# Set in `on_error` and while a failure is logged. Those must not wait for the buffer, or for themselves.
_reporting: ContextVar[bool] = ContextVar("reporting", default=False)


class _Failures:
    """Logs the failed records, and counts those whose `result` has not raised.

    A flush does not clear them: another thread may have sent the record, and would then see its own flush succeed.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._unlogged: Counter[tuple[str, str]] = Counter()
        self._examples: dict[tuple[str, str], Error] = {}
        self._logging = False
        self._last: Error | None = None
        self._maybe_applied = False
        self.count = 0
        # Those of `count` that a job or a loop has sent.
        self.owned = 0
        self.reported = False

    def add(self, errors: list[Error], owned: int) -> None:
        with self._lock:
            self._last = errors[0]
            self._maybe_applied = (self._maybe_applied and self.count > 0) or any(e.maybe_applied for e in errors)
            added = len(errors)
            self.owned += owned
            self.count += added
            self.reported = False

    def error(self) -> Error | None:
        if not (self.count and self._last):
            return None
        message = f"{self.count} records have failed in this client; the last failure: {self._last.message}"
        return Error(self._last.reason, message, maybe_applied=self._maybe_applied)

    def log(self, topic: str, errors: list[Error]) -> None:
        """The failures that follow within the interval share a line for each topic and reason."""
        with self._lock:
            self._unlogged.update((topic, error.reason) for error in errors)
            self._examples.update(((topic, error.reason), error) for error in errors)
            waits, self._logging = self._logging, True
        if not waits:
            log_aside(self._write)
            try:
                spawn(self._write_later)
            except RuntimeError:  # No thread can start.
                self._logging = False

    def _write_later(self) -> None:
        time.sleep(_LOG_INTERVAL_SECONDS)
        while self._write():
            time.sleep(_LOG_INTERVAL_SECONDS)

    def _write(self) -> bool:
        with self._lock:
            counts, examples, self._unlogged, self._examples = self._unlogged, self._examples, Counter(), {}
            self._logging = bool(counts)
        _reporting.set(True)
        for (topic, reason), count in counts.items():
            several = f" ({count} records)" if count > 1 else ""
            log.warning("Failed to publish to %s: %s%s", topic, examples[topic, reason], several)
        return bool(counts)


class _Topic(Topic):
    def __init__(self, connection: Connection, name: str, publisher: "Publisher") -> None:
        super().__init__(connection, name)
        self.publisher = publisher
        self.lane = Lane(self)
        self.finished = Waiters()

    def finish(self, records: list[Outgoing], results: Sequence[Result]) -> None:
        self.publisher.finish(self, cast(list[Delivery], records), results)


class Delivery(Outgoing):
    """The outcome of `send`: call `result`, or await it."""

    __slots__ = ("_owners", "_seen", "_topic")

    # Publisher.offer sets the fields, which is faster than a constructor.
    _owners: Sequence[Sends]
    _seen: bool
    _topic: _Topic

    def done(self) -> bool:
        return self._has_result()

    def result(self, timeout: float | None = None) -> Published:
        """Waits until the record is stored. After a timeout, the client keeps sending it."""
        self._topic.finished.wait(self.done, timeout)
        if self._results is None:
            raise Error("REQUEST_TIMED_OUT", "the record is still being sent", True, True)
        result = self._results[self._index]
        if not isinstance(result, Error):
            return Published(self._topic.name, result.partition, result.offset)
        self._on_raised()
        raise Error(result.reason, result.message, result.retriable, result.maybe_applied)

    def _error(self) -> Error | None:
        result = self._results[self._index] if isinstance(self._results, list) else None
        return result if isinstance(result, Error) else None

    def _on_raised(self) -> None:
        for owner in self._owners:
            owner.on_raised(self)
        if not self._seen:
            self._seen = True
            failures, owned = self._topic.publisher.failures, bool(self._owners)
            failures.count -= 1
            failures.owned -= owned

    def __await__(self) -> Generator[Any, None, Published]:
        yield from self._topic.finished.wait_async(self.done).__await__()
        return self.result()


class Publisher:
    """Thread-safe, and re-entrant for signal handlers."""

    def __init__(self, connection: Connection, buffer_bytes: int, on_error: OnError | None) -> None:
        self._connection = connection
        self._free_bytes = buffer_bytes
        self._topics: dict[str, _Topic] = {}
        self._closed = False
        self._on_error = on_error
        # The failed records that `on_error` has yet to return from. They count as buffered.
        self._reports: list[tuple[str, bytes, int, Error]] = []
        self._reporter = Runner(self._reports, self._report)
        self._reports_added = self._reports_done = 0
        self.room = Waiters()
        self.failures = _Failures()

    def has_room(self) -> bool:
        return self._free_bytes > 0 or self._closed

    is_reporting = staticmethod(_reporting.get)

    def put(self, name: str, record: bytes, awaited: bool) -> Delivery:
        while (delivery := self.offer(name, record, awaited)) is None:
            for topic in self._topics.copy().values():  # In a signal handler, the interrupted call has yet to do that.
                topic.lane.runner.wake()
            self.room.wait(self.has_room)
        return delivery

    def offer(self, name: str, record: bytes, awaited: bool) -> Delivery | None:
        """Returns None if the buffer is full. The failure of an `awaited` record is not passed to `on_error`."""
        connection = self._connection
        now = time.monotonic()
        if now > cached_pid.expires_at:
            cached_pid.refresh(now)
        if cached_pid.value != connection.pid or self._closed:
            connection.check_process()
            raise _errors.closed()
        if self._free_bytes <= 0 and not _reporting.get():
            return None
        topic = self._topics.get(name) or self._topics.setdefault(name, _Topic(connection, name, self))
        delivery = Delivery()
        delivery._topic = topic
        delivery._data = record
        delivery._size = size = len(record) + RECORD_OVERHEAD_BYTES
        delivery._deadline = now + connection.retry_timeout
        delivery._awaited = awaited
        delivery._results = None
        delivery._seen = False
        tracked = not (awaited or connection.detached)
        owners: Sequence[Sends] = senders.get() if tracked else ()
        if owners and (len(owners) > 1 or not owners[0].active):
            owners = [owner for owner in owners if owner.active]
        if not owners and running and tracked and not _reporting.get():
            owners = Guessed()
        delivery._owners = owners
        lane = topic.lane
        lane.queue.append(delivery)
        self._free_bytes -= size
        if not lane.runner.busy:
            lane.runner.wake()
        for owner in owners:  # Any earlier, a signal's exception could leave it waiting for a record that is not sent.
            owner.add(delivery)
        if self._closed:  # The last flush may have missed it.
            delivery.result()
        return delivery

    def finish(self, topic: _Topic, records: list[Delivery], results: Sequence[Result]) -> None:
        size = sum([record._size for record in records])
        errors = [result for result in results if isinstance(result, Error)] if isinstance(results, list) else []
        if errors and os.getpid() == self._connection.pid:  # Unlike a thread, a greenlet also runs in a forked child.
            failed = [record for record, result in zip(records, results, strict=True) if isinstance(result, Error)]
            self.failures.add(errors, sum(bool(record._owners) for record in failed))
            if not self._connection.closed.is_set():  # Closing has reported them.
                self.failures.log(topic.name, errors)
            for record, result in zip(records, results, strict=True):
                if self._on_error and isinstance(result, Error) and not record._awaited:
                    size -= record._size
                    self._reports_added += 1
                    self._reports.append((topic.name, record._data, record._size, result))
        owners: set[Sends] = set()
        for index, record in enumerate(records):
            record._index = index
            record._results = results
            record._data = b""  # The application may keep its deliveries.
            for owner in record._owners:
                owners.add(owner)
                if not (errors and record._error()):
                    owner.on_stored(record)
        self._free_bytes += size
        for owner in owners:
            owner.changed.notify()
        topic.finished.notify()
        self.room.notify()
        if self._reports:
            self._reporter.wake()

    def _report(self) -> None:
        _reporting.set(True)
        reports = self._reports.copy()
        for name, data, size, error in reports:
            try:
                if self._on_error:
                    self._on_error(error, unstored(name, data))
            except BaseException:
                log.exception("on_error failed")
            self._free_bytes += size
            self._reports_done += 1
            self.room.notify()
        del self._reports[: len(reports)]

    def wait(self, timeout: float | None) -> int:
        """Waits for the records so far and their calls of `on_error`. Returns how many have no outcome."""
        deadline = time.monotonic() + (math.inf if timeout is None else timeout)
        pending = [(topic, topic.lane.unfinished()) for topic in self._topics.copy().values()]
        for topic, records in pending:
            if records:
                self._connection.check_process()
            for record in reversed(records):
                if record._results is None and not topic.finished.wait(record._has_result, deadline - time.monotonic()):
                    break
        if not _reporting.get():
            added = self._reports_added
            self.room.wait(lambda: self._reports_done >= added, deadline - time.monotonic())
        return len({record for _, records in pending for record in records if record._results is None})

    def on_closed(self) -> None:
        """The records that closing has given up fail now. Waits for as long as `on_error` makes progress."""
        done = -1
        while self._on_error and done < self._reports_done:
            done = self._reports_done
            self.wait(_LAST_REPORTS_SECONDS)

    def flush(self, timeout: float | None, close: bool = False) -> None:
        if close:
            self._closed = True
            self.room.notify()
        unsent = self.wait(timeout)
        failure = None if close and self.failures.reported else self.failures.error()
        if not close and (owners := [owner for owner in senders.get() if owner.active]):
            own = {each: 0 for owner in owners for each in owner.failed() if each._topic.publisher is self}
            raise_first(list(own), owners)
            if self.failures.count <= self.failures.owned:  # Those of other jobs and loops must not fail this one.
                failure = None
        if unsent:
            message = f"{unsent} records are not acknowledged, and may be lost"
            raise Error("REQUEST_TIMED_OUT", f"{message}; {failure.message}" if failure else message, True, True)
        if failure:
            self.failures.reported = True
            for sends in running.copy():
                sends.on_flush_failed(self)
            raise failure
