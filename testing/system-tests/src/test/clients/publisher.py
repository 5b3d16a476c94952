"""A streaming publisher with a token that resends through the next broker. Usage: publisher.py TOPIC BROKER...

Each line of stdin is "COUNT [PID]": publish COUNT more records, and kill PID halfway. Record n has the value n and the
key n % 1000. Prints "n partition offset duplicate" for each acknowledged record.
"""

import itertools
import os
import signal
import sys
from queue import Queue

import grpc
from flotilla.v1.stream_pb2 import CreateProducerTokenRequest, PublishRecord, PublishRequest
from flotilla.v1.stream_pb2_grpc import StreamServiceStub

KEYS = 1000
RECORDS_PER_REQUEST = 100
# More than the five batches per producer that a Kafka leader remembers.
MAX_IN_FLIGHT = 16


class Publisher:
    def __init__(self, topic: str, brokers: list[str]) -> None:
        self.topic = topic
        self.stubs = (StreamServiceStub(grpc.insecure_channel(broker)) for broker in itertools.cycle(brokers))
        self.stub = next(self.stubs)
        self.token = self.stub.CreateProducerToken(CreateProducerTokenRequest(topic=topic)).producer_token
        self.first_unacked = 0

    def request(self, sequence: int) -> PublishRequest:
        numbers = range(sequence * RECORDS_PER_REQUEST, (sequence + 1) * RECORDS_PER_REQUEST)
        records = [PublishRecord(key=b"%d" % (n % KEYS), value=b"%d" % n) for n in numbers]
        return PublishRequest(topic=self.topic, records=records, producer_token=self.token, sequence=sequence)

    def stream(self, end: int, victim: int) -> None:
        halfway = (self.first_unacked + end) // 2
        unsent = map(self.request, range(self.first_unacked, end))
        requests: Queue[PublishRequest | None] = Queue()
        for _ in range(MAX_IN_FLIGHT):
            requests.put(next(unsent, None))
        responses = self.stub.PublishStream(iter(requests.get, None))
        for response in responses:
            if response.HasField("error"):
                sys.exit(f"request {self.first_unacked} failed: {response.error}")
            if victim and self.first_unacked == halfway:
                os.kill(victim, signal.SIGKILL)
                # Drop this response and later ones, so that at least one stored request is resent.
                list(responses)
                sys.exit("the stream outlived its broker")
            for n, result in enumerate(response.results, self.first_unacked * RECORDS_PER_REQUEST):
                print(n, result.partition, result.offset, result.duplicate)
            self.first_unacked += 1
            requests.put(next(unsent, None))

    def publish(self, count: int, victim: int = 0) -> None:
        end = self.first_unacked + count // RECORDS_PER_REQUEST
        while self.first_unacked < end:
            try:
                self.stream(end, victim)
            except grpc.RpcError as error:
                if error.code() != grpc.StatusCode.UNAVAILABLE:
                    raise
                print(error, file=sys.stderr)
                self.stub = next(self.stubs)
                victim = 0


if __name__ == "__main__":
    publisher = Publisher(sys.argv[1], sys.argv[2:])
    for line in sys.stdin:
        publisher.publish(*map(int, line.split()))
