# SPDX-License-Identifier: Apache-2.0
"""A wherry-cri with an image and a pod network, and shorthands for pods on it.

    node = Node().start()
    pod = node.pod()
    same(node.output(pod, "hostname"), "pod-1")
    node.remove_all()
    same(node.leftovers(), [])
"""
import glob
import itertools
import json
import os
import signal
import subprocess
import urllib.request

from cri import BUSYBOX, BUSYBOX_ARCHIVE, CGROUP, DIR, Server, enum, run, same, wait_for

CREATED, RUNNING, EXITED = (enum("CONTAINER_" + name) for name in ("CREATED", "RUNNING", "EXITED"))
READY, NOT_READY = enum("SANDBOX_READY"), enum("SANDBOX_NOTREADY")
CGROUP_V2 = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
IDLE = "trap 'exit 0' TERM; echo up; sleep 9999 & wait"
_numbers = itertools.count(1)


def bridge(*subnets, name="cni0"):
    """The configuration of the bridge plugin."""
    return {"type": "bridge", "bridge": name, "isGateway": True, "ipam": {
        "type": "host-local", "ranges": [[{"subnet": subnet}] for subnet in subnets or ["198.51.100.0/24"]],
        "routes": [{"dst": "0.0.0.0/0"}]}}


def read(path):
    with open(path) as f:
        return f.read()


