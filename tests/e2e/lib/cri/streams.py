# SPDX-License-Identifier: Apache-2.0
"""Exec, Attach and PortForward, over SPDY and WebSocket. Framing is in tests/unit/cri/mux_test.c."""
import asyncio
import base64
import concurrent.futures
import ctypes
import json
import os
import socket
import spdy
import threading
import websockets

from cri import PATIENCE, case, fails, finish, same, wait_for
from node import Node
from stream_node import SLEEP, commands, count, memory_kib, open_files

node = Node().start()
pod = node.pod()
box = node.launch(pod, SLEEP)
LARGE = os.urandom(1 << 20) * 15  # nearly the largest frame
idle_files = open_files(node)


def exec_url(script, streams):
    flags = {"tty" if name == "resize" else name: True for name in streams}
    return node.Exec(container_id=box, cmd=["sh", "-c", script], **flags).url


def execute(script, *streams, **options):
    return spdy.Session(exec_url(script, streams), streams, **options)


def attach(container, *streams):
    flags = {"tty" if name == "resize" else name: True for name in streams}
    return spdy.Session(node.Attach(container_id=container, **flags).url, streams)


def in_background(function, *arguments, **keywords):
    threading.Thread(target=function, args=arguments, kwargs=keywords, daemon=True).start()


def send_until_blocked(stream):
    """Returns how many bytes went out before the connection took nothing for half a second."""
    stream.connection.socket.settimeout(0.5)
    for sent in range(256):
        try:
            stream.send(LARGE[:1 << 20])
        except socket.timeout:
            return sent << 20
    raise AssertionError("the server takes input without end")


def over_websocket(url, protocol, *messages, wait=True):
    """Send these, and return the messages that come until the server closes."""
    async def talk():
        async with websockets.connect(url.replace("http", "ws", 1), subprotocols=[protocol]) as connection:
            for message in messages:
                await connection.send(message)
            return [message async for message in connection] if wait else None
    return asyncio.run(asyncio.wait_for(talk(), PATIENCE))


def channel(messages, number):
    return b"".join(message[1:] for message in messages if message[0] == number)


# --- exec -----------------------------------------------------------------------------------------

@case
def exec_carries_the_streams_the_end_of_input_and_the_exit_code():
    s = execute("cat; echo err >&2; exit 3", "stdin", "stdout", "stderr")
    s.stdin.send(b"in", end=True)
    same((s.exit_code(), s.stdout.data, s.stderr.data), (3, b"in", b"err\n"))
    s = execute("cat; echo out; echo unwanted >&2", "stdout")
    same((s.exit_code(), s.stdout.data), (0, b"out\n"))


@case
def older_protocols_get_the_result_as_text():
    for protocol in "channel.k8s.io", "v2.channel.k8s.io", "v3.channel.k8s.io":
        same(execute("exit 3", "stdout", protocol=protocol).finish(), b"command terminated with non-zero exit code: 3")
    same(execute("true", "stdout", protocol="v2.channel.k8s.io").finish(), b"")


@case
def a_missing_program_is_an_error():
    status = json.loads(spdy.Session(node.Exec(container_id=box, cmd=['no"such'], stdout=True).url, ["stdout"]).finish())
    assert status["status"] == "Failure" and status["reason"] == "InternalError" and 'no"such' in status["message"], status


@case
def a_terminal_is_resized_and_passes_ctrl_c():
    s = execute("while :; do stty size; sleep 0.1; done", "stdin", "stdout", "resize")
    s.resize.send(b'{"Width":111,"Height":33}\n')
    s.stdout.wait_for(b"33 111\r\n")
    s.resize.send(b'{"Width":132,')
    s.resize.send(b'"Height":50}\n')
    s.stdout.wait_for(b"50 132\r\n")
    s.stdin.send(b"\x03")
    same(s.exit_code(), 130)


