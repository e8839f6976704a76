# SPDX-License-Identifier: Apache-2.0
"""A runtime class whose pods have a kernel of their own: a virtual machine."""
import contextlib
import glob
import os
import shutil

from cri import DIR, TOP, case, finish, same, wait_for
from guest import SHARED, check_clean, guest_cases, pids_of, sh
from node import IDLE, Node, processes, read, write

node = Node()
shutil.copytree(TOP + "/build/guest/vm", node.data + "/vm")
node.start()
guest_cases(node, "vm", "qemu-system")
pod = node.pod("vm", linux={"resources": {"memory_limit_in_bytes": 64 << 20, "cpu_quota": 50000, "cpu_period": 100000}})
main = node.launch(pod)


@case
def containers_that_start_together_each_run_to_their_end():
    containers = [node.create(pod, "echo done; exit 7") for _ in range(24)]
    for start in [node.begin("StartContainer", container_id=container) for container in containers]:
        start.result()
    same({(node.exited(container).exit_code, node.logs(container)) for container in containers}, {(7, "done")})
    for container in containers:
        node.RemoveContainer(container_id=container)


@case
def the_machine_has_room_for_containers_with_and_without_limits():
    command = processes()[min(pids_of("qemu-system"))]
    assert " -m 674 " in command and f" -smp {min(2, os.cpu_count())} " in command, command


@case
def each_container_has_its_own_limits():
    box = node.launch(pod, "cat /sys/fs/cgroup/cpu.max; exec dd if=/dev/zero of=/dev/null bs=100M count=1",
                      resources={"memory_limit_in_bytes": 64 << 20, "cpu_quota": 50000, "cpu_period": 100000})
    status = node.exited(box)
    same((status.exit_code, status.reason, node.logs(box)), (137, "OOMKilled", "50000 100000"))
    same(sh(node, main, "dd if=/dev/zero of=/dev/null bs=100M count=1 2>/dev/null && echo fits"), "fits")


@case
def a_writable_volume_is_one_file_system_for_all_containers():
    writer = node.launch(pod, "mkfifo /shared/pipe; exec 3<>/shared/pipe; echo through >&3; " + IDLE, mounts=SHARED)
    same(node.output(pod, "head -n 1 /shared/pipe", mounts=SHARED), "through")
    node.RemoveContainer(container_id=writer)


@case
def the_host_enforces_read_only_and_takes_a_removed_containers_files_back():
    write(DIR + "/config/file", "")
    box = node.launch(pod, mounts=[{"host_path": DIR + "/config", "container_path": "/config", "readonly": True}])
    server = max(pids_of("virtiofsd"))

    def served():
        """The options of each mount, by its source."""
        mounts = [line.split() for line in read(f"/proc/{server}/mountinfo").splitlines()]
        return {fields[3]: fields[5] for fields in mounts if fields[4].startswith("/joined/" + box[:32])}

    def open_mounts():
        lines = set()
        for path in glob.glob(f"/proc/{server}/fdinfo/*"):
            with contextlib.suppress(FileNotFoundError):  # it was closed meanwhile
                lines.update(line for line in read(path).splitlines() if line.startswith("mnt_id"))
        return lines
    own = {"mnt_id:\t" + line.split()[0] for line in read(f"/proc/{server}/mountinfo").splitlines() if box[:32] in line}
    assert own & open_mounts()
    same([options[:3] for source, options in served().items() if source.endswith(("/config", "/share"))], ["ro,", "ro,"])
    node.RemoveContainer(container_id=box)
    same(served(), {})
    wait_for("virtiofsd to close them", lambda: not own & open_mounts())


@case
def nothing_is_left():
    check_clean(node, "qemu-system", "virtiofsd", "wherry-vm")


finish()
