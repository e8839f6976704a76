# SPDX-License-Identifier: Apache-2.0
"""Pod sandboxes: their life cycle, namespaces and networks, with Debian's CNI plugins."""
import glob
import json
import os
import signal
import subprocess
import time

from cri import DIR, PATIENCE, case, enum, fails, finish, run, same, wait_for
from node import EXITED, IDLE, NOT_READY, READY, RUNNING, Node, bridge, get, processes, read, write

node = Node("--runtime-class", "broken=/bin/false").start()
CALLS = DIR + "/cni-calls"
HOST = {"network": "NODE"}
SERVER = "mkdir /w; echo hello >/w/index.html; httpd -h /w -p 80; " + IDLE

# A plugin for the end of a list. It records its calls, and fails or waits while a file says so.
write(node.plugin_dir + "/spy", f"""#!/bin/sh
input=$(cat)
printf '%s\\n' "$CNI_COMMAND|$CNI_CONTAINERID|$CNI_NETNS|$CNI_IFNAME|$CNI_ARGS|$input" >>{CALLS}
while [ -e {DIR}/hold-$CNI_COMMAND ]; do sleep 0.05; done
[ ! -e {DIR}/fail-$CNI_COMMAND ] || {{ echo '{{"code": 7, "msg": "told to fail", "details": "by a file"}}'; exit 1; }}
[ $CNI_COMMAND = DEL ] || printf '%s' "$input" | jq .prevResult
""", 0o755)
write(CALLS, "")


def calls():
    """Those since the last time: command, ID, namespace, interface, arguments and input."""
    lines = read(CALLS).splitlines()
    write(CALLS, "")
    return [(*fields[:5], json.loads(fields[5])) for fields in (line.split("|", 5) for line in lines)]


def network_problem():
    return node.Status().status.conditions[1].message


def listed(**filter):
    return [pod.id for pod in node.ListPodSandbox(filter=filter).items]


def refused(code, text, **fields):
    fails(code, text, node.pod, **fields)


def clean():
    node.remove_all()
    node.check_clean()
    node.network(bridge())
    calls()


@case
def a_sandbox_is_ready_without_a_process_and_stop_and_remove_are_idempotent():
    config = node.pod_config(labels={"app": "a"}, annotations={"note": "é\n"})
    before, began = processes().keys(), time.time_ns()
    pod = node.RunPodSandbox(config=config).pod_sandbox_id
    assert not [line for pid, line in processes().items() if pid not in before and "wherry-shim" in line]
    status = node.pod_status(pod[:10])
    same((len(pod), status.id, status.state, status.metadata.name), (64, pod, READY, config["metadata"]["name"]))
    same((dict(status.labels), dict(status.annotations)), (config["labels"], config["annotations"]))
    same(status.linux.namespaces.options.pid, enum("CONTAINER"))
    assert began <= status.created_at <= time.time_ns() and status.network.ip.startswith("198.51.100.")
    fails("ALREADY_EXISTS", pod, node.RunPodSandbox, config=config)
    running, created = node.launch(pod), node.create(pod)
    for _ in range(2):
        node.StopPodSandbox(pod_sandbox_id=pod)
    same((node.pod_status(pod).state, node.pod_status(pod).network.ip), (NOT_READY, ""))
    same((node.status(running).exit_code, node.status(created).state), (137, EXITED))
    same(glob.glob("/var/lib/cni/networks/*/[0-9]*"), [])
    fails("FAILED_PRECONDITION", "not ready", node.create, pod)
    for name in "RemovePodSandbox", "RemovePodSandbox", "StopPodSandbox":
        node.call(name, pod_sandbox_id=pod)
    fails("NOT_FOUND", "no such sandbox", node.pod_status, pod)
    fails("INVALID_ARGUMENT", "missing sandbox ID", node.RemovePodSandbox)
    same(list(node.ListContainers().containers), [])
    node.check_clean()
    node.RunPodSandbox(config=config)
    clean()


@case
def lists_are_filtered_and_prefixes_must_be_unique():
    pods = [node.pod(namespaces=HOST, labels={"all": "yes", "n": str(n)}) for n in range(17)]
    node.StopPodSandbox(pod_sandbox_id=pods[1])
    same(listed(), pods)
    same(listed(id=pods[2][:12]), pods[2:3])
    same(listed(state={"state": "SANDBOX_NOTREADY"}), pods[1:2])
    same(listed(label_selector={"all": "yes", "n": "3"}), pods[3:4])
    same(listed(label_selector={"n": "1"}, state={"state": "SANDBOX_READY"}), [])
    shared = next(pod[0] for pod in pods if sum(other[0] == pod[0] for other in pods) > 1)
    fails("INVALID_ARGUMENT", "more than one", node.RemovePodSandbox, pod_sandbox_id=shared)
    clean()


