#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Other machines' multicast DNS, for the hosts of a lab. OWN is the host's IPv4 address.

mdns.py claim OWN HINT ADDRESS   answer every query: a node with that CA hint is at ADDRESS:7400
mdns.py chatter OWN              send queries and responses about printers
mdns.py ask OWN                  ask for nodes; print the number of answers within two seconds
mdns.py share                    listen on 0.0.0.0:5353 as Avahi does; echo what is sent to "ping"
"""
import socket
import struct
import sys
import time

GROUP = ("224.0.0.251", 5353)
NODES = "_wherry._tcp.local"


def name(text):
    return b"".join(bytes([len(label)]) + label.encode() for label in text.split(".")) + b"\0"


def record(owner, kind, data):
    return name(owner) + struct.pack("!HHIH", kind, 1, 120, len(data)) + data


def query(text):
    return struct.pack("!6H", 0, 0, 1, 0, 0, 0) + name(text) + struct.pack("!HH", 12, 1)


def response(service, text, address):
    return (
        struct.pack("!6H", 0, 0x8400, 0, 3, 0, 0)
        + record("x." + service, 33, struct.pack("!3H", 0, 0, 7400) + name("x.local"))
        + record("x." + service, 16, bytes([len(text)]) + text.encode())
        + record("x.local", 1, socket.inet_aton(address))
    )


def listen(own=None):
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    s.bind(("", GROUP[1]))
    if own:
        s.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton(own))
        s.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP[0]) + socket.inet_aton(own))
    return s


def claim(own, hint, address):
    s = listen(own)
    while True:
        if s.recv(9000) == query(NODES):
            s.sendto(response(NODES, "ca=" + hint, address), GROUP)


def chatter(own):
    s = listen(own)
    for _ in range(500):
        s.sendto(query("_ipp._tcp.local"), GROUP)
        s.sendto(response("_ipp._tcp.local", "ty=laser", own), GROUP)
        time.sleep(0.001)


def ask(own):
    s, answers, end = listen(own), 0, time.monotonic() + 2
    s.sendto(query(NODES), GROUP)
    while (left := end - time.monotonic()) > 0:
        s.settimeout(left)
        try:
            answers += s.recv(9000)[2] >> 7
        except TimeoutError:
            break
    print(answers)


def share():
    s = listen()
    while True:
        data, sender = s.recvfrom(9000)
        if data.startswith(b"ping"):
            s.sendto(data, sender)


{"claim": claim, "chatter": chatter, "ask": ask, "share": share}[sys.argv[1]](*sys.argv[2:])
