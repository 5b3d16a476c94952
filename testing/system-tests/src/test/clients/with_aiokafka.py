"""aiokafka, idempotent: sends the lines of stdin, and prints what its group reads."""

import asyncio
import logging
import sys

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

bootstrap, topic = sys.argv[1].split(","), sys.argv[2]


async def consume() -> None:
    async with AIOKafkaConsumer(
        topic, bootstrap_servers=bootstrap, group_id=topic, auto_offset_reset="earliest"
    ) as consumer:
        async for record in consumer:
            print(record.value.decode(), flush=True)


async def produce() -> None:
    async with AIOKafkaProducer(bootstrap_servers=bootstrap, enable_idempotence=True) as producer:
        while line := await asyncio.to_thread(sys.stdin.readline):
            await producer.send_and_wait(topic, line.strip().encode())


async def main() -> None:
    await asyncio.gather(consume(), produce())


logging.basicConfig(level=logging.WARNING)
asyncio.run(main())
