"""The key-value store."""

import builtins
import math
import time
import uuid
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ._connection import Connection
from ._errors import Error
from ._locks import Lease, Lock
from ._records import Data, to_bytes, to_pairs
from ._streams import Source, Stream
from .v1 import kv_pb2
from .v1.kv_pb2 import KeyOperation, TxnRequest, TxnResponse, WatchKeysRequest, WatchKeysResponse

_REVISION_AGE_SECONDS = 1


class Entry(NamedTuple):
    """A key, and the revision that last changed it."""

    key: str
    value: bytes
    revision: int


class Change(NamedTuple):
    """The value is None if the key was deleted."""

    key: str
    value: bytes | None
    revision: int


class Keys:
    """Each write is applied once. With `lock`, a write raises LOCK_LOST unless that lock is still held."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        # A recent revision, and when it was seen. With it, the store rejects a retry that it could not recognize.
        self._known = (0, -math.inf)

    def get(self, key: str) -> Entry | None:
        response: kv_pb2.GetResponse = self._connection.call("Get", kv_pb2.GetRequest(key=key))
        self._known = (response.revision, time.monotonic())
        return Entry(key, response.entry.value, response.entry.mod_revision) if response.HasField("entry") else None

    def list(self, prefix: str) -> builtins.list[Entry]:
        """The keys with the prefix at one moment, in order."""
        request = kv_pb2.ListRequest(prefix=prefix)
        entries: builtins.list[Entry] = []
        while True:
            page: kv_pb2.ListResponse = self._connection.call("List", request)
            entries += (Entry(entry.key, entry.value, entry.mod_revision) for entry in page.entries)
            if not page.more:
                return entries
            request.revision, request.start_after = page.revision, entries[-1].key

    def put(self, key: str, value: Data, *, lease: Lease | None = None, lock: Lock | None = None) -> int:
        """Returns the key's new revision."""
        put = kv_pb2.PutRequest(key=key, value=to_bytes(value), lease=lease.id if lease else 0)
        return self._commit([KeyOperation(put=put)], lock).revision

    def delete(self, key: str, *, lock: Lock | None = None) -> bool:
        """Returns whether the key existed."""
        return self._commit([KeyOperation(delete=kv_pb2.DeleteRequest(key=key))], lock).results[0].existed

    def add(self, key: str, delta: int = 1, *, lock: Lock | None = None) -> int:
        """Adds to a decimal counter, and returns its new value."""
        return self._commit([KeyOperation(add=kv_pb2.AddOperation(key=key, delta=delta))], lock).results[0].counter

    def update(
        self,
        values: Mapping[str, Data | None],
        *,
        if_revisions: Mapping[str, int] | None = None,
        lease: Lease | None = None,
        lock: Lock | None = None,
    ) -> bool:
        """Writes all values or none; None deletes a key.

        Returns False unless each key of `if_revisions` has that revision. A missing key has revision 0.
        """
        operations = [
            KeyOperation(delete=kv_pb2.DeleteRequest(key=key))
            if value is None
            else KeyOperation(put=kv_pb2.PutRequest(key=key, value=to_bytes(value), lease=lease.id if lease else 0))
            for key, value in to_pairs("values", values)
        ]
        return self._commit(operations, lock, if_revisions).succeeded

    def watch(self, prefix: str) -> "Watch":
        """Yields the existing keys with the prefix, and then their changes."""
        return Watch(self._connection, prefix)

    def _commit(
        self, operations: Sequence[KeyOperation], lock: Lock | None, revisions: Mapping[str, int] | None = None
    ) -> TxnResponse:
        request = TxnRequest(operations=operations, request_id=uuid.uuid4().hex)
        if lock:
            request.conditions.add(holds=lock._proof())
        for key, revision in to_pairs("if_revisions", revisions or {}):
            request.conditions.add(key=key, mod_revision=revision)
        request.known_revision, seen_at = self._known
        if time.monotonic() - seen_at > _REVISION_AGE_SECONDS:
            try:
                request.known_revision = self._connection.call("DescribeStore", kv_pb2.DescribeStoreRequest()).revision
            except Error as error:
                error.maybe_applied = False
                if not error.reason.endswith("AUTHORIZATION_FAILED"):  # The write names the missing ACL.
                    raise
        response: TxnResponse = self._connection.call("Txn", request)
        if response.succeeded:
            self._known = (response.revision, time.monotonic())
        elif lock and response.failed_condition == 0:
            raise lock._on_fenced()
        return response


class Watch(Source[Change]):
    """If it falls behind the store's history, it yields the difference to the current keys instead of each change."""

    def __init__(self, connection: Connection, prefix: str) -> None:
        super().__init__(connection)
        self._request = WatchKeysRequest(key=prefix, prefix=True)
        self._revisions: dict[str, int] = {}
        self._snapshot: list[Change] = []

    def _open(self) -> Stream:
        self._snapshot = []
        return Stream(self._connection, "WatchKeys", self._request)

    def _can_resume(self, error: Error) -> bool:
        self._request.ClearField("after_revision")
        return error.reason == "REVISION_COMPACTED"

    def _decode(self, response: WatchKeysResponse) -> Sequence[Change]:
        changes = [
            Change(event.entry.key, None if event.deleted else event.entry.value, event.entry.mod_revision)
            for event in response.events
        ]
        if not self._request.HasField("after_revision"):
            self._snapshot += changes
            if not response.HasField("revision"):
                return ()
            current, self._snapshot = self._snapshot, []
            deleted = self._revisions.keys() - {change.key for change in current}
            changes = [Change(key, None, response.revision) for key in sorted(deleted)]
            changes += (change for change in current if self._revisions.get(change.key) != change.revision)
        self._request.after_revision = response.revision
        for change in changes:
            if change.value is None:
                self._revisions.pop(change.key, None)
            else:
                self._revisions[change.key] = change.revision
        return changes
