# SPDX-License-Identifier: Apache-2.0
"""Both ends of long-lived requests: 'serve' runs in a task, the others are its clients."""
import asyncio
import http.server
import os
import ssl
import sys
import threading
import zlib
from concurrent.futures import ThreadPoolExecutor

import grpc
import websockets


class Web(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        """One event, or nothing at all; the answer never ends."""
        if self.path == "/events":
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n"
                             b"Transfer-Encoding: chunked\r\n\r\n9\r\ndata: 1\n\n\r\n")
        self.rfile.read(1)

    def do_PUT(self):
        left, crc = int(self.headers["Content-Length"]), 0
        while left and (piece := self.rfile.read(min(left, 1 << 20))):
            left, crc = left - len(piece), zlib.crc32(piece, crc)
        self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n%d\n" % crc)


async def serve():
    def echo_calls(requests, context):
        yield from requests
        context.abort(grpc.StatusCode.NOT_FOUND, "in a trailer")

    async def echo_messages(socket):
        async for message in socket:
            await socket.send(message)

    methods = {"Echo": grpc.stream_stream_rpc_method_handler(echo_calls),
               "Crash": grpc.stream_stream_rpc_method_handler(lambda *_: os._exit(1))}
    server = grpc.server(ThreadPoolExecutor(), [grpc.method_handlers_generic_handler("test", methods)])
    server.add_insecure_port("0.0.0.0:82")
    server.start()
    async with websockets.serve(echo_messages, "0.0.0.0", 81, ping_interval=None):
        threading.Thread(target=http.server.ThreadingHTTPServer(("", 80), Web).serve_forever).start()
        await asyncio.Future()


async def talk(address, ca, until):
    """Exchange messages on one websocket until the file exists, and once more."""
    async with websockets.connect("wss://streams.test/socket", host=address, port=443, server_hostname="streams.test",
                                  ssl=ssl.create_default_context(cafile=ca), open_timeout=60, ping_interval=None) as socket:
        last = False
        while not last:
            last = os.path.exists(until)
            await socket.send("last" if last else "open")
            print(await socket.recv(), flush=True)
            await asyncio.sleep(0.2)


async def call(address, ca, method="Echo"):
    options = [("grpc.ssl_target_name_override", "streams.test"), ("grpc.enable_http_proxy", 0)]
    with open(ca, "rb") as file:
        channel = grpc.secure_channel(f"ipv4:{address}:443", grpc.ssl_channel_credentials(file.read()), options)
    try:
        for answer in channel.stream_stream("/test/" + method)(iter([b"one", b"two"]), timeout=60):
            print(answer.decode(), end=" ")
    except grpc.RpcError as error:
        print(error.code().name, error.details())


asyncio.run({"serve": serve, "talk": talk, "call": call}[sys.argv[1]](*sys.argv[2:]))
