"""Writes to a topic whenever it is elected. Usage: election.py BROKERS TOPIC NAME"""

import sys
import time

import flotilla

brokers, topic, name = sys.argv[1:]
with flotilla.connect(brokers) as client:
    while True:
        try:
            with client.lock(f"/elections/{topic}", value=name, ttl=6) as lock:
                while True:
                    print(name, "leads with token", lock.token, flush=True)
                    time.sleep(1)  # However long this takes, the write fails once the lock is lost.
                    with client.transaction(lock=lock) as transaction:
                        transaction.publish(topic, name)
        except flotilla.Error as error:
            if error.reason != "LOCK_LOST":
                raise
            print(error, file=sys.stderr)
