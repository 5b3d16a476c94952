"""Batches and time limits. Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts."""

import asyncio
import os
import threading
import unittest
import uuid
from itertools import islice
from typing import Any
from unittest import mock

import flotilla

SERVERS = os.environ["FLOTILLA_SERVERS"]
RETRY_AT_ONCE = {"share.retry.backoff.ms": 1}


class GroupsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(flotilla.connect(SERVERS))
        self.name = uuid.uuid4().hex

    def fill(self, count: int, size: int = 1) -> None:
        self.client.create_topic(self.name)
        for _ in range(count):
            self.client.send(self.name, bytes(size))
        self.client.flush()

    def batches(self, **options: Any) -> flotilla.BatchConsumer:
        return self.client.consume_batches(self.name, group=self.name, **options)

    def test_batch_that_fails_comes_again_whole(self) -> None:
        self.fill(1_000, size=3_000)  # A delivery holds fewer records than a batch.
        with self.assertRaises(ZeroDivisionError):
            for batch in self.batches(max_wait=600):
                self.assertEqual(len(batch), 500)
                _ = 1 / (batch[0].offset - 500)
                batch.messages.clear()
        self.assertEqual([record.offset for record in next(iter(self.batches(max_wait=600)))], list(range(500, 1_000)))

    def test_batch_is_a_sequence_and_has_its_messages(self) -> None:
        self.fill(10, size=3)
        batch = next(iter(self.batches(max_batch=10, max_wait=600)))
        self.assertEqual([(each.offset, each.value) for each in batch.messages], [(r.offset, r.value) for r in batch])
        self.assertEqual(([record.offset for record in batch[7:]], batch[-1].value), ([7, 8, 9], bytes(3)))
        self.assertEqual([batch.index(record) for record in batch], list(range(10)))

    def test_batch_of_large_records_is_limited_in_bytes(self) -> None:
        self.fill(50, size=900_000)
        self.assertIn(len(next(iter(self.batches(max_wait=600)))), range(38, 46))

    def test_stop_commits_the_current_batch_only(self) -> None:
        self.fill(30)
        firsts = []
        for _ in range(3):
            for batch in self.batches(max_batch=10, max_wait=600):
                firsts.append(batch[0].offset)
                self.client.stop()
        self.assertEqual(firsts, [0, 10, 20])

    def test_batch_ends_in_time_while_records_keep_arriving(self) -> None:
        self.fill(0)
        done = threading.Event()

        def trickle() -> None:
            while not done.wait(0.05):
                self.client.publish(self.name, "")

        publisher = threading.Thread(target=trickle)
        publisher.start()
        self.addCleanup(publisher.join)
        self.addCleanup(done.set)
        batches = list(islice(self.batches(max_batch=10_000, max_wait=0.3), 3))
        offsets = [record.offset for batch in batches for record in batch]
        self.assertEqual(offsets, list(range(len(offsets))))
        self.assertLess(len(batches[-1]), 100)

    def test_wait_for_a_batch_does_not_count_towards_the_ack_timeout(self) -> None:
        self.fill(1)
        with self.assertNoLogs("flotilla"):
            self.assertEqual(len(list(self.batches(ack_timeout=3, max_wait=3.5, idle_timeout=3))), 1)

    def test_batch_that_is_still_filling_is_given_up_to_a_new_member(self) -> None:
        self.client.create_topic(self.name, partitions=2)
        for _ in range(3):
            self.client.publish(self.name, "", partition=0)
        started = threading.Event()

        def collect() -> None:
            for _ in self.batches(max_batch=3, max_wait=600):
                started.set()

        threading.Thread(target=collect).start()
        started.wait()
        for partition in (0, 1):
            self.client.publish(self.name, "", partition=partition)
        first = next(iter(self.client.consume(self.name, group=self.name)))
        self.assertIn((first.partition, first.offset), [(0, 3), (1, 0)])

    def test_idle_loops_end_after_their_last_record_and_commit_it(self) -> None:
        self.fill(3)
        self.assertEqual(len(list(self.client.consume(self.name, group=self.name, idle_timeout=3))), 3)
        self.assertEqual(list(self.client.transform(self.name, group=self.name, idle_timeout=0.5)), [])
        self.assertEqual(list(self.batches(idle_timeout=0.5)), [])

    def test_loop_without_a_broker_is_not_idle(self) -> None:
        self.fill(1)
        failures = [0]

        def token() -> str:
            if failures[0]:
                failures[0] -= 1
                raise OSError
            return "unused"

        with flotilla.connect(SERVERS, token=token, tls=False) as client, self.assertLogs("flotilla"):
            failures[0] = 4
            list(client.consume(self.name, group=self.name, idle_timeout=0.001))
        self.assertEqual(failures, [0])

    def test_errors_name_the_options(self) -> None:
        for call, option in (
            (lambda: list(self.client.transform(self.name, group="g", max_batch=10_001)), "max_batch"),
            (lambda: list(self.client.consume(self.name, group="g", ack_timeout=0.5)), "ack_timeout"),
            (lambda: self.batches(max_batch=0), "max_batch"),
            (lambda: self.batches(max_wait=-1), "max_wait"),
            (lambda: self.batches(max_wait=3_599), r"ack_timeout \+ max_wait"),
            (lambda: self.batches(idle_timeout=0), "idle_timeout"),
            (lambda: self.client.work(self.name, print, job_timeout=0), "job_timeout"),
        ):
            self.assertRaisesRegex(flotilla.Error, f"^INVALID_REQUEST: {option} is .*; use a number from", call)

    def test_stuck_job_is_retried_and_frees_its_place(self) -> None:
        self.client.create_queue(self.name, configs=RETRY_AT_ONCE)
        self.client.publish(self.name, "job")
        jobs, done = [], threading.Event()
        self.addCleanup(done.set)

        def handle(job: flotilla.Job) -> None:
            jobs.append(job)
            if job.attempt == 1:
                job.lost.wait()
                job.reject("too late")
                done.wait()
            self.client.close()

        with self.assertLogs("flotilla") as logs:
            self.client.work(self.name, handle, job_timeout=1)
        self.assertEqual([(job.attempt, job.lost.is_set()) for job in jobs[:2]], [(1, True), (2, False)])
        self.assertIn("longer than job_timeout=1 s", logs.output[0])

    def test_worker_fails_when_too_many_late_handlers_still_run(self) -> None:
        self.client.create_queue(self.name, configs=RETRY_AT_ONCE)
        for _ in range(5):
            self.client.publish(self.name, "job")
        started, done = [], threading.Event()
        self.addCleanup(done.set)

        def handle(job: flotilla.Job) -> None:
            started.append(job)
            done.wait()

        with mock.patch("flotilla._worker._OVERDUE_HANDLERS_MAX", 3), self.assertLogs("flotilla"):
            with self.assertRaisesRegex(RuntimeError, "3 handlers still run"):
                self.client.work(self.name, handle, job_timeout=0.2)
        self.assertEqual(len(started), 3)


class AsyncioGroupsTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.client = await self.enterAsyncContext(flotilla.aio.connect(SERVERS))
        self.name = uuid.uuid4().hex

    async def test_batches_end_when_idle(self) -> None:
        await self.client.create_topic(self.name)
        await asyncio.gather(*(self.client.publish(self.name, "") for _ in range(25)))
        batches = self.client.consume_batches(self.name, group=self.name, max_batch=10, max_wait=2, idle_timeout=3)
        self.assertEqual([len(batch) async for batch in batches], [10, 10, 5])

    async def test_stuck_job_is_cancelled_and_retried(self) -> None:
        await self.client.create_queue(self.name, configs=RETRY_AT_ONCE)
        await self.client.publish(self.name, "job")
        ended = []

        async def handle(job: flotilla.Job) -> None:
            try:
                if job.attempt == 1:
                    await asyncio.Event().wait()
                self.client.stop()
            finally:
                ended.append(job.attempt)

        with self.assertLogs("flotilla"):
            await self.client.work(self.name, handle, job_timeout=1)
        self.assertEqual(ended, [1, 2])
