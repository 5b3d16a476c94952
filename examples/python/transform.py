"""Copies a topic in upper case, exactly once. Usage: transform.py IP:PORT[,IP:PORT...] SOURCE TARGET GROUP"""

import sys
import time
from queue import Queue

import grpc
from flotilla.v1.stream_pb2 import ConsumeRequest, PublishRecord, Subscribe, TransactRequest, TransactTopic
from flotilla.v1.stream_pb2_grpc import StreamServiceStub

brokers, source, target, group = sys.argv[1:]
while True:  # After a failure, subscribe again: the group resumes after the last transaction that committed.
    requests: Queue[ConsumeRequest | None] = Queue()
    requests.put(ConsumeRequest(subscribe=Subscribe(group=group, topics=[source], transactional=True)))
    try:
        with grpc.insecure_channel(f"ipv4:{brokers}") as channel:
            stub = StreamServiceStub(channel)
            for response in stub.Consume(iter(requests.get, None)):
                if response.records:
                    records = [PublishRecord(key=r.key or None, value=r.value.upper()) for r in response.records]
                    output = TransactTopic(topic=target, records=records)
                    stub.Transact(TransactRequest(topics=[output], ack_tokens=[response.ack_token]))
                    requests.put(ConsumeRequest(ack=response.delivery_id))
    except grpc.RpcError as error:
        if error.code().name not in ("UNAVAILABLE", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION"):
            raise
        print(error, file=sys.stderr)
        time.sleep(1)
    requests.put(None)
