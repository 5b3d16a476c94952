"""Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts."""

import asyncio
import os
import signal
import subprocess
import sys
import threading
import time
import unittest
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import islice

import flotilla
import grpc
from flotilla.v1.admin_operations_pb2 import CONFIG_RESOURCE_TYPE_GROUP, AlterConfigsRequest, ConfigResource
from flotilla.v1.admin_pb2 import DeleteTopicsRequest, TopicToDelete
from flotilla.v1.admin_pb2_grpc import AdminServiceStub
from flotilla.v1.queues_pb2 import DescribeQueueRequest
from flotilla.v1.queues_pb2_grpc import QueuesServiceStub
from flotilla.v1.share_groups_pb2 import DescribeShareGroupRequest
from flotilla.v1.share_groups_pb2_grpc import ShareGroupsServiceStub
from flotilla.v1.stream_pb2 import OffsetAndEpoch, ReadRequest, ReadResponse

SERVERS = os.environ["FLOTILLA_SERVERS"]


def filtered_group(client: flotilla.Client, topics: list[str]) -> str:
    """Creates the topics with the records "us" and "eu", and returns a share group that selects the second."""
    group = uuid.uuid4().hex
    request = AlterConfigsRequest()
    alteration = request.alterations.add(resource=ConfigResource(type=CONFIG_RESOURCE_TYPE_GROUP, name=group))
    alteration.changes.add(key="share.filter", value="region = 'eu'")
    (result,) = client.stub(AdminServiceStub).AlterConfigs(request).results
    assert not result.HasField("error"), result.error
    for topic in topics:
        client.create_topic(topic, partitions=1)
        for region in "us", "eu":
            client.publish(topic, region, headers={"region": region})
    return group


def depths(client: flotilla.Client, group: str) -> list[int]:
    described = client.stub(ShareGroupsServiceStub).DescribeShareGroup(DescribeShareGroupRequest(group=group))
    return [partition.depth for partition in described.partitions if partition.HasField("depth")]