@case
def large_data_is_exact_and_takes_little_memory():
    before = memory_kib(node, "VmHWM")
    s = execute("cat", "stdin", "stdout")
    in_background(s.stdin.send, LARGE, end=True)
    assert s.exit_code() == 0 and s.stdout.data == LARGE
    s = execute("cat", "stdin", "stdout")
    send_until_blocked(s.stdin)  # because nobody reads the output
    s.close()
    assert memory_kib(node, "VmHWM") < before + 4096


@case
def a_command_ends_when_its_client_disappears():
    for streams in ["stdout"], ["stdin", "stdout", "resize"]:
        s = execute("trap '' HUP; echo up; exec sleep 811", *streams)
        s.stdout.wait_for(b"up")
        s.close()
        wait_for("the command to end", lambda: not commands(node))
        same(count("sleep 811"), 0)


@case
def websocket_version_5_can_end_the_input():
    got = over_websocket(exec_url("wc -c; echo err >&2; exit 3", ["stdin", "stdout", "stderr"]), "v5.channel.k8s.io",
                         b"\0" + LARGE[:300000], b"\x09ignored", b"\xff\0")
    same((got[0], channel(got, 1), channel(got, 2)), (b"\1", b"300000\n", b"err\n"))
    same(json.loads(channel(got, 3))["details"]["causes"], [{"reason": "ExitCode", "message": "3"}])


@case
def websocket_in_base64():
    got = over_websocket(exec_url("head -n1", ["stdin", "stdout"]), "base64.channel.k8s.io", "0aGkK")
    same(b"".join(base64.b64decode(message[1:]) for message in got), b"hi\n")


@case
def an_upload_is_finished_after_its_client_has_closed():
    url = exec_url("sleep 0.3; wc -c >/tmp/part; sleep 0.3; mv /tmp/part /tmp/upload", ["stdin", "stdout"])
    over_websocket(url, "v4.channel.k8s.io", b"\0" + LARGE[:300000], wait=False)
    wait_for("the upload", lambda: node.ExecSync(container_id=box, cmd=["cat", "/tmp/upload"]).stdout == b"300000\n")


# --- attach ---------------------------------------------------------------------------------------

@case
def the_end_of_input_detaches_and_the_container_runs_on():
    container = node.launch(pod, "exec sh", stdin=True)
    first = attach(container, "stdin", "stdout", "stderr")
    first.stdin.send(b"kept=yes; echo out; echo err >&2\n")
    first.stdout.wait_for(b"out\n")
    first.stderr.wait_for(b"err\n")
    first.stdin.send(b"kept=$kept!\n", end=True)
    same(first.exit_code(), 0)
    second = attach(container, "stdin", "stdout")
    second.stdin.send(b"echo $kept; exit 9\n")
    same((second.exit_code(), second.stdout.data), (0, b"yes!\n"))


@case
def with_stdin_once_it_ends_the_input_of_the_container():
    container = node.launch(pod, "cat; echo end", stdin=True, stdin_once=True)
    s = attach(container, "stdin", "stdout")
    in_background(s.stdin.send, LARGE[:3 << 20], end=True)
    assert s.exit_code() == 0 and s.stdout.data == LARGE[:3 << 20] + b"end\n"

    container = node.launch(pod, "cat; exit 6", stdin=True, stdin_once=True)
    attach(container, "stdin", "stdout").close()
    same(node.exited(container).exit_code, 6)
    fails("FAILED_PRECONDITION", "is not running", node.Attach, container_id=container, stdout=True)


@case
def attach_resizes_the_terminal_of_the_container():
    s = attach(node.launch(pod, "while read line; do stty size; done", stdin=True, tty=True), "stdin", "stdout", "resize")
    s.resize.send(b'{"Width":111,"Height":33}\n')
    s.stdin.send(b"\n")
    s.stdout.wait_for(b"33 111\r\n")
    s.close()


# --- port forwarding ------------------------------------------------------------------------------

