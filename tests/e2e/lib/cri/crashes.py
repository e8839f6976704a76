# SPDX-License-Identifier: Apache-2.0
"""Several clients take pods through their life cycles while wherry-cri is killed at random, and the node reboots.

Whatever was acknowledged must hold after each restart. SEED=N as an argument of crashes_long.sh repeats the choices."""
import grpc
import os
import random
import subprocess
import sys
import threading
import time
import traceback

from cri import DIR, case, fails, finish, run, same, wait_for
from node import CREATED, EXITED, IDLE, NOT_READY, READY, RUNNING, Node, bridge, processes, write

SEED = int(sys.argv.pop()[5:]) if sys.argv[-1].startswith("SEED=") else random.randrange(1 << 30)
ROUNDS, CLIENTS = 15 * int(os.environ["LONG"]), 3
print("seed", SEED)
chance = random.Random(SEED)
node = Node().start()


class Pod:
    """A pod's calls, and what a client knows from their answers. The call that a kill cuts short is made again."""

    def __init__(self):
        self.config = node.pod_config(namespaces={"pid": chance.choice(["POD", "CONTAINER"]),
                                                  "network": chance.choice(["POD", "POD", "NODE"])})
        self.code, self.id, self.address, self.containers = chance.randrange(100), None, None, {}
        self.running, self.exits, self.stopping, self.removing = {}, {}, False, False
        self.steps = [self.run, lambda: self.create("init", f"exit {self.code}"), lambda: self.start("init"),
                      lambda: self.create("app", IDLE), lambda: self.start("app"), self.note_exit,
                      *chance.sample([self.stop_app, self.remove_init, self.stop], chance.randrange(4)), self.remove]

    @staticmethod
    def adopt(function, *arguments, **fields):
        """The ID of what was created, also by a call whose answer was lost."""
        try:
            return function(*arguments, **fields)
        except grpc.RpcError as e:
            if e.code().name != "ALREADY_EXISTS":
                raise
            return e.details().split()[-1]

    def run(self):
        self.id = self.adopt(lambda: node.RunPodSandbox(config=self.config).pod_sandbox_id)
        self.address = node.pod_status(self.id).network.ip

    def create(self, name, script):
        self.containers[name] = self.adopt(node.create, self.id, script, name=name)

    def start(self, name):
        container = self.containers[name]
        try:
            node.StartContainer(container_id=container)
        except grpc.RpcError as e:
            if e.code().name != "FAILED_PRECONDITION":
                raise
        status = wait_for("the start", lambda: (status := node.status(container)).state != CREATED and status)
        if name == "app" and status.reason != "StartError":
            same(status.state, RUNNING)
            self.running[container] = node.pid(container)

    def note_exit(self):
        status = node.exited(self.containers["init"])
        assert status.exit_code == self.code or "interrupted" in status.message, status
        self.exits[status.id] = status

    def stop_app(self):
        self.running.clear()
        node.StopContainer(container_id=self.containers["app"], timeout=chance.randrange(2))
        same(node.status(self.containers["app"]).state, EXITED)

    def remove_init(self):
        self.exits.clear()
        node.RemoveContainer(container_id=self.containers["init"])

    def stop(self):
        self.running, self.stopping = {}, True
        node.StopPodSandbox(pod_sandbox_id=self.id)
        same(node.pod_status(self.id).state, NOT_READY)

    def remove(self):
        self.removing = True
        node.RemovePodSandbox(pod_sandbox_id=self.id)

    def check(self):
        if not self.id or self.removing:
            return
        status = node.pod_status(self.id)
        if not self.stopping:
            same((status.state, status.network.ip), (READY, self.address if self.address is not None else status.network.ip))
        for container, pid in self.running.items():
            same((node.status(container).state, node.pid(container), pid in processes()), (RUNNING, pid, True))
        for container, known in self.exits.items():
            same(node.status(container), known)


