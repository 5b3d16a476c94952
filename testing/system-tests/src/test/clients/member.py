"""A group member that moves to the next broker after UNAVAILABLE. Usage: member.py NAME TOPIC BROKER...

Prints the events that MemberLog.java reads. After a pid arrives on stdin, the member kills that process between
processing a delivery and acknowledging it. At the end of stdin it leaves the group.
"""

import itertools
import os
import signal
import sys
import threading
from queue import Queue

import grpc
from flotilla.v1.stream_pb2 import ConsumeRequest, Subscribe
from flotilla.v1.stream_pb2_grpc import StreamServiceStub

DELIVERIES_BEFORE_KILL = 20


class Member:
    def __init__(self, name: str, topic: str) -> None:
        self.name = name
        self.subscribe = Subscribe(group=topic, topics=[topic], max_batch_records=100)
        self.requests: Queue[ConsumeRequest | None] = Queue()
        self.attempt = 0
        self.victim = 0
        self.countdown = 0

    def log(self, *words: object) -> None:
        # One write per line, because all members append to the same file.
        os.write(1, f"{self.name}/{self.attempt} {' '.join(map(str, words))}\n".encode())

    def read_commands(self) -> None:
        for line in sys.stdin:
            self.victim = int(line)
            self.countdown = DELIVERIES_BEFORE_KILL
        self.requests.put(None)

    def consume(self, stub: StreamServiceStub) -> None:
        self.requests = Queue()
        self.requests.put(ConsumeRequest(subscribe=self.subscribe))
        for response in stub.Consume(iter(self.requests.get, None)):
            self.log("committed", response.committed_delivery_id)
            if response.HasField("assignment"):
                self.log("assigned", sum(len(topic.partitions) for topic in response.assignment.topics))
            if response.records:
                records = (f"{record.key.decode()}={record.value.decode()}" for record in response.records)
                self.log("received", response.delivery_id, *records)
                self.countdown -= 1
                if self.countdown == 0:
                    os.kill(self.victim, signal.SIGKILL)
                self.requests.put(ConsumeRequest(ack=response.delivery_id))
                self.log("acked", response.delivery_id)

    def run(self, brokers: list[str]) -> None:
        threading.Thread(target=self.read_commands, daemon=True).start()
        for broker in itertools.cycle(brokers):
            try:
                with grpc.insecure_channel(broker) as channel:
                    self.consume(StreamServiceStub(channel))
                return
            except grpc.RpcError as error:
                if error.code() != grpc.StatusCode.UNAVAILABLE:
                    raise
                print(error, file=sys.stderr)
                self.attempt += 1


if __name__ == "__main__":
    Member(sys.argv[1], sys.argv[2]).run(sys.argv[3:])
