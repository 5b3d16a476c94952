"""Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts."""

import subprocess
import sys
import unittest

# gRPC's own thread of this name runs too briefly to be met reliably.
PROGRAM = """
import os, pathlib, threading, time, flotilla
client = flotilla.connect(os.environ["FLOTILLA_SERVERS"])
named, done = threading.Event(), threading.Event()
def shut_down():
    pathlib.Path("/proc/thread-self/comm").write_text("grpc_shutdown")
    named.set()
    time.sleep(1)
    done.set()
threading.Thread(target=shut_down).start()
named.wait()
if os.fork() == 0:
    os._exit(0 if done.is_set() else 1)
raise SystemExit(os.waitstatus_to_exitcode(os.wait()[1]))
"""

# The child sends sooner after its parent than any interval between two checks of the process id.
SENDER = """
import os, uuid, flotilla, flotilla._process
flotilla._process._PID_SECONDS = 3600
client, topic = flotilla.connect(os.environ["FLOTILLA_SERVERS"]), str(uuid.uuid4())
client.create_topic(topic)
client.publish(topic, b"parent")
if os.fork() == 0:
    try:
        client.send(topic, b"child")
    except flotilla.Error:
        os._exit(0)
    os._exit(1)
raise SystemExit(os.waitstatus_to_exitcode(os.wait()[1]))
"""


class ForkTest(unittest.TestCase):
    @unittest.skipUnless(sys.platform == "linux", "only Linux names threads in /proc")
    def test_fork_waits_for_the_thread_that_shuts_grpc_down(self) -> None:
        self.assertEqual(subprocess.run([sys.executable, "-c", PROGRAM]).returncode, 0)

    def test_a_child_cannot_send_with_the_client_of_its_parent(self) -> None:
        self.assertEqual(subprocess.run([sys.executable, "-c", SENDER]).returncode, 0)
