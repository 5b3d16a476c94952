"""The blocking client."""

import inspect
import math
import os
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from multiprocessing.util import Finalize
from typing import Any, Self, TypeVar, Unpack

from . import _errors
from ._connection import Connection, Options, StubChannel, log
from ._consumer import BatchConsumer, Consumer, Position, Reader, Transformer
from ._keys import Keys
from ._locks import Lease, Lock
from ._process import adapt_to_gevent, fail_exit
from ._publisher import Delivery, Publisher
from ._records import Data, Fields, OnError, Published, Value, serialize, to_bytes, to_pairs
from ._streams import Source
from ._transactions import Committer, Transaction
from ._worker import Job, Worker, check_handler, handling, stop_on_signal
from .v1 import queues_pb2
from .v1.admin_pb2 import CreateTopicsRequest, NewTopic

T = TypeVar("T")
Configs = Mapping[str, str | int | bool]


def connect(addresses: str | Sequence[str], **options: Unpack[Options]) -> "Client":
    """Connects to any of "HOST:PORT,HOST:PORT". Raises if none responds, or if the login is refused."""
    on_error = options.get("on_error")
    if on_error is not None and (not callable(on_error) or inspect.iscoroutinefunction(on_error)):
        raise TypeError(f"on_error is {on_error!r}; pass a function, which only flotilla.aio allows to be async")
    adapt_to_gevent()
    connection = Connection(addresses, options)
    try:
        connection.verify()
    except BaseException:
        connection.close()
        raise
    return Client(connection, max(1, options.get("buffer_bytes") or 32 << 20), on_error)


