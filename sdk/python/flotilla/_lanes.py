"""Sends each record once, and in order within its partition.

A lane has one request in flight, and later records share the next. A topic has one lane, until some partitions stall.
Their records then pass through it to a child lane, which ends when it has none left.
"""

import itertools
import math
import re
import time
from abc import ABC, abstractmethod
from collections.abc import Sequence, Set
from contextlib import suppress
from typing import Self

from . import _errors
from ._connection import Connection, Retry
from ._errors import Error
from ._records import FieldPrefixes, Unpinned
from ._routing import Token, parse_token
from ._schemas import adopt, has_default_schema, is_mismatch, may_round, pin, pin_latest, widen, with_remedy
from ._threads import Runner
from .v1.error_pb2 import OUTCOME_NOT_APPLIED
from .v1.log_pb2 import TopicRef
from .v1.metadata_pb2 import MetadataServiceDescribeRequest
from .v1.stream_pb2 import CreateProducerTokenRequest, PublishRecord, PublishRequest, PublishResponse, PublishResult

# Estimates a record's heap, and keeps a request below the broker's limit of 10,000 records.
RECORD_OVERHEAD_BYTES = 200
_REQUEST_BYTES = 1 << 20
_REQUEST_RECORDS = _REQUEST_BYTES // RECORD_OVERHEAD_BYTES
_SEQUENCE_MAX = 2**32 - 1
# One such record makes the broker, or a proxy, reject its whole request.
_RECORD_ERRORS = {"INVALID_RECORD", "INVALID_TIMESTAMP", "MESSAGE_TOO_LARGE", "SCHEMA_NOT_FOUND", _errors.REFUSED}
_PARTITION_ERROR = re.compile(r"records failed; partition \d")
# How long the broker tries a request of a lane with several partitions, at first and in a retry.
_STALL_MS, _RETRY_STALL_MS = 2_000, 8_000
# How long records without a key avoid a partition that has stalled, and how often the metadata renews that.
_AVOID_SECONDS, _DESCRIBE_SECONDS = 30, 10
_CHILD_POLL_SECONDS = 0.05
# How long records wait for a look-up that only a later one needs.
_WIDEN_SECONDS = 1
_RECORD = FieldPrefixes(PublishRequest.RECORDS_FIELD_NUMBER)

Result = PublishResult | Error


class _DefaultSchema(bytes):
    """A serialized PublishRecord whose schema id is the client's choice."""


class _LatestSchema(bytes):
    """Such a record after it was refused, with the id of another version."""


class Outgoing:
    """A buffered record. `_data` is a serialized PublishRecord, and `_size` its share of the buffer.

    Its outcome is `_results[_index]`. Most are never read, and an object for each would cost a quarter of the CPU.
    """

    __slots__ = ("_awaited", "_data", "_deadline", "_index", "_results", "_size")
    _awaited: bool
    _data: bytes
    _deadline: float
    _index: int
    _results: Sequence[Result] | None
    _size: int

    def _has_result(self) -> bool:
        return self._results is not None

    def _fixed_to(self, partition: int) -> Self:
        """Another sequence, or a token with more partitions, would send it elsewhere."""
        self._data = type(self._data)(self._data + PublishRecord(partition=partition).SerializeToString())
        return self


