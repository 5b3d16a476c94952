"""Runs the jobs of queues or a share group. It uses no stream, because a broken one would release the running jobs."""

import inspect
import math
import os
import secrets
import signal
import threading
import time
import traceback
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, wait
from contextlib import contextmanager, suppress
from contextvars import ContextVar, copy_context
from types import FrameType
from typing import Any

from . import _errors
from ._connection import MESSAGE_BYTES_MAX, Connection, Retry, log
from ._errors import Error, check_range
from ._publisher import Delivery
from ._records import Record, to_list, to_ms
from ._sends import Sends, raise_first, senders
from ._threads import Event, Flag, spawn
from .v1 import stream_pb2
from .v1.stream_pb2 import Acknowledgement, AcknowledgeRequest, AcknowledgeResponse, ReceivedRecord, ReceiveRequest

# A stop waits for the pending Receive: cancelling it could leave a job locked.
_WAIT_MS = 2_000
_ACKNOWLEDGE_SECONDS = 20
_CONCURRENCY_MAX = 1_000
_DELAY_SECONDS_MAX = 12 * 3600
_JOB_SECONDS_MAX = 24 * 24 * 3600
_OVERDUE_HANDLERS_MAX = 1_000

# The connection of the worker whose handler runs in this thread or task.
handling: ContextVar[Connection | None] = ContextVar("handling", default=None)


class Job(Record):
    """A record that is locked for its handler. `attempt` counts from 1. `lost` is set if its lock may have ended."""

    __slots__ = ("_locked_at", "_outcome", "attempt", "lost")

    def __init__(self, received: ReceivedRecord) -> None:
        super().__init__(received.record)
        self._outcome = Acknowledgement(receipt=received.receipt, type=stream_pb2.ACKNOWLEDGE_TYPE_ACCEPT)
        # None once the broker has refused a renewal.
        self._locked_at: float | None = time.monotonic()
        self.attempt = received.delivery_count
        self.lost = Event()

    def postpone(self, seconds: float) -> None:
        """When the handler returns, the job waits this long, without using an attempt."""
        if not 0 <= seconds <= _DELAY_SECONDS_MAX:
            raise Error("INVALID_REQUEST", f"cannot postpone by {seconds} s; use 0 to {_DELAY_SECONDS_MAX}")
        self._decide(stream_pb2.ACKNOWLEDGE_TYPE_POSTPONE, delay_ms=to_ms(seconds))

    def reject(self, reason: str | Exception = "") -> None:
        """When the handler returns, the job becomes a dead letter."""
        self._decide(stream_pb2.ACKNOWLEDGE_TYPE_REJECT, str(reason))

    def _decide(self, kind: stream_pb2.AcknowledgeType, reason: str = "", delay_ms: int | None = None) -> None:
        if self._outcome.type == stream_pb2.ACKNOWLEDGE_TYPE_RELEASE:  # The handler has outlived its time limit.
            return
        text = reason[:1_000].encode(errors="replace").decode()
        self._outcome = Acknowledgement(receipt=self._outcome.receipt, type=kind, reason=text, delay_ms=delay_ms)

    def _id(self) -> str:
        return f"{self.topic}-{self.partition}@{self.offset}"


