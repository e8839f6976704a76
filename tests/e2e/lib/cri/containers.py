# SPDX-License-Identifier: Apache-2.0
"""Containers of pods: their life cycle, and what each setting does to the real process."""
import json
import os
import resource
import signal
import time

from cri import BUSYBOX, DIR, TOP, case, fails, finish, run, same, wait_for
from node import CREATED, EXITED, IDLE, RUNNING, Node, cgroup_file, processes, read, write

node = Node().start()
pod = node.pod(name="shared", namespaces={"network": "NODE"}, security={"privileged": True})
POD_CGROUP = node.cgroups + "/shared"
MIB = 1 << 20


def output(script, **fields):
    return node.output(pod, script, **fields)


def refused(code, text, **fields):
    fails(code, text, node.create, pod, **fields)


def process_status(*names, **security):
    lines = dict(line.split(":", 1) for line in output("cat /proc/self/status", security=security).splitlines())
    return [" ".join(lines[name].split()) for name in names]


def mount(source, target, **fields):
    return {"host_path": source, "container_path": target, **fields}


@case
def a_container_is_created_started_stopped_and_removed():
    began = time.time_ns() - 10 ** 6
    container = node.create(pod, name="web", labels={"a": "b"}, annotations={"c": "d"})
    status = node.status(container[:9])
    same((status.id, status.state, status.started_at, status.metadata.name), (container, CREATED, 0, "web"))
    same((dict(status.labels), dict(status.annotations), status.log_path), ({"a": "b"}, {"c": "d"}, DIR + "/logs/shared/web/0.log"))
    same(status.image_id, node.ImageStatus(image={"image": BUSYBOX}).image.id)
    refused("ALREADY_EXISTS", container, name="web")
    node.StopContainer(container_id=container, timeout=5)
    node.StartContainer(container_id=container)
    same(node.status(container).state, RUNNING)
    fails("FAILED_PRECONDITION", "already started", node.StartContainer, container_id=container)
    wait_for("its trap", lambda: node.logs(container))
    for _ in range(2):
        node.StopContainer(container_id=container, timeout=2 ** 62)
        status = node.status(container)
        same((status.state, status.exit_code, status.reason), (EXITED, 0, "Completed"))
    assert began <= status.created_at <= status.started_at + 10 ** 6 and status.started_at <= status.finished_at <= time.time_ns()
    fails("FAILED_PRECONDITION", "has exited", node.StartContainer, container_id=container)
    for name in "RemoveContainer", "RemoveContainer", "StopContainer":
        node.call(name, container_id=container)
    fails("NOT_FOUND", "no such container", node.status, container)
    container = node.launch(pod, name="web", log_path="web/1.log")
    pid = node.pid(container)
    node.RemoveContainer(container_id=container)
    assert pid not in processes()


@case
def lists_are_filtered():
    def listed(**filter):
        return [c.id for c in node.ListContainers(filter=filter).containers]
    other = node.pod(namespaces={"network": "NODE"})
    a, b, c = node.create(pod, labels={"x": "1"}), node.launch(other, labels={"x": "1"}), node.create(other, labels={"x": "2"})
    same(listed(label_selector={"x": "1"}), [a, b])
    same(listed(pod_sandbox_id=other[:12]), [b, c])
    same(listed(pod_sandbox_id=other, state={"state": "CONTAINER_RUNNING"}), [b])
    same(listed(id=a[:12]), [a])
    same(listed(id=a, pod_sandbox_id=other), [])
    node.RemovePodSandbox(pod_sandbox_id=other)


@case
def the_stop_signal_is_sent_once_and_the_grace_period_ends_with_a_kill():
    container = node.launch(pod, "trap 'echo term' TERM; echo up; while :; do sleep 9999 & wait; done")
    wait_for("its trap", lambda: node.logs(container))
    patient = node.begin("StopContainer", container_id=container, timeout=9999)
    wait_for("the signal", lambda: "term" in node.logs(container))
    patient.cancel()
    same(node.status(container).state, RUNNING)
    began = time.monotonic()
    node.StopContainer(container_id=container, timeout=1)
    assert time.monotonic() - began >= 0.9
    same((node.status(container).exit_code, node.status(container).reason, node.logs(container)), (137, "Error", "up\nterm"))


