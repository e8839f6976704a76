# SPDX-License-Identifier: Apache-2.0
"""A web server that logs each request, and fails or waits as its path says. SIGTERM ends it at once."""
import http.server
import os
import random
import socket
import struct
import time


class App(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        os.write(1, f"ran {self.command} {self.path}\n".encode())
        action, _, name = self.path[1:].partition("/")
        if action == "refuse":
            self.wfile.write(b"HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
        if action in ("refuse", "abort"):  # without reading the body
            self.close_connection = True
            return
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if action == "crash":
            os._exit(1)
        if action == "reset":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            os.close(self.connection.detach())
        if action == "hint":
            self.wfile.write(b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>; rel=preload\r\n\r\n")
            time.sleep(0.05)
        if action in ("die", "reset", "hint"):
            self.close_connection = True
            return
        if action == "socket":
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: test\r\n\r\n")
            self.rfile.read()
            return
        if action == "cookies":
            cookies = b"".join(b"Set-Cookie: c%d=%s\r\n" % (i, b"x" * int(name or 150)) for i in range(110))
            self.wfile.write(b"HTTP/1.1 200 OK\r\n%sContent-Length: 0\r\n\r\n" % cookies)
            return
        if action == "chunked-twice":
            self.wfile.write(b"HTTP/1.1 200 OK\r\n%s\r\n0\r\n\r\n" % (b"Transfer-Encoding: chunked\r\n" * 2))
            return
        if action == "slow":
            time.sleep(0.1)
        while action == "hold" and not os.path.exists("/gates/" + name):
            time.sleep(0.1)
        body = f"{os.environ['VERSION']} for={self.headers['X-Forwarded-For']}\n".encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
        if action == "drop" and random.randrange(int(name)) == 0:  # without having announced it
            self.close_connection = True

    do_POST = do_PUT = do_GET


http.server.HTTPServer.server_bind = http.server.socketserver.TCPServer.server_bind  # no name lookup
http.server.ThreadingHTTPServer(("", 80), App).serve_forever()