class Worker:
    """Each of its threads receives a job only when it is free, so that idle workers share the jobs."""

    def __init__(
        self,
        connection: Connection,
        names: str | Iterable[str],
        topics: Iterable[str] | None,
        concurrency: int,
        lock_duration: float,
        job_timeout: float | None,
        decode: bool,
    ) -> None:
        if not 1 <= concurrency <= _CONCURRENCY_MAX:
            raise Error("INVALID_REQUEST", f"concurrency is {concurrency}; use 1 to {_CONCURRENCY_MAX}")
        if lock_duration < 1:
            raise Error("INVALID_REQUEST", f"lock_duration is {lock_duration}; use at least 1 s")
        if job_timeout is not None:
            check_range("job_timeout", job_timeout, 0.001, _JOB_SECONDS_MAX)
        self._connection = connection
        self._job_timeout = job_timeout
        self._concurrency = concurrency
        self._renew_seconds = lock_duration / 4
        self._request = ReceiveRequest(
            wait_ms=_WAIT_MS,
            lock_ms=to_ms(lock_duration),
            max_message_bytes=MESSAGE_BYTES_MAX,
            decode=decode,
            worker_id=secrets.randbits(31),
        )
        self._request.MergeFrom(_subscription(to_list(names), topics))
        self._receiving = threading.Lock()
        self._running: set[Job] = set()
        # The handlers that have outlived their time limit, and still hold a thread.
        self._overdue: set[Future[object]] = set()
        self._warnings: list[str] = []
        self._finished = Flag()
        self._stopping = Flag()

    def run(self, handler: Callable[[Job], object]) -> None:
        self._connection.resources.add(self)
        spawn(self._renew)
        others = [spawn(lambda: self._serve(handler)) for _ in range(self._concurrency - 1)]
        try:
            self._serve(handler)
        finally:
            wait(others)
            self._finished.set()
            self._connection.resources.discard(self)
        for other in others:
            other.result()

    def limited(self, handler: Callable[[Job], object]) -> Callable[[Job], object]:
        """A thread cannot be interrupted, so a handler with a time limit gets one that can be left behind."""

        def call(job: Job) -> object:
            context = copy_context()
            return self.result(job, spawn(lambda: context.run(handler, job)))

        return handler if self._job_timeout is None else call

    def result(self, job: Job, running: Future[object]) -> object:
        """Waits for a handler, within the time limit."""
        try:
            running.exception(self._job_timeout)
        except TimeoutError:
            job.lost.set()
            self._overdue.add(running)
            running.add_done_callback(self._overdue.discard)
            left = "" if running.cancel() else "; its thread goes on until the handler returns"
            raise TimeoutError(f"the job ran longer than job_timeout={self._job_timeout:g} s{left}") from None
        return running.result()

    def stop(self) -> None:
        self._stopping.set()

    def _drain(self, closer: object, deadline: float) -> None:
        self._finished.wait(max(0, deadline - time.monotonic()))

    def _serve(self, handler: Callable[[Job], object]) -> None:
        outer = handling.set(self._connection)
        try:
            while job := self._receive():
                self._running.add(job)
                try:
                    self._handle(handler, job)
                finally:
                    self._running.discard(job)
                    self._acknowledge(job)
        finally:
            handling.reset(outer)
            self._stopping.set()

    def _receive(self) -> Job | None:
        with self._receiving:
            while not self._stopping.is_set():
                if len(self._overdue) >= _OVERDUE_HANDLERS_MAX:
                    raise RuntimeError(
                        f"{len(self._overdue)} handlers still run after job_timeout={self._job_timeout:g} s, which is "
                        "the limit; give their calls a timeout, or let them watch job.lost"
                    )
                try:
                    retry = Retry(self._connection, stop=self._stopping)
                    response = self._connection.call("Receive", self._request, retry)
                except Error as error:
                    if error.retriable:
                        break
                    raise
                if response.warnings and list(response.warnings) != self._warnings:
                    self._warnings = list(response.warnings)
                    log.warning("%s", "; ".join(self._warnings))
                if response.records:
                    return Job(response.records[0])
        return None

    def _handle(self, handler: Callable[[Job], object], job: Job) -> None:
        if self._stopping.is_set():
            job.postpone(0)
            return
        try:
            result = self._run_and_store(handler, job)
        except BaseException as failure:
            job._decide(stream_pb2.ACKNOWLEDGE_TYPE_RELEASE, "".join(traceback.format_exception_only(failure)).strip())
            if not isinstance(failure, Exception):
                raise
            log.exception("Attempt %d of job %s failed", job.attempt, job._id())
            return
        if isinstance(result, Delivery):  # It can be awaited, but its record is already stored.
            return
        if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
            job.postpone(0)
            raise TypeError(f"the handler returned {result!r} and has not run; flotilla.aio takes async handlers")

    def _run_and_store(self, handler: Callable[[Job], object], job: Job) -> object:
        """Returns once the handler's sends are stored."""
        sends, started = Sends(self._stopping), time.monotonic()
        sends.start()
        outer = senders.set((sends,))
        try:
            result = handler(job)
        finally:
            senders.reset(outer)
            sends.end()
        sends.active = False
        if not sends.wait(timeout=(self._job_timeout or math.inf) + started - time.monotonic()):
            job.lost.set()
            limit = "the worker's stop" if self._stopping.is_set() else f"job_timeout={self._job_timeout:g} s"
            raise TimeoutError(f"the job's sends were not stored in time for {limit}")
        raise_first(sends.failed(), [sends])
        return result

    def _acknowledge(self, job: Job) -> None:
        def check(response: AcknowledgeResponse) -> None:
            if response.results[0].HasField("error"):
                raise _errors.from_message(response.results[0].error)

        request = AcknowledgeRequest(group=self._request.group, acknowledgements=[job._outcome])
        while True:
            try:
                self._connection.call("Acknowledge", request, Retry(self._connection, _ACKNOWLEDGE_SECONDS), check)
                return
            except Error as error:
                if not error.retriable or self._stopping.is_set():
                    log.warning("Job %s is not acknowledged, and may run again: %s", job._id(), error)
                    return

    def _renew(self) -> None:
        delay = self._renew_seconds
        while not self._finished.wait(delay):
            jobs = [job for job in self._running.copy() if job._locked_at is not None]
            delay = self._renew_seconds if not jobs or self._try_renew(jobs) else min(1, self._renew_seconds / 4)
            for job in jobs:  # Renewals continue, since a late one regains a job that was not delivered again.
                if job._locked_at is None or to_ms(time.monotonic() - job._locked_at) > self._request.lock_ms:
                    job.lost.set()

    def _try_renew(self, jobs: list[Job]) -> bool:
        request = AcknowledgeRequest(group=self._request.group)
        for job in jobs:
            request.acknowledgements.add(
                receipt=job._outcome.receipt, type=stream_pb2.ACKNOWLEDGE_TYPE_RENEW, delay_ms=self._request.lock_ms
            )
        sent = time.monotonic()
        try:
            broker = self._connection.broker()
            results = self._connection.attempt("Acknowledge", request, self._renew_seconds, broker).results
        except Error as error:
            self._connection.warn(error)
            return False
        for job, result in zip(jobs, results, strict=True):
            if not result.HasField("error"):
                job._locked_at = sent
            elif result.error.retriable:
                self._connection.on_failure(broker, _errors.from_message(result.error))
            elif job in self._running:
                log.warning("Cannot renew the lock of job %s: %s", job._id(), result.error.message)
                job._locked_at = None
        return not any(result.error.retriable for result in results)


