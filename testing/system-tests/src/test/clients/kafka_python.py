"""kafka-python with default settings: sends the lines of stdin, and prints what its group reads."""

import sys
import threading
from typing import Any

from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import KafkaError, NoBrokersAvailable

bootstrap, topic = sys.argv[1].split(","), sys.argv[2]


def connect(client: Any, *topics: str, **config: str) -> Any:
    """Retries, because the constructors give a broker only two seconds."""
    while True:
        try:
            return client(*topics, bootstrap_servers=bootstrap, **config)
        except NoBrokersAvailable as error:
            print(error, file=sys.stderr)


def consume() -> None:
    for record in connect(KafkaConsumer, topic, group_id=topic, auto_offset_reset="earliest"):
        print(record.value.decode(), flush=True)


threading.Thread(target=consume, daemon=True).start()
producer = connect(KafkaProducer)
for line in sys.stdin:
    while True:  # this version does not retry by default
        try:
            producer.send(topic, line.strip().encode()).get(timeout=10)
            break
        except KafkaError as error:
            print(error, file=sys.stderr)
