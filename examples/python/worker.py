"""Prints the jobs of work queues, which are in order of priority. Usage: worker.py BROKERS QUEUE[,QUEUE...]"""

import sys

import flotilla

brokers, queues = sys.argv[1:]
with flotilla.connect(brokers) as client:
    client.work(queues.split(","), lambda job: print(job.text, "attempt", job.attempt, flush=True))