@case
def one_of_several_calls_for_the_same_name_wins():
    config = node.pod_config()
    attempts = [node.begin("RunPodSandbox", config=config) for _ in range(4)]
    same(sorted(attempt.code().name for attempt in attempts), ["ALREADY_EXISTS"] * 3 + ["OK"])
    clean()


@case
def containers_share_the_pods_network_ipc_hostname_and_files():
    sysctls = {"net.ipv4.conf.eth0.arp_ignore": "2", "kernel/shmmni": "77"}
    pod = node.pod(hostname="web", linux={"sysctls": sysctls},
                   dns_config={"servers": ["192.0.2.53"], "searches": ["a.test", "b.test"], "options": ["ndots:5"]})
    first = node.launch(pod, "echo shared >/dev/shm/f; " + SERVER)
    same(node.output(pod, "wget -qO- 127.0.0.1; cat /dev/shm/f /etc/hostname /etc/resolv.conf; hostname; echo $$ $HOSTNAME;"
                          "cat /proc/sys/net/ipv4/conf/eth0/arp_ignore /proc/sys/kernel/shmmni").splitlines(),
         ["hello", "shared", "web", "search a.test b.test", "nameserver 192.0.2.53", "options ndots:5", "web", "1 web", "2", "77"])
    same(get(node.pod_status(pod).network.ip), b"hello\n")
    second = node.launch(pod)
    for kind in "net", "ipc", "uts", "pid":
        spaces = [os.readlink(f"/proc/{pid}/ns/{kind}") for pid in (node.pid(first), node.pid(second), "self")]
        same((kind, len(set(spaces)), spaces[0] == spaces[1]), (kind, 3, False) if kind == "pid" else (kind, 2, True))
    assert read("/proc/sys/kernel/shmmni") != "77\n"
    target = {"namespace_options": {"pid": "TARGET", "target_id": first}}
    assert "httpd" in node.output(pod, "cat /proc/1/cmdline", security=target)
    fails("INVALID_ARGUMENT", "another pod", node.create, node.pod(namespaces=HOST), security=target)
    clean()


@case
def a_pod_can_use_the_hosts_namespaces():
    os.remove(node.cni_dir + "/10-test.conflist")
    pod = node.pod(namespaces={"network": "NODE", "pid": "NODE", "ipc": "NODE"})
    same(node.output(pod, "for n in net ipc uts pid; do readlink /proc/self/ns/$n; done").split(),
         [os.readlink("/proc/self/ns/" + kind) for kind in ("net", "ipc", "uts", "pid")])
    same(node.pod_status(pod).network.ip, "")
    node.output(pod, "sleep 9999 &")
    wait_for("what it left to be killed", lambda: not [line for line in processes().values() if "sleep 9999" in line])
    clean()


@case
def a_shared_pid_namespace_outlives_containers_and_its_loss_is_noticed():
    pod = node.pod(namespaces={**HOST, "pid": "POD"})
    first = node.launch(pod)
    assert "trap" in node.output(pod, "[ $$ != 1 ] && cat /proc/[0-9]*/cmdline")
    space = os.readlink(f"/proc/{node.pid(first)}/ns/pid")
    node.StopContainer(container_id=first, timeout=60)
    second = node.launch(pod)
    same(os.readlink(f"/proc/{node.pid(second)}/ns/pid"), space)
    holder = int(read(f"{node.run_dir}/sandboxes/{pod}/pid-holder").split()[0])
    os.kill(holder, signal.SIGKILL)
    same(node.exited(second).exit_code, 137)
    wait_for("the sandbox to be not ready", lambda: node.pod_status(pod).state == NOT_READY)
    clean()


@case
def what_cannot_be_honored_is_refused():
    refused("INVALID_ARGUMENT", "no OCI runtime 'kata'", handler="kata")
    refused("UNAVAILABLE", "broken does not work", handler="broken")
    refused("UNIMPLEMENTED", "cgroupDriver: cgroupfs", linux={"cgroup_parent": "/kubepods.slice/kubepods-pod1.slice"})
    refused("INVALID_ARGUMENT", "metadata.name", name="a;K8S_POD_NAME=b")
    refused("INVALID_ARGUMENT", "ingress-bandwidth", annotations={"kubernetes.io/ingress-bandwidth": "fast"})
    refused("INVALID_ARGUMENT", "net.ipv4.no_such", linux={"sysctls": {"net.ipv4.no_such": "1"}})
    same(listed(), [])
    node.check_clean()


