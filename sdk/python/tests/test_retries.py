"""Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts."""

import math
import os
import unittest
import uuid
from typing import Any
from unittest import mock

import flotilla
from flotilla.v1 import error_pb2, stream_pb2


def response(reason: str, message: str) -> stream_pb2.PublishResponse:
    error = error_pb2.Error(reason=reason, message=message, retriable=True)
    return stream_pb2.PublishResponse(error=error, results=[stream_pb2.PublishResult(error=error)])


class RetriesTest(unittest.TestCase):
    def failure_after(self, *outcomes: object) -> flotilla.Error:
        """Publishes a record, whose deadline passes during the last of these attempts."""
        client = self.enterContext(flotilla.connect(os.environ["FLOTILLA_SERVERS"]))
        name, left = uuid.uuid4().hex, [*outcomes]
        client.create_topic(name, partitions=1)
        client.publish(name, "first")

        def attempt(method: str, request: object, retry: Any, broker: object) -> object:
            outcome = left.pop(0)
            if not left:
                retry._deadline = -math.inf
            if isinstance(outcome, Exception):
                raise outcome
            return outcome

        with mock.patch.object(client._connection, "attempt", attempt), self.assertRaises(flotilla.Error) as raised:
            client.publish(name, "second")
        return raised.exception

    def test_timeouts_keep_the_cause_and_the_unknown_outcome(self) -> None:
        timeouts = [flotilla.Error("REQUEST_TIMED_OUT", "silent", True, maybe_applied=True) for _ in range(2)]

        error = self.failure_after(flotilla.Error("OVERLOADED", "busy", True), *timeouts)

        self.assertEqual(str(error), "REQUEST_TIMED_OUT: silent; an earlier attempt failed with OVERLOADED: busy")
        self.assertTrue(error.maybe_applied)

    def test_timeout_of_a_record_keeps_the_cause(self) -> None:
        error = self.failure_after(response("REQUEST_TIMED_OUT", "no leader"), response("REQUEST_TIMED_OUT", "silent"))

        self.assertRegex(error.message, "^silent; an earlier attempt failed .*no leader$")
        self.assertTrue(error.maybe_applied)

    def test_other_last_error_stands_alone(self) -> None:
        error = self.failure_after(*(flotilla.Error("OVERLOADED", text, True) for text in ("busy", "full")))

        self.assertEqual((error.message, error.maybe_applied), ("full", False))
