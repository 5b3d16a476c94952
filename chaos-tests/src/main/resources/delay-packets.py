"""Usage: delay-packets.py MILLISECONDS MATCH...

Delays the inbound IPv4 packets of this network namespace that meet the iptables conditions, until standard input
closes. Prints "ready" once it does. The packets wait in a netfilter queue, so TCP behaves as on a long link, and the
kernel needs no netem. Run it in a namespace made for the test, never in the host's.
"""
import collections
import os
import select
import socket
import struct
import subprocess
import sys
import time

# From linux/netlink.h and linux/netfilter/nfnetlink_queue.h.
NETLINK_NETFILTER, SO_RCVBUFFORCE, NLM_F_REQUEST = 12, 33, 1
MSG_PACKET, MSG_CONFIG, MSG_VERDICT_BATCH = 0x300, 0x302, 0x303
CFG_CMD, CFG_PARAMS, CFG_QUEUE_MAXLEN, CFG_MASK, CFG_FLAGS = 1, 2, 3, 4, 5
CMD_BIND, COPY_META, F_GSO, VERDICT_HDR, NF_ACCEPT = 1, 1, 4, 2, 1
PACKET_ID_OFFSET = 24


def send(queue, kind, attributes):
    body = bytes(4)  # nfgenmsg of queue 0
    for attribute, value in attributes.items():
        body += struct.pack("=HH", 4 + len(value), attribute) + value + bytes(-len(value) % 4)
    queue.send(struct.pack("=IHHII", 16 + len(body), kind, NLM_F_REQUEST, 0, 0) + body)


def open_queue():
    queue = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
    queue.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
    send(queue, MSG_CONFIG, {
        CFG_CMD: struct.pack("!BxH", CMD_BIND, 0),
        CFG_PARAMS: struct.pack("!IB", 0, COPY_META),
        CFG_QUEUE_MAXLEN: struct.pack("!I", 1 << 16),
        CFG_MASK: struct.pack("!I", F_GSO),
        CFG_FLAGS: struct.pack("!I", F_GSO),
    })
    return queue


def delay(queue, seconds):
    waiting = collections.deque()  # of (due time, packet id)
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        readable = select.select([queue, sys.stdin], [], [], timeout)[0]
        if sys.stdin in readable:
            return
        if readable:
            message = queue.recv(4096)
            if struct.unpack_from("=H", message, 4)[0] != MSG_PACKET:
                sys.exit("the netfilter queue failed: " + os.strerror(-struct.unpack_from("=i", message, 16)[0]))
            waiting.append((time.monotonic() + seconds, struct.unpack_from("!I", message, PACKET_ID_OFFSET)[0]))
        last_due = None
        while waiting and waiting[0][0] <= time.monotonic():
            last_due = waiting.popleft()[1]
        if last_due is not None:
            send(queue, MSG_VERDICT_BATCH, {VERDICT_HDR: struct.pack("!II", NF_ACCEPT, last_due)})


def main():
    seconds = float(sys.argv[1]) / 1000
    os.nice(-20)  # busy cores must not lengthen the delay
    rule = ["INPUT", *sys.argv[2:], "-j", "NFQUEUE"]
    with open_queue() as queue:
        subprocess.check_call(["iptables", "-w", "-t", "mangle", "-A", *rule])
        print("ready", flush=True)
        delay(queue, seconds)
        subprocess.check_call(["iptables", "-w", "-t", "mangle", "-D", *rule])


main()
