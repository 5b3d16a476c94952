"""Handlers for the guide's loop, and programs that collect a batch. They use only what version 0.4.0 has."""

import time
from collections.abc import Sized
from queue import Queue

from flotilla.v1.stream_pb2 import Acknowledgement, ConsumeRequest, QueueSubscription, ReceiveStreamRequest, Subscribe
from flotilla.v1.stream_pb2_grpc import StreamServiceStub


def write_in_bulk(records: Sized) -> None:
    time.sleep(6 if len(records) else 0)


def handle_each(records: Sized) -> None:
    time.sleep(0.15 * len(records))


def collect_records(stub: StreamServiceStub, topic: str, group: str) -> None:
    """Writes and acknowledges 1,000 records at a time. Prints when each batch was complete."""
    requests: Queue[ConsumeRequest] = Queue()
    requests.put(ConsumeRequest(subscribe=Subscribe(group=group, topics=[topic], max_unacked_records=1000)))
    collected, assigned = 0, 0.0
    for response in stub.Consume(iter(requests.get, None)):
        assigned = assigned or time.monotonic()
        collected += len(response.records)
        if collected >= 1000:
            print(time.monotonic() - assigned, flush=True)
            time.sleep(8)
            collected = 0
        if not collected or not response.records:
            requests.put(ConsumeRequest(ack=response.delivery_id))


def collect_jobs(stub: StreamServiceStub, queue: str) -> None:
    """Accepts 100 jobs at a time."""
    requests: Queue[ReceiveStreamRequest] = Queue()
    requests.put(ReceiveStreamRequest(subscribe=QueueSubscription(group=queue, topics=[queue], prefetch=100)))
    batch: list[Acknowledgement] = []
    for response in stub.ReceiveStream(iter(requests.get, None)):
        if response.confirmed_request:
            print(sum(not result.HasField("error") for result in response.results), "accepted", flush=True)
        batch += [Acknowledgement(receipt=job.receipt) for job in response.records]
        if len(batch) >= 100:
            requests.put(ReceiveStreamRequest(acknowledgements=batch))
            batch = []
