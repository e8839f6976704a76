# SPDX-License-Identifier: Apache-2.0
"""https.py DIRECTORY: serve DIRECTORY/repositories with git's own http-backend, over TLS.

Repositories whose names start with "private" need the password in DIRECTORY/token. Each request is
printed. While DIRECTORY/hold exists, fetches wait.
"""
import base64
import http.server
import os
import ssl
import subprocess
import sys
import time

top = sys.argv[1]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def answer(self, status, headers, body):
        self.send_response(status)
        for name, value in headers:
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def may_read(self, path):
        with open(f"{top}/token", "rb") as file:
            login = base64.b64encode(b"git:" + file.read().strip()).decode()
        return not path.startswith("/private") or self.headers["Authorization"] == f"Basic {login}"

    def serve(self):
        path, _, query = self.path.partition("?")
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fetch = b"command=fetch" in body
        print(self.command, path, "fetch" if fetch else "", flush=True)
        if not self.may_read(path):
            return self.answer(401, [("WWW-Authenticate", 'Basic realm="git"')], b"")
        while fetch and os.path.exists(f"{top}/hold"):
            time.sleep(0.05)
        environment = {
            "PATH": os.environ["PATH"],
            "GIT_CONFIG_GLOBAL": f"{top}/config",
            "GIT_PROJECT_ROOT": f"{top}/repositories",
            "GIT_HTTP_EXPORT_ALL": "1",
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "REQUEST_METHOD": self.command,
            "PATH_INFO": path,
            "QUERY_STRING": query,
        }
        output = subprocess.run(["git", "http-backend"], input=body, env=environment, capture_output=True).stdout
        if b" refs/pull/" in output:
            print("listed pull requests", flush=True)
        head, _, content = output.partition(b"\r\n\r\n")
        headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
        self.answer(int(headers.pop("Status", "200").split()[0]), headers.items(), content)

    do_GET = do_POST = serve


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(f"{top}/ca.pem", f"{top}/ca.key")
server = http.server.ThreadingHTTPServer(("", 443), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
server.serve_forever()
