"""Turns each record into a job, and counts the jobs under a lock. Usage: service.py BROKERS TOPIC QUEUE"""

import sys
from concurrent.futures import ThreadPoolExecutor

import flotilla


def enqueue() -> None:
    for record in client.consume(topic, group="service"):
        client.publish(queue, record.value)


def run(job: flotilla.Job) -> None:
    with client.lock("/locks/service") as lock:  # If the lock is lost, the write fails and the job is retried.
        print(client.keys.add("/service/jobs", lock=lock), job.text, flush=True)


brokers, topic, queue = sys.argv[1:]
with ThreadPoolExecutor() as threads, flotilla.connect(brokers) as client:
    consumer = threads.submit(enqueue)
    consumer.add_done_callback(lambda _: client.close())
    client.work(queue, run)
consumer.result()
