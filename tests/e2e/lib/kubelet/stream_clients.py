# SPDX-License-Identifier: Apache-2.0
"""stream_clients.py terminal|attach|websocket POD: clients that a shell cannot play. It runs inside the lab."""
import asyncio
import fcntl
import json
import os
import pty
import signal
import ssl
import struct
import sys
import termios
import time

import websockets


class Terminal:
    """kubectl on a terminal of 33 rows and 111 columns."""

    def __init__(self, *arguments):
        self.pid, self.fd = pty.fork()
        if self.pid == 0:
            self.resize(33, 111, 0)
            os.execvp("kubectl", ["kubectl", *arguments])
        self.seen = b""

    def resize(self, rows, columns, fd=None):
        fcntl.ioctl(self.fd if fd is None else fd, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    def type(self, keys):
        os.write(self.fd, keys.encode())

    def read_to(self, text):
        """Returns what came before it."""
        while text.encode() not in self.seen:
            data = os.read(self.fd, 4096)
            print(data.decode(errors="replace"), end="", flush=True)
            self.seen += data
        before, self.seen = self.seen.split(text.encode(), 1)
        return before.decode()

    def wait_for_size(self, size):
        while True:
            self.type("stty size; echo $((6 * 7))x\n")
            if size in self.read_to("42x"):
                return
            time.sleep(0.2)

    def exit_code(self):
        return os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])


def terminal(pod):
    t = Terminal("exec", "-it", pod, "-c", "main", "--", "sh")
    t.read_to("# ")
    t.wait_for_size("33 111")
    t.resize(50, 132)
    t.wait_for_size("50 132")
    t.type("sh -c 'echo $((1 + 1))x; exec sleep 1000'\n")
    t.read_to("2x")
    t.type("\x03")
    t.read_to("# ")
    t.type("exit 7\n")
    assert t.exit_code() == 7


def attach(pod):
    t = Terminal("attach", "-qit", pod)
    t.wait_for_size("33 111")
    t.type("kept=yes; echo $kept!\n")
    t.read_to("yes!")
    os.kill(t.pid, signal.SIGKILL)
    t = Terminal("attach", "-qit", pod)
    t.type("echo $kept?; exit\n")
    t.read_to("yes?")
    assert t.exit_code() == 0


async def talk(path, protocol, *messages):
    """Send these, and return the bytes of each channel when the server closes."""
    with open("token.header") as f:
        header = [f.read().strip().split(": ")]
    name = "additional_headers" if int(websockets.__version__.split(".")[0]) >= 14 else "extra_headers"
    tls = ssl.create_default_context(cafile="certs/apiserver.crt")
    channels = {}
    async with websockets.connect("wss://192.0.2.1:6443/api/v1/namespaces/default/pods/" + path, ssl=tls,
                                  subprotocols=[protocol], **{name: header}) as connection:
        for message in messages:
            await connection.send(message)
        async for message in connection:
            channels[message[0]] = channels.get(message[0], b"") + message[1:]
    print(channels)
    return channels


def websocket(pod):
    """The API server translates only version 5, so this is what the Python and JavaScript clients send."""
    got = asyncio.run(talk(pod + "/exec?container=main&command=sh&stdin=1&stdout=1&stderr=1", "v4.channel.k8s.io",
                           b"\0echo out; echo err >&2; exit 5\n"))
    assert (got[1], got[2]) == (b"out\n", b"err\n")
    assert json.loads(got[3])["details"]["causes"] == [{"reason": "ExitCode", "message": "5"}]
    got = asyncio.run(talk(pod + "/portforward?ports=8080", "v4.channel.k8s.io", b"\0GET / HTTP/1.0\r\n\r\n"))
    assert got[1] == struct.pack("<H", 8080) and got[0].startswith(got[1] + b"HTTP/") and got[0].endswith(b"hello\n")


signal.alarm(180)
{"terminal": terminal, "attach": attach, "websocket": websocket}[sys.argv[1]](sys.argv[2])
