# SPDX-License-Identifier: Apache-2.0
"""wherry-cri as a program and as a gRPC server."""
import grpc
import json
import os
import resource
import socket
import stat
import subprocess

from cri import (BUSYBOX, BUSYBOX_ARCHIVE, MESSAGE_MAX, METHODS, PATIENCE, PROGRAM, Server, case, enum, fails, finish, path_of,
                 run, same, wait_for)
from node import RUNNING, Node

UNIMPLEMENTED = {"GetContainerEvents", "ListMetricDescriptors", "ListPodSandboxMetrics"}

notifications = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
notifications.bind("/run/notify")
notifications.settimeout(PATIENCE)
server = Server().start(env={"NOTIFY_SOCKET": "/run/notify"})


def refuses(status, text, *argv):
    done = subprocess.run(argv, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == status and text in done.stderr, f"{done.returncode}: {done.stderr}"


def code_of(function, *arguments, **fields):
    try:
        function(*arguments, **fields)
        return "OK"
    except grpc.RpcError as e:
        return e.code().name


def threads():
    return len(os.listdir(f"/proc/{server.process.pid}/task"))


def silent_registry():
    """It accepts connections and never answers, so a pull from it waits."""
    listener = socket.create_server(("127.0.0.1", 0), backlog=64)
    listener.settimeout(PATIENCE)
    return listener, {"image": f"127.0.0.1:{listener.getsockname()[1]}/app:1"}


def hangs_up(connection):
    connection.settimeout(28)  # after 30 seconds a pull gives up by itself
    while connection.recv(4096):
        pass


@case
def help_and_version_need_no_server():
    assert "--cni-conf-dir DIR" in run(PROGRAM, "--help")
    same(run(PROGRAM, "--version"), f"wherry-cri {server.Version().runtime_version}\n")


@case
def bad_options_are_refused():
    refuses(2, "unknown option --sokket", PROGRAM, "--sokket", "x")
    refuses(2, "--socket needs a value", PROGRAM, "--socket")
    refuses(2, "not an absolute path", PROGRAM, "--data-dir", "data")
    refuses(2, "expected NAME=PATH", PROGRAM, "--runtime-class", "runsc")
    refuses(2, "expected REGISTRY=URL", *Server(name="other").argv, "--registry-mirror", "docker.io=mirror")
    refuses(2, "not a URL", PROGRAM, "--insecure-registry", "http://registry.test:5000")
    refuses(2, "expected debug, info", PROGRAM, "--log-level", "loud")
    refuses(2, "unknown command 'pull'", PROGRAM, "pull")
    refuses(2, "at most 107 bytes", *server.argv, "--socket", "/run/" + "x" * 200)


@case
def systemd_is_told_when_it_is_ready():
    same(notifications.recv(100), b"READY=1\n")


@case
def only_root_can_use_the_socket():
    same(stat.filemode(os.stat(server.socket).st_mode), "srw-------")


@case
def a_second_instance_leaves_the_first_alone():
    refuses(7, "already running on " + server.socket, *server.argv)
    refuses(7, server.data, *server.argv, "--socket", "/run/second.sock")
    assert not os.path.exists("/run/second.sock")
    with server.connect() as channel:
        channel.unary_unary(path_of("Version"))(b"", timeout=PATIENCE)


@case
def the_socket_or_file_of_another_program_is_not_replaced():
    with socket.socket(socket.AF_UNIX) as other:
        other.bind("/run/other.sock")
        other.listen()
        refuses(7, "another program listens", *server.argv, "--socket", "/run/other.sock")
    open("/run/file", "w").close()
    refuses(4, "is not a socket", *server.argv, "--socket", "/run/file")


@case
def version_status_and_config_are_what_a_kubelet_needs():
    version = server.Version(version="0.1.0")
    same((version.version, version.runtime_name, version.runtime_api_version), ("0.1.0", "wherry", "v1"))
    status = server.Status()
    same([(c.type, c.status, c.reason) for c in status.status.conditions],
         [("RuntimeReady", True, ""), ("NetworkReady", False, "NetworkPluginNotReady")])
    same(status.runtime_handlers[0].name, "")
    assert {"crun", "runc"} & {handler.name for handler in status.runtime_handlers}
    assert not status.info
    same(json.loads(server.Status(verbose=True).info["config"])["dataDir"], server.data)
    same(server.RuntimeConfig().linux.cgroup_driver, enum("CGROUPFS"))
    server.UpdateRuntimeConfig(runtime_config={"network_config": {"pod_cidr": "10.1.0.0/24,fd00::/64"}})
    fails("INVALID_ARGUMENT", "invalid pod CIDR", server.UpdateRuntimeConfig,
          runtime_config={"network_config": {"pod_cidr": "x\ny"}})


@case
def unknown_methods_are_unimplemented():
    for path in [*map(path_of, UNIMPLEMENTED), "/runtime.v1alpha2.RuntimeService/Version",
                 "/runtime.v1.ImageService/Version", "/" + "x" * 3000]:
        fails("UNIMPLEMENTED", "is not implemented", server.raw, path, b"")


def filled(descriptor, text, number, depth):
    """Fields for a message in which everything is set, with sub-messages down to this depth."""
    fields = {}
    for field in descriptor.fields:
        if field.message_type and field.message_type.GetOptions().map_entry:
            fields[field.name] = {text: text}
        elif depth > 0 or not field.message_type:
            value = (filled(field.message_type, text, number, depth - 1) if field.message_type else
                     text if field.type == field.TYPE_STRING else
                     bool(number) if field.type == field.TYPE_BOOL else
                     abs(number) if field.type in (field.TYPE_UINT32, field.TYPE_UINT64) else number)
            fields[field.name] = [value] if field.label == field.LABEL_REPEATED else value
    return fields


@case
def every_call_answers_empty_odd_and_malformed_requests():
    for name, method in METHODS.items():
        if name in UNIMPLEMENTED:
            continue
        for garbage in b"\xff", b"\x0a\x05abc", b"\x0b" * 100000:
            fails("INVALID_ARGUMENT", "malformed", server.raw, path_of(name), garbage)
        requests = [{}] + [filled(method.input_type, text, number, depth) for depth in (1, 2, 9)
                           for text, number in (("", 0), ("../%s\n/é", -1), ("a" * 5000, 2 ** 31 - 1))]
        for fields in requests:
            code = code_of(server.call, name, **fields)
            assert code in ("OK", "INVALID_ARGUMENT", "NOT_FOUND"), f"{name}: {code} for {fields!r:.300}"
    assert server.process.poll() is None


@case
def fields_of_later_versions_are_ignored():
    assert server.raw(path_of("Version"), b"\xf8\x07\x01" + b"\xf2\x07\x02\x00\xff")


@case
def a_string_with_a_zero_byte_is_refused():
    fails("INVALID_ARGUMENT", "ImageSpec.image contains a zero byte", server.ImageStatus, image={"image": "a\0b"})


@case
def messages_are_limited_and_not_compressed():
    server.Version(version="v" * (MESSAGE_MAX - 5))
    fails("RESOURCE_EXHAUSTED", "larger than 16 MiB", server.Version, version="v" * MESSAGE_MAX)
    fails("UNIMPLEMENTED", "compressed", server.raw, path_of("Version"), b"\x0a\x7f" + b"v" * 127,
          compression=grpc.Compression.Gzip)


@case
def a_client_that_speaks_no_http2_is_disconnected():
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(server.socket)
        client.sendall(b"GET /_ping HTTP/1.1\r\nHost: docker\r\n\r\n")
        hangs_up(client)


@case
def leaked_connections_make_way_and_a_running_call_stays():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    listener, image = silent_registry()
    pull = server.begin("PullImage", image=image)
    with listener.accept()[0]:
        clients = [socket.socket(socket.AF_UNIX) for _ in range(1100)]
        for client in clients:
            client.connect(server.socket)
            client.settimeout(PATIENCE)
            assert client.recv(100), "a new connection was refused"
        hangs_up(clients[0])
        with server.connect() as channel:
            assert channel.unary_unary(path_of("Version"))(b"", timeout=PATIENCE)
        assert len(os.listdir(f"/proc/{server.process.pid}/fd")) < 1100
        assert not pull.done()
        pull.cancel()
    for client in clients:
        client.close()


@case
def a_cancel_or_a_deadline_ends_the_work():
    listener, image = silent_registry()
    pull = server.begin("PullImage", image=image)
    connection = listener.accept()[0]
    pull.cancel()
    hangs_up(connection)
    fails("DEADLINE_EXCEEDED", "", server.PullImage, image=image, deadline=0.3)


@case
def slow_calls_do_not_hold_up_quick_ones_and_their_threads_exit():
    listener, image = silent_registry()
    before = threads()
    pulls = [server.begin("PullImage", image=image) for _ in range(550)]
    connections = [listener.accept()[0] for _ in range(16)]
    refused = wait_for("a pull to be refused", lambda: [pull for pull in pulls if pull.done()])
    fails("RESOURCE_EXHAUSTED", "too many calls", refused[0].result)
    server.ListImages()
    server.Status()
    server.RemoveImage(image=image)
    assert sum(not pull.done() for pull in pulls) > 500
    assert threads() >= 16
    server.channel.close()  # as when the kubelet dies
    server.channel = server.connect()
    for connection in connections:
        hangs_up(connection)
    wait_for("the threads to exit", lambda: threads() <= before + 3)


@case
def sigterm_fails_running_calls_and_removes_the_socket():
    listener, image = silent_registry()
    pull = server.begin("PullImage", image=image)
    connection = listener.accept()[0]
    server.process.terminate()
    fails("UNAVAILABLE", "", pull.result)
    same(server.stop(), 0)
    hangs_up(connection)
    assert not os.path.exists(server.socket)
    refuses(7, "is wherry-cri running?", PROGRAM, "--socket", server.socket, "import", BUSYBOX_ARCHIVE)
    server.start()


@case
def it_starts_again_after_kill_9():
    server.kill()
    assert os.path.exists(server.socket)
    server.start("--log-format", "json")
    assert "listens on" in wait_for("a line in JSON", lambda: [
        json.loads(line)["message"] for line in server.log().splitlines(True) if line[0] == "{" and line[-1] == "\n"])[-1]


node = Node(name="node")


@case
def a_large_list_arrives_whole():
    node.start()
    notes = [os.urandom(100000).hex() for _ in range(12)]
    for note in notes:
        node.pod(namespaces={"network": "NODE"}, annotations={"note": note})
    for listing in [node.begin("ListPodSandbox") for _ in range(3)]:
        assert sorted(pod.annotations["note"] for pod in listing.result().items) == sorted(notes)
    node.remove_all()


@case
def sigterm_during_a_stop_leaves_the_container_running():
    container = node.launch(node.pod(namespaces={"network": "NODE"}), "trap 'echo asked' TERM; echo up; while :; do sleep 9999 & wait; done")
    wait_for("its trap", lambda: node.logs(container) == "up")
    pid = node.pid(container)
    stop = node.begin("StopContainer", container_id=container, timeout=3600)
    wait_for("the stop signal", lambda: node.logs(container).endswith("asked"))
    same([c.state for c in node.ListContainers().containers], [RUNNING])
    same(node.status(container).state, RUNNING)
    node.process.terminate()
    fails("UNAVAILABLE", "", stop.result)
    same(node.stop(), 0)
    node.start()
    same((node.status(container).state, node.pid(container)), (RUNNING, pid))


@case
def a_removed_image_keeps_its_files_until_its_last_container_is_removed():
    container, = (c.id for c in node.ListContainers().containers)
    node.StopContainer(container_id=container)
    node.RemoveImage(image={"image": BUSYBOX})
    same((list(node.ListImages().images), node.ImageStatus(image={"image": BUSYBOX}).HasField("image")), ([], False))
    assert os.listdir(node.data + "/images/layers") and node.status(container).image_id
    node.remove_all()
    wait_for("the layers to be deleted", lambda: not os.listdir(node.data + "/images/layers"))


finish()
