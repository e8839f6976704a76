# SPDX-License-Identifier: Apache-2.0
"""Probes, exec and port forwarding under the other OCI runtimes."""
import spdy
from cri import DIR, case, fails, finish, same, wait_for
from node import IDLE, Node, write
from stream_node import commands

# Debian's runsc cannot start its own network stack on newer kernels. This way it uses the pod's namespace.
write(DIR + "/runsc", '#!/bin/sh\nexec /usr/bin/runsc --network=host "$@"\n', 0o755)
node = Node("--runtime-class", f"runsc={DIR}/runsc").start()


def check(handler):
    pod = node.pod(handler)
    box = node.launch(pod, "echo hello >/tmp/index.html; httpd -p 8080 -h /tmp; " + IDLE)

    def sh(script, **fields):
        return node.ExecSync(container_id=box, cmd=["sh", "-c", script], **fields)

    def sleeps(number):
        return f"sleep {number}".encode() in sh("ps").stdout

    result = sh("echo out; echo err >&2; exit 3")
    same((result.stdout, result.stderr, result.exit_code), (b"out\n", b"err\n", 3))
    fails("DEADLINE_EXCEEDED", "timed out", sh, "trap '' HUP; sleep 821 & sleep 821; true", timeout=1)
    wait_for("the command and its child to end", lambda: not sleeps(821))

    s = spdy.Session(node.Exec(container_id=box, cmd=["sh", "-c", "cat; exit 4"], stdin=True, stdout=True).url, ["stdin", "stdout"])
    s.stdin.send(b"in", end=True)
    same((s.exit_code(), s.stdout.data), (4, b"in"))

    def terminal(*command):
        return spdy.Session(node.Exec(container_id=box, cmd=command, stdin=True, stdout=True, tty=True).url,
                            ["stdin", "stdout", "resize"])

    s = terminal("sh")
    s.stdin.send(b"test -t 0 && exit 5\n")
    same(s.exit_code(), 5)
    s = terminal("sleep", "822")  # runsc passes signals only to a command with a terminal
    wait_for("the command", lambda: sleeps(822))
    s.close()
    wait_for("the command to end with its client", lambda: not sleeps(822))

    f = spdy.Forwarder(node.PortForward(pod_sandbox_id=pod).url)
    stream = f.connect(8080)
    stream.send(b"GET / HTTP/1.0\r\n\r\n")
    assert stream.read_all().endswith(b"hello\n"), stream.error.read_all()
    assert b"connection refused" in f.connect(81).error.read_all()
    f.close()
    wait_for("the commands' shims to exit", lambda: not commands(node))
    node.remove_all()


@case
def runc():
    check("runc")


@case
def runsc():
    check("runsc")


finish()