def _subscription(names: list[str], topics: Iterable[str] | None) -> ReceiveRequest:
    if topics is None:
        return ReceiveRequest(queues=names)
    if isinstance(topics, (str, bytes)) or not isinstance(topics, Iterable):
        raise TypeError(f"topics is {topics!r}; pass a list of names")
    if len(names) != 1:
        raise Error("INVALID_REQUEST", f"with topics, work takes one share group, not {names}; call it once for each")
    request = ReceiveRequest(group=names[0], topics=list(topics))
    if not request.topics:  # The broker would read the queue that has the group's name.
        raise Error("INVALID_REQUEST", "topics is empty; name a topic, or omit the option to work on a queue")
    return request


def check_handler(handler: object) -> None:
    if not callable(handler):
        raise TypeError(f"the handler is {handler!r}; pass the function without calling it")


# Only the main thread uses these.
_signalled: set[Worker] = set()
_previous: dict[int, Any] = {}


@contextmanager
def stop_on_signal(worker: Worker) -> Iterator[None]:
    """The first SIGTERM or SIGINT stops the main thread's workers. A second one has its usual effect."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    for number in {signal.SIGTERM, signal.SIGINT} - _previous.keys():
        if signal.getsignal(number) not in (None, signal.SIG_IGN):
            _previous[number] = signal.signal(number, _on_signal)
    _signalled.add(worker)
    try:
        yield
    finally:
        _signalled.discard(worker)
        if not _signalled:
            _restore_handlers()


def _on_signal(number: int, frame: FrameType | None) -> None:
    previous = _previous.get(number)
    _restore_handlers()
    for worker in _signalled:
        worker.stop()
    if callable(previous) and previous is not signal.default_int_handler:
        previous(number, frame)


def _restore_handlers() -> None:
    with suppress(KeyError):
        while True:
            number, handler = _previous.popitem()
            if signal.getsignal(number) is _on_signal:
                signal.signal(number, handler)


if hasattr(os, "register_at_fork"):  # A handler's child process must not ignore SIGTERM.
    os.register_at_fork(after_in_child=_restore_handlers)
