"""Copies a topic in upper case, exactly once. Usage: transform.py BROKERS SOURCE TARGET GROUP"""

import sys

import flotilla

brokers, source, target, group = sys.argv[1:]
with flotilla.connect(brokers) as client:
    for record, output in client.transform(source, group=group):
        output.publish(target, record.value and record.value.upper(), key=record.key)
