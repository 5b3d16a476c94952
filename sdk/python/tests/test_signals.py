"""Delivers a signal at each line of a call in turn. Its handler closes the client."""

import itertools
import logging
import os
import signal
import sys
import time
import unittest
import uuid
from collections.abc import Callable
from types import FrameType
from typing import Any
from unittest import mock

import flotilla

SERVERS = os.environ["FLOTILLA_SERVERS"]
LIBRARY = os.path.dirname(flotilla.__file__)
TIMEOUT = 20


class SignalTest(unittest.TestCase):
    def setUp(self) -> None:
        self.name = uuid.uuid4().hex
        self.reader = self.enterContext(flotilla.connect(SERVERS))
        self.reader.create_topic(self.name)
        self.sent: list[str] = []
        self.addCleanup(signal.signal, signal.SIGTERM, signal.SIG_DFL)
        self.addCleanup(signal.signal, signal.SIGALRM, signal.SIG_DFL)
        self.addCleanup(signal.alarm, 0)
        signal.signal(signal.SIGALRM, lambda *_: self.fail("deadlock"))

    def send(self, client: flotilla.Client) -> flotilla.Delivery:
        delivery = client.send(self.name, value := uuid.uuid4().hex)
        self.sent.append(value)
        return delivery

    def interrupt(self, line: int, call: Callable[[flotilla.Client], object], **options: Any) -> bool:
        """Returns False if the call has fewer lines."""
        client, lines, closed = flotilla.connect(SERVERS, **options), itertools.count(), []

        def on_signal(number: int, frame: FrameType | None) -> None:
            started = time.monotonic()
            self.send(client)
            client.close(TIMEOUT)
            closed.append(time.monotonic() - started)

        def trace(frame: FrameType, event: str, argument: object) -> Any:
            if event == "line" and next(lines) == line:
                signal.raise_signal(signal.SIGTERM)
            return trace if frame.f_code.co_filename.startswith(LIBRARY) else None

        signal.signal(signal.SIGTERM, on_signal)
        signal.alarm(3 * TIMEOUT)
        sys.settrace(trace)
        try:
            call(client)
        except flotilla.Error as error:
            self.assertTrue(closed, f"line {line}: {error}")
        finally:
            sys.settrace(None)
        client.close()
        self.assertLess(max(closed, default=0), TIMEOUT, f"line {line}")
        return bool(closed)

    def check(self, call: Callable[[flotilla.Client], object], **options: Any) -> None:
        lines = next(line for line in itertools.count() if not self.interrupt(line, call, **options))
        self.assertGreater(lines, 20)
        self.assertCountEqual([record.text for record in self.reader.read(self.name)], self.sent)

    def test_send(self) -> None:
        self.check(lambda client: [self.send(client), self.send(client)], buffer_bytes=1)

    def test_result_and_flush(self) -> None:
        def call(client: flotilla.Client) -> None:
            self.send(client).result()
            self.send(client)
            client.flush()

        self.check(call)

    def test_log_call_while_a_request_is_retried(self) -> None:
        failures = [0]

        def token() -> str:
            if failures[0]:
                failures[0] -= 1
                raise OSError
            return "unused"

        class Interrupted(logging.Handler):
            def emit(self, record: logging.LogRecord) -> None:
                if record.name == "application":
                    signal.raise_signal(signal.SIGTERM)

        def on_signal(number: int, frame: FrameType | None) -> None:
            failures[0] = 2
            self.send(client)
            client.flush(TIMEOUT)

        client = self.enterContext(flotilla.connect(SERVERS, token=token, tls=False))
        logging.root.addHandler(handler := Interrupted())
        self.addCleanup(logging.root.removeHandler, handler)
        signal.signal(signal.SIGTERM, on_signal)
        logging.getLogger("application").warning("holds the handler's lock")
        self.assertEqual(len(list(self.reader.read(self.name))), 1)

    def test_failure_is_reported_while_no_thread_can_start(self) -> None:
        failed: list[str | None] = []
        client = flotilla.connect(SERVERS, on_error=lambda error, record: failed.append(record.text))
        with mock.patch("threading.Thread.start", side_effect=RuntimeError), self.assertLogs("flotilla"):
            client.send(self.name, "invalid", partition=999)
            self.send(client)
            self.assertRaisesRegex(flotilla.Error, "1 records have failed", client.close)
        self.assertEqual(failed, ["invalid"])
        self.assertEqual([record.text for record in self.reader.read(self.name)], self.sent)

    def test_other_request(self) -> None:
        self.check(lambda client: client.keys.get(self.name))