class Topic(ABC):
    """What the lanes of a topic share. They can share a token, since each partition checks sequences by itself."""

    def __init__(self, connection: Connection, name: str) -> None:
        self.connection = connection
        self.name = name
        self._token_request = CreateProducerTokenRequest(topic=name)
        self.token: Token | None = None
        self.stalled_at: dict[int, float] = {}
        self._described_at = -math.inf
        # Only the broker knows the bytes of such a key, and so its partition. The topic then keeps one lane.
        self.has_json_keys = False

    @abstractmethod
    def finish(self, records: list[Outgoing], results: Sequence[Result]) -> None:
        """Only a list can hold errors."""

    def create_token(self, deadline: float) -> Token:
        retry = Retry(self.connection, deadline - time.monotonic())
        text = self.connection.call("CreateProducerToken", self._token_request, retry).producer_token
        self.token = token = parse_token(text, itertools.count(1))
        return token

    def pin(self, records: list[Outgoing]) -> None:
        """If a schema is not found, removes its record and those after it from the list, and raises if it is first."""
        widened = False
        for index in [index for index, each in enumerate(records) if type(each._data) in (Unpinned, _DefaultSchema)]:
            record = records[index]
            message = PublishRecord.FromString(record._data)
            if type(record._data) is _DefaultSchema:
                message.schema_id = 0
            kind = _DefaultSchema if has_default_schema(message) else bytes
            try:
                if not widened and kind is _DefaultSchema and may_round(self.connection, self.name, message):
                    seconds = min(record._deadline - time.monotonic(), _WIDEN_SECONDS if index else math.inf)
                    widen(self.connection, self.name, Retry(self.connection, seconds))
                    widened = True
                pin(self.connection, self.name, message, Retry(self.connection, record._deadline - time.monotonic()))
            except Error:
                del records[max(index, 1) :]
                if index == 0:
                    raise
                return
            self.has_json_keys |= message.HasField("key_json") and not message.HasField("partition")
            record._data = kind(message.SerializeToString())

    def pin_latest(self, record: Outgoing) -> bool:
        """Returns whether a refused record has another version to try."""
        if type(record._data) is not _DefaultSchema:
            return False
        message = PublishRecord.FromString(record._data)
        retry = Retry(self.connection, record._deadline - time.monotonic())
        if changed := pin_latest(self.connection, self.name, [message], retry):
            record._data = _LatestSchema(message.SerializeToString())
        return changed

    def avoided(self) -> set[int]:
        since = time.monotonic() - _AVOID_SECONDS
        return {partition for partition, at in self.stalled_at.copy().items() if at > since}

    def _avoid_offline(self) -> None:
        """Otherwise each offline partition would stall a request, and again whenever its avoidance ends."""
        if time.monotonic() < self._described_at + _DESCRIBE_SECONDS:
            return
        self._described_at = time.monotonic()
        offline: list[int] = []
        with suppress(Error):
            request = MetadataServiceDescribeRequest(topics=[TopicRef(name=self.name)])
            for topic in self.connection.attempt("Describe", request, _STALL_MS / 1000).topics:
                offline = [each.index for each in topic.partitions if each.leader < 0]
        kept = {partition: self.stalled_at[partition] for partition in self.avoided()}
        self.stalled_at = kept | dict.fromkeys(offline, time.monotonic())

    def choose_sequence(self, token: Token, stalled: Set[int]) -> int:
        """The sequence selects the partition of the records without a key, and may have gaps."""
        if self.stalled_at:
            self._avoid_offline()
        for shunned in ({*stalled, *self.avoided()}, stalled) if self.stalled_at or stalled else ():
            if 0 < len(shunned) < token.partitions:
                return next(each for each in token.sequences if token.keyless_partition(each) not in shunned)
        return next(token.sequences)


class _Stall(Exception):
    """Ends the retries of a request, of which only some partitions have failed."""

    def __init__(self, error: Error, partitions: list[int], stalled: set[int]) -> None:
        self.error = error
        # For each record of the request.
        self.partitions = partitions
        self.stalled = stalled


