"""Leases and locks, which a thread renews."""

import math
import threading
import time
import uuid
from abc import ABC, abstractmethod
from contextlib import suppress
from typing import Self

from . import _errors
from ._connection import Connection, Retry, log
from ._errors import Error
from ._records import to_ms
from ._threads import Event, Flag, in_thread, spawn
from .v1.kv_pb2 import GrantLeaseRequest, KeepAliveRequest, LockRequest, LockToken, RevokeLeaseRequest

_REVOKE_SECONDS = 5


class _Grant:
    """One lease of the store. Its TTL counts from when a request was sent, so it ends here first."""

    def __init__(self, connection: Connection, ttl: float, retry: Retry) -> None:
        self._connection = connection
        sent = time.monotonic()
        response = connection.call("GrantLease", GrantLeaseRequest(ttl_ms=to_ms(ttl)), retry)
        self._ttl: float = response.ttl_ms / 1000
        self._expiry = sent + self._ttl
        self.id: int = response.lease
        self.token = 0
        self.ended = Event()
        spawn(self._renew)

    def is_valid(self) -> bool:
        return not self.ended.is_set() and time.monotonic() < self._expiry

    def _renew(self) -> None:
        with suppress(Error):
            while not self.ended.wait(self._expiry - time.monotonic() - self._ttl * 3 / 4) and self.is_valid():
                sent, token = time.monotonic(), self.token
                retry = Retry(self._connection, self._expiry - sent, self.ended, attempt=self._ttl / 4)
                response = self._connection.call("KeepAlive", KeepAliveRequest(lease=self.id), retry)
                if token and not response.locks:  # An operator has deleted the lock's key.
                    break
                self._expiry = sent + self._ttl
        if not self.ended.is_set():
            self.revoke()

    def revoke(self) -> None:
        self.ended.set()
        with suppress(Error):  # The lease then expires.
            retry = Retry(self._connection, _REVOKE_SECONDS, attempt=_REVOKE_SECONDS / 2)
            self._connection.call("RevokeLease", RevokeLeaseRequest(lease=self.id), retry)


class _Held(ABC):
    """Held for the duration of one `with` or `async with` block."""

    def __init__(self, connection: Connection, ttl: float, timeout: float) -> None:
        self._connection = connection
        self._ttl = ttl
        self._timeout = timeout
        self._grant: _Grant | None = None
        self._unused = threading.Lock()
        self._closed = Flag()

    @abstractmethod
    def _acquire(self, grant: _Grant, seconds: float) -> bool: ...

    @property
    def held(self) -> bool:
        """False once it has ended, or could not be renewed in time."""
        return self._grant is not None and self._grant.is_valid()

    @property
    def lost(self) -> Event:
        """Set when `held` becomes false."""
        return self._current().ended

    def _current(self) -> _Grant:
        if self._grant is None:
            raise Error("INVALID_REQUEST", f"the {type(self).__name__.lower()} is not held; use it in a with block")
        return self._grant

    def __enter__(self) -> Self:
        if not self._unused.acquire(blocking=False):
            raise Error("CLOSED", f"a {type(self).__name__} serves one block; get another from the client")
        deadline = time.monotonic() + self._timeout
        self._connection.resources.add(self)
        try:
            while True:
                seconds = min(deadline - time.monotonic() + self._ttl, self._connection.retry_timeout)
                grant = _Grant(self._connection, self._ttl, Retry(self._connection, seconds, self._closed))
                self._grant = grant
                if self._closed.is_set():
                    raise _errors.closed()
                if grant.is_valid() and self._acquire(grant, max(0, deadline - time.monotonic())) and self.held:
                    return self
                grant.revoke()
        except BaseException:
            self.close()
            raise

    def __exit__(self, *exception: object) -> None:
        if not self.held and not self._closed.is_set():
            log.warning("%r was lost before its block ended", self)
        self.close()

    async def __aenter__(self) -> Self:
        try:
            return await in_thread(self.__enter__)
        except Error:
            raise
        except BaseException:  # Cancelled, while the thread still waits.
            spawn(self.close)
            raise

    async def __aexit__(self, *exception: object) -> None:
        await in_thread(self.__exit__)

    def close(self) -> None:
        self._closed.set()
        if self._grant:
            self._grant.revoke()
        self._connection.resources.discard(self)


class Lease(_Held):
    """The keys that are put with a lease are deleted when it ends."""

    def _acquire(self, grant: _Grant, seconds: float) -> bool:
        return True

    @property
    def id(self) -> int:
        return self._current().id

    def __repr__(self) -> str:
        return f"Lease({self._grant.id if self._grant else ''})"


class Lock(_Held):
    """Excludes every other holder of its name, also in this process. It is not re-entrant."""

    def __init__(self, connection: Connection, name: str, value: bytes, ttl: float, timeout: float) -> None:
        super().__init__(connection, ttl, timeout)
        self.name = name
        self._value = value

    def _acquire(self, grant: _Grant, seconds: float) -> bool:
        request = LockRequest(name=self.name, lease=grant.id, value=self._value, request_id=uuid.uuid4().hex)
        deadline = time.monotonic() + seconds
        if seconds < math.inf:
            request.wait_ms = math.ceil(seconds * 1000)
        try:
            retry = Retry(self._connection, seconds + self._ttl, grant.ended, attempt=math.inf)
            grant.token = self._connection.call("Lock", request, retry).lock.token
        except Error as error:
            if not error.retriable and error.reason != "LEASE_NOT_FOUND":
                raise
        if not grant.token and time.monotonic() >= deadline:
            raise Error("LOCK_BUSY", f"lock {self.name!r} was not free within {self._timeout} s", retriable=True)
        return grant.token != 0

    @property
    def token(self) -> int:
        """The fencing token, which is higher for each later holder."""
        return self._current().token

    def _proof(self) -> LockToken:
        return LockToken(name=self.name, token=self.token)

    def _on_fenced(self, maybe_applied: bool = False) -> Error:
        self.lost.set()
        return Error("LOCK_LOST", f"token {self.token} does not hold lock {self.name!r}", maybe_applied=maybe_applied)

    def __repr__(self) -> str:
        return f"Lock({self.name!r})"