class ClientTest(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(flotilla.connect(SERVERS))
        self.name = uuid.uuid4().hex

    @contextmanager
    def fails(self, reason: str) -> Iterator[None]:
        with self.assertRaisesRegex(flotilla.Error, f"^{reason}"):
            yield

    def fill(self, count: int) -> None:
        self.client.create_topic(self.name)
        for number in range(count):
            self.client.send(self.name, str(number))
        self.client.flush()

    def stored(self, suffix: str = "") -> list[str]:
        return [record.text for record in self.client.read(self.name + suffix)]

    def awaited(self, count: int, suffix: str = "") -> list[flotilla.Record]:
        return list(islice(self.client.read(self.name + suffix, follow=True), count))

    def depth(self) -> object:
        return self.client.stub(QueuesServiceStub).DescribeQueue(DescribeQueueRequest(name=self.name)).depth

    def test_every_field_is_read_back(self) -> None:
        self.assertTrue(self.client.create_topic(self.name, partitions=2, configs={"max.message.bytes": 8 << 20}))
        self.assertFalse(self.client.create_topic(self.name))
        now_ms = int(time.time() * 1000) - 5
        self.client.publish(self.name, bytes(5 << 20), partition=1)
        where = self.client.publish(self.name, None, key="", headers={"a": "é"}, partition=1, timestamp_ms=now_ms)

        large, last = self.client.read(self.name)

        self.assertEqual(where, (self.name, 1, 1))
        self.assertEqual((large.key, len(large.text)), (None, 5 << 20))
        self.assertEqual((last.key, last.value, last.timestamp_ms), (b"", None, now_ms))
        self.assertEqual(last.headers, {"a": "é".encode()})
        self.assertEqual([record.offset for record in self.client.read(self.name, start={1: 1})], [1])

    def test_records_stay_in_order_through_a_full_buffer(self) -> None:
        self.client = self.enterContext(flotilla.connect(SERVERS, buffer_bytes=100_000))
        self.fill(12_000)
        self.assertEqual(self.stored(), [str(number) for number in range(12_000)])

    def test_threads_get_their_own_offsets(self) -> None:
        self.fill(0)
        with ThreadPoolExecutor(20) as pool:
            offsets = list(pool.map(lambda number: self.client.publish(self.name, str(number)).offset, range(200)))
        stored = self.stored()
        self.assertEqual([int(stored[offset]) for offset in offsets], list(range(200)))

    def test_invalid_record_fails_alone_and_every_flush_reports_it(self) -> None:
        self.client.create_topic(self.name, configs={"cleanup.policy": "compact"})
        for number in range(100):
            key = None if number == 50 else str(number)
            self.client.send(self.name, str(number), key=key, partition=7 if number == 20 else 0)
        for _ in range(2):
            with self.fails(".*: 2 records have failed"):
                self.client.flush()
        self.assertEqual(self.stored(), [str(number) for number in range(100) if number not in (20, 50)])

    def test_topic_that_was_created_again_gets_a_new_token(self) -> None:
        self.fill(2)
        self.client.stub(AdminServiceStub).DeleteTopics(DeleteTopicsRequest(topics=[TopicToDelete(name=self.name)]))
        self.fill(1)
        self.assertEqual(self.stored(), ["0"])

    def test_exit_flushes_and_reports_a_lost_record(self) -> None:
        program = [sys.executable, "-c", f"import flotilla; flotilla.connect({SERVERS!r}).send({self.name!r}, 'late')"]
        self.assertIn(b"1 records have failed", subprocess.run(program, capture_output=True).stderr)
        self.fill(0)
        subprocess.run(program, check=True)
        self.assertEqual(self.stored(), ["late"])

    def test_filter_selects_records_and_counts_the_others(self) -> None:
        self.fill(10)
        reader = self.client.read(self.name, filter="$value IN (3, 7)")
        self.assertEqual(([record.text for record in reader], reader.skipped), (["3", "7"], 8))
        with self.fails("INVALID_REQUEST: invalid filter at position 3"):
            list(self.client.read(self.name, filter="a="))

    def test_filter_reports_the_records_that_it_cannot_read(self) -> None:
        self.fill(3)
        reader = self.client.read(self.name, filter="$value = 0 OR $value > '2027-01-01'")
        with self.assertLogs("flotilla") as logs:
            self.assertEqual(([record.text for record in reader], reader.skipped, reader.unreadable), (["0"], 0, 2))
        self.assertIn(f"cannot read offset 1 of {self.name}-0: $value is not a time", "".join(logs.output))

    def test_read_fails_if_the_broker_ignores_its_filter(self) -> None:
        def read(request: bytes, context: object) -> Iterator[bytes]:
            yield ReadResponse(next_offsets={0: 0}).SerializeToString()

        with self.connect_to_fake(read) as client, self.fails("UNSUPPORTED_VERSION: the broker ignored"):
            list(client.read(self.name, filter="a = 1"))

    def test_read_resumes_with_the_epochs_that_it_was_given(self) -> None:
        requests: list[ReadRequest] = []

        def read(request: bytes, context: grpc.ServicerContext) -> Iterator[bytes]:
            requests.append(ReadRequest.FromString(request))
            if len(requests) == 1:
                for partition, offset, epoch in (0, 5, 3), (1, 2, 1), (0, 6, 0):
                    epochs = {partition: OffsetAndEpoch(offset=offset, leader_epoch=epoch)}
                    yield ReadResponse(next_offsets={partition: offset}, epochs=epochs).SerializeToString()
                context.abort(grpc.StatusCode.UNAVAILABLE, "the broker stops")

        with self.connect_to_fake(read) as client:
            list(client.read(self.name))
        self.assertEqual(
            dict(requests[1].epochs), {0: OffsetAndEpoch(offset=6), 1: OffsetAndEpoch(offset=2, leader_epoch=1)}
        )

    def connect_to_fake(self, read: Callable[..., Iterator[bytes]]) -> flotilla.Client:
        broker = grpc.server(ThreadPoolExecutor(1))
        for service, methods in (
            ("MetadataService", {"Describe": grpc.unary_unary_rpc_method_handler(lambda request, context: b"")}),
            ("StreamService", {"Read": grpc.unary_stream_rpc_method_handler(read)}),
        ):
            broker.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(f"flotilla.v1.{service}", methods)])
        port = broker.add_insecure_port("127.0.0.1:0")
        broker.start()
        self.addCleanup(broker.stop, 0)
        return flotilla.connect(f"127.0.0.1:{port}")

    def test_stop_does_not_truncate_a_read(self) -> None:
        self.fill(3)
        seen = []
        for record in self.client.read(self.name):
            seen.append(record.offset)
            self.client.stop()
        self.assertEqual(seen, [0, 1, 2])

    def test_wrong_names_fail_without_retries(self) -> None:
        with self.fails("UNKNOWN_TOPIC_OR_PARTITION"):
            self.client.publish(self.name, "")
        with self.fails("UNKNOWN_TOPIC_OR_PARTITION"):
            list(self.client.consume(self.name, group=self.name))
        with self.fails(f".*{self.name}"):
            self.client.work(self.name, print, concurrency=3)
        with self.fails("INVALID_CONFIG: cannot load .*test_client.py"):
            flotilla.connect(SERVERS, cert=__file__)
        with self.fails("INVALID_CONFIG: address 'http://"):
            flotilla.connect(f"http://{SERVERS}")

    def test_group_resumes_at_the_record_whose_iteration_did_not_complete(self) -> None:
        self.fill(100)
        with self.assertRaises(ZeroDivisionError):
            for record in self.client.consume(self.name, group=self.name):
                _ = 1 / (record.offset - 50)
        seen = []
        for _ in range(2):
            for record in self.client.consume(self.name, group=self.name):
                seen.append(record.offset)
                self.client.stop()
        self.assertEqual(seen, [50, 51])

    def test_loop_that_becomes_slow_stays_in_its_group(self) -> None:
        self.fill(1_000)
        seen = []
        for record in islice(self.client.consume(self.name, group=self.name, ack_timeout=4), 1_000):
            seen.append(record.offset)
            time.sleep(0.5 if 900 <= len(seen) < 910 else 0)
        self.assertEqual(seen, list(range(1_000)))

    def test_transform_repeats_no_output_after_an_interruption(self) -> None:
        self.fill(100)
        self.client.create_topic(self.name + "-out")
        for last in (50, 99):
            for record, output in self.client.transform(self.name, group=self.name):
                output.publish(self.name + "-out", record.value)
                if record.offset == last:
                    self.client.stop()
        self.assertEqual([record.text for record in self.awaited(100, "-out")], self.stored())

    def test_transform_takes_smaller_batches_if_its_output_does_not_fit(self) -> None:
        self.fill(2)
        self.client.create_topic(self.name + "-out")
        seen = []
        for record, output in self.client.transform(self.name, group=self.name, max_batch=2):
            for _ in range(6_000):
                output.publish(self.name + "-out", record.value)
            seen.append((record.offset, output))
            if record.offset == 1 and seen[-2][1] is not output:
                self.client.stop()
        self.assertEqual([record.text for record in self.awaited(12_000, "-out")], ["0"] * 6_000 + ["1"] * 6_000)

    def test_transaction_that_raises_stores_nothing(self) -> None:
        self.fill(0)
        with self.assertRaises(KeyError), self.client.transaction() as transaction:
            transaction.publish(self.name, "aborted")
            raise KeyError
        with self.client.transaction() as transaction:
            transaction.publish(self.name, "committed")
        with self.fails("INVALID_TXN_STATE"):
            transaction.publish(self.name, "late")
        self.assertEqual(self.awaited(1)[0].text, "committed")

    def test_job_is_postponed_retried_and_rejected(self) -> None:
        self.client.create_queue(self.name, configs={"share.retry.backoff.ms": 1})
        self.client.publish(self.name, "job")
        attempts = []

        def handle(job: flotilla.Job) -> None:
            attempts.append(job.attempt)
            if len(attempts) == 1:
                job.postpone(0.1)
            elif len(attempts) == 2:
                raise ValueError("\ud800" * 10_000)
            else:
                job.reject("hopeless")
                self.client.stop()

        with self.assertLogs("flotilla"):
            self.client.work(self.name, handle)

        self.assertEqual(attempts, [1, 1, 2])
        self.assertIn("hopeless", str(self.awaited(1, ".dlq")[0].headers))

    def test_workers_of_one_host_are_listed_apart(self) -> None:
        self.client.create_queue(self.name)
        for _ in range(2):
            self.client.publish(self.name, "job")
            self.client.work(self.name, lambda _: self.client.stop())

        queue = self.client.stub(QueuesServiceStub).DescribeQueue(DescribeQueueRequest(name=self.name, details=True))
        self.assertEqual(len(queue.workers), 2)

    def test_job_outlasts_its_lock_and_a_sigterm(self) -> None:
        self.client.create_queue(self.name, configs={"share.retry.backoff.ms": 1})
        self.client.publish(self.name, "job")
        attempts = []

        def handle(job: flotilla.Job) -> None:
            attempts.append(job.attempt)
            if job.attempt == 1:
                time.sleep(4)
                os.kill(os.getpid(), signal.SIGTERM)

        self.client.work(self.name, handle, concurrency=2, lock_duration=3)

        self.assertEqual((attempts, self.depth()), ([1], 0))
        self.assertEqual(signal.getsignal(signal.SIGTERM), signal.SIG_DFL)

    def test_share_group_accepts_and_retries_the_records_that_its_filter_selects(self) -> None:
        topics = [self.name + "-a", self.name + "-b"]
        group = filtered_group(self.client, topics)
        runs = []

        def handle(job: flotilla.Job) -> None:
            runs.append((job.topic, job.text, job.attempt))
            if len(runs) == 3:
                self.client.stop()
            if (job.topic, job.attempt) == (topics[0], 1):
                raise ValueError("once")

        with self.assertLogs("flotilla") as logs:
            self.client.work(group, handle, topics=topics)

        self.assertEqual(sorted(runs), [(topics[0], "eu", 1), (topics[0], "eu", 2), (topics[1], "eu", 1)])
        self.assertEqual([record.getMessage() for record in logs.records], [f"Attempt 1 of job {topics[0]}-0@1 failed"])
        self.assertEqual(depths(self.client, group), [0, 0])

    def test_job_of_a_share_group_outlasts_its_lock(self) -> None:
        group = filtered_group(self.client, [self.name])
        runs = []

        def handle(job: flotilla.Job) -> None:
            runs.append((job.attempt, job.lost.wait(4)))
            self.client.stop()

        with self.assertNoLogs("flotilla"):
            self.client.work(group, handle, topics=[self.name], concurrency=2, lock_duration=3)

        self.assertEqual((runs, depths(self.client, group)), ([(1, False)], [0]))

    def test_bound_queue_gets_the_selected_jobs_that_were_not_cancelled(self) -> None:
        queue = f"{self.name}-eu"
        self.client.create_topic(self.name)
        cancelled = self.client.publish(self.name, "cancelled", headers={"region": "eu"})
        self.assertTrue(self.client.create_queue(queue, source=self.name, filter="region = 'eu'", from_beginning=True))
        self.assertTrue(self.client.cancel(cancelled, queue=queue))
        for region in "us", "eu":
            self.client.publish(self.name, region, headers={"region": region})
        runs = []

        def handle(job: flotilla.Job) -> None:
            runs.append((job.topic, job.text))
            self.client.stop()

        with self.assertNoLogs("flotilla"):
            self.client.work(queue, handle)

        self.assertEqual(runs, [(self.name, "eu")])

    def test_share_group_needs_one_name_and_a_list_of_topics(self) -> None:
        for names in ["a", "b"], []:
            with self.fails("INVALID_REQUEST: with topics, work takes one share group"):
                self.client.work(names, print, topics=[self.name])
        with self.fails("INVALID_REQUEST: topics is empty"):
            self.client.work(self.name, print, topics=iter([]))
        with self.assertRaisesRegex(TypeError, "topics is 'orders'; pass a list"):
            self.client.work(self.name, print, topics="orders")
        with self.fails(f"UNKNOWN_TOPIC_OR_PARTITION.*{self.name}"):
            self.client.work("group", print, topics=[self.name])

    def test_async_handler_is_refused_and_its_job_can_be_cancelled(self) -> None:
        self.client.create_queue(self.name)
        job = self.client.publish(self.name, "job")
        never_run = asyncio.sleep(0)
        self.addCleanup(never_run.close)
        with self.assertRaisesRegex(TypeError, "flotilla.aio"):
            self.client.work(self.name, lambda job: never_run)
        self.assertEqual([self.client.cancel(job), self.client.cancel(job)], [True, False])

    def test_handler_may_close_its_client_and_reject_with_an_exception(self) -> None:
        self.client.create_queue(self.name)
        self.client.publish(self.name, "job")

        def handle(job: flotilla.Job) -> None:
            self.client.close(timeout=1)
            job.reject(ValueError("hopeless"))

        with self.assertNoLogs("flotilla"):
            self.client.work(self.name, handle)
        self.assertIn("hopeless", str(self.awaited(1, ".dlq")[0].headers))

    def test_job_is_lost_once_it_could_not_be_renewed_for_its_lock_duration(self) -> None:
        self.client.create_queue(self.name)
        self.client.publish(self.name, "job")
        tokens, lost = ["unused"], []

        def handle(job: flotilla.Job) -> None:
            tokens.clear()
            lost.append(job.lost.wait(20))
            tokens.append("unused")
            client.stop()

        with flotilla.connect(SERVERS, token=lambda: tokens[0], tls=False) as client:
            client.work(self.name, handle, lock_duration=1)
        self.assertEqual(lost, [True])

    def test_child_process_flushes_at_its_exit_and_connects_unless_its_parent_is_busy(self) -> None:
        self.fill(0)
        program = f"""if True:
            import flotilla, multiprocessing
            def run(send):
                child = multiprocessing.get_context("fork").Process(target=send, daemon=True)
                child.start()
                child.join(60)
                print(child.exitcode)
            def send(topic={self.name!r}):
                flotilla.connect({SERVERS!r}).send(topic, "child")
            run(send)
            parent = flotilla.connect({SERVERS!r})
            run(send)
            run(lambda: send("missing"))
            run(lambda: parent.send("missing", ""))
            with parent.lease():
                run(send)"""
        result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
        self.assertEqual(result.stdout.split(), ["0", "0", "1", "1", "1"], result.stderr)
        self.assertRegex(result.stderr, "(?s)1 records have failed.*connect again after the fork.*'spawn'")
        self.assertEqual(self.stored(), ["child", "child"])

    def test_keys_and_their_watch(self) -> None:
        keys, a, b = self.client.keys, f"/{self.name}/a", f"/{self.name}/b"
        revision = keys.put(a, "1")
        changes = iter(keys.watch(f"/{self.name}/"))
        self.assertEqual(next(changes), (a, b"1", revision))
        self.assertEqual(keys.add(a, 2), 3)
        self.assertFalse(keys.update({a: None}, if_revisions={a: revision}))
        with self.client.lease() as lease:
            keys.put(b, "", lease=lease)
            keys.update({b: "2"}, lease=lease)
            self.assertEqual([entry.key for entry in keys.list(f"/{self.name}/")], [a, b])
        self.assertIsNone(keys.get(b))
        self.assertEqual([change[:2] for change in islice(changes, 4)], [(a, b"3"), (b, b""), (b, b"2"), (b, None)])

    def test_lost_lock_is_noticed_and_fences_writes(self) -> None:
        self.fill(0)
        with self.client.lock(self.name) as lock:
            with self.fails("LOCK_BUSY"), self.client.lock(self.name, timeout=0.2):
                pass
            self.client.keys.delete(self.client.keys.list(self.name + "/")[0].key)
            self.assertTrue(lock.lost.wait(60))
            with self.fails("LOCK_LOST"):
                self.client.keys.put(self.name, "stale", lock=lock)
            with self.fails("LOCK_LOST"), self.client.transaction(lock=lock) as transaction:
                transaction.publish(self.name, "stale")
        with self.client.lock(self.name) as successor:
            self.assertGreater(successor.token, lock.token)

    def test_close_waits_for_the_iteration_of_another_thread(self) -> None:
        self.fill(1)
        client, started = flotilla.connect(SERVERS), threading.Event()

        def run() -> None:
            for _ in (records := client.consume(self.name, group=self.name)):
                started.set()
                records._stopped.wait()
                client.publish(self.name, "last")

        threading.Thread(target=run).start()
        started.wait()
        client.close()

        self.assertEqual(next(iter(self.client.consume(self.name, group=self.name))).text, "last")
        with self.fails("CLOSED"):
            client.publish(self.name, "late")