@case
def a_failed_start_and_a_killed_shim_are_exits():
    container = node.create(pod, None, command=["no-such-program"])
    fails("UNKNOWN", "no-such-program", node.StartContainer, container_id=container)
    failed = node.status(container)
    same((failed.state, failed.exit_code, failed.reason), (EXITED, 128, "StartError"))
    assert "no-such-program" in failed.message
    node.kill()
    same(node.start().status(container), failed)
    container = node.launch(pod)
    pid = node.pid(container)
    os.kill(min(shim for shim, line in processes().items() if f"/wherry-shim {container[:32]} " in line), signal.SIGKILL)
    assert "wherry-shim died" in node.exited(container).message
    wait_for("its process to be gone", lambda: pid not in processes())


@case
def command_arguments_environment_and_directory():
    same(output(None, command=["sh", "-c"], args=['echo "$A|$B|$PWD|${PATH:+path}"'], working_dir="/new/dir",
                envs=[{"key": "A", "value": "1"}, {"key": "B", "value": "$(A) é"}, {"key": "A", "value": "2"}]),
         "2|$(A) é|/new/dir|path")
    same(output(None, args=["echo", "instead of the image's"]), "instead of the image's")
    same(output("test -t 0 && test -t 1 && echo terminal", stdin=True, tty=True).strip(), "terminal")
    refused("INVALID_ARGUMENT", "variable name", envs=[{"key": "A=B"}])
    refused("INVALID_ARGUMENT", "variable KEY contains a zero byte", envs=[{"key": "KEY", "value": "a\0b"}])
    same(output("ulimit -Sn"), str(min(resource.getrlimit(resource.RLIMIT_NOFILE)[1], 1 << 20)))
    refused("NOT_FOUND", "absent", image={"image": "example.test/absent"})


@case
def users_and_groups():
    same(process_status("Uid", "Gid", "Groups", run_as_user={"value": 1000}, run_as_group={"value": 3000}, supplemental_groups=[5000]),
         ["1000 1000 1000 1000", "3000 3000 3000 3000", "3000 5000"])
    user = node.status(node.ListContainers().containers[-1].id).user.linux
    same((user.uid, user.gid, list(user.supplemental_groups)), (1000, 3000, [3000, 5000]))
    same(process_status("Uid", run_as_username="nobody"), ["65534 65534 65534 65534"])
    refused("INVALID_ARGUMENT", "requires run_as_user", security={"run_as_group": {"value": 1}})
    refused("INVALID_ARGUMENT", "out of range", security={"run_as_user": {"value": 2 ** 32}})
    container = node.create(pod, security={"run_as_username": "stranger"})
    fails("UNKNOWN", "stranger", node.StartContainer, container_id=container)


@case
def capabilities_seccomp_and_privileges():
    same(process_status("CapEff", "Seccomp", "NoNewPrivs", seccomp={"profile_type": "RuntimeDefault"}, no_new_privs=True,
                        capabilities={"drop_capabilities": ["ALL", "KILL"], "add_capabilities": ["cap_chown", "KILL"]}),
         ["0000000000000001", "2", "1"])
    own = dict(line.split(":\t") for line in read("/proc/self/status").splitlines() if line.startswith(("Cap", "Seccomp:")))
    same(process_status("CapEff", "Seccomp"), ["00000000a80425fb", own["Seccomp"]])
    same(process_status("CapEff", privileged=True, capabilities={"drop_capabilities": ["ALL"]}), [own["CapBnd"]])
    write(DIR + "/profile.json", '\ufeff\r\n{"defaultAction": "SCMP_ACT_ALLOW",\r\n'
                                 '"syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}')
    assert "not permitted" in output("! mkdir /x", security={"seccomp": {"profile_type": "Localhost", "localhost_ref": DIR + "/profile.json"}})
    plain = node.pod(namespaces={"network": "NODE"})
    fails("INVALID_ARGUMENT", "privileged sandbox", node.create, plain, security={"privileged": True})


