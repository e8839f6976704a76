# SPDX-License-Identifier: Apache-2.0
"""A runtime class whose pods have a kernel of their own: gVisor."""
import json
import subprocess

from cri import DIR, PATIENCE, case, fails, finish, run, same
from guest import check_clean, guest_cases, sh
from node import IDLE, Node, bridge, cgroup_file, get, read, write

# Debian's runsc mistakes every network namespace of a recent kernel for the host's, and refuses to use its own network
# stack (gVisor issue 10704). Its other mode uses the kernel's stack in the pod's namespace.
OWN_STACK = subprocess.run(["unshare", "--net", "test", "-e", "/proc/sys/net/core/rmem_default"]).returncode != 0
print("note runsc runs with", MODE := "--network=sandbox" if OWN_STACK else "--network=host")
write(DIR + "/runsc", f'#!/bin/sh\nexec /usr/bin/runsc {MODE} "$@"\n', 0o755)
node = Node("--runtime-class", f"gvisor={DIR}/runsc").start()
node.network({**bridge("198.51.100.0/24", "2001:db8::/64"), "type": "ptp"})
SERVER = "mkdir /w; cat /proc/version /etc/hostname /etc/resolv.conf /v/file >/w/index.html; httpd -h /w -p 80; " + IDLE
VOLUME = {"host_path": DIR + "/volume", "container_path": "/v"}
guest_cases(node, "gvisor", "runsc-sandbox")
pod = node.pod("gvisor")


def pod_of_release_0_10(**fields):
    """That release started no guest, and saved the pod's addresses and routes."""
    old = node.pod(**fields)
    node.stop()
    record = json.loads(read(path := f"{node.data}/sandboxes/{old}.json"))
    del record["has_guest"]
    write(path, json.dumps({**record, "handler": "gvisor", "runtime": "gvisor", "isolated": True}))
    run("nsenter", f"--net={node.run_dir}/netns/cni-{old}", "sh", "-ec",
        "ip address save >addresses; ip -4 route save >routes4; ip -6 route save >routes6", cwd=f"{node.run_dir}/sandboxes/{old}")
    node.start()
    return old


@case
def in_a_pod_of_an_earlier_release_each_container_finds_the_network_as_the_first_did():
    pod = pod_of_release_0_10(hostname="guest", dns_config={"servers": ["192.0.2.53"]})

    def ip(*words):
        return run("nsenter", f"--net={node.run_dir}/netns/cni-{pod}", "ip", *words)
    status, routes = node.pod_status(pod), ip("route")
    same(status.runtime_handler, "gvisor")
    node.output(pod, "echo from init >/v/file", mounts=[VOLUME])
    for flushes in True, False:
        if flushes:
            ip("address", "flush", "dev", "eth0")  # as runsc does for its own stack
        container = node.launch(pod, SERVER, mounts=[VOLUME], resources={"memory_limit_in_bytes": 256 << 20})
        assert OWN_STACK or ip("route") == routes
        for address in status.network.ip, f"[{status.network.additional_ips[0].ip}]":
            kernel, *rest = get(address).decode().splitlines()
            assert kernel != read("/proc/version").strip()
            same(rest, ["guest", "nameserver 192.0.2.53", "from init"])
        fails("UNIMPLEMENTED", "one container at a time", node.create, pod)
        node.kill()
        node.start()
        node.StopContainer(container_id=container, timeout=PATIENCE // 2)
        same(node.status(container).exit_code, 0)
    same(node.exited(node.launch(pod, "exit 9")).exit_code, 9)


@case
def what_it_cannot_do_is_refused():
    for text, fields in (("hostNetwork", {"namespaces": {"network": "NODE"}}), ("hostPID", {"namespaces": {"pid": "NODE"}}),
                         ("privileged", {"security": {"privileged": True}}), ("sysctls", {"linux": {"sysctls": {"kernel.shmmni": "9"}}})):
        fails("UNIMPLEMENTED", "gvisor does not support " + text, node.pod, "gvisor", **fields)
    for text, fields in (("devices", {"devices": [{"host_path": "/dev/zero"}]}),
                         ("namespace of the host", {"security": {"namespace_options": {"ipc": "NODE"}}}),
                         ("AppArmor", {"security": {"apparmor": {"profile_type": "RuntimeDefault"}}}),
                         ("seccomp", {"security": {"seccomp": {"profile_type": "Localhost", "localhost_ref": "/p.json"}}}),
                         ("mask the path /etc/group", {"security": {"masked_paths": ["/etc/group"]}}),
                         ("propagate", {"mounts": [{**VOLUME, "propagation": "PROPAGATION_HOST_TO_CONTAINER"}]})):
        fails("UNIMPLEMENTED", text, node.create, pod, **fields)


@case
def the_security_settings_that_it_takes_hold():
    same(node.output(pod, "id -u; id -G; grep CapBnd /proc/self/status; touch /x 2>&1 | grep -c Read-only",
                     security={"run_as_user": {"value": 0}, "supplemental_groups": [8], "readonly_rootfs": True,
                               "masked_paths": ["/proc/kcore"], "capabilities": {"drop_capabilities": ["ALL"]}}).splitlines(),
         ["0", "0 8", "CapBnd:\t0000000000000000", "1"])


@case
def the_memory_limit_is_the_pods():
    limited = node.pod("gvisor", name="limited")
    run("tee", cgroup_file("memory", node.cgroups + "/limited", "memory.limit_in_bytes", "memory.max"), input="128M")
    box = node.launch(limited, resources={"memory_limit_in_bytes": 64 << 20})
    node.UpdateContainerResources(container_id=box, linux={"memory_limit_in_bytes": 1 << 20})
    same(sh(node, box, "echo alive"), "alive")
    status = node.exited(node.launch(limited, "dd if=/dev/zero of=/dev/null bs=500M count=1"))
    same((status.exit_code, status.reason), (137, "OOMKilled"))


@case
def nothing_is_left():
    node.launch(pod)
    node.launch(pod)
    check_clean(node, "runsc-", "/usr/bin/runsc")


finish()