class AsyncioTest(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.client = await self.enterAsyncContext(flotilla.aio.connect(SERVERS))
        self.name = uuid.uuid4().hex

    async def test_cancelled_consumer_commits_what_it_has_processed(self) -> None:
        await self.client.create_topic(self.name)
        await asyncio.gather(*(self.client.publish(self.name, str(number)) for number in range(100)))
        with self.assertRaises(TimeoutError):
            async with asyncio.timeout(None) as timeout:
                async for record in self.client.consume(self.name, group=self.name):
                    if record.text == "99":
                        timeout.reschedule(0)
        async with self.client.transaction() as transaction:
            transaction.publish(self.name, "next")
        async for record in self.client.consume(self.name, group=self.name):
            self.assertEqual(record.text, "next")
            break

    async def test_cancelled_worker_finishes_its_jobs(self) -> None:
        await self.client.create_queue(self.name)
        jobs = [await self.client.publish(self.name, "job") for _ in range(2)]
        barrier = asyncio.Barrier(3)

        async def handle(job: flotilla.Job) -> None:
            await barrier.wait()
            await barrier.wait()

        worker = asyncio.create_task(self.client.work(self.name, handle, concurrency=2))
        await barrier.wait()
        worker.cancel()
        await barrier.wait()
        await asyncio.wait([worker])

        self.assertEqual([await self.client.cancel(job) for job in jobs], [False, False])

    async def test_worker_of_a_share_group_gets_what_its_filter_selects(self) -> None:
        group = await asyncio.to_thread(filtered_group, self.client.blocking, [self.name])
        texts = []

        async def handle(job: flotilla.Job) -> None:
            texts.append(job.text)
            self.client.stop()

        await self.client.work(group, handle, topics=[self.name])

        self.assertEqual((texts, depths(self.client.blocking, group)), (["eu"], [0]))

    async def test_loss_of_a_lock_is_awaited(self) -> None:
        async with self.client.lock(self.name, ttl=4) as lock:
            await self.client.keys.delete((await self.client.keys.list(self.name + "/"))[0].key)
            with self.assertRaisesRegex(TypeError, "event loop"):
                lock.lost.wait()
            await asyncio.wait_for(lock.lost, 60)
            self.assertFalse(lock.held)

    async def test_cancelled_waiter_leaves_the_queue_of_its_lock(self) -> None:
        async with self.client.lock(self.name):
            with self.assertRaises(TimeoutError):
                async with asyncio.timeout(0.5), self.client.lock(self.name):
                    pass
        async with self.client.lock(self.name, timeout=60) as lock:
            self.assertEqual(await self.client.keys.add(self.name, lock=lock), 1)
