"""What the manual's snippets call when LibraryFaultsTest runs them. Files in FOLDER steer the program.

Arguments: NAME FOLDER SERVERS CA PASSWORD
"""

import itertools
import os
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import flotilla

name, folder, servers, ca, password = sys.argv[1:]
client = flotilla.connect(servers, ca=ca, user="app", password=password)
print("connected", file=sys.stderr, flush=True)


def is_set(flag: str) -> bool:
    return Path(folder, flag).exists()


def running() -> bool:
    return not is_set("stop")


def show(value: str | bytes) -> None:
    print(value if isinstance(value, str) else value.decode(), flush=True)


def pause() -> None:
    for _ in range(4):
        time.sleep(0.6)
        if not is_set("slow"):
            return


def orders() -> Iterator[str]:
    for number in itertools.takewhile(lambda _: running(), itertools.count()):
        yield f"{name}-{number}"
        show(f"{name}-{number}")
        if not (name.endswith("sender") and is_set("flood")):
            pause()


def lines() -> Iterator[str]:
    return (order.ljust(10_000) for order in orders())


def bill(order: str) -> None:
    show(order)


def send_email(job: flotilla.Job) -> None:
    if is_set(f"hold-{name}"):
        print("holding", job.text, file=sys.stderr, flush=True)
        while is_set(f"hold-{name}"):
            time.sleep(0.1)
    show(job.text)


def next_count(entry: flotilla.Entry | None) -> str:
    time.sleep(0.5)
    if is_set(f"hold-{name}"):
        print("holding", file=sys.stderr, flush=True)
        os.kill(os.getpid(), signal.SIGSTOP)
    return str(int(entry.value) + 1 if entry else 1)