@case
def the_network_configuration_is_read_again_and_its_faults_are_named():
    os.remove(node.cni_dir + "/10-test.conflist")
    assert "no CNI network configuration in " + node.cni_dir in network_problem()
    refused("UNAVAILABLE", "no CNI network configuration")
    node.network({"type": "absent"})
    assert "plugin absent is not in" in network_problem()
    early = node.cni_dir + "/05-early.conf"
    write(early, '{\n"name": "test",\n}')
    assert "05-early.conf: line 3" in network_problem()
    write(early, "\ufeff" + json.dumps({"cniVersion": "0.2.0", "name": "old", **bridge("203.0.113.0/24", name="cni1")},
                                       indent=1).replace("\n", "\r\n"))
    same((network_problem(), node.Status().status.conditions[1].status), ("", True))
    same(node.pod_status(node.pod()).network.ip, "203.0.113.2")
    os.remove(early)
    clean()


@case
def plugins_get_arguments_capabilities_and_results_and_del_gets_what_add_used():
    node.network(bridge(), {"type": "spy", "n": 1, "capabilities": {"portMappings": True, "bandwidth": False}},
                 {"type": "spy", "n": 2, "capabilities": {"bandwidth": True}})
    pod = node.pod(name="spied", annotations={"kubernetes.io/egress-bandwidth": "10M"},
                   port_mappings=[{"container_port": 80}, {"container_port": 53, "host_port": 5353, "protocol": "UDP"}])
    address = node.pod_status(pod).network.ip
    node.network({"type": "absent"})
    node.kill()
    node.start()
    same(node.pod_status(pod).network.ip, address)
    for _ in range(2):
        node.StopPodSandbox(pod_sandbox_id=pod)
    seen = calls()
    same([(call[0], call[5]["n"]) for call in seen], [("ADD", 1), ("ADD", 2), ("DEL", 2), ("DEL", 1)])
    for _, container, netns, interface, arguments, given in seen:
        same((container, netns, interface, given["name"]), (pod, f"{node.run_dir}/netns/cni-{pod}", "eth0", "test"))
        assert "K8S_POD_NAMESPACE=default;K8S_POD_NAME=spied;" in arguments
        same(given["prevResult"]["ips"][0]["address"], address + "/24")
        same(given["runtimeConfig"],
             {"portMappings": [{"hostPort": 5353, "containerPort": 53, "protocol": "udp", "hostIP": ""}]} if given["n"] == 1 else
             {"bandwidth": {"egressRate": 10000000, "egressBurst": 2500000}})
    clean()


@case
def host_ports_bandwidth_limits_and_dual_stack_work_with_the_real_plugins():
    node.network(bridge("2001:db8::/64", "198.51.100.0/24"), {"type": "portmap", "capabilities": {"portMappings": True}},
                 {"type": "bandwidth", "capabilities": {"bandwidth": True}})
    pod = node.pod(port_mappings=[{"container_port": 80, "host_port": 8080}], annotations={"kubernetes.io/ingress-bandwidth": "8M"})
    network = node.pod_status(pod).network
    assert network.ip.startswith("198.51.100.") and network.additional_ips[0].ip.startswith("2001:db8::")
    node.launch(pod, SERVER)
    same(get("198.51.100.1:8080"), b"hello\n")
    same(get(f"[{network.additional_ips[0].ip}]"), b"hello\n")
    assert "rate 8Mbit" in run("tc", "qdisc") and "dport 8080" in run("iptables-save")
    clean()
    assert "dport 8080" not in run("iptables-save")


@case
def the_configuration_of_kindnet_works():
    """The settings that kindnetd writes for a node with two podCIDRs (images/kindnetd/cmd/kindnetd/cni.go in kind)."""
    ipam = {"type": "host-local", "dataDir": "/run/cni-ipam-state", "routes": [{"dst": "0.0.0.0/0"}, {"dst": "::/0"}],
            "ranges": [[{"subnet": "203.0.113.0/24"}], [{"subnet": "2001:db8:1::/64"}]]}
    node.network({"type": "ptp", "ipMasq": False, "ipam": ipam, "mtu": 1450},
                 {"type": "portmap", "capabilities": {"portMappings": True}}, version="0.3.1", name="kindnet")
    server, client = node.pod(port_mappings=[{"container_port": 80, "host_port": 8080}]), node.pod()
    network = node.pod_status(server).network
    hosts = network.ip, f"[{network.additional_ips[0].ip}]", "203.0.113.1:8080"
    node.launch(server, SERVER)
    same([get(host) for host in hosts], [b"hello\n"] * 3)
    same(node.output(client, "".join(f"wget -qO- http://{host}/; " for host in hosts) + "cat /sys/class/net/eth0/mtu").split(),
         ["hello"] * 3 + ["1450"])
    leases = "/run/cni-ipam-state/kindnet/[0-9]*"
    same(len(glob.glob(leases)), 4)
    clean()
    same(glob.glob(leases), [])
    assert "dport 8080" not in run("iptables-save")


