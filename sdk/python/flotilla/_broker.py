"""One connection to a broker, and the watchdog that tells a frozen broker from a slow link."""

import itertools
import math
import os
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

import grpc

from . import _errors
from ._addresses import Target
from ._errors import Error
from ._threads import Flag, spawn
from .v1.admin_pb2_grpc import AdminServiceStub
from .v1.kv_pb2_grpc import KvServiceStub
from .v1.log_pb2 import TopicRef
from .v1.metadata_pb2 import MetadataServiceDescribeRequest
from .v1.metadata_pb2_grpc import MetadataServiceStub
from .v1.queues_pb2_grpc import QueuesServiceStub
from .v1.schemas_pb2_grpc import SchemaServiceStub
from .v1.stream_pb2_grpc import StreamServiceStub

MESSAGE_BYTES_MAX = 2**31 - 1
PROBE_SECONDS = 1.0

_TICK_SECONDS = 0.1
_SUSPECT_SECONDS = 1.35
_TICKS_PER_REQUEST = 3
_REQUESTS_MAX = 4
_WITNESS_SECONDS = 5
_PATIENCE_SECONDS = 10.0
_PATIENCE_SECONDS_MAX = 320.0
_PATIENCE_EXPIRY_SECONDS = 600
_SLOWEST_BYTES_PER_SECOND = 16_000
_SERVICES: list[Any] = [
    AdminServiceStub,
    KvServiceStub,
    MetadataServiceStub,
    QueuesServiceStub,
    SchemaServiceStub,
    StreamServiceStub,
]
# Without gRPC's keepalive: its pings wait behind a large request, and a proxy answers them for a frozen broker.
_CHANNEL_OPTIONS = [
    ("grpc.max_receive_message_length", MESSAGE_BYTES_MAX),
    # Despite its name, this is the timeout for connecting.
    ("grpc.min_reconnect_backoff_ms", 5_000),
    # A new channel must have its own connection, and not inherit the backoff of the one that it replaces.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_retries", 0),
]


class Broker:
    """One channel. Thread-safe."""

    def __init__(self, target: Target, turn: int, credentials: Any) -> None:
        options = [*_CHANNEL_OPTIONS, ("grpc.default_authority", target.address)]
        options.append(("grpc.enable_http_proxy", 1 if target.proxy else 0))
        self.channel = (
            grpc.secure_channel(target.uri, credentials, options)
            if credentials
            else grpc.insecure_channel(target.uri, options)
        )
        self.methods = {name: call for stub in _SERVICES for name, call in vars(stub(self.channel)).items()}
        self.target = target
        self.turn = turn
        self.opened_at = self.heard_at = time.monotonic()
        # When a health check was last overdue.
        self.suspected_at = -math.inf
        # Of the fastest call, and at most 1 s; 0 before the first.
        self.round_trip = 0.0
        # The running calls with the bytes of their requests, and those among them that may never end.
        self.calls: dict[object, int] = {}
        self.lasting: set[object] = set()
        # The ids and epochs of the brokers that this one has reported as fenced.
        self.fenced: set[tuple[int, int]] = set()
        self.closed = Flag()
        self._cause = ""

    def run(self, call: Callable[[], Any], size: int = 0, lasting: bool = False) -> Any:
        """Runs a call on the channel, and converts its failure."""
        key = object()
        self.calls[key] = size
        if lasting:
            self.lasting.add(key)
        try:
            return call()
        except grpc.RpcError as failure:
            error = _errors.from_call(failure, self.target.label)
        except ValueError:
            if not self.closed.is_set():
                raise
            error = Error(_errors.CONNECTION_FAILED, "", retriable=True)
        finally:
            del self.calls[key]
            self.lasting.discard(key)
        if self.closed.is_set() and error.reason == _errors.CONNECTION_FAILED:
            error = Error(error.reason, f"{self.target.label}: {self._cause}", True, error.maybe_applied)
        raise error

    def on_response(self, started: float) -> None:
        self.heard_at = time.monotonic()
        self.round_trip = min(self.round_trip or 1, self.heard_at - started)

    def hold(self, stream: Any) -> None:
        """Counts a stream that the application reads among the calls. Keeps no reference, which would keep it open."""
        key = object()

        def release() -> None:
            self.calls.pop(key, 0)
            self.lasting.discard(key)

        self.calls[key] = 0
        self.lasting.add(key)
        if not stream.add_callback(release):
            release()

    def describe(self, metadata: object, timeout: float) -> None:
        # Without a topic, the response would list all.
        request = MetadataServiceDescribeRequest(topics=[TopicRef(id=os.urandom(16))])
        response = self.run(lambda: self.methods["Describe"](request, timeout=timeout, metadata=metadata))
        self.fenced = {(broker.id, broker.epoch) for broker in response.brokers if broker.fenced}
        self.heard_at = time.monotonic()

    def probe(self) -> Any:
        """Starts a health check, which needs no login. Any response counts, except a proxy's for a dead broker."""
        started = time.monotonic()

        def on_done(call: Any) -> None:
            if not call.cancelled() and not (call.exception() and _errors.is_unanswered(_errors.from_call(call, ""))):
                self.on_response(started)

        call = self.channel.unary_unary("/grpc.health.v1.Health/Check").future(b"")
        call.add_done_callback(on_done)
        return call

    def close(self, cause: str = "the connection was closed") -> None:
        """Fails the running calls."""
        if not self.closed.is_set():
            self._cause = cause
            self.closed.set()
            self.channel.close()


