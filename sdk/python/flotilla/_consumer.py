"""Reads topics, alone or as a member of a consumer group."""

import math
import time
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any, Literal, TypeVar

from ._connection import MESSAGE_BYTES_MAX, Connection, Retry, log
from ._errors import Error, check_range
from ._records import Record, Records, to_list, to_ms
from ._schemas import commit_pinned
from ._sends import Sends, is_guessed, raise_first
from ._streams import Source, Stream
from ._transactions import Batch
from .v1 import stream_pb2
from .v1.stream_pb2 import ConsumedRecord, ConsumeRequest, ConsumeResponse, ReadRequest, ReadResponse, Subscribe

T = TypeVar("T")
Position = Literal["earliest", "latest"]

_BATCH_RECORDS_MAX = 10_000
_BATCH_BYTES_MAX = 32 << 20
# A slow loop never gets this many, and a fast one commits at least every second.
_GROWN_BATCH_RECORDS = 5_000
_ACK_SECONDS_MAX = 3_600
_IDLE_SECONDS_MAX = 24 * 3_600
_POLL_SECONDS = 0.05
# The member of a lost call keeps its partitions until its ack timeout or its session ends, which is 45 s in Kafka.
_LOST_MEMBER_SECONDS = 60

# The member has lost its partitions, or its transaction was aborted.
_FENCED = {
    "FENCED_MEMBER_EPOCH",
    "ILLEGAL_GENERATION",
    "INVALID_PRODUCER_EPOCH",
    "INVALID_PRODUCER_ID_MAPPING",
    "INVALID_TXN_STATE",
    "OFFSET_MISMATCH",
    "PRODUCER_FENCED",
    "STALE_MEMBER_EPOCH",
    "TRANSACTION_ABORTABLE",
    "UNKNOWN_MEMBER_ID",
}


def _position(start: object) -> stream_pb2.Position:
    if start not in ("earliest", "latest"):
        raise Error("INVALID_REQUEST", f"start is {start!r}; use 'earliest' or 'latest', or read from a datetime")
    return stream_pb2.POSITION_LATEST if start == "latest" else stream_pb2.POSITION_EARLIEST


def _wrap(messages: Sequence[ConsumedRecord]) -> Iterable[Record]:
    """One at a time, since a list of thousands of new objects would keep the garbage collector busy."""
    return map(Record, messages) if messages else ()


class Reader(Source[Record]):
    """The records of a topic, without a group. A failure neither repeats nor skips any."""

    def __init__(
        self,
        connection: Connection,
        topic: str,
        start: Position | datetime | Mapping[int, int],
        partition: int | None,
        follow: bool,
        decode: bool,
        filter: str | None = None,
    ) -> None:
        super().__init__(connection)
        self._skipped = 0
        self._unreadable = 0
        self._must_confirm_filter = False
        self._request = ReadRequest(
            topic=topic, partition=partition, stop_at_end=not follow, max_message_bytes=MESSAGE_BYTES_MAX, decode=decode
        )
        self._request.filter = filter or ""
        if isinstance(start, datetime):
            self._request.timestamp_ms = to_ms(start.timestamp())
        elif isinstance(start, Mapping):
            self._request.offsets.update(start)
        else:
            self._request.position = _position(start)

    @property
    def skipped(self) -> int:
        """The number of records that the filter has left out so far."""
        return self._skipped

    @property
    def unreadable(self) -> int:
        """The number of records so far that the filter could not read. The first is logged."""
        return self._unreadable

    def _open(self) -> Stream:
        self._must_confirm_filter = bool(self._request.filter)
        return Stream(self._connection, "Read", self._request)

    def _is_endless(self) -> bool:
        return not self._request.stop_at_end

    def _decode(self, response: ReadResponse) -> Iterable[Record]:
        if self._must_confirm_filter and not response.filtered:
            raise Error("UNSUPPORTED_VERSION", "the broker ignored the filter; upgrade it to version 1.1")
        self._must_confirm_filter = False
        self._skipped += response.skipped_records
        if response.unreadable_records and not self._unreadable:
            first = response.unreadable_records[0]
            place = f"offset {first.offset} of {self._request.topic}-{first.partition}"
            log.warning("The filter cannot read %s: %s. Further such records are only counted", place, first.reason)
        self._unreadable += len(response.unreadable_records)
        self._request.topic_id = self._request.topic_id or response.topic_id
        if response.next_offsets:
            self._request.ClearField("start")  # It would skip the first records of a new partition.
            self._request.offsets.update(response.next_offsets)
        for partition, position in response.epochs.items():
            self._request.epochs[partition].CopyFrom(position)
        return _wrap(response.records)


