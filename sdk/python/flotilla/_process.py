"""What the library must do when its process exits or forks, and under gevent."""

import gc
import importlib
import multiprocessing
import os
import sys
import threading
import time
from contextlib import suppress
from itertools import takewhile
from multiprocessing.util import Finalize
from pathlib import Path
from typing import Any, Generic, Protocol, TypeVar

# Less than a fork takes.
_PID_SECONDS = 0.0001
# How long a fork waits for running requests, and then for gRPC's threads. The latter passes at most once.
_IDLE_SECONDS, _SHUTDOWN_SECONDS = 1, 5
_GRPC_THREADS = {b"default-executo", b"event_engine", b"grpc_global_tim", b"lifeguard", b"timer_manager"}
# It outlives the others, and holds a lock that the child's first channel needs.
_GRPC_THREADS.add(b"grpc_shutdown")
_GEVENT_THREADS = 1_000
_gevent_pid = 0


class Suspendable(Protocol):
    def suspend(self, deadline: float) -> bool: ...

    def resume(self) -> None: ...


C = TypeVar("C", bound=Suspendable)


class _CachedPid:
    """Saves a system call for each record. It also expires, because a fork in C code runs no handlers."""

    def __init__(self) -> None:
        self.refresh()
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self.refresh)

    def refresh(self, now: float = 0) -> None:
        self.value = os.getpid()
        self.expires_at = now + _PID_SECONDS


cached_pid = _CachedPid()


class Forks(Generic[C]):
    """gRPC works in a child only if it had shut down at the fork, which it does soon after its last channel closes.

    If that succeeds, the child's set of open connections is empty.
    """

    def __init__(self, connections: set[C]) -> None:
        self._connections = connections
        self._suspended: dict[int, list[C]] = {}
        self._has_other_users = False
        # Whether a channel was opened since gRPC last shut down.
        self.may_run = False
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(before=self._before, after_in_parent=self._resume, after_in_child=self._in_child)

    def _before(self) -> None:
        connections = sorted(self._connections.copy(), key=id)
        suspended = self._suspended[threading.get_ident()] = []
        if self._has_other_users:
            return
        deadline = time.monotonic() + _IDLE_SECONDS
        suspended.extend(takewhile(lambda connection: connection.suspend(deadline), connections))
        if self.may_run and len(suspended) == len(connections):
            self.may_run = self._has_other_users = not _await_shutdown()

    def _resume(self) -> None:
        for connection in self._suspended.pop(threading.get_ident(), ()):
            connection.resume()

    def _in_child(self) -> None:
        self._suspended.clear()
        if not self.may_run:
            self._connections.clear()


def _await_shutdown() -> bool:
    tasks = Path("/proc/self/task")
    if not tasks.is_dir():
        time.sleep(0.5)
        return True
    deadline = time.monotonic() + _SHUTDOWN_SECONDS
    while time.monotonic() < deadline:
        with suppress(OSError):  # A thread has ended.
            if not any((task / "comm").read_bytes().strip() in _GRPC_THREADS for task in tasks.iterdir()):
                return True
        time.sleep(0.005)
    return False


def adapt_to_gevent() -> None:
    """Otherwise a call of gRPC would block every greenlet."""
    global _gevent_pid
    monkey = sys.modules.get("gevent.monkey")
    if monkey and monkey.is_module_patched("threading") and _gevent_pid != os.getpid():
        _gevent_pid = os.getpid()
        importlib.import_module("grpc.experimental.gevent").init_gevent()
        # Each call that waits has a thread of this pool, which has 10 by default.
        pool = sys.modules["gevent"].get_hub().threadpool
        pool.maxsize = max(pool.maxsize, _GEVENT_THREADS)
        # gRPC's destructors take locks, which fails with a traceback once the interpreter has finalized the greenlets.
        Finalize(None, gc.collect, exitpriority=-1)


def fail_exit(message: str) -> None:
    """Prints the message and makes the exit status a failure, while the other exit handlers still run."""
    if sys.stderr is None:
        return
    print(message, file=sys.stderr, flush=True)
    if multiprocessing.parent_process():
        Finalize(None, sys.exit, (1,), exitpriority=-sys.maxsize)
    elif not hasattr(sys, "last_value"):  # After an uncaught exception, the status is 1.
        sys.stderr = _FailingStream(sys.stderr)


class _FailingStream:
    """Python ignores what an exit handler raises, but exits with 120 if its last flush of stderr fails."""

    def __init__(self, stream: Any) -> None:
        self._stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def flush(self) -> None:
        self._stream.flush()
        if sys.is_finalizing():
            raise OSError("records were lost")