@case
def security_settings_that_cannot_be_applied_are_refused():
    write(DIR + "/word.json", "unconfined")
    for path, text in (DIR + "/absent.json", "No such file"), (DIR + "/word.json", "not a JSON object"), (DIR, "not a file"):
        refused("INVALID_ARGUMENT", text, security={"seccomp": {"profile_type": "Localhost", "localhost_ref": path}})
    if not os.path.exists("/sys/kernel/security/apparmor") and not os.path.exists("/sys/module/apparmor"):
        refused("UNIMPLEMENTED", "AppArmor support", security={"apparmor": {"profile_type": "RuntimeDefault"}})
        refused("UNIMPLEMENTED", "AppArmor", security={"apparmor": {"profile_type": "Localhost", "localhost_ref": "mine"}})
    refused("UNIMPLEMENTED", "ambient", security={"capabilities": {"add_ambient_capabilities": ["CHOWN"]}})
    refused("UNIMPLEMENTED", "ID mappings", mounts=[mount(DIR, "/x", uidMappings=[{"length": 1}])])
    refused("INVALID_ARGUMENT", "must stay inside the pod's log directory", log_path="../other/0.log")


@case
def harmless_oddities_are_accepted_as_by_containerd():
    same(process_status("CapEff", capabilities={"drop_capabilities": ["NET_BIND"], "add_capabilities": ["FLY"]}), ["00000000a80425fb"])
    same(len(process_status("Groups", supplemental_groups=range(1, 101))[0].split()), 101)
    same(output("env | grep -c ^V", envs=[{"key": f"V{i}", "value": "x"} for i in range(5000)]), "5000")
    label = {"selinux_options": {"type": "container_t", "level": "s0:c123,c456"}}
    if os.path.exists("/sys/fs/selinux/enforce"):
        refused("UNIMPLEMENTED", "SELinux", security=label)
    else:
        same(output("echo runs", security=label), "runs")
    named = node.pod(hostname="h" * 64, linux={"sysctls": {"kernel.domainname": "example.test"}})
    same(node.output(named, "cat /proc/sys/kernel/hostname /proc/sys/kernel/domainname").split(), ["h" * 64, "example.test"])
    assert "example.test" not in read("/proc/sys/kernel/domainname")
    node.RemovePodSandbox(pod_sandbox_id=named)


@case
def a_variable_that_is_not_utf8_gets_replacement_characters():
    config = node.container_config('echo "$WORD"', envs=[{"key": "WORD", "value": "caf?"}])
    stub, request = node._stub("CreateContainer", {"pod_sandbox_id": pod, "config": config})
    container = stub(request.replace(b"caf?", b"caf\xe9")).container_id
    node.StartContainer(container_id=container)
    node.exited(container)
    same(node.logs(container), "caf\ufffd")


@case
def crictl_finds_the_spec_the_namespaces_and_the_image_config():
    def info(name, **fields):
        return json.loads(node.call(name, verbose=True, **fields).info["info"])
    own = node.pod()
    container = node.launch(own)
    same(info("ContainerStatus", container_id=container)["runtimeSpec"]["process"]["args"][-1], IDLE)
    found = info("PodSandboxStatus", pod_sandbox_id=own)
    same((found["pid"], found["cniResult"]["ips"][0]["address"]), (node.pid(container), node.pod_status(own).network.ip + "/24"))
    same({space["type"]: os.stat(space["path"]).st_ino for space in found["runtimeSpec"]["linux"]["namespaces"]},
         {kind: os.stat(f"/proc/{found['pid']}/ns/{name}").st_ino for kind, name in (("network", "net"), ("ipc", "ipc"), ("uts", "uts"))})
    assert info("ImageStatus", image={"image": BUSYBOX})["imageSpec"]["config"]["Cmd"]
    node.RemovePodSandbox(pod_sandbox_id=own)


