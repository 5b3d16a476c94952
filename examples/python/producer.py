"""Publishes values under one key. Usage: producer.py BROKERS TOPIC KEY VALUE..."""

import sys

import flotilla

brokers, topic, key, *values = sys.argv[1:]
with flotilla.connect(brokers) as client:
    for value in values:
        stored = client.publish(topic, value, key=key)
        print(f"partition {stored.partition} offset {stored.offset}")
