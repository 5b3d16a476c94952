"""Sends every call to one broker, and opens a connection to the next address after a failure."""

import base64
import itertools
import logging
import math
import os
import random
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import Future, wait
from contextlib import suppress
from pathlib import Path
from typing import Any, ClassVar, TypedDict, TypeVar

import grpc

from . import _errors
from ._addresses import Addresses
from ._broker import MESSAGE_BYTES_MAX as MESSAGE_BYTES_MAX
from ._broker import PROBE_SECONDS, Broker, Patience, Silence
from ._errors import Error
from ._floats import Floats
from ._process import Forks
from ._records import OnError
from ._threads import Flag, log_aside, spawn

T = TypeVar("T")
log = logging.getLogger("flotilla")

# With the patience of a connection, longer than a broker retries by itself.
_ATTEMPT_SECONDS = 25.0
_WARNING_INTERVAL_SECONDS = 10
# Limits the handshakes that a cluster gets while it responds with errors.
_CONNECTION_SECONDS_MIN = 0.5
# A connection carries 128 calls through nginx, and further ones would wait for these to end.
_LASTING_CALLS_MAX = 100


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
    on_error: OnError | None
    detached: bool | None


class Connection:
    """Thread-safe."""

    _open: ClassVar[set["Connection"]] = set()

    def __init__(self, addresses: str | Sequence[str], options: Options) -> None:
        if unknown := options.keys() - Options.__optional_keys__:
            raise TypeError(f"unknown option {min(unknown)!r}; use one of {sorted(Options.__optional_keys__)}")
        self._addresses = Addresses(addresses)
        self._options = options
        self._credentials = _credentials(options)
        self._current: Broker | None = None
        # Every open channel. One that is no longer current stays open until its calls have ended.
        self._brokers: set[Broker] = set()
        self._watchdogs: set[Future[None]] = set()
        self._turn = random.randrange(len(self._addresses))
        self._patience = Patience()
        self.stream_patience = Patience()
        self._lock = threading.RLock()  # A signal handler may close the client.
        self._warned_at = -math.inf
        self.pid = os.getpid()
        self.retry_timeout = options.get("retry_timeout") or math.inf
        self.closed = Flag()
        # The workers, loops, locks and leases that closing the client must end.
        self.resources: set[object] = set()
        self.detached = bool(options.get("detached"))
        # By subject, the default version at its first use; by id, those that are known to exist.
        self.schema_ids: dict[int | str, int] = {}
        # By id, the floats of each version that was looked up.
        self.floats: dict[int, Floats] = {}
        # By subject, the default version at its last look-up.
        self.latest_ids: dict[str, int] = {}
        if any(other.pid != self.pid for other in self._open.copy()):  # gRPC would hang.
            cause = "the parent process was using gRPC when it forked, as for a loop, a worker or a lock"
            advice = "end those first, drop gunicorn's --preload, or use multiprocessing's start method 'spawn'"
            raise Error("CLOSED", f"{cause}; {advice}")
        self._open.add(self)

    def verify(self) -> None:
        """Tries every address at least once. Later calls retry for much longer, which would hide a wrong address."""
        deadline = time.monotonic() + (self._options.get("connect_timeout") or 5)
        failures: dict[str, str] = {}
        proxied = False
        for attempts in itertools.count():
            if attempts >= len(self._addresses):
                if time.monotonic() >= deadline:
                    break
                time.sleep(0.5)
            broker = self.broker()
            try:
                broker.describe(self.metadata(), 10)
                return
            except Error as error:
                if not error.retriable:
                    raise
                self._leave(broker)
                failures[broker.target.address] = error.message
                proxied |= bool(broker.target.proxy)
        advice = "the certificates of both sides" if self._credentials else "whether it needs TLS (ca=...)"
        if proxied:
            advice = "whether the proxy can reach them; to bypass it, add their hosts to no_proxy"
        message = f"cannot connect; check the cluster's addresses, and {advice}. " + "; ".join(failures.values())
        raise Error(_errors.CONNECTION_FAILED, message, retriable=True)

    def check_process(self) -> None:
        if os.getpid() != self.pid:
            raise Error("CLOSED", "the client belongs to the parent process; connect again after the fork")

    def suspend(self, deadline: float) -> bool:
        """Closes the channels, unless a call could not simply be retried. After True, calls wait for `resume`."""
        if self.pid != os.getpid() or self.resources or any(broker.lasting for broker in self._brokers):
            return False
        self._lock.acquire()
        self._current = None
        while any(broker.calls for broker in self._brokers) and time.monotonic() < deadline:
            time.sleep(0.005)
        for broker in self._brokers:
            broker.close()
        return True

    def resume(self) -> None:
        self._lock.release()

    def broker(self) -> Broker:
        self.check_process()
        current = self._current
        if current and len(current.lasting) < _LASTING_CALLS_MAX:
            return current
        if threading.current_thread() is threading.main_thread():
            # A signal handler that flushes must not find the lock held by the code that it has interrupted.
            with suppress(RuntimeError):  # The interpreter is exiting.
                return spawn(self._next_broker).result()
        return self._next_broker()

    def _next_broker(self) -> Broker:
        with self._lock:
            if self.closed.is_set():
                raise _errors.closed()
            if self._current and len(self._current.lasting) < _LASTING_CALLS_MAX:
                return self._current
            return self._use(self._connect(self._turn))

    def _connect(self, turn: int) -> Broker:
        with self._lock:
            if self.closed.is_set():
                raise _errors.closed()
            _forks.may_run = True
            broker = Broker(self._addresses.target(turn), turn, self._credentials)
            self._brokers = {broker, *(other for other in self._brokers if not other.closed.is_set())}
            return broker

    def _use(self, broker: Broker) -> Broker:
        self._current, self._turn = broker, broker.turn
        with suppress(RuntimeError):  # The interpreter is exiting.
            watchdog = spawn(lambda: self._watch(broker))
            self._watchdogs.add(watchdog)
            watchdog.add_done_callback(self._watchdogs.discard)
        return broker

    def _leave(self, broker: Broker) -> None:
        """Later calls use a new connection, which a load balancer can send to another broker."""
        if self._current is broker:
            self._current, self._turn = None, broker.turn + 1

    def _watch(self, broker: Broker) -> None:
        while not broker.closed.wait(broker.heard_at + PROBE_SECONDS - time.monotonic()):
            if time.monotonic() < broker.heard_at + PROBE_SECONDS:
                continue
            if broker.calls:
                self._examine(broker)
            elif broker is self._current:
                broker.heard_at = time.monotonic()
            else:
                broker.close()

    def _examine(self, broker: Broker) -> None:
        silence = Silence(broker, self._connect, self.metadata, self._patience)
        kept = None
        try:
            if silence.is_fatal():
                with self._lock:
                    if (witness := silence.witness) and self._current in (broker, None):
                        kept = self._use(witness)
                    self._leave(broker)
                broker.close(f"no response for {silence.seconds:.1f} s")
        finally:
            silence.close(kept)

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

    def guard(self, broker: Broker, call: Callable[[], T], size: int = 0, lasting: bool = False) -> T:
        """Runs a call on the broker's channel, and converts its failure. `size` is that of its request."""
        try:
            result: T = broker.run(call, size, lasting)
            return result
        except Error as error:
            self.on_failure(broker, error)
            raise

    def on_failure(self, broker: Broker, error: Error) -> None:
        """The broker's other calls go on: a proxy may have cut only this one."""
        age = time.monotonic() - broker.opened_at
        if error.retriable and (_errors.is_unanswered(error) or age >= _CONNECTION_SECONDS_MIN):
            self._leave(broker)

    def attempt(self, method: str, request: Any, timeout: "float | Retry", broker: Broker | None = None) -> Any:
        target, size = broker or self.broker(), request.ByteSize()
        if isinstance(timeout, Retry):
            timeout = timeout.attempt_seconds(self._patience.seconds(target, size))
        limit, metadata, send = None if timeout == math.inf else timeout, self.metadata(), target.methods[method]
        started = time.monotonic()
        response = self.guard(target, lambda: send(request, timeout=limit, metadata=metadata), size, method == "Lock")
        target.on_response(started)
        return response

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
                response = self.attempt(method, request, retry, broker)
                check(response)
                return response
            except Error as error:
                if broker:
                    self.on_failure(broker, error)
                retry.back_off(error)

    def warn(self, error: Error) -> None:
        if time.monotonic() - self._warned_at > _WARNING_INTERVAL_SECONDS:
            self._warned_at = time.monotonic()
            log_aside(lambda: log.warning("Retrying after %s", error))

    def close(self) -> None:
        with self._lock:
            self.closed.set()
            self._current = None
            brokers, self._brokers = self._brokers, set()
        for broker in brokers:
            broker.close()
        wait(self._watchdogs.copy(), 1)  # A process may fork only while no thread uses gRPC.
        self._open.discard(self)