class Patience:
    """How long a connection may be silent while nothing shows that its broker has failed."""

    def __init__(self) -> None:
        self._seconds = _PATIENCE_SECONDS
        self._doubled_at = -math.inf

    def base(self) -> float:
        return self._seconds if time.monotonic() - self._doubled_at < _PATIENCE_EXPIRY_SECONDS else _PATIENCE_SECONDS

    def seconds(self, broker: Broker, size: int = 0) -> float:
        return self.base() + (size + sum(broker.calls.copy().values())) / _SLOWEST_BYTES_PER_SECOND

    def double(self) -> None:
        """A response of unknown size may have been on its way."""
        self._seconds, self._doubled_at = min(2 * self.base(), _PATIENCE_SECONDS_MAX), time.monotonic()


class Silence:
    """Examines one silence of a broker that has calls; see docs/design/libraries.md. The caller closes it."""

    def __init__(
        self, broker: Broker, connect: Callable[[int], Broker], metadata: Callable[[], object], patience: Patience
    ) -> None:
        self._broker = broker
        self._heard_at = broker.heard_at
        self._connect = connect
        self._metadata = metadata
        self._patience = patience
        self._turn = broker.turn
        self._opened: list[Broker] = []
        self._requests: list[Future[None]] = []
        self._twin_asked = False
        self._failed = False
        # Counted in ticks, which leaves out the time for which this process was paused.
        self.seconds = PROBE_SECONDS
        # Another connection that has responded.
        self.witness: Broker | None = None

    def is_fatal(self) -> bool:
        broker = self._broker
        probe = broker.probe()
        try:
            for tick in itertools.count():
                failed = self._failed  # A response that has arrived meanwhile gets a whole tick to be read.
                if broker.closed.wait(_TICK_SECONDS) or broker.heard_at != self._heard_at or not broker.calls:
                    break
                self.seconds += _TICK_SECONDS
                if failed:
                    return True
                if self.seconds > self._patience.seconds(broker):
                    if self.witness:
                        self._patience.double()
                    return True
                if tick % _TICKS_PER_REQUEST == 0 and self.seconds > _SUSPECT_SECONDS + 2 * broker.round_trip:
                    broker.suspected_at = time.monotonic()
                    self._ask_witness()
                    probe = broker.probe() if probe.done() else probe
            return False
        finally:
            probe.cancel()

    def _ask_witness(self) -> None:
        """Tries several at once, because a load balancer may send each to the frozen broker."""
        self._requests = [request for request in self._requests if not request.done()]
        if len(self._requests) < (1 if self.witness else _REQUESTS_MAX):
            self._turn += not self.witness
            candidate = self.witness or self._open(self._turn)
            self._requests.append(spawn(lambda: self._consult(candidate)))

    def _consult(self, candidate: Broker) -> None:
        started = time.monotonic()
        try:
            candidate.describe(self._metadata(), _WITNESS_SECONDS)
        except Error:
            if self.witness is candidate:
                self.witness = None
            else:
                candidate.close()
            return
        self.witness = self.witness or candidate
        # Behind a load balancer, the client cannot know which broker it has reached.
        if candidate.fenced - self._broker.fenced:
            self.witness, self._failed = candidate, True
        elif not self._twin_asked and candidate.target != self._broker.target:
            self._twin_asked = True
            twin = self._open(self._broker.turn)
            try:
                twin.describe(self._metadata(), 1 + 2 * (time.monotonic() - started))
            except Error as error:
                self._failed |= _errors.is_unanswered(error)
            twin.close()

    def _open(self, turn: int) -> Broker:
        broker = self._connect(turn)
        self._opened.append(broker)
        return broker

    def close(self, kept: Broker | None) -> None:
        for broker in self._opened:
            if broker is not kept:
                broker.close()
