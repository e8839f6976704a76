# SPDX-License-Identifier: Apache-2.0
"""Volumes of the type "image": what a container sees of them, and how long their images are kept."""
import os

from cri import DIR, TOP, case, fails, finish, run, same, wait_for
from node import IDLE, Node

MODEL = "docker.io/demo/model:1"
run("bash", "-ec", """
    out=$1 work=$1/model; . "$2/deploy/demo/pack.sh"; mkdir "$work"; cd "$work"
    mkdir -p lower/data upper/data
    echo old >lower/data/weights; echo gone >lower/data/draft; ln -s /etc lower/outside
    echo new >upper/data/weights; touch upper/data/.wh.draft
    tar_layer lower one; tar_layer upper two
    pack model '{}' one two
    """, "-", DIR, TOP)
node = Node().start()
node.load(DIR + "/model.tar")
pod = node.pod(namespaces={"network": "NODE"})


def volume(target="/model", image=MODEL, **fields):
    return {"container_path": target, "image": {"image": image}, "readonly": True, **fields}


@case
def all_layers_are_seen_read_only():
    same(node.output(pod, "ls /model/data; cat /model/data/weights /part/weights; touch /model/x /part/x 2>&1 | grep -c Read-only",
                     mounts=[volume(), {"host_path": DIR, "container_path": "/between"}, volume("/part", image_sub_path="data")]).split(),
         ["weights", "new", "new", "2"])


@case
def a_pod_with_a_user_namespace_can_read_it():
    ids = [{"host_id": 1 << 20, "length": 65536}]
    users = {"userns_options": {"mode": "POD", "uids": ids, "gids": ids}}
    same(node.output(node.pod(namespaces=users), "cat /model/data/weights", security={"namespace_options": {"pid": "CONTAINER", **users}},
                     mounts=[volume(uidMappings=ids, gidMappings=ids)]), "new")


@case
def what_is_not_in_the_image_is_refused():
    for code, text, mount in (("NOT_FOUND", "absent", volume(image="example.test/absent")),
                              ("INVALID_ARGUMENT", "no subpath 'absent'", volume(image_sub_path="absent")),
                              ("INVALID_ARGUMENT", "stay inside the image", volume(image_sub_path="data/../..")),
                              ("PERMISSION_DENIED", "leads out", volume(image_sub_path="outside")),
                              ("INVALID_ARGUMENT", "read-only", volume(readonly=False)),
                              ("INVALID_ARGUMENT", "host path", volume(host_path=DIR))):
        fails(code, text, node.create, pod, mounts=[mount])


@case
def a_removed_image_stays_for_its_containers_across_a_restart():
    def layers():
        return len(os.listdir(node.data + "/images/layers"))
    before = layers()
    container = node.create(pod, "cat /model/data/weights; " + IDLE, mounts=[volume()])
    node.RemoveImage(image={"image": MODEL})
    node.kill()
    node.start().StartContainer(container_id=container)
    wait_for("its output", lambda: node.logs(container) == "new\nup")
    same(layers(), before)
    node.remove_all()
    node.check_clean()
    wait_for("its layers to be deleted", lambda: layers() == before - 2)


finish()
