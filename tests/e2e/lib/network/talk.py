#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""One long TCP connection that a test controls.

    talk.py serve PORT                  echo what comes
    talk.py connect ADDRESS PORT FILE   write the local port to FILE, then obey the lines of the FIFO FILE.in
                                        and answer in FILE.out: "COUNT BYTES SECONDS", "close" or "abort"
    talk.py forge SOURCE SOURCE-PORT ADDRESS PORT    send segments that claim to be of a connection
"""
import os
import socket
import struct
import sys
import threading


def echo(connection):
    try:
        while data := connection.recv(1 << 16):
            connection.sendall(data)
    except OSError:
        pass
    connection.close()


def serve(port):
    listener = socket.create_server(("", int(port)))
    while True:
        threading.Thread(target=echo, args=(listener.accept()[0],), daemon=True).start()


def exchange(connection, count, size, seconds):
    connection.settimeout(seconds)
    try:
        for _ in range(count):
            sent = (b"plain text " + os.urandom(size))[:size]
            connection.sendall(sent)
            got = b""
            while len(got) < size:
                part = connection.recv(size - len(got))
                if not part:
                    return "closed"
                got += part
            if got != sent:
                return "damaged"
    except socket.timeout:
        return "timeout"
    except OSError:
        return "reset"
    return "ok"


def connect(address, port, file):
    connection = socket.create_connection((address, int(port)), 60)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    commands = open(os.open(file + ".in", os.O_RDWR), encoding="ascii")
    with open(file, "w", encoding="ascii") as out:
        print(connection.getsockname()[1], file=out)
    for line in commands:
        words = line.split()
        if words == ["abort"]:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        if len(words) == 1:
            connection.close()
        answer = "ok" if len(words) == 1 else exchange(connection, *map(int, words))
        with open(file + ".out", "w", encoding="ascii") as out:
            print(answer, file=out)


def forge(source, source_port, address, port):
    ip = struct.pack("!BBHHHBBH4s4s", 0x45, 0, 40, 0, 0, 64, 6, 0, socket.inet_aton(source), socket.inet_aton(address))
    tcp = struct.pack("!HHIIBBHHH", int(source_port), int(port), 1, 1, 0x50, 0x10, 100, 0, 0)
    raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    for _ in range(100):
        raw.sendto(ip + tcp, (address, 0))


{"serve": serve, "connect": connect, "forge": forge}[sys.argv[1]](*sys.argv[2:])
