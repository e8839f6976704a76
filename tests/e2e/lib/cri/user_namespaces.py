# SPDX-License-Identifier: Apache-2.0
"""Pods with a user namespace: whose their processes and files are, and what their containers share."""
import os

from cri import DIR, case, fails, finish, same
from node import Node, read, write

FIRST = 1 << 20
IDS = [{"host_id": FIRST, "container_id": 0, "length": 65536}]
USERS = {"userns_options": {"mode": "POD", "uids": IDS, "gids": IDS}}
node = Node().start()


def security(pid="CONTAINER", **more):
    return {"namespace_options": {"pid": pid, **USERS}, **more}


@case
def root_in_the_pod_is_nobody_on_the_node():
    assert node.Status().runtime_handlers[0].features.user_namespaces
    pod = node.pod(namespaces=USERS)
    same(node.output(pod, "id -u; cat /proc/self/uid_map; touch /new; stat -c %u /new /bin/sh /etc/passwd", security=security()).split(),
         ["0", "0", str(FIRST), "65536", "0", "0", "0"])
    container = node.launch(pod, security=security(run_as_user={"value": 1000}))
    assert f"Uid:\t{FIRST + 1000}\t" in read(f"/proc/{node.pid(container)}/status")
    same(node.ExecSync(container_id=container, cmd=["id", "-u"]).stdout, b"1000\n")


@case
def its_containers_share_namespaces_that_it_owns():
    pod = node.pod(name="shop", namespaces={**USERS, "pid": "POD"},
                   linux={"sysctls": {"kernel.shm_rmid_forced": "1", "net.ipv4.tcp_syncookies": "0"}})
    first = node.launch(pod, "echo shared >/dev/shm/file; echo page >/index.html; httpd -h / -p 80; echo up; sleep 9999", security=security("POD"))
    node.kill()
    node.start()
    same(node.output(pod, "until wget -qO- 127.0.0.1 2>/dev/null; do sleep .1; done; grep -qx httpd /proc/[0-9]*/comm && hostname; cat /dev/shm/file; "
                          "cat /proc/sys/kernel/shm_rmid_forced /proc/sys/net/ipv4/tcp_syncookies; ls /sys/class/net; "
                          "ip address add 192.0.2.9/32 dev lo && echo added",
                     security=security("POD", capabilities={"add_capabilities": ["NET_ADMIN"]})).split(),
         ["page", "shop", "shared", "1", "0", "eth0", "lo", "added"])
    holder = int(read(f"{node.run_dir}/sandboxes/{pod}/pid-holder").split()[0])
    same(os.readlink(f"/proc/{holder}/ns/user"), os.readlink(f"/proc/{node.pid(first)}/ns/user"))


@case
def only_a_mapped_volume_belongs_to_its_root():
    for name in "mapped", "plain":
        write(f"{DIR}/{name}/file", "content", 0o600)
    mounts = [{"host_path": DIR + "/mapped", "container_path": "/mapped", "uidMappings": IDS, "gidMappings": IDS},
              {"host_path": DIR + "/plain", "container_path": "/plain"}]
    same(node.output(node.pod(namespaces=USERS), "stat -c %u /mapped/file /plain/file; touch /mapped/new; cat /plain/file 2>/dev/null || echo denied",
                     security=security(), mounts=mounts).split(), ["0", "65534", "denied"])
    same(os.stat(DIR + "/mapped/new").st_uid, 0)


@case
def privileged_ends_at_the_user_namespace():
    pod = node.pod(namespaces=USERS, security={"privileged": True})
    same(node.output(pod, "mount -t tmpfs x /tmp && echo mounted; mknod /tmp/disk b 7 0 2>/dev/null || echo denied; find /dev -type b",
                     security=security(privileged=True)).split(), ["mounted", "denied"])


@case
def mappings_that_do_not_fit_are_refused():
    other = [{**IDS[0], "host_id": 2 * FIRST}]
    for text, users in (("with ID mappings", {"mode": "POD"}), ("NODE without", {"mode": "NODE", "uids": IDS, "gids": IDS}),
                        ("one mapping", {"mode": "POD", "uids": IDS + other, "gids": IDS}),
                        ("one mapping", {"mode": "POD", "uids": IDS, "gids": other})):
        fails("INVALID_ARGUMENT", text, node.pod, namespaces={"userns_options": users})
    fails("INVALID_ARGUMENT", "hostNetwork", node.pod, namespaces={**USERS, "network": "NODE"})
    fails("INVALID_ARGUMENT", "user namespace of its pod", node.create, node.pod(), security=security())
    pod = node.pod(namespaces=USERS)
    fails("INVALID_ARGUMENT", "user namespace of its pod", node.create, pod, security={"namespace_options": {"userns_options": {"mode": "NODE"}}})
    fails("UNIMPLEMENTED", "ID mappings", node.create, pod, security=security(),
          mounts=[{"host_path": DIR, "container_path": "/x", "uidMappings": other, "gidMappings": other}])


@case
def nothing_is_left():
    node.remove_all()
    node.check_clean()


finish()
