"""Prints the jobs of a work queue. Start any number. Usage: worker.py BROKER QUEUE [GROUP]"""

import sys

import grpc
from flotilla.v1.stream_pb2 import Acknowledgement, AcknowledgeRequest, ReceiveRequest
from flotilla.v1.stream_pb2_grpc import StreamServiceStub

broker, queue = sys.argv[1:3]
group = sys.argv[3] if len(sys.argv) > 3 else queue
stub = StreamServiceStub(grpc.insecure_channel(broker))
while True:
    for job in stub.Receive(ReceiveRequest(group=group, topics=[queue], wait_ms=20_000)).records:
        # If the worker dies here, the lock expires and another worker gets the job.
        print(job.record.value.decode(errors="replace"), "attempt", job.delivery_count, flush=True)
        accept = AcknowledgeRequest(group=group, acknowledgements=[Acknowledgement(receipt=job.receipt)])
        result = stub.Acknowledge(accept).results[0]
        if result.HasField("error"):
            print("the job may run again:", result.error.message, file=sys.stderr)
