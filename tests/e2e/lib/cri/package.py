# SPDX-License-Identifier: Apache-2.0
"""The package wherry-cri, installed by dpkg on top of this machine's files, which stay as they are."""
import os
import shlex

from cri import BUSYBOX, BUSYBOX_ARCHIVE, CGROUP, DIR, PROGRAMS, TOP, Server, case, finish, run, same

DEB, UNIT = DIR + "/wherry-cri.deb", "/usr/lib/systemd/system/wherry-cri.service"
ENABLED = "/etc/systemd/system/multi-user.target.wants/wherry-cri.service"

run(TOP + "/deploy/cri/build.sh", PROGRAMS, "1", run("dpkg", "--print-architecture").strip(), DEB,
    env={**os.environ, "DPKG_DEB_COMPRESSOR_LEVEL": "0"})
layers = "/run/layers"
for folder in "/usr", "/etc", "/var/lib/dpkg":
    os.makedirs(f"{layers}{folder}/upper")
    os.makedirs(f"{layers}{folder}/work")
    run("mount", "-t", "overlay", "-o", f"lowerdir={folder},upperdir={layers}{folder}/upper,workdir={layers}{folder}/work",
        "overlay", folder)
# The server's data must be on a disk.
os.makedirs(DIR + "/lib/dpkg")
run("mount", "--bind", "/var/lib/dpkg", DIR + "/lib/dpkg")
run("mount", "--rbind", DIR + "/lib", "/var/lib")
DPKG = ["dpkg", "--log=/dev/null", "--no-triggers", "--force-unsafe-io"]


@case
def it_installs_and_shares_no_file_with_the_package_wherry():
    assert "unix:///run/wherry-cri/cri.sock" in run(*DPKG, "-i", DEB)
    assert "wherry" not in run("dpkg-deb", "-f", DEB, "Depends")
    assert "wherry-vm (<< " in run("dpkg-deb", "-f", DEB, "Breaks")  # whose machines no container could join
    files = [path for path in run("dpkg", "-L", "wherry-cri").splitlines() if not os.path.isdir(path)]
    same([path for path in files if "wherry-cri" not in path], [])
    assert os.path.islink(ENABLED)


@case
def the_command_of_its_unit_serves_on_the_default_socket():
    settings = dict(line.strip().split("=", 1) for line in open(UNIT) if "=" in line and line[0] != "#")
    same(settings["KillMode"], "process")
    server = Server()
    server.socket = "/run/wherry-cri/cri.sock"
    server.argv = shlex.split(settings["ExecStart"].replace("$WHERRY_CRI_OPTIONS", "--cgroup-parent " + CGROUP))
    server.start()
    same(run("wherry-cri", "import", BUSYBOX_ARCHIVE), BUSYBOX + "\n")
    same(server.ImageFsInfo().image_filesystems[0].fs_id.mountpoint, "/var/lib/wherry-cri")
    same(server.stop(), 0)


@case
def purging_it_keeps_the_data():
    run(*DPKG, "--purge", "wherry-cri")
    assert not any(map(os.path.lexists, (ENABLED, UNIT, "/usr/lib/wherry-cri", "/etc/default/wherry-cri")))
    assert os.listdir("/var/lib/wherry-cri/images/layers")


finish()
