# SPDX-License-Identifier: Apache-2.0
"""The cases that hold for every runtime class whose pods have a guest: one gVisor sandbox or virtual machine."""
import os
import signal

import spdy
from cri import DIR, PATIENCE, case, fails, same, wait_for
from node import IDLE, NOT_READY, READY, RUNNING, get, processes, read

SHARED = [{"host_path": DIR + "/empty-dir", "container_path": "/shared"}]


def serve(port, text):
    return f"mkdir /w; echo {text} | tee /w/index.html; httpd -h /w -p {port}; " + IDLE


def fetch(port):
    """With --network=host, Debian 12's runsc fails blocking reads of a socket. So wget never works, and httpd not always."""
    return f"printf 'GET / HTTP/1.0\\n\\n' | nc 127.0.0.1 {port} 2>&1 | tail -n 1"


def sh(node, container, script):
    result = node.ExecSync(container_id=container, cmd=["sh", "-c", script])
    assert result.exit_code == 0, result
    return result.stdout.decode().strip()


def pids_of(text):
    return [pid for pid, line in processes().items() if text in line]


def guest_cases(node, handler, kernel):
    """@kernel is a part of the command line of the process that is a guest's kernel."""
    pod = node.pod(handler, hostname="guest")

    def launch_sidecar(attempt):
        return node.launch(pod, serve(81, "side"), mounts=SHARED, metadata={"name": "side", "attempt": attempt})

    def sidecar_answers():
        return wait_for("the sidecar", lambda: sh(node, main, fetch(81)) == "side")

    node.output(pod, "echo init | tee /shared/file >/dev/shm/file", mounts=SHARED)
    side = launch_sidecar(0)
    main = node.launch(pod, serve(80, "main"), mounts=[{**SHARED[0], "readonly": True}])

    @case
    def containers_share_localhost_a_volume_and_dev_shm_but_not_files_or_processes():
        same(get(node.pod_status(pod).network.ip), b"main\n")
        assert sidecar_answers()
        wait_for("the main container", lambda: sh(node, side, fetch(80)) == "main")
        sh(node, side, "echo side | tee -a /shared/file >>/dev/shm/file")
        version, *rest = sh(node, main, "cat /proc/version /shared/file /dev/shm/file /w/*; hostname; pidof httpd | wc -w").splitlines()
        assert version != read("/proc/version").strip()
        same(rest, ["init", "side", "init", "side", "main", "guest", "1"])
        same((node.logs(main), node.logs(side)), ("main\nup", "side\nup"))
        same(len(node.ListContainers().containers), 3)

    if handler != "vm":
        @case
        def a_second_writer_of_a_volume_is_refused_because_locks_would_not_hold():
            fails("UNIMPLEMENTED", "make one of the mounts readOnly", node.create, pod, mounts=SHARED)

    @case
    def each_container_has_its_own_exit_code_terminal_and_failure():
        same(node.exited(node.launch(pod, "exit 9")).exit_code, 9)
        box = node.launch(pod, "sh", tty=True, stdin=True)
        session = spdy.Session(node.Attach(container_id=box, stdin=True, stdout=True, tty=True).url, ["stdin", "stdout", "resize"])
        session.stdin.send(b"test -t 0 && exit 5\n")
        same(node.exited(box).exit_code, 5)
        fails("UNKNOWN", "absent", node.launch, pod, None, command=["absent"])
        assert sidecar_answers()

    @case
    def each_container_has_its_own_cpu_time():
        busy = node.launch(pod, "while :; do :; done")

        def cpu(container):
            return node.ContainerStats(container_id=container).stats.cpu.usage_core_nano_seconds.value
        wait_for("the busy one to lead", lambda: cpu(busy) > cpu(side) + 10**9)
        node.RemoveContainer(container_id=busy)

    @case
    def a_container_stops_and_restarts_alone_also_after_a_restart_of_the_runtime():
        nonlocal side
        node.kill()
        node.start()
        same(node.pod_status(pod).state, READY)
        for attempt, (end, code) in enumerate((
                (lambda: node.StopContainer(container_id=side, timeout=PATIENCE // 2), 0),
                (lambda: node.StopContainer(container_id=side, timeout=0), 137),
                (lambda: os.kill(node.pid(side), signal.SIGKILL), 137),
                (lambda: os.kill(*pids_of(f"wherry-shim {side[:32]} "), signal.SIGKILL), 137)), 1):
            assert sidecar_answers()
            end()
            same(node.exited(side).exit_code, code)
            wait_for("its server to end", lambda: "refused" in sh(node, main, fetch(81)))
            side = launch_sidecar(attempt)
        same(node.status(main).state, RUNNING)

    @case
    def stopping_the_pod_works_even_if_its_guest_hangs():
        os.kill(min(pids_of(kernel)), signal.SIGSTOP)
        node.StopPodSandbox(pod_sandbox_id=pod)
        same([node.status(container).exit_code for container in (main, side)], [137, 137])
        same(pids_of(kernel), [])

    node.remove_all()
    pod = node.pod(handler, namespaces={"pid": "POD"})

    @case
    def in_a_shared_pid_namespace_a_container_takes_its_processes_with_it():
        first, second = node.launch(pod), node.launch(pod, serve(80, "other"))
        same(sh(node, first, "kill 1; pidof httpd | wc -w"), "1")
        node.StopContainer(container_id=second, timeout=PATIENCE // 2)
        wait_for("its server to end", lambda: sh(node, first, "pidof httpd | wc -w") == "0")

    @case
    def a_pod_whose_guest_dies_is_not_ready():
        box = node.launch(pod)
        os.kill(min(pids_of(kernel)), signal.SIGKILL)
        same(node.exited(box).exit_code, 137)
        wait_for("the pod's state", lambda: node.pod_status(pod).state == NOT_READY)

    node.remove_all()


def check_clean(node, *programs):
    node.remove_all()
    node.check_clean()
    wait_for("its processes to end", lambda: not [pid for name in programs for pid in pids_of(name)])
    same(os.listdir(node.run_dir + "/oci"), [])