@case
def masked_and_read_only_paths():
    same(output("wc -c </etc/passwd; touch /tmp/x 2>&1; touch /y && echo writable",
                security={"masked_paths": ["/etc/passwd"], "readonly_paths": ["/tmp"]}).splitlines(),
         ["0", "touch: /tmp/x: Read-only file system", "writable"])
    same(output("touch /y /etc/resolv.conf 2>&1 | grep -c Read-only; grep -c ' /proc/sys proc ro' /proc/mounts",
                security={"readonly_rootfs": True}).split(), ["2", "1"])


@case
def mounts_and_devices():
    write(DIR + "/volume/file", "content")
    os.symlink("volume", DIR + "/link")
    mounts = [mount(DIR + "/created", "/ro/inner/"), mount(DIR + "/link", "ro", readonly=True), mount(DIR + "/created", "/run"),
              mount(DIR + "/volume/file", "/etc/resolv.conf")]
    same(output("echo $(cat /ro/file /etc/resolv.conf); touch /ro/x 2>&1; touch /ro/inner/y; head -c 2 /dev/mine | wc -c", mounts=mounts,
                devices=[{"host_path": "/dev/zero", "container_path": "/dev/mine", "permissions": "r"}]).splitlines(),
         ["contentcontent", "touch: /ro/x: Read-only file system", "2"])
    same(os.listdir(DIR + "/created"), ["y"])
    refused("INVALID_ARGUMENT", "not absolute", mounts=[mount("relative", "/x")])
    refused("NOT_FOUND", "example.test/toy", CDI_devices=[{"name": "example.test/toy=0"}])
    write("/run/cdi/toy.json", json.dumps({"cdiVersion": "0.5.0", "kind": "example.test/toy", "devices": [{"name": "0", "containerEdits": {
        "env": ["TOY=yes"], "deviceNodes": [{"path": "/dev/toy", "hostPath": "/dev/zero"}]}}]}))
    same(output("test -c /dev/toy && echo $TOY", CDI_devices=[{"name": "example.test/toy=0"}]), "yes")


@case
def an_image_volume_is_writable_in_a_read_only_root():
    run("bash", "-ec", """
        out=$1 work=$1/volumes; . "$2/deploy/demo/pack.sh"; mkdir "$work"; cd "$work"
        mkdir -p root/bin root/data root/own/below claim/below
        cp "$(command -v busybox)" root/bin/sh
        echo seed >root/data/file; echo claim >claim/below/file; chown -R 70 root/data
        tar_layer root layer
        pack volumes '{"User": "70", "Volumes": {"/data/": {}, "/data": {}, "/absent": {}, "/own/below": {}}}' layer
        """, "-", DIR, TOP)
    node.stop()
    node.start("--import", DIR + "/volumes.tar")
    for _ in range(2):  # each container starts with the image's files
        same(output("echo more >>/data/file && echo >/data/new && cat /data/file /own/below/file",
                    image={"image": "demo/volumes:1"}, security={"readonly_rootfs": True},
                    mounts=[mount(DIR + "/volumes/claim", "/own")]), "seed\nmore\nclaim")
    refused("INVALID_ARGUMENT", "no ENTRYPOINT or CMD", script=None, image={"image": "demo/volumes:1"})


