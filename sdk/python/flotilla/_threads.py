"""The library runs on threads, so a busy event loop cannot cost a lock. These functions connect asyncio to them."""

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar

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
