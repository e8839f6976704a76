# SPDX-License-Identifier: Apache-2.0
"""An echo server on port 80, and its clients, which use one source port for all NODEs, with TCP and with UDP.

  source_port.py serve
  source_port.py together SOURCE PORT NODE...   all connections are open at once
  source_port.py in-turn SOURCE PORT NODE...    each is closed before the next
  source_port.py hold SOURCE PORT NODE...       as together; prints "open", and talks again after a line of input
  source_port.py large SOURCE PORT NODE         a TCP download in full packets
"""
import socket
import sys
import threading

PUBLISHED_PORT = 8080
LARGE = bytes(20000)


def answer(data, peer):
    return f"{data.decode()} {peer[0].removeprefix('::ffff:')} {peer[1]}".encode()


def serve_stream(stream, peer):
    with stream:
        while (data := stream.recv(100)) not in (b"", b"close"):
            stream.sendall(LARGE if data == b"large" else answer(data, peer))


def serve_datagrams(server):
    while True:
        data, peer = server.recvfrom(100)
        server.sendto(answer(data, peer), peer)


def serve():
    datagrams = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    datagrams.bind(("::", 80))
    threading.Thread(target=serve_datagrams, args=(datagrams,)).start()
    listener = socket.create_server(("::", 80), family=socket.AF_INET6, dualstack_ipv6=True)
    while True:
        threading.Thread(target=serve_stream, args=listener.accept()).start()


def connect(kind, source, port, node):
    client = socket.socket(socket.AF_INET6 if ":" in source else socket.AF_INET, kind)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    client.settimeout(10)
    client.bind((source, int(port)))
    client.connect((node, PUBLISHED_PORT))
    return client


def talk(client):
    """Return the source port that the server sees."""
    node = client.getpeername()[0]
    client.send(node.encode())
    echo, address, port = client.recv(200).decode().split()
    assert (echo, address) == (node, client.getsockname()[0]), f"{client} got {echo} {address}"
    return port


def check(mode, source, port, *nodes):
    still_open = {}
    for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
        seen = []
        for node in nodes:
            client = connect(kind, source, port, node)
            seen.append(talk(client))
            if mode == "in-turn":  # the server closes first, and so is in TIME_WAIT
                client.send(b"close")
                client.recv(200)
                client.close()
            else:
                still_open[client] = seen[-1]
        assert seen[0] == port and len(set(seen)) == len(nodes), f"{kind.name}: the server saw the ports {seen}"
    if mode == "hold":
        print("open", flush=True)
        input()
    for client, before in still_open.items():
        assert talk(client) == before, f"the port of {client} has changed"


def download(*route):
    client = connect(socket.SOCK_STREAM, *route)
    client.send(b"large")
    assert client.makefile("rb").read(len(LARGE)) == LARGE


if sys.argv[1] == "serve":
    serve()
elif sys.argv[1] == "large":
    download(*sys.argv[2:])
else:
    check(*sys.argv[1:])
