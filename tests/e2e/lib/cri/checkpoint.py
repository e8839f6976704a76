# SPDX-License-Identifier: Apache-2.0
"""CheckpointContainer with the real CRIU."""
import io
import json
import os
import shutil
import tarfile

from cri import DIR, case, fails, finish, run, same, wait_for
from node import IDLE, Node, read

node = Node().start()
pod = node.pod(handler=os.environ.get("LAB_RUNTIME") or "", namespaces={"network": "NODE"})
container = node.launch(pod, "word=needle-$((6 * 7)); echo written >/note; " + IDLE, name="saved")
ARCHIVE = DIR + "/saved.tar"


@case
def the_archive_has_the_memory_and_the_files_and_the_container_goes_on():
    node.CheckpointContainer(container_id=container, location=ARCHIVE)
    same(os.stat(ARCHIVE).st_mode & 0o777, 0o600)
    with tarfile.open(ARCHIVE) as archive:
        same(json.load(archive.extractfile("config.dump"))["id"], container)
        assert any(b"needle-42" in archive.extractfile(name).read() for name in archive.getnames() if name.startswith("checkpoint/pages-"))
        with tarfile.open(fileobj=io.BytesIO(archive.extractfile("rootfs-diff.tar").read())) as layer:
            same(layer.extractfile("note").read(), b"written\n")
    same(node.ExecSync(container_id=container, cmd=["cat", "/note"]).stdout, b"written\n")
    if shutil.which("checkpointctl"):
        assert "saved" in run("checkpointctl", "show", ARCHIVE)


def kill_during_checkpoint(location):
    """Return False if the checkpoint was over before the kill, as it can be on a busy machine."""
    status = f"/proc/{node.pid(container)}/status"
    call = node.begin("CheckpointContainer", container_id=container, location=location)
    wait_for("CRIU to attach", lambda: call.done() or "TracerPid:\t0\n" not in read(status))
    if call.done():
        call.result()
        return False
    node.kill()
    node.start()
    same(node.ExecSync(container_id=container, cmd=["cat", "/note"], timeout=60).stdout, b"written\n")
    return not os.path.exists(location)


@case
def a_container_goes_on_if_wherry_cri_is_killed_during_its_checkpoint():
    assert any(kill_during_checkpoint(f"{DIR}/killed-{n}.tar") for n in range(5)), "every attempt left an archive"


@case
def no_file_is_replaced_and_a_failure_leaves_none():
    before = os.stat(ARCHIVE).st_ino
    fails("ALREADY_EXISTS", "saved.tar", node.CheckpointContainer, container_id=container, location=ARCHIVE)
    same(os.stat(ARCHIVE).st_ino, before)
    fails("INVALID_ARGUMENT", "absolute", node.CheckpointContainer, container_id=container, location="saved.tar")
    node.StopContainer(container_id=container)
    fails("FAILED_PRECONDITION", "not running", node.CheckpointContainer, container_id=container, location=DIR + "/late.tar")
    assert not os.path.exists(DIR + "/late.tar")


finish()
