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


class ForkTest(unittest.TestCase):
    @unittest.skipUnless(sys.platform == "linux", "only Linux names threads in /proc")
    def test_fork_waits_for_the_thread_that_shuts_grpc_down(self) -> None:
        self.assertEqual(subprocess.run([sys.executable, "-c", PROGRAM]).returncode, 0)
