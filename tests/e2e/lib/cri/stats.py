# SPDX-License-Identifier: Apache-2.0
"""Statistics and pod limits. tests/vm/cri_cgroup2.sh runs these cases on cgroup v2."""
import grpc
import os
import socket
import time

from cri import PATIENCE, case, fails, finish, same, wait_for
from node import CGROUP_V2, IDLE, Node, cgroup_file, processes, read, write

MIB = 1 << 20
node = Node().start()
pod = node.pod(name="shop", labels={"app": "shop"}, annotations={"note": "pod"})
# dd keeps its buffer while it waits for the pipe.
heavy = node.launch(pod, "dd if=/dev/zero of=/big bs=1M count=3 2>/dev/null; dd if=/dev/zero bs=20M count=1 | sleep 9999 & " + IDLE,
                    name="heavy", labels={"role": "heavy"}, annotations={"note": "container"},
                    resources={"memory_limit_in_bytes": 64 * MIB, "memory_swap_limit_in_bytes": 64 * MIB})
light = node.launch(pod, labels={"role": "light"})


def stats(container):
    return node.ContainerStats(container_id=container).stats


def pod_stats(sandbox):
    return node.PodSandboxStats(pod_sandbox_id=sandbox).stats


def ids(response):
    return [item.attributes.id for item in response.stats]


@case
def a_container_reports_its_memory_and_swap():
    got = wait_for("its buffer", lambda: (s := stats(heavy)).memory.rss_bytes.value >= 20 * MIB and s)
    same((got.attributes.id, got.attributes.metadata.name, dict(got.attributes.labels), dict(got.attributes.annotations)),
         (heavy, "heavy", {"role": "heavy"}, {"note": "container"}))
    memory = got.memory
    assert 19 * MIB <= memory.working_set_bytes.value <= memory.usage_bytes.value <= 64 * MIB, memory
    same(memory.available_bytes.value, 64 * MIB - memory.working_set_bytes.value)
    assert memory.page_faults.value > memory.major_page_faults.value, memory
    assert abs(memory.timestamp - time.time_ns()) < PATIENCE * 10**9 and got.swap.timestamp > 0, got
    same((got.swap.HasField("swap_usage_bytes"), got.swap.swap_available_bytes.value), (True, 0))
    other = stats(light).memory
    assert other.rss_bytes.value < 10 * MIB and not other.HasField("available_bytes"), other


@case
def cpu_time_grows_and_gives_a_rate_within_the_quota():
    busy = node.launch(pod, "while :; do :; done", resources={"cpu_quota": 5000, "cpu_period": 50000})
    first = stats(busy).cpu
    assert not first.HasField("usage_nano_cores"), first
    # The OCI runtime may have used CPU time before it set the quota.
    later = wait_for("a rate", lambda: 0 < (cpu := stats(busy).cpu).usage_nano_cores.value < 0.2e9 and cpu)
    assert later.usage_core_nano_seconds.value > first.usage_core_nano_seconds.value and later.timestamp > first.timestamp
    node.RemoveContainer(container_id=busy)
    assert pod_stats(pod).linux.cpu.usage_core_nano_seconds.value >= later.usage_core_nano_seconds.value


@case
def the_writable_layer_is_measured_now_and_then():
    layer = wait_for("a size", lambda: (s := stats(heavy)).HasField("writable_layer") and s.writable_layer)
    assert 3 * MIB <= layer.used_bytes.value < 4 * MIB and layer.inodes_used.value > 0, layer
    same(layer.fs_id.mountpoint, node.ImageFsInfo().image_filesystems[0].fs_id.mountpoint)
    wait_for("two calls with one measurement", lambda: stats(heavy).writable_layer == stats(heavy).writable_layer)
    write(f"/proc/{node.pid(heavy)}/root/more", "x" * 2 * MIB)
    wait_for("the new size", lambda: stats(heavy).writable_layer.used_bytes.value >= 5 * MIB)


@case
def a_pod_reports_its_cgroup_network_and_containers():
    before = pod_stats(pod).linux.network.default_interface
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as udp:
        for _ in range(20):
            udp.sendto(b"x" * 1000, (node.pod_status(pod).network.ip, 9))
    wait_for("the packets", lambda: pod_stats(pod).linux.network.default_interface.rx_bytes.value >= before.rx_bytes.value + 20000)
    got = pod_stats(pod)
    same((got.attributes.id, got.attributes.metadata.name, dict(got.attributes.labels), dict(got.attributes.annotations)),
         (pod, "shop", {"app": "shop"}, {"note": "pod"}))
    network = got.linux.network
    same((network.default_interface.name, [i.name for i in network.interfaces if i.name in ("lo", "eth0")]), ("eth0", []))
    same([c.attributes.id for c in got.linux.containers], [heavy, light])
    assert got.linux.memory.working_set_bytes.value >= 19 * MIB, got.linux.memory
    wait_for("six processes", lambda: pod_stats(pod).linux.process.process_count.value == 6)


