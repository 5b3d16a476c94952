"""Reads topics, alone or as a member of a consumer group."""

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Literal, TypeVar

from ._connection import MESSAGE_BYTES_MAX, Connection, Retry, log
from ._errors import Error
from ._records import Record, to_ms
from ._streams import Source, Stream
from ._transactions import Batch
from .v1 import stream_pb2
from .v1.stream_pb2 import ConsumeRequest, ConsumeResponse, ReadRequest, ReadResponse, RecordAck, Subscribe

T = TypeVar("T")
Position = Literal["earliest", "latest"]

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


def subscription(topics: list[str], group: str, start: Position, ack_timeout: float, max_batch: int) -> Subscribe:
    return Subscribe(
        group=group,
        topics=topics,
        position=_position(start),
        ack_timeout_ms=to_ms(ack_timeout),
        max_batch_records=max_batch,
        max_unacked_records=2 * max_batch,
        max_message_bytes=MESSAGE_BYTES_MAX,
    )


class Reader(Source[Record]):
    """The records of a topic, without a group. A failure neither repeats nor skips any."""

    def __init__(
        self,
        connection: Connection,
        topic: str,
        start: Position | datetime | Mapping[int, int],
        partition: int | None,
        follow: bool,
    ) -> None:
        super().__init__(connection)
        self._request = ReadRequest(
            topic=topic, partition=partition, stop_at_end=not follow, max_message_bytes=MESSAGE_BYTES_MAX
        )
        if isinstance(start, datetime):
            self._request.timestamp_ms = to_ms(start.timestamp())
        elif isinstance(start, Mapping):
            self._request.offsets.update(start)
        else:
            self._request.position = _position(start)

    def _open(self) -> Stream:
        return Stream(self._connection, "Read", self._request)

    def _is_endless(self) -> bool:
        return not self._request.stop_at_end

    def _decode(self, response: ReadResponse) -> Sequence[Record]:
        if response.next_offsets:
            self._request.ClearField("start")  # It would skip the first records of a new partition.
            self._request.offsets.update(response.next_offsets)
        return list(map(Record, response.records))


class _Member(Source[T]):
    def __init__(self, connection: Connection, subscribe: Subscribe) -> None:
        super().__init__(connection)
        self._subscribe = subscribe
        self._delivery: ConsumeResponse | None = None

    def _open(self) -> Stream:
        stream = Stream(self._connection, "Consume", ConsumeRequest(subscribe=self._subscribe), bidirectional=True)
        stream.send(ConsumeRequest(ack=0))  # Tells the broker that this client acknowledges every delivery.
        return stream

    def _can_resume(self, error: Error) -> bool:
        return error.reason in _FENCED


class Consumer(_Member[Record]):
    """A member of a consumer group. A record is committed once the loop asks for the next one."""

    def _decode(self, response: ConsumeResponse) -> Sequence[Record]:
        self._delivery = response
        return list(map(Record, response.records))

    def _on_progress(self) -> bool:
        stream, delivery, processed = self._stream, self._delivery, self._processed
        if not stream or not delivery or stream.error:
            return False
        if processed == len(delivery.records):
            stream.send(ConsumeRequest(ack=delivery.delivery_id))
        else:
            offsets = {(record.topic, record.partition): record.offset for record in delivery.records[:processed]}
            for (topic, partition), offset in offsets.items():
                stream.send(ConsumeRequest(ack_record=RecordAck(topic=topic, partition=partition, offset=offset)))
        return True

    def _commit(self) -> None:
        self._on_progress()
        self._delivery = None

    def _on_unconfirmed(self) -> None:
        log.warning("The last commit of group %s is not confirmed; records may come again", self._subscribe.group)


class Transformer(_Member[tuple[Record, Batch]]):
    """A member of a consumer group that commits each delivery in one transaction with its output."""

    def __init__(self, connection: Connection, subscribe: Subscribe) -> None:
        subscribe.transactional = True
        super().__init__(connection, subscribe)
        self._output = Batch()

    def _decode(self, response: ConsumeResponse) -> Sequence[tuple[Record, Batch]]:
        self._delivery, self._output = response, Batch()
        return [(Record(record), self._output) for record in response.records]

    def _on_progress(self) -> bool:
        return self._stream is not None and self._stream.error is None

    def _commit(self) -> None:
        stream, delivery, self._delivery = self._stream, self._delivery, None
        if stream and delivery and self._processed == len(delivery.records):
            request = self._output._seal()
            request.ack_tokens.append(delivery.ack_token)
            try:
                self._connection.call("Transact", request, Retry(self._connection, stop=self._stopped))
            except Error as error:
                # The output may exceed a transaction's bytes or records. A new stream repeats it in smaller parts.
                if error.reason in ("MESSAGE_TOO_LARGE", "INVALID_REQUEST") and self._processed > 1:
                    self._subscribe.max_batch_records = self._processed // 2
                    self._subscribe.max_unacked_records = self._processed
                    error.retriable = True
                raise
            stream.send(ConsumeRequest(ack=delivery.delivery_id))
