#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""load.py HOST ADDRESS ROOTS: four visitors, until SIGUSR1.

Unlike wrk they check the certificate, connect again every few requests, and count one that hangs.
"""
import http.client
import signal
import socket
import ssl
import sys
import threading

host, address, roots = sys.argv[1:]
context = ssl.create_default_context(cafile=roots)
stop = threading.Event()
results = []


def visit():
    connection = http.client.HTTPConnection(host)
    with context.wrap_socket(socket.create_connection((address, 443), 15), server_hostname=host) as tls:
        connection.sock = tls
        for _ in range(5):
            connection.request("GET", "/")
            reply = connection.getresponse()
            reply.read()
            if reply.status != 200:
                raise http.client.HTTPException(reply.status)
            results.append(True)
            if reply.will_close or stop.wait(0.01):
                return


def visitor():
    while not stop.is_set():
        try:
            visit()
        except (OSError, http.client.HTTPException) as error:
            results.append(False)
            print(repr(error))
            stop.wait(0.01)


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
visit()
visitors = [threading.Thread(target=visitor) for _ in range(4)]
for thread in visitors:
    thread.start()
print("begun")
signal.sigwait([signal.SIGUSR1])
stop.set()
for thread in visitors:
    thread.join()
print("failed", results.count(False), "of", len(results))
