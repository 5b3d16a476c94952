"""Tracks the records that a handler or a loop has sent, so that its input is acknowledged only after them."""

import math
import threading
import time
from collections.abc import Callable, Sequence
from contextvars import ContextVar
from typing import TYPE_CHECKING

from ._errors import Error
from ._threads import Flag, Waiters

if TYPE_CHECKING:
    from ._publisher import Delivery

# How long a worker or a loop that has been stopped waits for its sends.
_LAST_SECONDS = 10
_POLL_SECONDS = 0.2

# Of the job and the loops that run in this thread or task. They own its sends, through any client.
senders: ContextVar[tuple["Sends", ...]] = ContextVar("senders", default=())
# The jobs and loops of all clients that have started and not ended.
running: set["Sends"] = set()


class Guessed(list["Sends"]):
    """The owners of a record that was sent without a context: all that ran, since a handler may use a thread pool."""

    def __init__(self) -> None:
        super().__init__([each for each in running.copy() if each.active])
        self.thread = threading.get_ident()


class Sends:
    """The sends of one job, or of one loop. Like the publisher, it takes no lock."""

    def __init__(self, stopped: Flag, position: Callable[[], int] = int) -> None:
        """`position` returns that of the loop's current item."""
        self._stopped = stopped
        self._deadline = math.inf
        self._position = position
        # The position of each record that is buffered, or has failed.
        self._unstored: dict[Delivery, int] = {}
        # Whether the application's code runs. At other times, a task that it has left behind sends for itself.
        self.active = False
        self._ended = False
        self.changed = Waiters()

    def enter(self) -> None:
        senders.set((*[each for each in senders.get() if not each._ended and each is not self], self))

    def start(self) -> None:
        running.add(self)
        self.active = True

    def end(self) -> None:
        running.discard(self)
        self._ended = True

    def add(self, delivery: "Delivery") -> None:
        self._unstored[delivery] = self._position()
        if delivery._results is not None and not delivery._error():
            self.on_stored(delivery)

    def on_stored(self, delivery: "Delivery") -> None:
        self._unstored.pop(delivery, None)

    def on_raised(self, delivery: "Delivery") -> None:
        """The code that gets the error decides about its own item. An earlier item stays unacknowledged."""
        if self._unstored.get(delivery) == self._position():
            self._unstored.pop(delivery, None)

    def on_flush_failed(self, publisher: object) -> None:
        """A thread without a context that has learned of its own records in this publisher has handled them."""
        for delivery in self.failed():
            is_own = isinstance(delivery._owners, Guessed) and delivery._owners.thread == threading.get_ident()
            if is_own and delivery._topic.publisher is publisher:
                self.on_raised(delivery)

    def forget(self, failed: list["Delivery"]) -> None:
        for delivery in failed:
            self._unstored.pop(delivery, None)

    def first_unstored(self) -> int:
        """The position of the first item that is incomplete, or has an unstored send."""
        # A lane removes a record only after it has set its result, which may already have ended a wait.
        unstored = [position for each, position in self._unstored.copy().items() if not each.done() or each._error()]
        return min([self._position(), *unstored])

    def is_stored(self) -> bool:
        return not self._unstored

    def is_settled(self, before: float = math.inf) -> bool:
        unstored = self._unstored.copy()
        if min(unstored.values(), default=before) >= before:
            return True
        return all(position >= before or delivery.done() for delivery, position in unstored.items())

    def wait(self, before: float = math.inf, timeout: float = math.inf) -> bool:
        """Returns whether the sends of the items before this position have their outcomes."""
        self._deadline = min(self._deadline, time.monotonic() + timeout)
        while not self.changed.wait(lambda: self.is_settled(before), min(_POLL_SECONDS, self._seconds_left())):
            if self._seconds_left() <= 0:
                return False
        return True

    def _seconds_left(self) -> float:
        if self._stopped.is_set():
            self._deadline = min(self._deadline, time.monotonic() + _LAST_SECONDS)
        return self._deadline - time.monotonic()

    def failed(self) -> list["Delivery"]:
        return [delivery for delivery in self._unstored.copy() if delivery._results is not None and delivery._error()]


def is_guessed(delivery: "Delivery") -> bool:
    return isinstance(delivery._owners, Guessed)


def raise_first(failed: list["Delivery"], owners: Sequence[Sends]) -> None:
    """Reports these records to their owners. A later flush reports only those that may have had another sender."""
    if failed and (error := failed[0]._error()):
        for delivery in failed:
            if is_guessed(delivery):
                for owner in owners:
                    owner.on_raised(delivery)
            else:
                delivery._on_raised()
        others = f", as have {len(failed) - 1} others" if len(failed) > 1 else ""
        message = f"a record that was sent to {failed[0]._topic.name} has failed{others}: {error.message}"
        raise Error(error.reason, message, error.retriable, error.maybe_applied)