def serve(address, handler, pid=node.pid(box)):
    """Listen on a free port in the network of this process, and return the port."""
    def create():
        with open(f"/proc/{pid}/ns/net") as namespace:
            same(ctypes.CDLL(None).setns(namespace.fileno(), 0), 0)
        return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)

    with concurrent.futures.ThreadPoolExecutor() as thread:
        listener = thread.submit(create).result()
    listener.bind((address, 0))
    listener.listen(256)

    def handle(connection):
        with connection:
            try:
                handler(connection)
            except ConnectionError:
                pass

    def accept():
        while True:
            in_background(handle, listener.accept()[0])
    in_background(accept)
    return listener.getsockname()[1]


def echo(connection):
    while data := connection.recv(1 << 16):
        connection.sendall(data)
    connection.sendall(b"end")


def forwarder(where=pod):
    return spdy.Forwarder(node.PortForward(pod_sandbox_id=where).url)


def echoes(stream, data):
    in_background(stream.send, data, end=True)
    assert stream.read_all() == data + b"end" and stream.error.read_all() == b""


echo_port = serve("127.0.0.1", echo)


@case
def forwarding_reaches_both_loopbacks_and_the_answer_outlasts_the_input():
    f = forwarder()
    echoes(f.connect(echo_port), LARGE)
    echoes(f.connect(serve("::1", echo)), b"six")
    f.close()
    host = node.pod(namespaces={"network": "NODE"}, hostname="")
    f = forwarder(host)
    echoes(f.connect(serve("127.0.0.1", echo, os.getpid())), b"host")
    node.StopPodSandbox(pod_sandbox_id=host)
    assert b"the pod has stopped" in f.connect(echo_port).error.read_all()
    f.close()
    fails("FAILED_PRECONDITION", "is not ready", node.PortForward, pod_sandbox_id=host)


@case
def the_pod_can_end_its_direction_first():
    heard = []

    def listen(connection):
        connection.shutdown(socket.SHUT_WR)
        heard.append(connection.makefile("rb").read())

    f = forwarder()
    stream = f.connect(serve("127.0.0.1", listen))
    same(stream.read_all(), b"")
    stream.send(LARGE[:1 << 20])
    f.close()
    assert wait_for("the pod to hear it", lambda: heard) == [LARGE[:1 << 20]]


@case
def many_connections_stay_apart():
    f = forwarder()
    streams = [f.connect(echo_port) for _ in range(200)]
    for stream in streams:
        stream.send(b"%d " % stream.number)
    streams.pop().cancel()
    for stream in reversed(streams):
        stream.send(b"x", end=True)
    for stream in streams:
        same(stream.read_all(), b"%d xend" % stream.number)
    f.close()


@case
def a_refused_port_is_an_error_that_ends_no_other_connection():
    f = forwarder()
    first = f.connect(1)
    assert b"port 1 " in first.error.read_all() and b"connection refused" in first.error.data and not first.reset
    good = f.connect(echo_port)
    later = f.connect(1)
    assert later.reset and b"connection refused" in later.error.read_all()
    for headers in {"port": 0}, {"port": 65616}, {"port": "http"}, {"streamtype": "stdin"}, {"requestid": ""}:
        assert f.open(**{"streamtype": "data", "port": echo_port, "requestid": "x", **headers}).reset, headers
    echoes(good, b"still here")
    f.close()


@case
def a_pod_that_does_not_read_slows_the_client_down():
    release = threading.Event()
    before, f = memory_kib(node, "VmHWM"), forwarder()
    send_until_blocked(f.connect(serve("127.0.0.1", lambda connection: release.wait())))
    assert memory_kib(node, "VmHWM") < before + 8192
    release.set()
    f.close()


@case
def connections_of_a_session_are_limited():
    f = forwarder()
    same([f.open(streamtype="error", port=80, requestid=i).reset for i in range(1025)], [False] * 1024 + [True])
    f.close()


@case
def websocket_has_two_channels_for_each_port():
    port = serve("127.0.0.1", lambda connection: connection.sendall(connection.recv(9).upper()))
    got = over_websocket(node.PortForward(pod_sandbox_id=pod, port=[1, port]).url, "v4.channel.k8s.io", b"\2hi")
    number = port.to_bytes(2, "little")
    same([channel(got, i) for i in (0, 2, 3)], [b"\1\0", number + b"HI", number])
    assert channel(got, 1).startswith(b"\1\0cannot forward port 1 ")