def write(path, text, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", newline="") as f:
        f.write(text)
    os.chmod(path, mode)


def get(host):
    """A pod's page, once it answers: a new IPv6 address is not usable at once."""
    def page():
        try:
            return urllib.request.urlopen(f"http://{host}/", timeout=5).read()
        except OSError:
            return None
    return wait_for("an answer from " + host, page)


def cgroup_file(controller, group, v1, v2):
    return f"/sys/fs/cgroup{group}/{v2}" if CGROUP_V2 else f"/sys/fs/cgroup/{controller}{group}/{v1}"


def processes():
    """The command lines of all live processes, by ID."""
    found = {}
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            found[int(path.split("/")[2])] = read(path).replace("\0", " ")
        except OSError:
            pass
    return {pid: line for pid, line in found.items() if line}


class Node(Server):
    def __init__(self, *options, name="cri"):
        self.plugin_dir, self.cgroups = f"{DIR}/{name}-plugins", f"{CGROUP}/{name}-pods"
        super().__init__("--import", BUSYBOX_ARCHIVE, "--cni-bin-dir", self.plugin_dir, "--cni-bin-dir", "/usr/lib/cni",
                         *options, name=name)
        self.network(bridge())

    def start(self, *options, **more):
        super().start(*options, **more)
        if "--import" in self.argv:  # once is enough
            del self.argv[self.argv.index("--import"):self.argv.index("--import") + 2]
        return self

    def network(self, *plugins, version="1.0.0", name="test"):
        write(self.cni_dir + "/10-test.conflist", json.dumps({"cniVersion": version, "name": name, "plugins": plugins}))

    def pod_config(self, namespaces=None, security=None, linux=None, name=None, **fields):
        """A PodSandboxConfig as a kubelet sends it."""
        name = name or f"pod-{next(_numbers)}"
        security = {"namespace_options": {"pid": "CONTAINER", **(namespaces or {})}, **(security or {})}
        return {"metadata": {"name": name, "namespace": "default", "uid": "uid-" + name}, "hostname": name,
                "log_directory": f"{DIR}/logs/{name}",
                "linux": {"cgroup_parent": f"{self.cgroups}/{name}", "security_context": security, **(linux or {})}, **fields}

    def pod(self, handler="", **fields):
        return self.RunPodSandbox(config=self.pod_config(**fields), runtime_handler=handler).pod_sandbox_id

    def container_config(self, script=IDLE, security=None, resources=None, name=None, **fields):
        name = name or f"c{next(_numbers)}"
        return {"metadata": {"name": name}, "image": {"image": BUSYBOX}, "log_path": name + "/0.log",
                **({"command": ["sh", "-c", script]} if script else {}),
                "linux": {"security_context": security or {}, "resources": resources or {}}, **fields}

    def create(self, pod, script=IDLE, **fields):
        return self.CreateContainer(pod_sandbox_id=pod, config=self.container_config(script, **fields)).container_id

    def launch(self, pod, script=IDLE, **fields):
        """Create and start a container. An idle one has set its trap on return."""
        container = self.create(pod, script, **fields)
        self.StartContainer(container_id=container)
        if script and script.endswith(IDLE):
            wait_for("its first line", lambda: self.logs(container).endswith("up"))
        return container

    def status(self, container):
        return self.ContainerStatus(container_id=container).status

    def pod_status(self, pod):
        return self.PodSandboxStatus(pod_sandbox_id=pod).status

    def pid(self, container):
        return json.loads(self.ContainerStatus(container_id=container, verbose=True).info["info"])["pid"]

    def exited(self, container):
        """Wait for its exit, and return its status."""
        return wait_for("an exit", lambda: (status := self.status(container)).state == EXITED and status)

    def logs(self, container, suffix=""):
        lines = read(self.status(container).log_path + suffix).splitlines()
        return "\n".join((line.split(" ", 3) + [""])[3] for line in lines)

    def output(self, pod, script, **fields):
        """Run a container that must succeed, and return its log."""
        container = self.launch(pod, script, **fields)
        code, text = self.exited(container).exit_code, self.logs(container)
        assert code == 0, f"exit code {code}: {text}"
        return text

    def remove_all(self):
        for pod in self.ListPodSandbox().items:
            self.RemovePodSandbox(pod_sandbox_id=pod.id)

    def leftovers(self):
        """Whatever there is of pods: files, mounts, addresses, links, cgroups and processes."""
        found = [path for pattern in (f"{self.data}/sandboxes/*", f"{self.data}/containers/*", f"{self.data}/containers/.*",
                                      f"{self.run_dir}/sandboxes/*", f"{self.run_dir}/containers/*", f"{self.run_dir}/netns/*",
                                      f"{self.run_dir}/exits/*", "/var/lib/cni/networks/*/[0-9]*")
                 for path in glob.glob(pattern)]
        for group in (f"{self.cgroups}/*/", *(self.cgroups.removesuffix("-pods") + own for own in ("/pod-*/", "/container/[0-9a-f]*/"))):
            found += glob.glob("/sys/fs/cgroup" + group) + glob.glob("/sys/fs/cgroup/*" + group)
        found += [line for line in read("/proc/self/mountinfo").splitlines() if f" {self.run_dir}/" in line or self.data in line]
        found += run("ip", "-o", "link", "show", "type", "veth").splitlines()
        return found + [line for line in processes().values() if "wherry-shim" in line or "sleep 9999" in line]

    def check_clean(self):
        """The kernel removes a namespace's links a moment after the namespace."""
        try:
            wait_for("nothing to be left", lambda: not self.leftovers())
        except AssertionError:
            same(self.leftovers(), [])

    def reboot(self):
        """What a power cut and a boot do: all processes, mounts, links and cgroups go, and the run directory."""
        self.kill()
        assert " sealed " in processes()[1], "only in the PID namespace of run.sh"
        own = {1, os.getpid()}
        while others := processes().keys() - own:
            for how in signal.SIGSTOP, signal.SIGKILL:  # or shims would record exits
                for pid in others:
                    try:
                        os.kill(pid, how)
                    except ProcessLookupError:
                        pass
        for line in reversed(read("/proc/self/mountinfo").splitlines()):
            if (point := line.split()[4]).startswith(self.run_dir + "/"):
                run("umount", "-l", point)
        run("rm", "-rf", self.run_dir)
        wait_for("the cgroups to be empty", lambda: subprocess.run(
            f"for g in /sys/fs/cgroup{CGROUP} /sys/fs/cgroup/*{CGROUP}; do "
            "[ ! -d $g ] || find $g -depth -type d -exec rmdir {} + || exit 1; done", shell=True, capture_output=True).returncode == 0)
        return self.start()
