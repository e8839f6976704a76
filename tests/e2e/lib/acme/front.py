#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""front.py ADDRESS FOLDER: stands before pebble, and adds what pebble 2.4 lacks: faults and ARI.

FOLDER/fault    down, limit (429 for orders), lie (another certificate), hang (after finalize),
                plain (no ARI), lag (404 at the first read of anything), stuck (challenges stay pending),
                paused (orders are refused with a long link)
FOLDER/revoked  ARI wants the next certificate that is issued replaced at once
FOLDER/orders   gets a line for each order: the host, and what it replaces
"""
import base64
import http.client
import http.server
import json
import pathlib
import ssl
import sys
import time

address, folder = sys.argv[1], pathlib.Path(sys.argv[2])
client = ssl.create_default_context(cafile=folder / "ca.crt")
revoked, seen = set(), set()


def fault():
    return (folder / "fault").read_text().strip()


class Front(http.server.BaseHTTPRequestHandler):
    def answer(self, status, body, headers=()):
        self.send_response(status)
        for name, value in headers:
            if name.lower() not in ("content-length", "transfer-encoding"):
                self.send_header(name, value)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def renewal_info(self):
        serial = base64.urlsafe_b64decode(self.path.split(".")[1] + "==")
        year = 2001 if int.from_bytes(serial, "big") in revoked else 2200
        window = {"start": f"{year}-01-01T00:00:00Z", "end": f"{year}-01-02T00:00:00Z"}
        self.answer(200, json.dumps({"suggestedWindow": window}).encode())

    def do_GET(self):
        request = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if fault() == "down":
            return self.answer(503, b"<h1>maintenance</h1>")
        if self.path.startswith("/ari/"):
            return self.renewal_info()
        if self.path == "/order-plz" and fault() == "limit":
            problem = {"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too\x1bmany"}
            return self.answer(429, json.dumps(problem).encode(), [("Retry-After", "7200")])
        if self.path == "/order-plz" and fault() == "paused":
            detail = "This account is paused. " * 40 + "Visit https://ca.test/unpause?jwt=" + "x" * 400 + "end"
            problem = {"type": "urn:ietf:params:acme:error:rateLimited", "detail": detail}
            return self.answer(429, json.dumps(problem).encode())
        if fault() == "lag" and self.path.count("/") == 2 and self.path not in seen:
            seen.add(self.path)
            return self.answer(404, b"")
        if fault() == "stuck" and self.path.startswith("/chalZ/"):
            return self.answer(200, b"{}")
        pebble = http.client.HTTPSConnection(address, 14000, context=client)
        pebble.request(self.command, self.path, request, dict(self.headers))
        reply = pebble.getresponse()
        body = reply.read()
        if fault() == "stuck" and self.path.startswith("/authZ/") and reply.status == 200:
            return self.answer(200, body, [("Retry-After", "86400")])
        if self.path == "/dir" and fault() != "plain":
            body = json.dumps(json.loads(body) | {"renewalInfo": f"https://{address}/ari/"}).encode()
        if self.path == "/order-plz" and reply.status == 201:
            order = json.loads(base64.urlsafe_b64decode(json.loads(request)["payload"] + "=="))
            with open(folder / "orders", "a") as orders:
                print(order["identifiers"][0]["value"], order.get("replaces", "-"), file=orders)
        if self.path.startswith("/certZ/") and reply.status == 200 and fault() == "lie":
            body = (folder / "ca.crt").read_bytes()
        if self.path.startswith("/certZ/") and (folder / "revoked").exists():
            (folder / "revoked").unlink()
            revoked.add(int(self.path.removeprefix("/certZ/"), 16))
        while self.path.startswith("/finalize") and reply.status == 200 and fault() == "hang":
            (folder / "hangs").touch()
            time.sleep(0.1)
        self.answer(reply.status, body, reply.getheaders())

    do_POST = do_HEAD = do_GET


server = http.server.ThreadingHTTPServer((address, 443), Front)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(folder / "ca.crt", folder / "ca.key")
server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
server.serve_forever()