# --- bad input ------------------------------------------------------------------------------------

@case
def bad_calls_are_refused():
    for call, fields in (node.Exec, {"cmd": ["true"]}), (node.Attach, {}):
        fails("INVALID_ARGUMENT", "at least one of", call, container_id=box, **fields)
        fails("INVALID_ARGUMENT", "tty and stderr", call, container_id=box, tty=True, stderr=True, **fields)
        fails("NOT_FOUND", "", call, container_id="0" * 64, stdout=True, **fields)
    fails("INVALID_ARGUMENT", "no command", node.Exec, container_id=box, stdout=True)
    fails("NOT_FOUND", "", node.PortForward, pod_sandbox_id="0" * 64)
    fails("INVALID_ARGUMENT", "invalid port 65536", node.PortForward, pod_sandbox_id=pod, port=[65536])
    fails("INVALID_ARGUMENT", "too many ports", node.PortForward, pod_sandbox_id=pod, port=[80] * 33)


@case
def a_url_is_on_loopback_and_works_once():
    def status(url, protocol="v4.channel.k8s.io"):
        connection, code, _ = spdy.upgrade(url, protocol)
        connection.close()
        return code

    url = exec_url("touch /tmp/never", ["stdout"])
    assert url.startswith("http://127.0.0.1:"), url
    same([status(url[:-1] + "x"), status(url.replace("/exec/", "/attach/")), status(url), status(url)], [404, 404, 101, 404])
    url = exec_url("touch /tmp/never", ["stdout"])
    same([status(url, "portforward.k8s.io"), status(url)], [403, 404])
    same(spdy.request(exec_url("touch /tmp/never", ["stdout"]))[1], 400)
    same(node.ExecSync(container_id=box, cmd=["test", "-e", "/tmp/never"]).exit_code, 1)


@case
def an_invalid_frame_ends_its_session_only():
    good, bad = execute("cat", "stdin", "stdout"), execute("echo up; exec sleep 812", "stdout")
    bad.stdout.wait_for(b"up")
    assert bad.open(streamtype="stdout").reset and bad.open(streamtype="other").reset
    bad.control(spdy.SYN_STREAM, b"\0\0\0\x63\0\0\0\0\0\0not zlib")
    bad.read_until(lambda: bad.goaway == 1)
    wait_for("its command to end", lambda: count("sleep 812") == 0)
    good.stdin.send(b"fine", end=True)
    same((good.exit_code(), good.stdout.data), (0, b"fine"))


@case
def sessions_leave_nothing_behind():
    def sessions(rounds):
        for _ in range(rounds):
            s, f = execute("cat", "stdin", "stdout"), forwarder()
            s.stdin.send(LARGE[:100000], end=True)
            same(s.exit_code(), 0)
            echoes(f.connect(echo_port), LARGE[:100000])
            f.connect(echo_port).send(b"left open")
            f.close()

    sessions(3)
    memory = memory_kib(node, "RssAnon")
    sessions(5 * int(os.environ["LONG"]))
    assert memory_kib(node, "RssAnon") < memory + 2048, f"{memory} KiB, then {memory_kib(node, 'RssAnon')}"
    wait_for("the commands to end", lambda: not commands(node))
    for container in node.ListContainers().containers:
        if container.id != box:
            node.RemoveContainer(container_id=container.id)
    wait_for("descriptors to be closed", lambda: open_files(node) <= idle_files)


@case
def a_clean_stop_tells_the_client_and_ends_the_command():
    s = execute("echo up; exec sleep 813", "stdout")
    s.stdout.wait_for(b"up")
    same(node.stop(), 0)
    assert b"shutting down" in s.error.read_all()
    wait_for("the command to end", lambda: count("sleep 813") == 0)


finish()