class _Request(Retry):
    """The attempts of one sequence, and what they have reported for each record."""

    def __init__(self, topic: Topic, records: list[Outgoing], token: Token, sequence: int, width: int) -> None:
        super().__init__(topic.connection, records[0]._deadline - time.monotonic())
        self.records = records
        self.token = token
        self.known: list[PublishResult | None] = [None] * len(records)
        self._width = width
        self.message = PublishRequest(
            topic=topic.name, producer_token=token.text, sequence=sequence, timeout_ms=_STALL_MS if width > 1 else 0
        )
        self.message.MergeFromString(b"".join([_RECORD[len(record._data)] + record._data for record in records]))

    def check(self, response: PublishResponse) -> None:
        if response.HasField("error"):
            for index, (known, result) in enumerate(zip(self.known, response.results, strict=True)):
                if known is None or known.HasField("error"):
                    self.known[index] = result
            for result in response.results:
                if result.error.retriable:
                    raise Error(result.error.reason, response.error.message, retriable=True, maybe_applied=True)

    def back_off(self, error: Error) -> None:
        if self._width > 1 and error.retriable and _PARTITION_ERROR.search(error.message):
            partitions = _partitions(self.records, self.token, self.message.sequence)
            results = zip(partitions, self.known, strict=True)
            stalled = {partition for partition, known in results if known is None or known.error.retriable}
            if 0 < len(stalled) < self._width:
                raise _Stall(error, partitions, stalled)
            self.message.timeout_ms = _RETRY_STALL_MS
        super().back_off(error)

    def outcome(self, index: int, error: Error) -> Result:
        if (known := self.known[index]) is None or not known.HasField("error"):
            return error if known is None else known
        own = _errors.from_message(known.error)
        maybe_applied = own.maybe_applied or self.maybe_applied
        return self.with_cause(Error(own.reason, own.message or error.message, own.retriable, maybe_applied))

    def may_have_stored(self, index: int, error: Error) -> bool:
        known = self.known[index]
        this_attempt = error.maybe_applied if known is None else known.error.outcome != OUTCOME_NOT_APPLIED
        return self.maybe_applied or this_attempt