@case
def a_failed_add_is_undone_and_a_failed_del_is_repeated():
    node.network(bridge(), {"type": "spy"})
    write(DIR + "/fail-ADD", "")
    refused("UNKNOWN", "CNI ADD of plugin spy: told to fail: by a file")
    same(listed(), [])
    node.check_clean()
    write(DIR + "/fail-DEL", "")  # as when a plugin rejects its configuration
    refused("UNKNOWN", "CNI ADD")
    same([pod.state for pod in node.ListPodSandbox().items], [NOT_READY])
    node.remove_all()
    node.check_clean()
    os.remove(DIR + "/fail-ADD")
    pod = node.pod()
    fails("UNKNOWN", "CNI DEL of plugin spy", node.RemovePodSandbox, pod_sandbox_id=pod)
    same(node.pod_status(pod).state, NOT_READY)
    os.remove(DIR + "/fail-DEL")
    clean()


@case
def a_sandbox_that_kill_9_cut_short_is_removed_after_its_plugin_has_ended():
    node.network(bridge(), {"type": "spy"})
    write(DIR + "/hold-ADD", "")
    config = node.pod_config()
    call = node.begin("RunPodSandbox", config=config)
    wait_for("the plugin", lambda: read(CALLS))
    same(listed(), [])
    node.kill()
    call.cancel()
    node.start()
    node.network(bridge())
    pod = node.RunPodSandbox(config=config).pod_sandbox_id
    same(listed(), [pod])
    same([call[0] for call in calls()], ["ADD"])
    os.remove(DIR + "/hold-ADD")
    clean()


@case
def after_kill_9_containers_run_on_and_exits_are_kept():
    pod = node.pod(namespaces={"pid": "POD"})
    stays, ends, waits = node.launch(pod), node.launch(pod, "trap 'exit 7' USR1; " + IDLE), node.create(pod)
    before, pid, ending = (node.pod_status(pod), node.status(stays), node.status(waits)), node.pid(stays), node.pid(ends)
    node.kill()
    os.kill(ending, signal.SIGUSR1)
    wait_for("its exit", lambda: ending not in processes())
    node.start()
    same((node.pod_status(pod), node.status(stays), node.status(waits), node.pid(stays)), (*before, pid))
    same((node.exited(ends).exit_code, node.status(ends).reason), (7, "Error"))
    node.StartContainer(container_id=waits)
    clean()


@case
def after_a_reboot_sandboxes_are_not_ready_and_their_addresses_can_be_freed():
    node.network(bridge(), {"type": "spy"})
    pod = node.pod(namespaces={"pid": "POD"})
    ended, running, created = node.launch(pod, "exit 3"), node.launch(pod), node.create(pod)
    before = node.exited(ended), node.status(running).started_at
    wait_for("the exit to be on disk", lambda: os.path.exists(f"{node.data}/containers/{ended[:32]}/exit"))
    node.reboot()
    same((node.pod_status(pod).state, node.pod_status(pod).network.ip), (NOT_READY, ""))
    lost = node.status(running)
    same((node.status(ended), lost.started_at), before)
    same((lost.state, lost.exit_code, lost.reason, node.status(created).state), (EXITED, 255, "Unknown", EXITED))
    node.kill()
    same(node.start().status(running), lost)
    node.StopPodSandbox(pod_sandbox_id=pod)
    same([(call[0], call[2], "prevResult" in call[5]) for call in calls()][1:], [("DEL", "", True)])
    clean()


@case
def a_corrupt_record_costs_only_its_pod_and_a_newer_one_is_left_alone():
    good, bad = node.pod(namespaces=HOST), node.pod(linux={"cgroup_parent": ""})
    kept = node.launch(good)
    node.launch(bad)
    node.kill()
    record = f"{node.data}/sandboxes/{bad}.json"
    write(record, '{"version": 2}')
    done = subprocess.run(node.argv, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode != 0 and "written by a newer wherry-cri" in done.stderr, done.stderr
    write(record, '{"vers')
    node.start()
    same((listed(), [(c.id, c.state) for c in node.ListContainers().containers]), ([good], [(kept, RUNNING)]))
    clean()


@case
def namespaces_can_be_in_a_shared_directory_for_network_add_ons():
    same(node.stop(), 0)
    node.start("--netns-dir", "/run/netns")
    pod = node.pod()
    assert node.pod_status(pod).network.ip in run("ip", "-n", "cni-" + pod, "address")
    same(run("findmnt", "-no", "PROPAGATION", "/run/netns").split()[-1], "shared")
    clean()
    same(os.listdir("/run/netns"), [])


finish()
