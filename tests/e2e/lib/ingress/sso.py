# SPDX-License-Identifier: Apache-2.0
"""For the tests of forward-auth: a site that shows its request, an OAuth 2 provider that signs in
everybody as ann, and an auth service at /check that does what the cookie "do" says."""
import http.server
import json
import time
import urllib.parse


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def reply(self, status, body="", headers=()):
        self.send_response(status)
        for name, value in [*headers, ("Content-Length", len(body))]:
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body.encode())

    def check(self, request):
        action = self.headers.get("Cookie", "").removeprefix("do=")
        cookies = [("Set-Cookie", "one=1; Expires=Wed, 01 Jan 2070 00:00:00 GMT"), ("Set-Cookie", "two=2")]
        if self.headers["Upgrade"] or self.headers["Content-Length"]:
            self.reply(400)
        elif action == "pass" or self.headers["Authorization"] == "Bearer right":
            self.reply(200, "", [("Remote-User", "ann"), ("Authorization", "Basic YW5u"), ("X-Other", "no"), *cookies])
        elif action == "die":
            self.close_connection = True
        elif action == "hang":
            time.sleep(60)
        else:
            self.reply(401, "x" * 100000 if action == "large" else request, [("WWW-Authenticate", "Basic"), *cookies])

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        request = f"{self.command} {self.path}\n{self.headers}body of {len(body)}\n"
        if url.path in ("/check", "/api/authz/forward-auth"):
            self.check(request)
        elif url.path == "/authorize":
            back = urllib.parse.urlencode({"code": "code", "state": query["state"]})
            self.reply(302, "", [("Location", f"{query['redirect_uri']}?{back}")])
        elif url.path in ("/token", "/user"):
            self.reply(200, json.dumps({"access_token": "token", "email": "ann@example.org"}))
        elif self.headers["Upgrade"]:
            accept = ("Sec-WebSocket-Accept", "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")  # for the key in RFC 6455
            self.reply(101, "", [("Connection", "upgrade"), ("Upgrade", "websocket"), accept])
            self.wfile.write(b"echo " + self.rfile.readline())
            self.close_connection = True
        else:
            self.reply(200, "the site: " + request)

    do_POST = do_PUT = do_HEAD = do_GET


http.server.HTTPServer.server_bind = http.server.socketserver.TCPServer.server_bind  # no name lookup
http.server.ThreadingHTTPServer(("", 80), Handler).serve_forever()
