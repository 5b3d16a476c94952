"""Prints records as a member of a consumer group. Usage: consumer.py BROKERS TOPIC GROUP"""

import sys

import flotilla

brokers, topic, group = sys.argv[1:]
with flotilla.connect(brokers) as client:
    for record in client.consume(topic, group=group):
        print((record.key or b"").decode(errors="replace"), record.text, flush=True)
