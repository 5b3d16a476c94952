"""The client for asyncio: `async with flotilla.aio.connect(...) as client`. It has the methods of `flotilla.Client`."""

import asyncio
import functools
import inspect
from collections.abc import Awaitable, Callable, Coroutine, Generator, Iterable, Sequence
from typing import Any, ParamSpec, Self, TypeVar, Unpack

from . import _client, _keys
from ._connection import Options
from ._errors import Error
from ._publisher import Delivery
from ._records import Fields, OnError, Published, Record, Value, serialize
from ._threads import in_thread, spawn, with_context
from ._worker import Job, Worker, check_handler, handling, stop_on_signal

__all__ = ["Client", "Keys", "connect"]

P = ParamSpec("P")
T = TypeVar("T")

_THREADS_MAX = 64


def _awaitable(function: Callable[P, T], threads: asyncio.Semaphore) -> Callable[P, Coroutine[Any, Any, T]]:
    """Cancelling a call does not withdraw its request, so its thread counts until that has ended."""

    def on_done(result: asyncio.Future[T]) -> None:
        threads.release()
        result.exception()

    @functools.wraps(function)
    async def call(*args: P.args, **kwargs: P.kwargs) -> T:
        await threads.acquire()
        result = asyncio.wrap_future(spawn(with_context(lambda: function(*args, **kwargs))))
        result.add_done_callback(on_done)
        return await asyncio.shield(result)

    return call


class Keys:
    """The methods of `flotilla.Keys`."""

    def __init__(self, keys: _keys.Keys) -> None:
        threads = asyncio.Semaphore(_THREADS_MAX)
        self.get = _awaitable(keys.get, threads)
        self.list = _awaitable(keys.list, threads)
        self.put = _awaitable(keys.put, threads)
        self.delete = _awaitable(keys.delete, threads)
        self.add = _awaitable(keys.add, threads)
        self.update = _awaitable(keys.update, threads)
        self.watch = keys.watch


class Client:
    """Use its loops with `async for`, and its locks and transactions with `async with`."""

    def __init__(self, client: _client.Client) -> None:
        threads = asyncio.Semaphore(_THREADS_MAX)
        # Keeps the order of the calls that wait for the buffer.
        self._sending = asyncio.Lock()
        self.blocking = client
        self.keys = Keys(client.keys)
        self.create_topic = _awaitable(client.create_topic, threads)
        self.create_queue = _awaitable(client.create_queue, threads)
        self.cancel = _awaitable(client.cancel, threads)
        self.flush = _awaitable(client.flush, threads)
        self.stop = client.stop
        self.read = client.read
        self.consume = client.consume
        self.consume_batches = client.consume_batches
        self.transform = client.transform
        self.transaction = client.transaction
        self.lock = client.lock
        self.lease = client.lease

    async def publish(self, topic: str, value: Value = ..., **fields: Unpack[Fields]) -> Published:
        """Stores a record once. Cancelling the call does not withdraw a record that is in the buffer."""
        return await (await self._put(topic, serialize(value, fields), True))

    async def send(self, topic: str, value: Value = ..., **fields: Unpack[Fields]) -> Delivery:
        """Waits only while the buffer is full. Await the delivery for the outcome."""
        return await self._put(topic, serialize(value, fields), False)

    async def _put(self, topic: str, record: bytes, awaited: bool) -> Delivery:
        publisher = self.blocking._publisher
        if publisher.is_reporting():  # A task that waits for the buffer holds the lock, and waits for `on_error`.
            return publisher.put(topic, record, awaited)
        async with self._sending:
            while (delivery := publisher.offer(topic, record, awaited)) is None:
                await publisher.room.wait_async(publisher.has_room)
        return delivery

    async def work(
        self,
        queues: str | Iterable[str],
        handler: Callable[[Job], Awaitable[object]],
        *,
        topics: Iterable[str] | None = None,
        concurrency: int = 1,
        lock_duration: float = 30,
        job_timeout: float | None = None,
        decode: bool = False,
    ) -> None:
        """Runs each job in a task, which `job_timeout` cancels. A cancelled call first finishes the running jobs."""
        check_handler(handler)
        loop = asyncio.get_running_loop()
        worker = Worker(self.blocking._connection, queues, topics, concurrency, lock_duration, job_timeout, decode)

        async def handle(job: Job) -> object:
            result = handler(job)
            return await result if inspect.isawaitable(result) else result

        def run() -> None:
            worker.run(lambda job: worker.result(job, asyncio.run_coroutine_threadsafe(handle(job), loop)))

        with stop_on_signal(worker):
            finished = spawn(run)
            try:
                await asyncio.wrap_future(finished)
            except asyncio.CancelledError:
                worker.stop()
                await asyncio.wrap_future(finished)
                raise

    async def close(self, timeout: float = 30) -> None:
        if handling.get() is self.blocking._connection:
            self.stop()
        else:
            await in_thread(functools.partial(self.blocking._close, timeout, asyncio.current_task()))

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()


def _on_this_loop(on_error: OnError) -> OnError:
    loop = asyncio.get_running_loop()

    async def call(error: Error, record: Record) -> None:
        if inspect.isawaitable(result := on_error(error, record)):
            await result

    def report(error: Error, record: Record) -> None:
        if loop.is_running():
            asyncio.run_coroutine_threadsafe(call(error, record), loop).result()
        else:  # The client is closed at the exit.
            asyncio.run(call(error, record))

    return report


class connect:
    """Like `flotilla.connect`. Await it, or use it in an `async with` block."""

    def __init__(self, addresses: str | Sequence[str], **options: Unpack[Options]) -> None:
        self._addresses = addresses
        self._options = options

    def __await__(self) -> Generator[Any, None, Client]:
        return self.__aenter__().__await__()

    async def __aenter__(self) -> Client:
        options = self._options.copy()
        if callable(on_error := options.get("on_error")):
            options["on_error"] = _on_this_loop(on_error)
        self._client = Client(await in_thread(lambda: _client.connect(self._addresses, **options)))
        return self._client

    async def __aexit__(self, *exception: object) -> None:
        await self._client.close()
