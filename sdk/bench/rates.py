"""Publishes keyed records, and consumes them in a group. Usage: rates.py CLIENT BROKER TOPIC RECORDS BYTES"""

import sys
import time
from collections.abc import Callable, Iterable
from itertools import islice

name, broker, topic = sys.argv[1:4]
count, value = int(sys.argv[4]), bytes(int(sys.argv[5]))
warm_up = count // 5


def report(operation: str, run: Callable[[int], object]) -> None:
    run(warm_up)
    wall, cpu = time.perf_counter(), time.process_time()
    run(count)
    rate, micros = count / (time.perf_counter() - wall), (time.process_time() - cpu) / count * 1e6
    print(f"{name:16} {operation} {rate:9.0f} records/s {micros:6.1f} us of client CPU each", flush=True)


def publish(send: Callable[..., object], flush: Callable[[], object]) -> None:
    def run(records: int) -> None:
        for number in range(records):
            send(topic, value, key=b"%d" % number)
        flush()

    report("publish", run)


def consume(values: Iterable[bytes | None], operation: str = "consume") -> None:
    def run(records: int) -> None:
        assert sum(each == value for each in islice(values, records)) == records

    report(operation, run)


if name == "flotilla-python":
    import flotilla

    with flotilla.connect(broker) as client:
        publish(client.send, client.flush)
        consume(record.value for record in client.consume(topic, group=topic))
        batches = client.consume_batches(topic, group=f"{topic}-batches", max_batch=5_000, max_wait=0)
        consume((message.value for batch in batches for message in batch.messages), "batches")
elif name == "kafka-python":
    import kafka

    producer = kafka.KafkaProducer(bootstrap_servers=broker, acks="all", linger_ms=5, batch_size=256 << 10)
    publish(producer.send, producer.flush)
    consumer = kafka.KafkaConsumer(topic, bootstrap_servers=broker, group_id=topic, auto_offset_reset="earliest")
    consume(record.value for record in consumer)
    consumer.close()
else:
    import confluent_kafka

    config = {"bootstrap.servers": broker, "enable.metrics.push": False}
    producer = confluent_kafka.Producer(config | {"enable.idempotence": True, "queue.buffering.max.messages": 0})
    publish(producer.produce, producer.flush)
    group = {"group.id": topic, "auto.offset.reset": "earliest", "fetch.queue.backoff.ms": 10}
    consumer = confluent_kafka.Consumer(config | group)
    consumer.subscribe([topic])
    consume(record.value() for records in iter(lambda: consumer.consume(500, 0.1), None) for record in records)
    consumer.close()