class _MemberStream(Stream):
    """A Consume call. Besides deliveries, it receives assignments and recalls; see docs/design/gateway.md."""

    # More than the broker leaves unacknowledged, so that a recall or an error does not wait behind records.
    _read_ahead = 20

    def __init__(self, connection: Connection, subscribe: Subscribe, too_slow: str) -> None:
        self._ack_seconds = subscribe.ack_timeout_ms / 1000
        self._too_slow = too_slow
        self._progress_at = time.monotonic()
        self.assigned = False
        self.recalled = False
        self.partitions: set[tuple[str, int]] = set()
        super().__init__(connection, "Consume", ConsumeRequest(subscribe=subscribe), bidirectional=True)
        # With fixed limits, keepalives are harmless from the start, and a first batch can take long to fill.
        if subscribe.max_batch_records:
            self._delivered_at = 0

    def _accept(self, response: ConsumeResponse) -> bool:
        if response.recall_id:
            with self._changed:
                self._responses.clear()
                self.recalled = True
        return bool(response.delivery_id or response.recall_id or response.HasField("assignment"))

    def _fail(self, error: Error) -> None:
        if self.error:
            return
        if error.reason == "UNKNOWN_MEMBER_ID" and "ack_timeout_ms" in error.message:
            error = Error(error.reason, self._too_slow)
            log.warning("%s", error)
        self.error = error

    def receive(self, timeout: float | None = None) -> Any:
        response = super().receive(timeout)
        self._progress_at = time.monotonic()
        if response is not None and not response.delivery_id:
            self.assigned = not response.recall_id
            if self.assigned:
                topics = response.assignment.topics
                self.partitions = {(each.topic, number) for each in topics for number in each.partitions}
            if response.recall_id:
                self.recalled = False
                self.send(ConsumeRequest(ack_recall=response.recall_id))
        return response

    def receive_unless_idle(self, timeout: float | None) -> Any:
        """After the timeout, waits for a response behind any delivery. A broker that froze gets the time again."""
        while True:
            started = time.monotonic()
            response, idle_at = self.receive(timeout), time.monotonic()
            if response is None and not self._ended:
                self.send(ConsumeRequest(ack=0))
                while not (self._responses or self._ended or self._heard_at > idle_at):
                    if (response := self.receive(_POLL_SECONDS)) is not None:
                        return response
                response = self.receive(0)
            if response is not None or self._ended or self._broker.suspected_at < started:
                return response

    def has_delivery(self) -> bool:
        with self._changed:
            return bool(self._responses and self._responses[0].delivery_id and not (self._ended or self.error))

    def acknowledge(self, records: Sequence[ConsumedRecord]) -> None:
        offsets = {(record.topic, record.partition): record.offset for record in records}
        for (topic, partition), offset in offsets.items():
            self.send(ConsumeRequest(ack_record=stream_pb2.RecordAck(topic=topic, partition=partition, offset=offset)))

    def on_progress(self) -> bool:
        """Returns whether the delivered records are still this member's. A paused process has not read its removal."""
        before, self._progress_at = self._progress_at, time.monotonic()
        if self._progress_at - before > self._ack_seconds:
            self._fail(Error("UNKNOWN_MEMBER_ID", "ack_timeout_ms has passed"))
            self.interrupt()
        return not (self.error or self.recalled)


