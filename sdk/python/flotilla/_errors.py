"""The library's only exception, and its conversion from gRPC's and the broker's errors."""

import re
from typing import Any, TypeVar

from .v1 import error_pb2

N = TypeVar("N", int, float)

# Without the broker's trailers, these statuses mean that the connection has failed.
_TRANSPORT_STATUSES = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "INTERNAL", "UNKNOWN"}
CONNECTION_FAILED = "NETWORK_EXCEPTION"
REFUSED = "REQUEST_REFUSED"

# gRPC maps most HTTP statuses to UNKNOWN, so only its text tells them apart.
_HTTP_STATUS = re.compile(r"http2 header with status: (\d{3})")
_TRANSIENT_HTTP_STATUSES = {408, 421, 425, 429, 499}
_REFUSALS = {
    400: (REFUSED, "see the proxy's log"),
    401: ("UNAUTHENTICATED", "the proxy needs another login"),
    403: ("PERMISSION_DENIED", "see the proxy's rules"),
    404: ("UNIMPLEMENTED", "the proxy must route /flotilla.v1.* to the brokers"),
    413: ("MESSAGE_TOO_LARGE", "raise the proxy's limit for a request body, such as nginx's client_max_body_size"),
    431: (REFUSED, "its headers are too large; shorten the token or the client id, or raise the proxy's limit"),
}
# A peer that closes a connection or a stream with ENHANCE_YOUR_CALM.
_CALMED = re.compile(r"GOAWAY|RST_STREAM")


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


def check_range(name: str, value: N, low: float, high: float) -> N:
    if not low <= value <= high:
        raise Error("INVALID_REQUEST", f"{name} is {value}; use a number from {low} to {high}")
    return value


def from_message(error: error_pb2.Error) -> Error:
    return Error(error.reason, error.message, error.retriable, error.outcome != error_pb2.OUTCOME_NOT_APPLIED)


def from_call(call: Any, address: str) -> Error:
    trailers = dict(call.trailing_metadata() or ())
    if "flotilla-reason" in trailers:
        retriable, outcome = trailers["flotilla-retriable"], trailers["flotilla-outcome"]
        return Error(trailers["flotilla-reason"], call.details(), retriable == "true", outcome != "NOT_APPLIED")
    status, details = call.code().name, call.details() or ""
    if http := _HTTP_STATUS.search(details):
        code = int(http[1])
        if (300 <= code < 500 or code in (501, 505)) and code not in _TRANSIENT_HTTP_STATUSES:
            reason, remedy = _REFUSALS.get(code, _REFUSALS[400])
            return Error(reason, f"{address} refused the request with HTTP {code}: {remedy}")
    broken = status in _TRANSPORT_STATUSES or (status == "RESOURCE_EXHAUSTED" and bool(_CALMED.search(details)))
    reason = "REQUEST_TIMED_OUT" if status == "DEADLINE_EXCEEDED" else CONNECTION_FAILED if broken else status
    return Error(reason, f"{address}: {details}", broken, maybe_applied=True)


def is_unanswered(error: Error) -> bool:
    return error.reason in (CONNECTION_FAILED, "REQUEST_TIMED_OUT")
