"""The library's only exception, and its conversion from gRPC's and the broker's errors."""

from typing import Any

from .v1 import error_pb2

# Without the broker's trailers, these statuses mean that the connection has failed.
_TRANSPORT_STATUSES = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "INTERNAL", "UNKNOWN"}
CONNECTION_FAILED = "NETWORK_EXCEPTION"


class Error(Exception):
    """A failed request.

    `reason` is the name of an error code, such as "UNKNOWN_TOPIC_OR_PARTITION". `retriable` tells whether the same
    request can succeed later, and `maybe_applied` whether it may have taken effect.
    """

    def __init__(self, reason: str, message: str, retriable: bool = False, maybe_applied: bool = False) -> None:
        super().__init__(reason, message, retriable, maybe_applied)
        self.reason = reason
        self.message = message
        self.retriable = retriable
        self.maybe_applied = maybe_applied

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


def closed() -> Error:
    return Error("CLOSED", "the client is closed")


def from_message(error: error_pb2.Error) -> Error:
    return Error(error.reason, error.message, error.retriable, error.outcome != error_pb2.OUTCOME_NOT_APPLIED)


def from_call(call: Any, address: str) -> Error:
    trailers = dict(call.trailing_metadata() or ())
    if "flotilla-reason" in trailers:
        retriable, outcome = trailers["flotilla-retriable"], trailers["flotilla-outcome"]
        return Error(trailers["flotilla-reason"], call.details(), retriable == "true", outcome != "NOT_APPLIED")
    status = call.code().name
    broken = status in _TRANSPORT_STATUSES
    reason = "REQUEST_TIMED_OUT" if status == "DEADLINE_EXCEEDED" else CONNECTION_FAILED if broken else status
    return Error(reason, f"{address}: {call.details()}", broken, maybe_applied=True)