class _Member(Source[T]):
    _stream: _MemberStream | None
    _advice: str

    def __init__(
        self,
        connection: Connection,
        topics: str | Iterable[str],
        group: str,
        start: Position,
        ack_timeout: float,
        idle_timeout: float | None,
        decode: bool,
        max_batch: int = 0,
    ) -> None:
        super().__init__(connection)
        ack_timeout = check_range("ack_timeout", ack_timeout or 60, 1, _ACK_SECONDS_MAX)
        if max_batch:
            check_range("max_batch", max_batch, 1, _BATCH_RECORDS_MAX)
        if idle_timeout is not None:
            check_range("idle_timeout", idle_timeout, 0.001, _IDLE_SECONDS_MAX)
        self._idle_timeout = idle_timeout
        self._too_slow = f"the member was removed from group {group!r}, which gets its records again: "
        self._too_slow += self._advice.format(f"longer than ack_timeout={ack_timeout:g} s")
        self._subscribe = Subscribe(
            group=group,
            topics=to_list(topics),
            position=_position(start),
            ack_timeout_ms=to_ms(ack_timeout),
            max_batch_records=max_batch,
            max_unacked_records=2 * max_batch,
            max_message_bytes=MESSAGE_BYTES_MAX,
            serial=True,
            decode=decode,
        )
        self._delivery: ConsumeResponse | None = None
        self._lost_partitions: set[tuple[str, int]] = set()
        self._lost_until = 0.0
        # The delivery before it, if the loop has gone on while its sends were buffered.
        self._previous: ConsumeResponse | None = None
        # The position of the delivery's first item. Those of the previous one are lower.
        self._first = 0
        self._sends = Sends(self._stopped, lambda: self._first + self._processed)
        # For each partition, the last offset that was repeated for a send whose owner was a guess.
        self._repeated: dict[tuple[str, int], int] = {}
        self._items: Iterator[T] = iter(())
        # Whether the rest of the items waits for the sends so far.
        self._paused = False
        self._close_deadline = math.inf

    # The context is entered here too, because asyncio.wait_for may ask for each item in a task of its own.
    def __iter__(self) -> Iterator[T]:
        self._sends.enter()
        return super().__iter__()

    def __aiter__(self) -> AsyncIterator[T]:
        self._sends.enter()
        return super().__aiter__()

    def _track(self, items: Iterable[T]) -> Iterator[T]:
        self._sends.enter()
        if not self._finished.is_set():
            self._sends.start()
        self._items = iter(items)
        return super()._track(self._items)

    def _fetch(self) -> Iterable[T]:
        sends = self._sends
        sends.active = False
        if self._finished.is_set() or not sends.wait(self._first):
            return ()
        overlaps = not (self._paused or sends.is_stored()) and self._can_overlap()
        if overlaps and not sends.failed():
            self._leave_behind()
        elif not sends.wait():
            return ()
        elif failed := sends.failed():
            if not (all(map(is_guessed, failed)) and self._repeat()):
                raise_first(failed, [sends])
            sends.forget(failed)
        paused, self._paused = self._paused, False
        if paused and self._acknowledge_stored() and not self._stopped.is_set():
            self._defer_progress()
            return self._items
        return super()._fetch()

    def _repeat(self) -> bool:
        """Joins the group again, to get the record of the failed send. Returns False if it has done so before."""
        earlier = self._previous.records if self._previous else ()
        records = [*earlier, *self._records()]
        index = len(earlier) + self._sends.first_unstored() - self._first
        for record in records[max(0, index) :][:1]:
            if self._repeated.get((record.topic, record.partition)) == record.offset:
                return False
            self._repeated[record.topic, record.partition] = record.offset
        with self._lock:
            self._acknowledge_stored()
            stream, self._stream, self._delivery = self._stream, None, None
            if stream:
                stream.close()
        return True

    def _records(self) -> Sequence[ConsumedRecord]:
        return self._delivery.records if self._delivery else ()

    def _can_overlap(self) -> bool:
        """Whether the loop can start its next delivery now, while the sends of this one are being stored."""
        return False

    def _leave_behind(self) -> None:
        with self._lock:
            if self._stream and self._previous:
                self._stream.send(ConsumeRequest(ack=self._previous.delivery_id))
            self._previous, self._delivery = self._delivery, None
            self._first, self._processed = self._first + self._processed, 0

    def close(self) -> None:
        self.stop()
        if not self._finished.is_set():
            self._sends.wait(self._first + self._processed, self._close_deadline - time.monotonic())
        super().close()
        self._sends.active = False  # Until now, an iteration on another thread could still be acknowledged.
        self._sends.end()

    def _drain(self, closer: object, deadline: float) -> None:
        self._close_deadline = deadline
        super()._drain(closer, deadline)

    def _open(self) -> Stream:
        self._previous = None
        return _MemberStream(self._connection, self._subscribe, self._too_slow)

    def _receive(self, stream: Any) -> Any:
        """A member that is still joining, or has lost its broker, is not idle."""
        while True:
            response = stream.receive_unless_idle(self._idle_seconds(stream))
            if response is None or response.delivery_id > 0:
                return response

    def _idle_seconds(self, stream: _MemberStream) -> float | None:
        if self._idle_timeout is None or not stream.assigned:
            return None
        self._lost_partitions = self._lost_partitions - stream.partitions
        return max(self._idle_timeout, self._lost_until - time.monotonic() if self._lost_partitions else 0)

    def _recover(self, error: Error, retry: Retry) -> None:
        if self._stream:
            self._lost_partitions |= self._stream.partitions
        self._lost_until = time.monotonic() + max(_LOST_MEMBER_SECONDS, self._subscribe.ack_timeout_ms / 1000)
        super()._recover(error, retry)

    def _can_resume(self, error: Error) -> bool:
        return error.reason in _FENCED

    def _acknowledge(self, stream: _MemberStream, delivery: ConsumeResponse, items: int) -> None:
        """Tells the broker that the loop has processed this many items of the delivery."""

    def _on_progress(self) -> bool:
        """Otherwise a record would be acknowledged an iteration late, and two iterations would share `ack_timeout`."""
        self._paused = not self._sends.is_stored()
        return self._acknowledge_stored() and not self._paused

    def _acknowledge_stored(self) -> bool:
        """Returns whether the delivered records are still this member's."""
        stream, previous, delivery = self._stream, self._previous, self._delivery
        if not stream or stream.error:
            return False
        items = self._sends.first_unstored() - self._first
        if previous and items < 0:
            self._acknowledge(stream, previous, max(0, len(previous.records) + items))
        elif previous:
            self._acknowledge(stream, previous, len(previous.records))
            self._previous = None
        if not delivery:
            return False
        self._acknowledge(stream, delivery, max(0, items))
        return stream.on_progress()

    def _commit(self) -> None:
        if self._delivery:
            self._acknowledge_stored()
        self._delivery = None

    def _on_unconfirmed(self) -> None:
        log.warning("The last commit of group %s is not confirmed; records may come again", self._subscribe.group)


