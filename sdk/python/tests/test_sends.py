"""A job or a record is acknowledged only after its sends. Runs against the cluster in FLOTILLA_SERVERS."""

import asyncio
import logging
import os
import threading
import unittest
import uuid
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any
from unittest import mock

import flotilla
from flotilla.v1.queues_pb2 import DescribeQueueRequest
from flotilla.v1.queues_pb2_grpc import QueuesServiceStub

SERVERS = os.environ["FLOTILLA_SERVERS"]
NUMBERS = [str(number) for number in range(6)]
# The topics have no such partition.
INVALID = 9


class SendsTest(unittest.TestCase):
    def setUp(self) -> None:
        logging.disable()
        self.addCleanup(logging.disable, logging.NOTSET)
        self.client = self.enterContext(flotilla.connect(SERVERS))
        self.name = uuid.uuid4().hex
        self.out, self.group = f"{self.name}-out", f"{self.name}-group"
        self.client.create_queue(self.name, partitions=1, configs={"share.retry.backoff.ms": 0})
        self.client.create_topic(self.out, partitions=1)
        for number in NUMBERS:
            self.client.send(self.name, number)
        self.client.flush()
        self.attempts: list[str] = []
        self.threads = self.enterContext(ThreadPoolExecutor(len(NUMBERS)))

    def partition_for(self, job: flotilla.Job) -> int:
        """The result of an odd job fails at its first attempt."""
        self.attempts.append(job.text)
        return INVALID if int(job.text) % 2 and job.attempt == 1 else 0

    def work_until_empty(self, work: Callable[[], object], stop: Callable[[], object]) -> None:
        queues = self.client.stub(QueuesServiceStub)
        with ThreadPoolExecutor() as threads:
            worker = threads.submit(work)
            while not worker.done() and queues.DescribeQueue(DescribeQueueRequest(name=self.name)).depth:
                with suppress(TimeoutError):
                    worker.result(0.05)
            stop()
            worker.result()

    def work(self, handler: Callable[[flotilla.Job], object], **options: Any) -> None:
        self.work_until_empty(lambda: self.client.work(self.name, handler, **options), self.client.stop)

    def assert_only_odd_jobs_ran_again(self) -> None:
        self.assertCountEqual([record.text for record in self.client.read(self.out)], NUMBERS)
        self.assertCountEqual(self.attempts, NUMBERS + NUMBERS[1::2])

    def first_uncommitted(self) -> str:
        self.client.publish(self.name, "end")
        return next(iter(self.client.consume(self.name, group=self.group))).text

    def forward(self, record: flotilla.Record, client: flotilla.Client | None = None) -> flotilla.Delivery:
        return (client or self.client).send(self.out, record.value, partition=INVALID if record.text == "3" else 0)

    def stuck_client(self) -> flotilla.Client:
        """Its requests wait for `released`."""

        def token() -> str:
            self.released.wait(30)
            return ""

        self.released = threading.Event()
        self.released.set()
        stuck = self.enterContext(flotilla.connect(SERVERS, token=token, tls=False))
        self.released.clear()
        self.addCleanup(self.released.set)
        return stuck

    def test_job_with_a_failed_send_is_retried_alone(self) -> None:
        together = threading.Barrier(len(NUMBERS))

        def handle(job: flotilla.Job) -> None:
            if job.attempt == 1:
                together.wait(30)
            self.client.send(self.out, job.value, partition=self.partition_for(job))

        self.work(handle, concurrency=len(NUMBERS))

        self.assert_only_odd_jobs_ran_again()
        self.client.flush()

    def test_job_waits_for_another_client_also_with_a_time_limit(self) -> None:
        other = self.enterContext(flotilla.connect(SERVERS))

        self.work(lambda job: other.send(self.out, job.value, partition=self.partition_for(job)), job_timeout=30)

        self.assert_only_odd_jobs_ran_again()

    def test_flush_in_a_handler_raises_only_for_its_own_job(self) -> None:
        def handle(job: flotilla.Job) -> None:
            delivery = self.client.send(self.out, job.value, partition=(partition := self.partition_for(job)))
            if partition == INVALID and job.text == "1":
                raise ValueError(delivery)
            self.client.flush()

        self.work(handle)

        self.assert_only_odd_jobs_ran_again()
        self.assertRaisesRegex(flotilla.Error, "1 records have failed", self.client.flush)

    def test_handler_that_catches_the_failure_decides(self) -> None:
        def handle(job: flotilla.Job) -> None:
            delivery = self.client.send(self.out, job.value, partition=INVALID)
            self.attempts.append(job.text)
            self.assertRaises(flotilla.Error, delivery.result if int(job.text) % 2 else self.client.flush)

        self.work(handle)

        self.assertEqual(self.attempts, NUMBERS)

    def test_job_whose_send_is_stuck_is_not_accepted(self) -> None:
        stuck = self.stuck_client()

        def handle(job: flotilla.Job) -> None:
            self.attempts.append(job.text)
            if job.attempt > 1:
                self.released.set()
            elif job.text == "0":
                stuck.send(self.out, job.value)

        self.work(handle, job_timeout=0.5)

        self.assertEqual(self.attempts.count("0"), 2)

    def test_asyncio_job_with_a_failed_send_in_a_task_is_retried_alone(self) -> None:
        clients: list[flotilla.aio.Client] = []

        async def main() -> None:
            async with flotilla.aio.connect(SERVERS) as client:

                async def handle(job: flotilla.Job) -> None:
                    await asyncio.gather(client.send(self.out, job.value, partition=self.partition_for(job)))

                clients.append(client)
                await client.work(self.name, handle, concurrency=3)

        self.work_until_empty(lambda: asyncio.run(main()), lambda: clients[0].stop())

        self.assert_only_odd_jobs_ran_again()

    def test_loop_raises_and_commits_the_records_before_a_failed_send(self) -> None:
        other = self.enterContext(flotilla.connect(SERVERS))

        with self.assertRaisesRegex(flotilla.Error, f"sent to {self.out} has failed"):
            for record in self.client.consume(self.name, group=self.group, idle_timeout=2):
                self.forward(record, other)

        self.assertEqual(self.first_uncommitted(), "3")

    def test_loop_that_is_left_commits_the_records_before_a_failed_send(self) -> None:
        with self.assertRaises(flotilla.Error):
            for record in self.client.consume(self.name, group=self.group):
                self.forward(record)
                if record.text == "4":
                    break
            self.client.flush()

        self.assertEqual(self.first_uncommitted(), "3")

    def test_flush_in_a_later_iteration_does_not_commit_the_failed_record(self) -> None:
        with self.assertRaises(flotilla.Error):
            for record in self.client.consume(self.name, group=self.group):
                self.forward(record)
                if record.text == "4":
                    self.client.flush()

        self.assertEqual(self.first_uncommitted(), "3")

    def test_batch_with_a_failed_send_is_not_committed(self) -> None:
        with self.assertRaisesRegex(flotilla.Error, "has failed"):
            for batch in self.client.consume_batches(self.name, group=self.group, max_batch=2, idle_timeout=2):
                for record in batch:
                    self.forward(record)

        self.assertEqual(self.first_uncommitted(), "2")

    def test_transaction_is_not_committed_after_a_failed_send(self) -> None:
        with self.assertRaisesRegex(flotilla.Error, "has failed"):
            for record, _ in self.client.transform(self.name, group=self.group, max_batch=1, idle_timeout=2):
                self.forward(record)

        self.assertEqual(self.first_uncommitted(), "3")

    def test_asyncio_loop_raises_also_if_another_task_asks_for_its_records(self) -> None:
        async def main() -> None:
            async with flotilla.aio.connect(SERVERS) as client:
                records = aiter(client.consume(self.name, group=self.group, idle_timeout=2))
                with self.assertRaisesRegex(flotilla.Error, "has failed"):
                    while record := await asyncio.wait_for(anext(records, None), 30):
                        await client.send(self.out, record.value, partition=INVALID if record.text == "3" else 0)

        asyncio.run(main())

        self.assertEqual(self.first_uncommitted(), "3")

    def test_failed_send_of_another_thread_does_not_end_a_loop(self) -> None:
        def bystander() -> None:
            self.client.send(self.out, "", partition=INVALID)
            self.assertRaises(flotilla.Error, self.client.flush)

        with ThreadPoolExecutor() as threads:
            for record in (consumer := self.client.consume(self.name, group=self.group)):
                threads.submit(bystander).result()
                if record.text == NUMBERS[-1]:
                    consumer.stop()

        self.assertEqual(self.first_uncommitted(), "end")

    def test_stop_ends_a_worker_and_loops_whose_sends_are_stuck(self) -> None:
        self.enterContext(mock.patch("flotilla._sends._LAST_SECONDS", 0.1, create=True))
        stuck, sent = self.stuck_client(), threading.Barrier(4)

        def handle(record: flotilla.Record) -> None:
            stuck.send(self.out, record.value)
            sent.wait(30)
            self.client.stop()

        def loop(records: Iterable[flotilla.Record]) -> None:
            for record in records:
                handle(record)

        running = [
            self.threads.submit(self.client.work, self.name, handle),
            self.threads.submit(loop, self.client.consume(self.name, group=f"{self.group}-other")),
            self.threads.submit(loop, (record for record, _ in self.client.transform(self.name, group=self.group))),
        ]
        sent.wait(30)

        for each in running:
            each.result(8)
        self.assertEqual(self.first_uncommitted(), "0")
        queue = self.client.stub(QueuesServiceStub).DescribeQueue(DescribeQueueRequest(name=self.name))
        self.assertEqual(queue.depth, len([*NUMBERS, "end"]))

    def test_loop_that_another_thread_closes_still_waits_for_the_sends_of_its_iteration(self) -> None:
        stuck, batch = self.stuck_client(), [str(number) for number in range(6, 200)]
        for number in batch:
            self.client.send(self.name, number)
        self.client.flush()

        with suppress(flotilla.Error):
            for record in (consumer := self.client.consume(self.name, group=self.group)):
                if record.text == "198":
                    stuck.send(self.out, record.value)
                elif record.text == "199":
                    closing = self.threads.submit(consumer.close)
                    consumer._stopped.wait(30)
                    self.client.send(self.out, record.value, partition=INVALID)
                    self.released.set()
        closing.result(30)

        self.assertEqual(self.first_uncommitted(), "199")
        with suppress(flotilla.Error):
            self.client.close()

    def test_loop_that_slows_down_stays_in_its_group_while_each_iteration_is_in_time(self) -> None:
        for record in (consumer := self.client.consume(self.name, group=self.group, ack_timeout=2)):
            if record.text in ("2", "3") and record.text not in self.attempts:
                threading.Event().wait(1.2)  # The slow work.
            self.attempts.append(record.text)
            self.client.send(self.out, record.value)
            if record.text == NUMBERS[-1]:
                consumer.stop()

        self.assertEqual(self.attempts, NUMBERS)

    def test_fast_loop_commits_up_to_a_failed_send_in_a_delivery_that_it_has_left_behind(self) -> None:
        stuck = self.stuck_client()
        self.enterContext(mock.patch("flotilla._streams._PROGRESS_SECONDS", 30))

        with self.assertRaisesRegex(flotilla.Error, "has failed"):
            for record in (consumer := self.client.consume(self.name, group=self.group)):
                self.attempts.append(record.text)
                if record.text == "0":  # A new member's first two deliveries have one record each.
                    stuck.send(self.out, record.value, partition=INVALID)
                    while not (consumer._stream and consumer._stream._responses):
                        self.client.publish(self.out, "")
                else:
                    self.released.set()

        self.assertEqual(self.attempts, ["0", "1"])
        self.assertEqual(self.first_uncommitted(), "0")

    def test_fast_loop_commits_exactly_the_records_before_a_failed_send(self) -> None:
        for number in range(len(NUMBERS), 20_000):
            self.client.send(self.name, str(number))
        self.client.flush()

        for failing in ("2500", "9000", "19999"):
            with self.assertRaisesRegex(flotilla.Error, "has failed"):
                for record in self.client.consume(self.name, group=self.group):
                    self.client.send(self.out, record.value, partition=INVALID if record.text == failing else 0)
            self.assertEqual(next(iter(self.client.consume(self.name, group=self.group))).text, failing)

    def test_loops_that_one_task_reads_together_both_wait_for_its_sends(self) -> None:
        groups = [self.group, f"{self.group}-other"]

        async def main() -> None:
            async with flotilla.aio.connect(SERVERS) as client:
                loops = [aiter(client.consume(self.name, group=group, idle_timeout=2)) for group in groups]
                while True:
                    first, second = await asyncio.gather(*map(anext, loops), return_exceptions=True)
                    if not (isinstance(first, flotilla.Record) and isinstance(second, flotilla.Record)):
                        break
                    await client.send(self.out, first.value, partition=INVALID if first.text == "3" else 0)

        asyncio.run(main())

        self.assertEqual(self.first_uncommitted(), "3")

    def test_job_whose_send_fails_on_a_thread_without_its_context_is_retried(self) -> None:
        def handle(job: flotilla.Job) -> None:
            self.threads.submit(self.client.send, self.out, job.value, partition=self.partition_for(job)).result()

        self.work(handle)

        self.assert_only_odd_jobs_ran_again()
        # They may have been a bystander's, who must also learn of them.
        self.assertRaisesRegex(flotilla.Error, "3 records have failed", self.client.flush)

    def test_job_whose_send_fails_on_another_thread_and_client_is_retried(self) -> None:
        other = self.enterContext(flotilla.connect(SERVERS))

        def handle(job: flotilla.Job) -> None:
            self.threads.submit(other.send, self.out, job.value, partition=self.partition_for(job)).result()

        self.work(handle)

        self.assert_only_odd_jobs_ran_again()
        self.assertRaisesRegex(flotilla.Error, "3 records have failed", other.flush)

    def test_failed_flush_of_another_client_does_not_excuse_a_send_on_another_thread(self) -> None:
        other = self.enterContext(flotilla.connect(SERVERS, detached=True))

        def send(job: flotilla.Job) -> None:
            self.client.send(self.out, job.value, partition=self.partition_for(job))
            # Its outcome is known once a later record of the same topic has one.
            self.assertRaises(flotilla.Error, self.client.publish, self.out, "", partition=INVALID)
            other.send(self.out, job.value, partition=INVALID)
            self.assertRaises(flotilla.Error, other.flush)

        self.work(lambda job: self.threads.submit(send, job).result())

        self.assert_only_odd_jobs_ran_again()
        self.assertRaisesRegex(flotilla.Error, "3 records have failed", self.client.flush)

    def test_detached_client_sends_for_no_job(self) -> None:
        other = self.enterContext(flotilla.connect(SERVERS, detached=True))

        def handle(job: flotilla.Job) -> None:
            self.threads.submit(other.send, self.out, job.value, partition=self.partition_for(job)).result()
            other.send(self.out, job.value, partition=INVALID)

        self.work(handle)

        self.assertEqual(self.attempts, NUMBERS)
        self.assertRaisesRegex(flotilla.Error, "9 records have failed", other.flush)

    def test_loop_raises_if_a_send_without_its_context_fails_twice_at_a_record(self) -> None:
        with self.assertRaisesRegex(flotilla.Error, "has failed"):
            for record in self.client.consume(self.name, group=self.group, idle_timeout=2):
                self.threads.submit(self.forward, record).result()

        self.assertEqual(self.first_uncommitted(), "3")
        self.assertRaisesRegex(flotilla.Error, "2 records have failed", self.client.flush)

    def test_loop_repeats_the_record_at_which_a_send_without_its_context_has_failed(self) -> None:
        for record in (consumer := self.client.consume(self.name, group=self.group, idle_timeout=2)):
            if record.text == "3" and "3" not in self.attempts:
                self.threads.submit(self.forward, record).result()
            self.attempts.append(record.text)
            if record.text == "5" and self.attempts.count("3") == 2:
                consumer.stop()
            self.assertLess(len(self.attempts), 2 * len(NUMBERS))

        self.assertEqual(self.attempts[-3:], ["3", "4", "5"])
        self.assertEqual([self.attempts.count("2"), self.attempts.count("3")], [1, 2])
        self.assertEqual(self.first_uncommitted(), "end")
        self.assertRaisesRegex(flotilla.Error, "1 records have failed", self.client.flush)