_forks = Forks(Connection._open)


class Retry:
    """The backoff and the deadline of one request. Setting `stop` ends its retries."""

    def __init__(
        self,
        connection: Connection,
        timeout: float = math.inf,
        stop: threading.Event | None = None,
        attempt: float | None = None,
    ) -> None:
        self._connection = connection
        self._deadline = time.monotonic() + timeout
        self._stop = stop or connection.closed
        self._attempt = attempt
        self._delay = 0.02
        # Of the retried errors, the last other than a timeout, or else the first timeout.
        self._cause: Error | None = None
        self.maybe_applied = False

    def attempt_seconds(self, patience: float) -> float:
        return min(self._attempt or _ATTEMPT_SECONDS + patience, self._deadline - time.monotonic())

    def back_off(self, error: Error) -> None:
        """Waits for the next attempt, or raises the error if there is none."""
        error.maybe_applied = self.maybe_applied = self.maybe_applied or error.maybe_applied
        delay = self._delay * random.uniform(0.5, 1)
        self._delay = min(2 * self._delay, 1)
        if not error.retriable or time.monotonic() + delay >= self._deadline or self._stop.wait(delay):
            raise self.with_cause(error)
        if self._cause is None or error.reason != "REQUEST_TIMED_OUT":
            self._cause = error
        self._connection.warn(error)

    def with_cause(self, error: Error) -> Error:
        """The last attempts have little time left, so their timeouts say less than the error before them."""
        if self._cause is None or error.reason != "REQUEST_TIMED_OUT" or str(self._cause) in str(error):
            return error
        message = f"{error.message}; an earlier attempt failed with {self._cause}"
        return Error(error.reason, message, error.retriable, error.maybe_applied)


class StubChannel:
    """What a generated stub needs of a channel. Each call goes once to the current broker, with the login."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    def __getattr__(self, kind: str) -> Callable[..., Any]:
        def bind(path: str, **serializers: Any) -> Callable[..., Any]:
            def call(request: Any, timeout: float | None = None) -> Any:
                broker, metadata = self._connection.broker(), self._connection.metadata()
                method = getattr(broker.channel, kind)(path, **serializers)
                size = request.ByteSize() if kind.startswith("unary") else 0
                result = self._connection.guard(broker, lambda: method(request, timeout, metadata), size, True)
                if kind.endswith("stream"):
                    broker.hold(result)
                return result

            return call

        return bind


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
