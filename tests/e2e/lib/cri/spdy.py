# SPDX-License-Identifier: Apache-2.0
"""A client for the streaming server of wherry-cri. Like Kubernetes' own, it has no flow control.

It compresses headers without the dictionary and does not read the server's; streams_long.sh has the real kubectl.
"""
import json
import socket
import struct
import urllib.parse
import zlib

from cri import PATIENCE, same

SYN_STREAM, SYN_REPLY, RST_STREAM, PING, GOAWAY = 1, 2, 3, 6, 7


def request(url, *headers):
    """Send a request. Returns the socket, the response's status, and its head."""
    parts = urllib.parse.urlsplit(url)
    connection = socket.create_connection((parts.hostname, parts.port), PATIENCE)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection.sendall("\r\n".join([f"POST {parts.path} HTTP/1.1", "Host: node", *headers, "", ""]).encode())
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        byte = connection.recv(1)
        assert byte, f"the response ends early: {head}"
        head += byte
    return connection, int(head.split()[1]), head.decode()


def upgrade(url, protocol):
    return request(url, "Connection: Upgrade", "Upgrade: SPDY/3.1", "X-Stream-Protocol-Version: " + protocol)


class Stream:
    def __init__(self, connection, number):
        self.connection, self.number = connection, number
        self.data, self.accepted, self.ended, self.reset = bytearray(), False, False, False

    def send(self, data=b"", end=False):
        self.connection.socket.sendall(struct.pack(">II", self.number, end << 24 | len(data)) + data)

    def cancel(self):
        self.connection.control(RST_STREAM, struct.pack(">II", self.number, 5))

    def wait_for(self, text):
        self.connection.read_until(lambda: text in self.data)

    def read_all(self):
        self.connection.read_until(lambda: self.ended)
        return bytes(self.data)


class Connection:
    def __init__(self, url, protocol):
        self.socket, status, head = upgrade(url, protocol)
        assert status == 101 and protocol in head, head
        self.file, self.compressor = self.socket.makefile("rb"), zlib.compressobj()
        self.streams, self.goaway = {}, None

    def close(self):
        self.file.close()
        self.socket.close()

    def control(self, kind, payload):
        self.socket.sendall(struct.pack(">HHI", 0x8003, kind, len(payload)) + payload)

    def open(self, **headers):
        """Open a stream, and wait until it is accepted or refused."""
        stream = Stream(self, 2 * len(self.streams) + 1)
        self.streams[stream.number] = stream
        words = [str(word).encode() for pair in headers.items() for word in pair]
        block = struct.pack(">I", len(headers)) + b"".join(struct.pack(">I", len(word)) + word for word in words)
        block = self.compressor.compress(block) + self.compressor.flush(zlib.Z_SYNC_FLUSH)
        self.control(SYN_STREAM, struct.pack(">IIH", stream.number, 0, 0) + block)
        self.read_until(lambda: stream.accepted or stream.reset)
        return stream

    def read_until(self, condition):
        while not condition():
            head = self.file.read(8)
            assert len(head) == 8, "the server has closed the connection"
            first, second = struct.unpack(">II", head)
            payload = self.file.read(second & 0xFFFFFF)
            if first >> 31:
                self._on_control(first & 0xFFFF, payload)
                continue
            stream = self.streams[first]
            assert stream.accepted and not stream.ended
            stream.data += payload
            stream.ended = bool(second >> 24 & 1)

    def _on_control(self, kind, payload):
        number = int.from_bytes(payload[:4], "big")
        if kind == SYN_REPLY:
            self.streams[number].accepted = True
        elif kind == RST_STREAM:
            self.streams[number].reset = self.streams[number].ended = True
        elif kind == PING:
            self.control(PING, payload)
        else:
            same(kind, GOAWAY)
            self.goaway = int.from_bytes(payload[4:], "big")


class Session(Connection):
    """Exec or attach. Its streams are the attributes error, stdin, stdout, stderr and resize."""

    def __init__(self, url, streams, protocol="v4.channel.k8s.io"):
        super().__init__(url, protocol)
        for name in ["error", *streams]:
            setattr(self, name, self.open(streamtype=name))

    def finish(self):
        """Read to the end, and return what the error stream says."""
        self.read_until(lambda: self.goaway is not None)
        assert self.goaway == 0 and all(stream.ended for stream in self.streams.values())
        self.close()
        return bytes(self.error.data)

    def exit_code(self):
        status = json.loads(self.finish())
        if status["status"] == "Success":
            return 0
        assert status["reason"] == "NonZeroExitCode", status
        return int(status["details"]["causes"][0]["message"])


class Forwarder(Connection):
    def __init__(self, url):
        super().__init__(url, "portforward.k8s.io")

    def connect(self, port):
        """Returns the data stream, with the error stream as its attribute."""
        headers = {"port": port, "requestid": len(self.streams)}
        error = self.open(streamtype="error", **headers)
        error.send(end=True)
        data = self.open(streamtype="data", **headers)
        data.error = error
        return data