@case
def mounts_propagate_as_asked():
    shared = DIR + "/shared"
    run("sh", "-ec", f"mkdir {shared}; mount -t tmpfs -o shared x {shared}; mkdir {shared}/in {shared}/out")
    container = node.launch(pod, mounts=[mount(shared, "/private"), mount(shared, "/slave", propagation="PROPAGATION_HOST_TO_CONTAINER")])
    run("sh", "-ec", f"mount -t tmpfs x {shared}/in; touch {shared}/in/file")
    same([os.listdir(f"/proc/{node.pid(container)}/root/{name}/in") for name in ("private", "slave")], [[], ["file"]])
    output("mount -t tmpfs x /s/out; touch /s/out/file", security={"privileged": True},
           mounts=[mount(shared, "/s", propagation="PROPAGATION_BIDIRECTIONAL")])
    assert os.path.ismount(shared + "/out") and os.listdir(shared + "/out") == ["file"]
    same(output("touch /r/in/new && echo below", mounts=[mount(shared, "/r", readonly=True)]), "below")
    recursive = [mount(shared, "/r", readonly=True, recursive_read_only=True)]
    if node.Status().runtime_handlers[0].features.recursive_read_only_mounts:
        assert "Read-only" in output("! touch /r/in/new", mounts=recursive)
    else:
        refused("UNIMPLEMENTED", "recursively read-only", mounts=recursive)


@case
def limits_are_set_and_updated():
    container = node.launch(pod, resources={"memory_limit_in_bytes": 32 * MIB, "memory_swap_limit_in_bytes": 32 * MIB, "cpu_quota": 5000,
                                            "cpu_period": 50000, "cpu_shares": 2, "oom_score_adj": 900,
                                            "hugepage_limits": [{"page_size": "2MB"}]})
    group = f"{POD_CGROUP}/crio-{container}"

    def limits():
        reported = node.status(container).resources.linux
        found = (int(read(cgroup_file("memory", group, "memory.limit_in_bytes", "memory.max"))),
                 int(read(cgroup_file("cpu", group, "cpu.cfs_quota_us", "cpu.max")).split()[0]))
        same((reported.memory_limit_in_bytes, reported.cpu_quota), found)
        return found
    same((limits(), read(f"/proc/{node.pid(container)}/oom_score_adj")), ((32 * MIB, 5000), "900\n"))
    node.UpdateContainerResources(container_id=container, linux={"memory_limit_in_bytes": 64 * MIB, "cpu_quota": 20000})
    node.UpdateContainerResources(container_id=container, linux={"cpuset_cpus": "0"})
    assert "Cpus_allowed_list:\t0\n" in read(f"/proc/{node.pid(container)}/status")
    fails("INVALID_ARGUMENT", "cpuset", node.UpdateContainerResources, container_id=container,
          linux={"cpuset_cpus": "x", "cpu_quota": 1000})
    node.kill()
    node.start()
    same(limits(), (64 * MIB, 20000))
    output("true", resources={"oom_score_adj": -997})


@case
def the_limits_of_container_and_pod_both_kill():
    hog = "exec dd if=/dev/zero of=/dev/null bs=64M"
    status = node.exited(node.launch(pod, hog, resources={"memory_limit_in_bytes": 16 * MIB}))
    same((status.exit_code, status.reason), (137, "OOMKilled"))
    small = node.pod(name="small", namespaces={"network": "NODE"})
    node.launch(small)
    for files in ("memory.limit_in_bytes", "memory.max"), ("memory.memsw.limit_in_bytes", "memory.swap.max"):
        if os.path.exists(path := cgroup_file("memory", node.cgroups + "/small", *files)):
            with open(path, "w") as f:
                f.write(str(16 * MIB))
    same(node.exited(node.launch(small, hog)).reason, "OOMKilled")


@case
def the_log_is_opened_again_after_rotation():
    container = node.launch(pod, "trap 'echo after; exit' USR1; " + IDLE)
    path = node.status(container).log_path
    os.rename(path, path + ".1")
    node.ReopenContainerLog(container_id=container)
    assert os.path.exists(path)
    os.kill(node.pid(container), signal.SIGUSR1)
    node.exited(container)
    same((node.logs(container, ".1"), node.logs(container)), ("up", "after"))
    os.remove(path)
    fails("FAILED_PRECONDITION", "not running", node.ReopenContainerLog, container_id=container)
    assert not os.path.exists(path)


@case
def nothing_is_left():
    node.remove_all()
    node.check_clean()
    same(node.stop(), 0)


finish()
