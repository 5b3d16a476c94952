"""confluent-kafka (librdkafka), idempotent: sends the lines of stdin, and prints what its group reads."""

import sys
import threading

from confluent_kafka import Consumer, Producer

bootstrap, topic = sys.argv[1], sys.argv[2]


def consume() -> None:
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll()
        if message.error():
            print(message.error(), file=sys.stderr)
        else:
            print(message.value().decode(), flush=True)


threading.Thread(target=consume, daemon=True).start()
producer = Producer(
    {
        "bootstrap.servers": bootstrap,
        "enable.idempotence": True,
        "batch.num.messages": 1,  # fills the pipeline
        "request.timeout.ms": 1000,  # retries a batch that is in the log but not committed
        "debug": "msg",  # logs the errors that it retries
    }
)
for line in sys.stdin:
    producer.produce(topic, line.strip().encode())
    producer.poll(0)