class Consumer(_Member[Record]):
    """A member of a consumer group. A record is committed once the loop asks for the next one."""

    _advice = "an iteration took {}; raise that"

    def _open(self) -> Stream:
        self._subscribe.max_grown_batch_records = _GROWN_BATCH_RECORDS
        return super()._open()

    def _decode(self, response: ConsumeResponse) -> Iterable[Record]:
        self._delivery = response
        return _wrap(response.records)

    def _can_overlap(self) -> bool:
        stream, delivery = self._stream, self._delivery
        return bool(stream and delivery and self._processed == len(delivery.records) and stream.has_delivery())

    def _acknowledge(self, stream: _MemberStream, delivery: ConsumeResponse, items: int) -> None:
        if items == len(delivery.records):
            stream.send(ConsumeRequest(ack=delivery.delivery_id))
        else:
            stream.acknowledge(delivery.records[:items])


class BatchConsumer(_Member[Records]):
    """A member of a consumer group. A batch is committed once the loop asks for the next one."""

    _advice = "a batch took {}; raise that, or lower max_batch"

    def __init__(
        self,
        connection: Connection,
        topics: str | Iterable[str],
        group: str,
        start: Position,
        ack_timeout: float,
        idle_timeout: float | None,
        decode: bool,
        max_batch: int,
        max_wait: float,
    ) -> None:
        self._max_batch = int(check_range("max_batch", max_batch, 1, _BATCH_RECORDS_MAX))
        super().__init__(connection, topics, group, start, ack_timeout, idle_timeout, decode, self._max_batch)
        self._max_wait = check_range("max_wait", max_wait, 0, _ACK_SECONDS_MAX - 1)
        # The broker's timeout also runs while a batch fills.
        self._subscribe.ack_timeout_ms += to_ms(max_wait)
        check_range("ack_timeout + max_wait", self._subscribe.ack_timeout_ms / 1000, 1, _ACK_SECONDS_MAX)
        self._batch: list[ConsumedRecord] = []
        # The records of the last delivery that did not fit the batch.
        self._rest: list[ConsumedRecord] = []
        self._last: ConsumeResponse | None = None

    def _open(self) -> Stream:
        self._rest = []
        return super()._open()

    def _receive(self, stream: Any) -> Any:
        records, deadline = self._rest, time.monotonic() + self._max_wait
        size = 0
        while len(records) < self._max_batch and size < _BATCH_BYTES_MAX:
            response = stream.receive(deadline - time.monotonic()) if records else super()._receive(stream)
            if response is None:
                break
            if not records:
                deadline = time.monotonic() + self._max_wait
            if response.recall_id:
                records.clear()
                size = 0
            elif response.delivery_id > 0:
                records.extend(response.records)
                if len(records) < self._max_batch:  # ByteSize serializes the message.
                    size += response.ByteSize()
                self._last = response
        return records or None

    def _decode(self, response: list[ConsumedRecord]) -> Sequence[Records]:
        self._delivery, self._batch, self._rest = self._last, response[: self._max_batch], response[self._max_batch :]
        return [Records(self._batch.copy(), self._subscribe.decode)]

    def _records(self) -> Sequence[ConsumedRecord]:
        return self._batch

    def _acknowledge(self, stream: _MemberStream, delivery: ConsumeResponse, items: int) -> None:
        if items and self._rest:
            stream.acknowledge(self._batch)
        elif items:
            stream.send(ConsumeRequest(ack=delivery.delivery_id))


