"""Prints the values of a topic, read over TLS with a password. Usage: secure_reader.py BROKER TOPIC CA_FILE USER

The password is the first line of stdin.
"""

import base64
import sys
from pathlib import Path

import grpc
from flotilla.v1.stream_pb2 import POSITION_EARLIEST, ReadRequest
from flotilla.v1.stream_pb2_grpc import StreamServiceStub

broker, topic, ca_file, user = sys.argv[1:]
login = base64.b64encode(f"{user}:{input()}".encode()).decode()
with grpc.secure_channel(broker, grpc.ssl_channel_credentials(Path(ca_file).read_bytes())) as channel:
    request = ReadRequest(topic=topic, position=POSITION_EARLIEST, stop_at_end=True)
    for response in StreamServiceStub(channel).Read(request, metadata=[("authorization", f"Basic {login}")]):
        for record in response.records:
            print(record.value.decode())
