"""A member for LibraryGroupsTest, which prints each record. Its group has the topic's name.

After COUNT records it takes SECONDS for each, for as long as the file FLAG exists. With inf, it hangs until then.
Arguments: LOOP SERVERS TOPIC ACK_TIMEOUT COUNT SECONDS FLAG
"""

import asyncio
import itertools
import os
import sys
import time
from collections.abc import Iterator

import flotilla

loop, servers, topic = sys.argv[1:4]
ack_timeout, count, seconds = map(float, sys.argv[4:7])
handled = itertools.count(1)


def pauses(record: flotilla.Record) -> Iterator[float]:
    print(record.text, flush=True)
    if next(handled) > count:
        end = time.monotonic() + seconds
        while os.path.exists(sys.argv[7]) and time.monotonic() < end:
            yield 0.02


def handle(record: flotilla.Record) -> None:
    for pause in pauses(record):
        time.sleep(pause)


async def consume() -> None:
    async with flotilla.aio.connect(servers) as client:
        async for record in client.consume(topic, group=topic, ack_timeout=ack_timeout):
            for pause in pauses(record):
                await asyncio.sleep(pause)


if loop == "async":
    asyncio.run(consume())
with flotilla.connect(servers) as client:
    if loop == "transform":
        for record, output in client.transform(topic, group=topic, ack_timeout=ack_timeout):
            handle(record)
            output.publish(f"{topic}-out", record.value)
    elif loop == "batches":
        for batch in client.consume_batches(topic, group=topic, ack_timeout=ack_timeout, max_batch=40):
            for record in batch:
                handle(record)
    else:
        for record in client.consume(topic, group=topic, ack_timeout=ack_timeout):
            handle(record)