class Client:
    """A connection to a cluster. Thread-safe. Close it, or use it in a `with` block. Times are in seconds."""

    def __init__(self, connection: Connection, buffer_bytes: int, on_error: OnError | None = None) -> None:
        self._connection = connection
        self._publisher = Publisher(connection, buffer_bytes, on_error)
        self._committer = Committer(connection)
        self._closing = threading.RLock()
        self._close_began = False
        self.keys = Keys(connection)
        # Unlike atexit, this also runs at the end of a multiprocessing.Process.
        self._at_exit = Finalize(None, self._close_at_exit, exitpriority=0)

    def create_topic(
        self, name: str, *, partitions: int = 0, replication_factor: int = 0, configs: Configs | None = None
    ) -> bool:
        """Returns False if the topic exists, whatever its settings. 0 selects the cluster's default."""
        topic = NewTopic(
            name=name, partitions=partitions, replication_factor=replication_factor, configs=_strings(configs)
        )
        request = CreateTopicsRequest(topics=[topic], request_id=uuid.uuid4().bytes)
        result = self._connection.call("CreateTopics", request).results[0]
        if result.error.reason not in ("", "TOPIC_ALREADY_EXISTS"):
            raise _errors.from_message(result.error)
        return not result.HasField("error")

    def create_queue(
        self,
        name: str,
        *,
        source: str | None = None,
        filter: str = "",
        from_beginning: bool = False,
        partitions: int = 0,
        replication_factor: int = 0,
        configs: Configs | None = None,
    ) -> bool:
        """Returns False if the queue exists with these settings, and raises if it has others.

        With `source`, that topic's new records are jobs too, if `filter` selects them.
        """
        request = queues_pb2.CreateQueueRequest(
            name=name,
            source=source,
            filter=filter,
            from_beginning=from_beginning,
            partitions=partitions,
            replication_factor=replication_factor,
            configs=_strings(configs),
        )
        if source is not None:  # A broker of 1.1.0 refuses this config, but would ignore the fields.
            request.configs["share.source.topic"] = source
        response: queues_pb2.CreateQueueResponse = self._connection.call("CreateQueue", request)
        for warning in response.warnings:
            log.warning("%s", warning)
        return response.created

    def publish(self, topic: str, value: Value = ..., **fields: Unpack[Fields]) -> Published:
        """Stores a record once, and returns when every in-sync replica has it."""
        return self._publisher.put(topic, serialize(value, fields), True).result()

    def send(self, topic: str, value: Value = ..., **fields: Unpack[Fields]) -> Delivery:
        """Like `publish`, but waits only while the buffer is full. Records with the same key stay in order."""
        record = serialize(value, fields)
        return self._publisher.offer(topic, record, False) or self._publisher.put(topic, record, False)

    def flush(self, timeout: float | None = None) -> None:
        """Waits for the records that were sent so far. Raises if one has failed, unless its `result` has raised."""
        self._publisher.flush(timeout)

    def read(
        self,
        topic: str,
        *,
        start: Position | datetime | Mapping[int, int] = "earliest",
        partition: int | None = None,
        follow: bool = False,
        decode: bool = False,
        filter: str | None = None,
    ) -> Reader:
        """Reads to the end of a topic, or with `follow` forever. `start` may give an offset for each partition.

        With `decode`, here and in the other loops, the broker converts keys and values that have a schema to JSON.
        With a `filter`, such as "region = 'eu'", it sends only the selected records.
        """
        return Reader(self._connection, topic, start, partition, follow, decode, filter)

    def consume(
        self,
        topics: str | Iterable[str],
        *,
        group: str,
        start: Position = "earliest",
        ack_timeout: float = 60,
        idle_timeout: float | None = None,
        decode: bool = False,
    ) -> Consumer:
        """Reads each record at least once, as a member of a group. An iteration may take up to `ack_timeout`.

        The loop ends once the member's partitions have had no record for `idle_timeout`.
        """
        return Consumer(self._connection, topics, group, start, ack_timeout, idle_timeout, decode)

    def consume_batches(
        self,
        topics: str | Iterable[str],
        *,
        group: str,
        start: Position = "earliest",
        ack_timeout: float = 60,
        idle_timeout: float | None = None,
        max_batch: int = 500,
        max_wait: float = 1,
        decode: bool = False,
    ) -> BatchConsumer:
        """Like `consume`, but yields batches of up to `max_batch` records, which it collects for up to `max_wait`."""
        return BatchConsumer(
            self._connection, topics, group, start, ack_timeout, idle_timeout, decode, max_batch, max_wait
        )

    def transform(
        self,
        topics: str | Iterable[str],
        *,
        group: str,
        start: Position = "earliest",
        ack_timeout: float = 60,
        idle_timeout: float | None = None,
        max_batch: int = 0,
        decode: bool = False,
    ) -> Transformer:
        """Like `consume`, but yields (record, output). What the loop publishes to `output` is stored exactly once."""
        return Transformer(self._connection, topics, group, start, ack_timeout, idle_timeout, decode, max_batch)

    def transaction(self, transactional_id: str | None = None, *, lock: Lock | None = None) -> Transaction:
        """Publishes all records of a `with` block, or none."""
        return Transaction(self._committer, transactional_id, lock)

    def work(
        self,
        queues: str | Iterable[str],
        handler: Callable[[Job], object],
        *,
        topics: Iterable[str] | None = None,
        concurrency: int = 1,
        lock_duration: float = 30,
        job_timeout: float | None = None,
        decode: bool = False,
    ) -> None:
        """Runs the jobs of the queues, which are in order of priority. A job whose handler raises is retried.

        So is one with a failed `send`, or that runs longer than `job_timeout`. With that option, each handler runs on
        a new thread.
        With `topics`, the first argument is a share group, and the jobs are its records of those topics.
        After `stop`, or SIGTERM or SIGINT on the main thread, it finishes the running jobs and returns.
        """
        check_handler(handler)
        worker = Worker(self._connection, queues, topics, concurrency, lock_duration, job_timeout, decode)
        with stop_on_signal(worker):
            worker.run(worker.limited(handler))

    def cancel(self, job: Published, *, queue: str | None = None) -> bool:
        """Removes a job from its queue, or from a `queue` that is bound to its topic. False if it was finished."""
        request = queues_pb2.CancelJobRequest(
            name=queue or job.topic, topic=job.topic, partition=job.partition, offset=job.offset
        )
        return bool(self._connection.call("CancelJob", request).cancelled)

    def lock(self, name: str, *, value: Data = b"", ttl: float = 10, timeout: float | None = None) -> Lock:
        """Its `with` block waits for the lock, and raises LOCK_BUSY after `timeout`."""
        return Lock(self._connection, name, to_bytes(value), ttl, math.inf if timeout is None else timeout)

    def lease(self, *, ttl: float = 10) -> Lease:
        """Is renewed during its `with` block."""
        return Lease(self._connection, ttl, math.inf)

    def stub(self, stub_class: Callable[[Any], T]) -> T:
        """A generated stub of `flotilla.v1` with this client's connection and login. Its calls are not retried."""
        return stub_class(StubChannel(self._connection))

    def stop(self) -> None:
        """Lets the running workers and loops end after their current job or record. Does not wait for that."""
        for resource in self._connection.resources.copy():
            if isinstance(resource, (Worker, Source)):
                resource.stop()

    def close(self, timeout: float = 30) -> None:
        """Waits up to `timeout` for workers and loops to stop, and again to flush. Then releases the locks.

        In a job's handler it only calls `stop`, because the job is not acknowledged yet.
        """
        if handling.get() is self._connection:
            self.stop()
        else:
            self._close(timeout, threading.current_thread())

    def _close(self, timeout: float, closer: object) -> None:
        if os.getpid() != self._connection.pid:
            return
        if self._close_began and self._publisher.is_reporting():  # The other call waits for `on_error`.
            return
        self._close_began = True
        with self._closing:
            if self._connection.closed.is_set():
                return
            deadline = time.monotonic() + timeout
            try:
                self.stop()
                for resource in self._connection.resources.copy():
                    if isinstance(resource, (Worker, Source)):
                        resource._drain(closer, deadline)
                self._publisher.flush(timeout, close=True)
                self._at_exit.cancel()
            except _errors.Error:  # After another exception, such as a signal's, the exit still reports the records.
                self._at_exit.cancel()
                raise
            finally:
                for resource in self._connection.resources.copy():
                    if isinstance(resource, (Lock, Lease)):
                        resource.close()
                self._connection.close()
                self._publisher.on_closed()

    def _close_at_exit(self) -> None:
        try:
            with suppress(KeyboardInterrupt, SystemExit):
                self.close()
            self._publisher.flush(0, close=True)
        except _errors.Error as error:
            fail_exit(f"flotilla: {error}")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


def _strings(configs: Configs | None) -> dict[str, str]:
    pairs = to_pairs("configs", configs or {})
    return {key: value if isinstance(value, str) else str(value).lower() for key, value in pairs}