@case
def lists_have_what_runs_and_matches():
    other = node.pod(namespaces={"network": "NODE"}, hostname="")
    exited, created = node.launch(other, "true"), node.create(other)
    node.exited(exited)
    same(ids(node.ListContainerStats()), [heavy, light])
    same(ids(node.ListContainerStats(filter={"label_selector": {"role": "light"}})), [light])
    same(ids(node.ListContainerStats(filter={"id": heavy[:12]})), [heavy])
    same(ids(node.ListContainerStats(filter={"pod_sandbox_id": other})), [])
    for container in exited, created:
        same((stats(container).attributes.id, stats(container).HasField("cpu")), (container, False))
    same(ids(node.ListPodSandboxStats()), [pod, other])
    same(ids(node.ListPodSandboxStats(filter={"label_selector": {"app": "shop"}})), [pod])
    assert not pod_stats(other).linux.HasField("network")
    node.StopPodSandbox(pod_sandbox_id=other)
    same(ids(node.ListPodSandboxStats()), [pod])
    fails("FAILED_PRECONDITION", "not ready", pod_stats, other)
    fails("NOT_FOUND", "", stats, "f" * 64)
    fails("NOT_FOUND", "", pod_stats, "f" * 64)


@case
def the_pods_memory_limit_kills_while_the_server_is_down():
    limited = node.pod(name="limited")
    hog = node.launch(limited, "until [ -e /go ]; do sleep .1; done; exec dd if=/dev/zero of=/dev/null bs=100M count=1")
    group, pid = f"{node.cgroups}/limited", node.pid(hog)
    write(cgroup_file("memory", group, "memory.limit_in_bytes", "memory.max"), str(32 * MIB))
    if os.path.exists(swap := cgroup_file("memory", group, "memory.memsw.limit_in_bytes", "memory.swap.max")):
        write(swap, "0" if CGROUP_V2 else str(32 * MIB))
    memory = pod_stats(limited).linux.memory
    same(memory.available_bytes.value + memory.working_set_bytes.value, 32 * MIB)
    node.kill()
    write(f"/proc/{pid}/root/go", "")
    wait_for("the kill", lambda: pid not in processes())
    node.start()
    status = node.exited(hog)
    same((status.reason, status.exit_code), ("OOMKilled", 137))
    same(ids(node.ListContainerStats()), [heavy, light])


@case
def a_kill_during_the_start_is_reported_as_such():
    full, group = node.pod(name="full"), f"{node.cgroups}/full"
    os.makedirs(os.path.dirname(limit := cgroup_file("memory", group, "memory.limit_in_bytes", "memory.max")), exist_ok=True)
    write(limit, "65536")
    container = node.create(full)
    try:
        node.StartContainer(container_id=container)
    except grpc.RpcError:
        pass  # whether it got that far depends on the kernel
    status = node.exited(container)
    same((status.reason, status.exit_code), ("OOMKilled", 137))


def what_only_cgroup_v2_has_is_set_and_updated():
    def files(*names):
        return [read(f"/sys/fs/cgroup{node.cgroups}/shop/crio-{container}/{name}").strip() for name in names]
    resources = {"memory_limit_in_bytes": 32 * MIB, "memory_swap_limit_in_bytes": 32 * MIB, "cpu_quota": 20000, "cpu_period": 50000,
                 "cpuset_mems": "0", "hugepage_limits": [{"page_size": "2MB", "limit": 4 * MIB}],
                 "unified": {"memory.oom.group": "1", "memory.swap.max": str(MIB)}}
    names = "memory.max", "memory.swap.max", "memory.oom.group", "cpu.max", "cpuset.mems", "hugetlb.2MB.max", "pids.max"
    container = node.launch(pod, "(until [ -e /go ]; do sleep .1; done; dd if=/dev/zero of=/dev/null bs=100M count=1) & " + IDLE,
                            resources=resources)
    same(files(*names), [str(32 * MIB), str(MIB), "1", "20000 50000", "0", str(4 * MIB), "max"])
    swap = stats(container).swap
    same(swap.swap_available_bytes.value + swap.swap_usage_bytes.value, MIB)
    resources.update(memory_limit_in_bytes=48 * MIB, memory_swap_limit_in_bytes=48 * MIB, cpu_quota=90000, cpu_period=100000,
                     hugepage_limits=[{"page_size": "2MB", "limit": 0}], unified={"memory.oom.group": "1", "memory.swap.max": "0"})
    node.UpdateContainerResources(container_id=container, linux=resources)
    same(files(*names), [str(48 * MIB), "0", "1", "90000 100000", "0", "0", "max"])
    write(f"/proc/{node.pid(container)}/root/go", "")
    same(node.exited(container).reason, "OOMKilled")  # a child's kill takes the whole group


if CGROUP_V2 and "hugetlb" in read("/sys/fs/cgroup/cgroup.controllers"):
    case(what_only_cgroup_v2_has_is_set_and_updated)


@case
def nothing_is_left():
    node.remove_all()
    same(ids(node.ListContainerStats()) + ids(node.ListPodSandboxStats()), [])
    node.check_clean()


finish()