class Lane:
    """Any thread may append to `queue`. The lane's own removes a record, once it has a result or a child has it."""

    def __init__(self, topic: Topic, partitions: set[int] | None = None, resend: _Request | None = None) -> None:
        self._topic = topic
        self._partitions = partitions or set()
        # The records at the head of the queue that may be stored under the sequence of the parent's request.
        self._resend = resend
        self._children: list[Lane] = []
        self._records_max = _REQUEST_RECORDS
        self.queue: list[Outgoing] = []
        self.runner = Runner(self.queue, self._send_next)

    def unfinished(self) -> list[Outgoing]:
        """May hold a record twice. Also wakes the lanes, in case a signal has interrupted that."""
        records = self.queue.copy()
        if records:
            self.runner.wake()
        for child in self._children:
            records += child.unfinished()
        return records

    def _has_records(self) -> bool:
        return bool(self.queue) or any(child._has_records() for child in self._children)

    def _send_next(self) -> None:
        request, self._resend = self._resend, None
        reuses_token = bool(token := self._topic.token)
        if request is None:
            records = self._next_records()
            try:
                if time.monotonic() >= records[0]._deadline:
                    raise Error("REQUEST_TIMED_OUT", "the record was not sent within retry_timeout", retriable=True)
                token = token or self._topic.create_token(records[0]._deadline)
                self._topic.pin(records)
            except Exception as failure:
                error = _known(failure)
                self._finish(records, [Error(error.reason, error.message, error.retriable)] * len(records))
                return
            request = self._prepare(records, token)
        if request:
            self._send(request, reuses_token)

    def _next_records(self) -> list[Outgoing]:
        records, size = self.queue[: self._records_max], 0
        for count, record in enumerate(records):
            size += record._size
            if size > _REQUEST_BYTES and count:
                return records[:count]
        return records

    def _prepare(self, records: list[Outgoing], token: Token) -> _Request | None:
        """Passes the children their records, and returns a request with the others."""
        # This comes before the sequence, which must be higher than those of the children that have ended.
        self._children = [child for child in self._children if child._has_records()]
        unpredictable = self._topic.has_json_keys and not self._partitions
        if unpredictable and self._children:
            time.sleep(_CHILD_POLL_SECONDS)
            return None
        owners = {partition: child for child in self._children for partition in child._partitions}
        sequence = next(token.sequences) if self._partitions else self._topic.choose_sequence(token, owners.keys())
        if sequence > _SEQUENCE_MAX:
            self._topic.token = None
            return None
        if owners:
            own = []
            for record, partition in zip(records, _partitions(records, token, sequence), strict=True):
                if partition in owners:
                    owners[partition].queue.append(record._fixed_to(partition))
                else:
                    own.append(record)
            self.queue[: len(records)] = own
            records = own
            for child in self._children:
                if child.queue:
                    child.runner.wake()
        width = 1 if unpredictable else len(self._partitions) or token.partitions
        return _Request(self._topic, records, token, sequence, width) if records else None

    def _send(self, request: _Request, reuses_token: bool) -> None:
        """Leaves the records in the queue if they need another request."""
        topic, records = self._topic, request.records
        try:
            response: PublishResponse = topic.connection.call("Publish", request.message, request, request.check)
        except _Stall as stall:
            self._split(request, stall)
        except Exception as failure:
            error = _known(failure)
            # The topic was created again, or its max.message.bytes was lowered.
            outdated = reuses_token and "producer_token" in error.message
            # If a proxy refuses every request, asking for a new token ends the splitting.
            if outdated or error.reason == _errors.REFUSED:
                topic.token = None
            one_is_invalid = error.reason in _RECORD_ERRORS or "has no partition" in error.message
            if len(records) == 1 and is_mismatch(error) and topic.pin_latest(records[0]):
                self._records_max = 1
            elif error.maybe_applied or not (outdated or (one_is_invalid and len(records) > 1)):
                if len(records) == 1 and type(data := records[0]._data) in (_DefaultSchema, _LatestSchema):
                    error = with_remedy(topic.connection, topic.name, [PublishRecord.FromString(data)], error)
                self._finish(records, [request.outcome(index, error) for index in range(len(records))])
            elif not outdated:
                self._records_max = len(records) // 2
        else:
            if response.next_producer_token and topic.token is request.token:
                topic.token = parse_token(response.next_producer_token, request.token.sequences)
            if response.HasField("error"):
                error = _errors.from_message(response.error)
                self._finish(records, [request.outcome(index, error) for index in range(len(records))])
            else:
                if type(records[0]._data) is _LatestSchema:
                    adopt(topic.connection, topic.name, PublishRecord.FromString(records[0]._data))
                self._finish(records, response.results)

    def _finish(self, records: list[Outgoing], results: Sequence[Result]) -> None:
        self._topic.finish(records, results)
        del self.queue[: len(records)]
        self._records_max = min(2 * self._records_max, _REQUEST_RECORDS)

    def _split(self, request: _Request, stall: _Stall) -> None:
        """Finishes the records of the other partitions, and gives those of the stalled ones to a new child."""
        topic, records, token, partitions = self._topic, request.records, request.token, stall.partitions
        topic.stalled_at.update(dict.fromkeys(stall.stalled, time.monotonic()))
        moved = [index for index, partition in enumerate(partitions) if partition in stall.stalled]
        done = [index for index, partition in enumerate(partitions) if partition not in stall.stalled]
        resend, again = None, []
        if any(request.may_have_stored(index, stall.error) for index in moved):
            # Unchanged, so that each partition gets the same batches as before.
            same = [records[index] for index in moved]
            resend = _Request(topic, same, token, request.message.sequence, len(stall.stalled))
            resend.known, resend.maybe_applied = [request.known[index] for index in moved], True
        elif len(topic.avoided()) < token.partitions:
            again = [index for index in moved if token.partition(records[index]._data) is None]
            moved = sorted({*moved} - {*again})
        child = Lane(topic, {partitions[index] for index in moved}, resend)
        child.queue += resend.records if resend else [records[index]._fixed_to(partitions[index]) for index in moved]
        self._children = [*self._children, child]
        topic.finish([records[index] for index in done], [request.outcome(index, stall.error) for index in done])
        self.queue[: len(records)] = [records[index] for index in again]
        child.runner.wake()
        if again:
            topic.connection.warn(stall.error)


def _partitions(records: list[Outgoing], token: Token, sequence: int) -> list[int]:
    keyless = token.keyless_partition(sequence)
    return [keyless if (partition := token.partition(record._data)) is None else partition for record in records]


def _known(failure: Exception) -> Error:
    return failure if isinstance(failure, Error) else Error("UNKNOWN_SERVER_ERROR", repr(failure), maybe_applied=True)
