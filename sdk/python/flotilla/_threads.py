"""The library runs on threads, so a busy event loop cannot cost a lock. These functions connect asyncio to them."""

import asyncio
import threading
from collections.abc import Callable, Generator
from concurrent.futures import Future
from contextlib import suppress
from typing import Any, TypeVar

T = TypeVar("T")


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


async def in_thread(function: Callable[[], T]) -> T:
    return await asyncio.wrap_future(spawn(function))


class Event(threading.Event):
    """A task awaits the event itself, instead of calling `wait`."""

    def __init__(self) -> None:
        super().__init__()
        self._waiters: dict[asyncio.Event, asyncio.AbstractEventLoop] = {}

    def set(self) -> None:
        super().set()
        for waiter, loop in self._waiters.copy().items():
            with suppress(RuntimeError):  # The loop is closed.
                loop.call_soon_threadsafe(waiter.set)

    def wait(self, timeout: float | None = None) -> bool:
        if timeout is None and asyncio._get_running_loop():
            raise TypeError("wait() would block the event loop; await the event itself")
        return super().wait(timeout)

    def __await__(self) -> Generator[Any, None, None]:
        waiter = asyncio.Event()
        self._waiters[waiter] = asyncio.get_running_loop()
        try:
            if not self.is_set():
                yield from waiter.wait().__await__()
        finally:
            del self._waiters[waiter]
