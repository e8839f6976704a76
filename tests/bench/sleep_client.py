#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The client of the sleep benchmarks. Times are printed in milliseconds.

    ask http|sql HOST PORT                  one request on a new connection; it must succeed
    start http|sql HOST PORT COMMAND...     run the command, and ask until there is an answer
    visit SITES RATE SECONDS NODE...        visit random sites at random times, over HTTPS
    crowd SITES NODE...                     visit all sites at once
    cpu PID...                              the CPU time that each process has had
    evict DIRECTORY                         drop its files from the page cache
    cached DIRECTORY                        the KiB of its files that are in the page cache

visit and crowd print a line for each request: its time or "failed", the seconds since the site's last visit, and its name.
"""
import asyncio
import ctypes
import math
import mmap
import os
import random
import socket
import ssl
import subprocess
import sys
import time

TIMEOUT = 60


def is_page(answer):
    return answer[9:12] == b"200" and b"visit" in answer


def request_for(host):
    return f"GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode()


def ask_http(host, port):
    with socket.create_connection((host, port), TIMEOUT) as connection:
        connection.sendall(request_for(host))
        return is_page(connection.makefile("rb").read())


def sql_asker():
    libpq = ctypes.CDLL("libpq.so.5")
    libpq.PQconnectdb.restype = libpq.PQexec.restype = ctypes.c_void_p
    libpq.PQerrorMessage.restype = ctypes.c_char_p

    def ask_sql(host, port):
        options = f"host={host} port={port} user=postgres password=bench sslmode=disable gssencmode=disable"
        connection = ctypes.c_void_p(libpq.PQconnectdb(options.encode()))
        error = libpq.PQerrorMessage(connection)
        result = ctypes.c_void_p(libpq.PQexec(connection, b"SELECT * FROM pg_class WHERE relname = 'pg_class'"))
        rows = libpq.PQntuples(result)
        libpq.PQclear(result)
        libpq.PQfinish(connection)
        if error:
            raise ConnectionError(error.decode())
        return rows == 1

    return ask_sql


def is_answered(asker, host, port):
    """One attempt while a server starts. A lost SYN would otherwise count as a second of start time."""
    try:
        socket.create_connection((host, port), 0.02).close()
        return asker(host, port)
    except OSError:
        return False


def ask(kind, host, port, *command):
    asker = sql_asker() if kind == "sql" else ask_http
    socket.getaddrinfo(host, port)  # loads a codec
    begun = time.monotonic()
    child = subprocess.Popen(command, stdout=subprocess.DEVNULL) if command else None
    while not (is_answered(asker, host, port) if child else asker(host, port)):
        if not child or child.poll() or time.monotonic() - begun > TIMEOUT:
            sys.exit(f"no answer from {host}:{port}")
        time.sleep(0.005)
    print(f"{(time.monotonic() - begun) * 1000:.2f}")
    if child:
        child.wait()


async def fetch(site, node, tls):
    reader, writer = await asyncio.open_connection(node, 443, ssl=tls, server_hostname=site, ssl_handshake_timeout=TIMEOUT)
    try:
        writer.write(request_for(site))
        return await reader.read()
    finally:
        writer.close()


async def visit_at(due, site, node, tls, rested):
    """Timed from when it was due, so a slow client does not hide a slow server."""
    await asyncio.sleep(due - time.monotonic())
    try:
        answer = await asyncio.wait_for(fetch(site, node, tls), TIMEOUT)
    except (OSError, asyncio.TimeoutError) as error:
        answer = repr(error).encode()
    if is_page(answer):
        print(f"{(time.monotonic() - due) * 1000:.2f} {rested:.1f} {site}")
    else:
        print(f"failed {rested:.1f}")
        print(f"{site} through {node}: {answer[:80]}", file=sys.stderr)


async def visit_all(schedule, nodes):
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    begun, last, visits = time.monotonic() + 0.2, {}, []
    for at, site in schedule:
        visits.append(visit_at(begun + at, f"site{site}.test", random.choice(nodes), tls, at - last.get(site, -1e6)))
        last[site] = at
    await asyncio.gather(*visits)


def visit(sites, rate, seconds, *nodes):
    times = sorted(random.uniform(0, float(seconds)) for _ in range(math.ceil(float(rate) * float(seconds))))
    asyncio.run(visit_all([(at, random.randint(1, int(sites))) for at in times], nodes))


def crowd(sites, *nodes):
    asyncio.run(visit_all([(0, site) for site in range(1, int(sites) + 1)], nodes))


def cpu(*pids):
    """/proc counts in steps of 10 ms, which is too coarse for an idle daemon."""
    clock = ctypes.c_int()
    for pid in pids:
        if ctypes.CDLL(None).clock_getcpuclockid(int(pid), ctypes.byref(clock)):
            sys.exit(f"no such process: {pid}")
        print(f"{time.clock_gettime(clock.value) * 1000:.2f}")


def open_files(directory):
    for parent, _, names in os.walk(directory):
        for path in (os.path.join(parent, name) for name in names):
            if os.path.isfile(path) and not os.path.islink(path) and os.path.getsize(path):
                with open(path, "rb") as file:
                    yield file


def evict(directory):
    for file in open_files(directory):
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def cached(directory):
    pages = 0
    for file in open_files(directory):
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as view:
            resident = ctypes.create_string_buffer(-(-len(view) // mmap.PAGESIZE))
            ctypes.CDLL(None).mincore(ctypes.byref(ctypes.c_char.from_buffer(view)), ctypes.c_size_t(len(view)), resident)
        pages += sum(byte & 1 for byte in resident.raw)
    print(pages * mmap.PAGESIZE // 1024)


COMMANDS = {"ask": ask, "start": ask, "visit": visit, "crowd": crowd, "cpu": cpu, "evict": evict, "cached": cached}
if len(sys.argv) < 3 or sys.argv[1] not in COMMANDS:
    sys.exit(__doc__)
try:
    COMMANDS[sys.argv[1]](*sys.argv[2:])
except OSError as error:
    sys.exit(str(error).strip())
