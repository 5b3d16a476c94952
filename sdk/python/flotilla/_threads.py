"""The library runs on threads, so a busy event loop cannot cost a lock. These functions connect asyncio to them."""

import asyncio
import contextvars
import functools
import threading
from collections.abc import Callable, Generator, Sized
from concurrent.futures import Future, wait
from contextlib import suppress
from typing import Any, TypeVar

T = TypeVar("T")

_LOG_SECONDS = 0.5


def pending() -> Future[T]:
    """A future that none of its waiters can cancel for the others."""
    future: Future[T] = Future()
    future.set_running_or_notify_cancel()
    return future


def spawn(function: Callable[[], T]) -> Future[T]:
    """Uses a daemon thread: the interpreter would wait for an executor's threads before it closes the client."""
    future: Future[T] = pending()

    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=run, name="flotilla", daemon=True).start()
    return future


def with_context(function: Callable[[], T]) -> Callable[[], T]:
    return functools.partial(contextvars.copy_context().run, function)


def log_aside(write: Callable[[], object]) -> None:
    """Waits only briefly: a signal handler that flushes may have interrupted the holder of a log handler's lock."""
    try:
        wait([spawn(with_context(write))], _LOG_SECONDS)
    except RuntimeError:  # No thread can start.
        with_context(write)()


async def in_thread(function: Callable[[], T]) -> T:
    return await asyncio.wrap_future(spawn(with_context(function)))


class Waiters:
    """Threads and tasks that wait for conditions.

    Unlike a Condition it has no shared lock, which a signal handler could find held by the code that it interrupted.
    """

    def __init__(self) -> None:
        self._waiting: dict[Callable[[], None], Callable[[], bool]] = {}

    def notify(self) -> None:
        """Wakes those whose condition holds."""
        for wake, is_ready in self._waiting.copy().items():
            if is_ready() and self._waiting.pop(wake, None) is not None:
                wake()

    def wait(self, is_ready: Callable[[], bool], timeout: float | None = None) -> bool:
        if is_ready():
            return True
        gate = threading.Lock()
        gate.acquire()
        wake = gate.release
        try:
            self._waiting[wake] = is_ready
            seconds = -1 if timeout is None or timeout > threading.TIMEOUT_MAX else max(0, timeout)
            return is_ready() or gate.acquire(timeout=seconds)
        finally:
            self._waiting.pop(wake, None)

    async def wait_async(self, is_ready: Callable[[], bool]) -> None:
        gate, loop = asyncio.Event(), asyncio.get_running_loop()

        def wake() -> None:
            with suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(gate.set)

        try:
            self._waiting[wake] = is_ready
            if not is_ready():
                await gate.wait()
        finally:
            self._waiting.pop(wake, None)


class Flag(threading.Event):
    """An event that a signal handler may set."""

    def __init__(self) -> None:
        super().__init__()
        self._is_set = False
        self._waiters = Waiters()

    def is_set(self) -> bool:
        return self._is_set

    def set(self) -> None:
        self._is_set = True
        self._waiters.notify()

    def clear(self) -> None:
        self._is_set = False

    def wait(self, timeout: float | None = None) -> bool:
        return self._waiters.wait(self.is_set, timeout)


class Event(Flag):
    """A task awaits the event itself, instead of calling `wait`."""

    def wait(self, timeout: float | None = None) -> bool:
        if timeout is None and asyncio._get_running_loop():
            raise TypeError("wait() would block the event loop; await the event itself")
        return super().wait(timeout)

    def __await__(self) -> Generator[Any, None, None]:
        return self._waiters.wait_async(self.is_set).__await__()


class Runner:
    """Calls `step` on one thread while `work` is not empty. The thread ends when it has been idle for a second."""

    def __init__(self, work: Sized, step: Callable[[], None]) -> None:
        self._work = work
        self._step = step
        self._running = threading.Lock()
        self._wakeup = threading.Lock()
        # While this is set, new work needs no call of `wake`.
        self.busy = False

    def wake(self) -> None:
        """Blocks only if no thread can start. A signal handler may repeat a call that it has interrupted."""
        if self._wakeup.locked():
            with suppress(RuntimeError):  # Another thread has released it.
                self._wakeup.release()
        if self._work and not self._running.locked():
            try:
                threading.Thread(target=self._run, name="flotilla", daemon=True).start()
            except RuntimeError:  # The process is at its limit, or Python 3.12 is exiting.
                contextvars.Context().run(self._run, 0)

    def _run(self, idle_seconds: float = 1) -> None:
        while self._work and self._running.acquire(blocking=False):
            try:
                while self._work or self._wakeup.acquire(timeout=idle_seconds):
                    self.busy = True
                    while self._work:
                        self._step()
                    self.busy = False
            finally:
                self.busy = False
                self._running.release()
