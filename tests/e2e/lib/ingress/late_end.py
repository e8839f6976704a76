# SPDX-License-Identifier: Apache-2.0
"""late_end.py ADDRESS HOST PATH FILE: send a POST by HTTP/2 whose stream ends after its body, and print whether it got a 502.

It creates FILE once it has started, and sends the request when its standard input ends.
"""
import socket
import ssl
import sys
import time

DATA, HEADERS, RST_STREAM, SETTINGS = 0, 1, 3, 4
END_STREAM, END_HEADERS = 1, 4


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def literal(name, value):
    return bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()


address, host, path, started = sys.argv[1:]
context = ssl._create_unverified_context()
context.set_alpn_protocols(["h2"])
open(started, "w").close()
sys.stdin.read()
connection = context.wrap_socket(socket.create_connection((address, 443), 60), server_hostname=host)
fields = {":method": "POST", ":scheme": "https", ":authority": host, ":path": path, "content-length": "5"}
connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0)
                   + frame(HEADERS, END_HEADERS, 1, b"".join(literal(*field) for field in fields.items())) + frame(DATA, 0, 1, b"pay=1"))
time.sleep(0.1)
connection.sendall(frame(DATA, END_STREAM, 1))
stream = connection.makefile("rb")
while (head := stream.read(9)) and head[3] != RST_STREAM:
    payload = stream.read(int.from_bytes(head[:3], "big"))
    if head[3] == HEADERS:
        print(502 if b"\x03502" in payload else payload)
        break
else:
    print("no response")
