"""Sends every call to one broker, and moves to the next address after a failure."""

import base64
import itertools
import logging
import math
import os
import random
import re
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, ClassVar, TypedDict, TypeVar

import grpc

from . import _errors
from ._errors import Error
from .v1.admin_pb2_grpc import AdminServiceStub
from .v1.kv_pb2_grpc import KvServiceStub
from .v1.log_pb2 import TopicRef
from .v1.metadata_pb2 import MetadataServiceDescribeRequest
from .v1.metadata_pb2_grpc import MetadataServiceStub
from .v1.queues_pb2_grpc import QueuesServiceStub
from .v1.stream_pb2_grpc import StreamServiceStub

T = TypeVar("T")
log = logging.getLogger("flotilla")

MESSAGE_BYTES_MAX = 2**31 - 1
# Longer than a broker retries by itself.
_ATTEMPT_SECONDS = 35.0
_WARNING_INTERVAL_SECONDS = 10
_SERVICES: list[Any] = [AdminServiceStub, KvServiceStub, MetadataServiceStub, QueuesServiceStub, StreamServiceStub]
_CHANNEL_OPTIONS = [
    ("grpc.max_receive_message_length", MESSAGE_BYTES_MAX),
    # These detect a frozen broker. Despite its name, the last one is the timeout for connecting.
    ("grpc.keepalive_time_ms", 2_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.min_reconnect_backoff_ms", 5_000),
    # A new channel must not inherit the backoff of the one that it replaces.
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_retries", 0),
]


class Options(TypedDict, total=False):
    """The keyword arguments of `connect`. Times are in seconds, and None selects the default."""

    user: str | None
    password: str | None
    token: str | Callable[[], str] | None
    ca: str | Path | None
    cert: str | Path | None
    key: str | Path | None
    tls: bool | None
    client_id: str | None
    connect_timeout: float | None
    retry_timeout: float | None
    buffer_bytes: int | None


class Broker:
    """The channel to one address."""

    def __init__(self, address: str, credentials: Any) -> None:
        self.address = address
        self.channel = (
            grpc.secure_channel(f"dns:///{address}", credentials, _CHANNEL_OPTIONS)
            if credentials
            else grpc.insecure_channel(f"dns:///{address}", _CHANNEL_OPTIONS)
        )
        self.methods = {name: call for stub in _SERVICES for name, call in vars(stub(self.channel)).items()}


class Connection:
    """Thread-safe."""

    _open: ClassVar[set["Connection"]] = set()

    def __init__(self, addresses: str | Sequence[str], options: Options) -> None:
        if unknown := options.keys() - Options.__optional_keys__:
            raise TypeError(f"unknown option {min(unknown)!r}; use one of {sorted(Options.__optional_keys__)}")
        self._addresses = _parse(addresses)
        self._options = options
        self._credentials = _credentials(options)
        self._brokers: dict[str, Broker] = {}
        self._index = random.randrange(len(self._addresses))
        self._lock = threading.Lock()
        self._warned_at = -math.inf
        self.pid = os.getpid()
        self.retry_timeout = options.get("retry_timeout") or math.inf
        self.closed = threading.Event()
        # The workers, loops, locks and leases that closing the client must end.
        self.resources: set[object] = set()
        for other in self._open.copy():  # gRPC can hang in the child of a process that was using it.
            other.check_process()
        self._open.add(self)

    def verify(self) -> None:
        """Tries every address at least once. Later calls retry for much longer, which would hide a wrong address."""
        deadline = time.monotonic() + (self._options.get("connect_timeout") or 5)
        failures: dict[str, str] = {}
        # Without a topic, the response would list all.
        request = MetadataServiceDescribeRequest(topics=[TopicRef(id=os.urandom(16))])
        for attempts in itertools.count():
            if attempts >= len(self._addresses):
                if time.monotonic() >= deadline:
                    break
                time.sleep(0.5)
            address = self._addresses[self._index]
            try:
                self.attempt("Describe", request, 10)
                return
            except Error as error:
                if not error.retriable:
                    raise
                failures[address] = error.message
        advice = "the certificates of both sides" if self._credentials else "whether it needs TLS (ca=...)"
        message = f"cannot connect; check the cluster's addresses, and {advice}. " + "; ".join(failures.values())
        raise Error(_errors.CONNECTION_FAILED, message, retriable=True)

    def check_process(self) -> None:
        if os.getpid() != self.pid:
            advice = "close it before the fork, or use multiprocessing's start method 'spawn'"
            raise Error("CLOSED", f"the parent process had a client open when it forked; {advice}")

    def broker(self) -> Broker:
        self.check_process()
        with self._lock:
            if self.closed.is_set():
                raise _errors.closed()
            address = self._addresses[self._index]
            if address not in self._brokers:
                self._brokers[address] = Broker(address, self._credentials)
            return self._brokers[address]

    def metadata(self) -> list[tuple[str, str | bytes]]:
        options = self._options
        metadata: list[tuple[str, str | bytes]] = []
        if client_id := options.get("client_id"):
            metadata.append(("flotilla-client-id-bin", client_id.encode()))
        if token := options.get("token"):
            try:
                metadata.append(("authorization", f"Bearer {(token() if callable(token) else token).strip()}"))
            except Exception as error:
                raise Error("SASL_AUTHENTICATION_FAILED", f"cannot get a token: {error!r}", retriable=True) from error
        elif user := options.get("user"):
            login = base64.b64encode(f"{user}:{options.get('password') or ''}".encode())
            metadata.append(("authorization", f"Basic {login.decode()}"))
        return metadata

    def guard(self, broker: Broker, call: Callable[[], T]) -> T:
        """Runs a call on the broker's channel, and converts its failure."""
        try:
            return call()
        except grpc.RpcError as failure:
            error = _errors.from_call(failure, broker.address)
        except ValueError:
            if self._brokers.get(broker.address) is broker:
                raise
            error = Error(_errors.CONNECTION_FAILED, f"{broker.address}: the connection was closed", retriable=True)
        self.on_failure(broker, error)
        raise error

    def on_failure(self, broker: Broker, error: Error) -> None:
        with self._lock:
            if not error.retriable or self._brokers.get(broker.address) is not broker:
                return
            if self._addresses[self._index] == broker.address:
                self._index = (self._index + 1) % len(self._addresses)
            if error.reason != _errors.CONNECTION_FAILED:
                return
            # gRPC reconnects only while a thread waits on the channel, so a new one is faster.
            del self._brokers[broker.address]
        broker.channel.close()

    def attempt(self, method: str, request: object, timeout: float, broker: Broker | None = None) -> Any:
        target = broker or self.broker()
        limit = None if timeout == math.inf else timeout
        return self.guard(target, lambda: target.methods[method](request, timeout=limit, metadata=self.metadata()))

    def call(
        self,
        method: str,
        request: object,
        retry: "Retry | None" = None,
        check: Callable[[Any], None] = lambda response: None,
    ) -> Any:
        """Sends an idempotent request until it succeeds. `check` raises the error that a response holds."""
        retry = retry or Retry(self, self.retry_timeout)
        while True:
            broker = None
            try:
                broker = self.broker()
                response = self.attempt(method, request, retry.attempt_seconds(), broker)
                check(response)
                return response
            except Error as error:
                if broker:
                    self.on_failure(broker, error)
                retry.back_off(error)

    def warn(self, error: Error) -> None:
        if time.monotonic() - self._warned_at > _WARNING_INTERVAL_SECONDS:
            self._warned_at = time.monotonic()
            log.warning("Retrying after %s", error)

    def close(self) -> None:
        with self._lock:
            self.closed.set()
            brokers, self._brokers = self._brokers, {}
        for broker in brokers.values():
            broker.channel.close()
        self._open.discard(self)


class Retry:
    """The backoff and the deadline of one request. Setting `stop` ends its retries."""

    def __init__(
        self,
        connection: Connection,
        timeout: float = math.inf,
        stop: threading.Event | None = None,
        attempt: float = _ATTEMPT_SECONDS,
    ) -> None:
        self._connection = connection
        self._deadline = time.monotonic() + timeout
        self._stop = stop or connection.closed
        self._attempt = attempt
        self._delay = 0.02
        self.maybe_applied = False

    def attempt_seconds(self) -> float:
        return min(self._attempt, self._deadline - time.monotonic())

    def back_off(self, error: Error) -> None:
        """Waits for the next attempt, or raises the error if there is none."""
        error.maybe_applied = self.maybe_applied = self.maybe_applied or error.maybe_applied
        delay = self._delay * random.uniform(0.5, 1)
        self._delay = min(2 * self._delay, 1)
        if not error.retriable or time.monotonic() + delay >= self._deadline or self._stop.wait(delay):
            raise error
        self._connection.warn(error)


class StubChannel:
    """What a generated stub needs of a channel. Each call goes once to the current broker, with the login."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    def __getattr__(self, kind: str) -> Callable[..., Any]:
        def bind(path: str, **serializers: Any) -> Callable[..., Any]:
            def call(request: object, timeout: float | None = None) -> Any:
                broker, metadata = self._connection.broker(), self._connection.metadata()
                method = getattr(broker.channel, kind)(path, **serializers)
                return self._connection.guard(broker, lambda: method(request, timeout=timeout, metadata=metadata))

            return call

        return bind


def _parse(addresses: str | Sequence[str]) -> list[str]:
    text = addresses if isinstance(addresses, str) else ",".join(addresses)
    parsed = [address.strip() for address in text.strip(", \r\n").split(",")]
    for address in parsed:
        match = re.fullmatch(r"(?:[\w.-]+|\[[\w:.%]+\]):(\d+)", address)
        if not match or not 0 < int(match[1]) < 65536:
            raise Error("INVALID_CONFIG", f"address {address!r} is not HOST:PORT, such as localhost:9092")
    return list(dict.fromkeys(parsed))


def _credentials(options: Options) -> Any:
    for option, needed in (("password", "user"), ("key", "cert")):
        if options.get(option) and not options.get(needed):
            raise Error("INVALID_CONFIG", f"{option} is set, but {needed} is not")
    tls = options.get("tls")
    if not (any(options.get(name) for name in ("ca", "cert", "user", "token")) if tls is None else tls):
        return None
    ca, cert, key = options.get("ca"), options.get("cert"), options.get("key") or options.get("cert")
    if "-----BEGIN" in f"{ca}{cert}{key}":
        raise Error("INVALID_CONFIG", "ca, cert and key must be paths, not the content of their files")
    # gRPC would report a bad file as a failure to connect.
    context, loading = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), f"ca={ca}"
    try:
        if ca:
            context.load_verify_locations(ca)
        if cert:
            loading = f"cert={cert} with its unencrypted key={key}"
            context.load_cert_chain(cert, key, password="")
    except OSError as error:
        raise Error("INVALID_CONFIG", f"cannot load {loading} as PEM in UTF-8: {error}") from None
    return grpc.ssl_channel_credentials(*(Path(path).read_bytes() if path else None for path in (ca, key, cert)))
