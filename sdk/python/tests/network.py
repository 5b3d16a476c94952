"""The programs of LibraryNetworkTest and LibraryBalancerTest; sdk/node/test/network.js has the same.

Arguments: SCENARIO SERVERS NAME. The topic NAME exists.
"""

import itertools
import socket
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import flotilla

scenario, servers, name = sys.argv[1:]


def show(*words: object) -> None:
    sys.stdout.write(" ".join(map(str, words)) + "\n")
    sys.stdout.flush()


def background(function: Callable[[], object]) -> None:
    threading.Thread(target=function, daemon=True).start()


def steady(client: flotilla.Client, pause: float = 0.1) -> None:
    def consume() -> None:
        for record in client.consume(name, group=name):
            show("consumed", record.text)

    background(consume)
    for number in itertools.count():
        started = time.monotonic()
        client.publish(name, str(number))
        show("published", number, round((time.monotonic() - started) * 1000))
        time.sleep(pause)


def paced(client: flotilla.Client) -> None:
    steady(client, 0.5)


def two_ips(client: flotilla.Client) -> None:
    steady(client)


def refused(client: flotilla.Client) -> None:
    deliveries = [client.send(name, value) for value in ("first", "poison", "second", bytes(1 << 20) + b"x", "third")]
    for delivery in deliveries:
        try:
            show("stored", delivery.result().offset)
        except flotilla.Error as error:
            show(error, f"retriable={error.retriable} maybe_applied={error.maybe_applied}".lower())


def cut(client: flotilla.Client) -> None:
    """Holds its second record until a line of input, while a lock waits and a read is idle."""

    def wait_for_lock() -> None:
        with client.lock(name):
            show("locked")

    def read() -> None:
        for record in client.read(name, follow=True):
            show("read", record.text)

    background(read)
    client.publish(name, "first")
    for record in client.consume(name, group=name):
        show("consumed", record.text)
        if record.text == "first":
            client.publish(name, "held")
        elif record.text == "held":
            with flotilla.connect(servers) as holder, holder.lock(name, ttl=60):
                background(wait_for_lock)
                input()
            client.publish(name, "last")


def many_reads(client: flotilla.Client) -> None:
    client.publish(name, "first")
    readers = [client.read(name, follow=True) for _ in range(600)]
    loops = [iter(reader) for reader in readers]
    with ThreadPoolExecutor(20) as pool:
        show("reading", len(list(pool.map(next, loops))))
    for record in client.consume(name, group=name):
        show("consumed", record.text)
        if record.text == "last":
            return
        for reader in readers:
            reader.close()
        client.publish(name, "last")


def slow_link(client: flotilla.Client) -> None:
    with client.lease() as lease:
        for _ in range(1_500):
            client.send(name, bytes(1_000))
        client.flush()
        show("published", "held" if lease.held else "lost")
    show("read", sum(1 for _ in client.read(name)))


def blocking(client: flotilla.Client) -> None:
    for number in range(5):
        client.publish(name, str(number))
    for record in client.consume(name, group=name):
        show(record.text)
        if record.text == "4":
            return
        time.sleep(6)


def drains(client: flotilla.Client) -> None:
    """Publishes its second record through the address that it reads from its input."""
    client.publish(name, "first")
    for index, record in enumerate(client.consume(name, group=name, ack_timeout=25, idle_timeout=1)):
        show("consumed", record.text)
        if index == 0:
            with flotilla.connect(input()) as other:
                other.publish(name, "last", key=bytes(900_000))


def follows(client: flotilla.Client) -> None:
    client.publish(name, "old")
    try:
        for record in itertools.islice(client.read(name, follow=True), 2):
            show("read", record.topic)
    except flotilla.Error as error:
        show(error.reason)


def connects(client: flotilla.Client) -> None:
    show("connected")


if scenario == "two_ips":
    resolve = socket.getaddrinfo

    def both(host: str, *args: Any, **kwargs: Any) -> list[Any]:
        return [*resolve("127.0.0.1", *args, **kwargs), *resolve("127.0.0.2", *args, **kwargs)]

    socket.getaddrinfo = both  # type: ignore[assignment]

with flotilla.connect(servers) as connected:
    globals()[scenario](connected)