class Transformer(_Member[tuple[Record, Batch]]):
    """A member of a consumer group that commits each delivery in one transaction with its output."""

    _advice = "the records of one transaction took {}; raise that, or lower max_batch"

    def _open(self) -> Stream:
        self._subscribe.transactional = True
        return super()._open()

    def _on_unconfirmed(self) -> None:
        """Only transactions commit."""

    def _decode(self, response: ConsumeResponse) -> Sequence[tuple[Record, Batch]]:
        self._delivery, self._output = response, Batch()
        return [(Record(record), self._output) for record in response.records]

    def _commit(self) -> None:
        stream, delivery, self._delivery = self._stream, self._delivery, None
        if stream and delivery and self._processed == len(delivery.records):
            request = self._output._seal()
            request.ack_tokens.append(delivery.ack_token)
            connection = self._connection
            retry = partial(Retry, connection, stop=self._stopped)
            try:
                commit_pinned(connection, request, retry, lambda: connection.call("Transact", request, retry()))
            except Error as error:
                # The output may exceed a transaction's bytes or records. A new stream repeats it in smaller parts.
                if error.reason in ("MESSAGE_TOO_LARGE", "INVALID_REQUEST") and self._processed > 1:
                    self._subscribe.max_batch_records = self._processed // 2
                    self._subscribe.max_unacked_records = self._processed
                    error.retriable = True
                raise
            stream.send(ConsumeRequest(ack=delivery.delivery_id))
