"""Runs the scenario of KafkaTransactionProgramsTest with confluent-kafka (librdkafka)."""

import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

bootstrap, name = sys.argv[1], sys.argv[2]
consumer = Consumer(
    {
        "bootstrap.servers": bootstrap,
        "group.id": name,
        "isolation.level": "read_committed",
        "enable.auto.commit": False,
        "enable.partition.eof": True,
        "fetch.wait.max.ms": 50,
    }
)


def start(transactional_id: str) -> Producer:
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": transactional_id})
    producer.init_transactions()
    return producer


def begin(producer: Producer, value: str) -> None:
    producer.begin_transaction()
    producer.produce(name, value.encode())
    producer.flush()


def read_until(offset: int) -> None:
    while True:
        message = consumer.poll()
        if not message.error():
            print(message.value().decode())
        elif message.error().code() != KafkaError._PARTITION_EOF:
            raise KafkaException(message.error())
        elif message.offset() == offset:
            print("end")
            return


first = start(name)
begin(first, "committed")
first.send_offsets_to_transaction([TopicPartition(name, 0, 1)], consumer.consumer_group_metadata())
first.commit_transaction()
begin(first, "aborted")
first.send_offsets_to_transaction([TopicPartition(name, 0, 2)], consumer.consumer_group_metadata())
first.abort_transaction()
begin(first, "zombie")
second, other = start(name), start(name + "-other")
try:
    first.commit_transaction()
except KafkaException as e:
    print("fenced" if e.args[0].code() == KafkaError._FENCED else e)
print("offset", consumer.committed([TopicPartition(name, 0)])[0].offset)
begin(second, "successor")
second.commit_transaction()
begin(second, "aborted last")
begin(other, "open")
second.abort_transaction()
consumer.assign([TopicPartition(name, 0, 0)])
read_until(9)
other.commit_transaction()
read_until(12)
consumer.close()
