"""Waits to be elected, then writes to a topic until it is deposed. Usage: election.py BROKER TOPIC NAME"""

import itertools
import sys
import time

import grpc
from flotilla.v1.kv_pb2 import GrantLeaseRequest, KeepAliveRequest, LockRequest
from flotilla.v1.kv_pb2_grpc import KvServiceStub
from flotilla.v1.stream_pb2 import PublishRecord, TransactRequest, TransactTopic
from flotilla.v1.stream_pb2_grpc import StreamServiceStub

broker, topic, name = sys.argv[1:]
channel = grpc.insecure_channel(broker)
kv, streams = KvServiceStub(channel), StreamServiceStub(channel)
lease = kv.GrantLease(GrantLeaseRequest(ttl_ms=6000)).lease
while not (lock := kv.Lock(LockRequest(name=f"/elections/{topic}", lease=lease, wait_ms=2000)).lock).token:
    kv.KeepAlive(KeepAliveRequest(lease=lease))
for sequence in itertools.count():
    kv.KeepAlive(KeepAliveRequest(lease=lease))
    print(name, "leads with token", lock.token, flush=True)
    time.sleep(1)  # However long this takes, the write fails once the lock is lost.
    records = TransactTopic(topic=topic, records=[PublishRecord(value=name.encode())])
    streams.Transact(TransactRequest(transactional_id=topic, sequence=sequence, topics=[records], lock=lock))