def work(pods, index, killed, problems):
    try:
        while not killed.is_set():
            if not pods[index].steps:
                finished.append(pods[index].id)
                pods[index] = Pod()
            pods[index].steps[0]()
            pods[index].steps.pop(0)
    except Exception as e:
        cut_short = isinstance(e, ValueError) or isinstance(e, grpc.RpcError) and e.code().name in ("UNAVAILABLE", "CANCELLED")
        if not (killed.is_set() and cut_short):
            problems.append(traceback.format_exc())


def one_round(pods, reboots):
    killed, problems = threading.Event(), []
    clients = [threading.Thread(target=work, args=(pods, index, killed, problems)) for index in range(CLIENTS)]
    for client in clients:
        client.start()
    time.sleep(chance.uniform(0, 0.5))
    killed.set()
    node.process.kill()
    for client in clients:
        client.join()
    assert not problems, problems[0]
    if reboots:
        node.reboot()
    else:
        node.kill()
        node.start()


def check_reboot(pods):
    listed = {pod.id: pod.state for pod in node.ListPodSandbox().items}
    assert {pod.id for pod in pods if pod.id and not pod.removing} <= listed.keys()
    assert set(listed.values()) <= {NOT_READY} and {c.state for c in node.ListContainers().containers} <= {EXITED}
    for container in (container for pod in pods if not pod.removing for container in pod.running):
        same((node.status(container).exit_code, node.status(container).reason), (255, "Unknown"))


finished = []


@case
def what_was_acknowledged_holds_and_nothing_is_left():
    pods = [Pod() for _ in range(CLIENTS)]
    for number in range(1, ROUNDS + 1):
        reboots = number % 7 == 0
        one_round(pods, reboots)
        assert not set(finished) & {pod.id for pod in node.ListPodSandbox().items}
        if reboots:
            check_reboot(pods)
        else:
            for pod in pods:
                pod.check()
        if reboots or number % 10 == 0 or number == ROUNDS:
            node.remove_all()
            node.check_clean()
            pods = [Pod() for _ in range(CLIENTS)]
    print(f"     {ROUNDS} kills, {len(finished)} whole life cycles, {node.log().count('unfinished sandbox')} unfinished sandboxes")


@case
def on_a_full_disk_new_pods_fail_cleanly_and_old_ones_can_be_removed():
    small = Node(name="small")
    run("sh", "-ec", f"truncate -s 64M {DIR}/disk; mkfs.ext4 -qm0 {DIR}/disk; mkdir {small.data}; mount {DIR}/disk {small.data}")
    pod = small.start().pod()
    running, created = small.launch(pod), small.create(pod)
    filler = small.launch(pod, "cat /dev/zero >/big; sync; i=0; while echo x >/$((i += 1)); do :; done; exit 4")
    same(small.exited(filler).exit_code, 4)
    subprocess.run(f"cd {small.data}; sync; i=0; while echo x >fill$i; do i=$((i + 1)); done", shell=True, capture_output=True)
    fails("RESOURCE_EXHAUSTED", "No space left", small.pod)
    fails("RESOURCE_EXHAUSTED", "", small.create, pod)
    same([p.id for p in small.ListPodSandbox().items], [pod])
    small.StopPodSandbox(pod_sandbox_id=pod)
    same([small.status(container).state for container in (running, created)], [EXITED, EXITED])
    small.remove_all()
    small.output(small.pod(), "true")
    small.remove_all()
    same([left for left in small.leftovers() if " ext4 " not in left and "veth" not in left], [])
    small.stop()


@case
def a_plugin_that_hangs_is_killed_and_the_address_is_freed():
    write(node.plugin_dir + "/hang", '#!/bin/sh\n[ "$CNI_COMMAND" = DEL ] || sleep 9999\n', 0o755)
    node.network(bridge(), {"type": "hang"})
    fails("UNKNOWN", "plugin hang: the plugin did not finish in 60 seconds", node.pod)
    node.check_clean()


finish()
