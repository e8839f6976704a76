# SPDX-License-Identifier: Apache-2.0
"""paged.py HOST:PORT PORT: stands before that registry and lists its tags two at a time, with long links."""
import http.client
import http.server
import json
import socketserver
import sys

registry, port = sys.argv[1:]


class Paged(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = self.path.partition("?")[0]
        connection = http.client.HTTPConnection(registry)
        connection.request(self.command, path, headers=dict(self.headers))
        answer = connection.getresponse()
        body, headers = answer.read(), answer.getheaders()
        if path.endswith("/tags/list"):
            last = self.path.partition("last=")[2]
            tags = sorted(tag for tag in json.loads(body)["tags"] if tag > last)
            body = json.dumps({"tags": tags[:2]}).encode()
            token = "t" * (9000 if "/endless/" in path else 2000)
            links = f'<{path}?n=2>; rel="first", <{path}?token={token}&last={"".join(tags[1:2])}>; rel="next"'
            headers = [("Link", links)] if tags[2:] else []
        self.send_response(answer.status)
        for header in headers:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    do_HEAD = do_GET


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((registry.split(":")[0], int(port)), Paged).serve_forever()
