#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""every_file.py make|list|list-backup DIRECTORY: a tree with every kind of file and attribute, and all that a copy must keep of it.

list-backup leaves out what restic cannot keep: trusted.* attributes, hard links to other things than files, and in 0.14 holes.
"""
import hashlib
import os
import stat
import struct
import sys

BACKUP = sys.argv[1] == "list-backup"
NOBODY = 0xFFFFFFFF
ACL = struct.pack("<I" + "HHI" * 5, 2, 1, 6, NOBODY, 2, 6, 1234, 4, 0, NOBODY, 16, 6, NOBODY, 32, 0, NOBODY)
NET_RAW = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0)


def entries():
    found = ["."]
    for parent, directories, files in os.walk("."):
        found += [os.path.join(parent, name) for name in directories + files]
    return sorted(found)


def make():
    deep = "/".join(["d" * 120] * 3)
    for name in "shared", "empty", deep:
        os.makedirs(name)
    for name in "acl", "program", "shared/plain", "new\nline", "grüße", "caf\udce9", deep + "/caf\udce9", ".wh.name":
        with open(name, "wb") as file:
            file.write(os.urandom(300000))
    with open("sparse", "wb") as file:
        file.seek(5 << 20)
        file.write(b"middle")
        file.truncate(32 << 20)
    os.mknod("nothing")
    os.mkfifo("pipe")
    os.mknod("null", stat.S_IFCHR | 0o666, os.makedev(1, 3))
    os.mknod("whiteout", stat.S_IFCHR, 0)
    os.mknod("disk", stat.S_IFBLK | 0o600, os.makedev(240, 70000))
    os.symlink("/" + deep, "link")
    for name in "acl", "pipe", "link":
        os.link(name, "shared/also-" + name, follow_symlinks=False)
    for i, name in enumerate(entries()):
        os.lchown(name, 3000000 + i, 70 + i)
        os.setxattr(name, "trusted.mark", b"\0\xff", follow_symlinks=False)
    os.chmod("program", 0o6755)
    os.chmod("empty", 0o1777)
    os.setxattr("program", "security.capability", NET_RAW)
    for name in "user.empty", "user.a=b", "user.overlay.opaque", "trusted.overlay.opaque":
        os.setxattr("empty", name, b"" if name == "user.empty" else b"y")
    for name in "acl", "pipe", "shared":
        os.setxattr(name, "system.posix_acl_access", ACL)
    for name in ".", "shared":
        os.setxattr(name, "system.posix_acl_default", ACL)
    for i, name in enumerate(entries()):
        os.utime(name, ns=(0, 1500000000123456789 + i), follow_symlinks=False)


def describe(name):
    st = os.lstat(name)
    attributes = [(key, os.getxattr(name, key, follow_symlinks=False).hex())
                  for key in sorted(os.listxattr(name, follow_symlinks=False)) if not key.startswith("trusted." if BACKUP else "trusted.SGI_")]
    links = st.st_nlink if stat.S_ISREG(st.st_mode) or not BACKUP else None
    facts = [name[-40:], oct(st.st_mode), st.st_uid, st.st_gid, st.st_rdev, links, st.st_mtime_ns, attributes]
    if stat.S_ISLNK(st.st_mode):
        facts.append(os.readlink(name))
    if stat.S_ISREG(st.st_mode):
        with open(name, "rb") as file:
            facts += [hashlib.sha256(file.read()).hexdigest()[:16], None if BACKUP else f"{st.st_blocks >> 11} MB on disk"]
    return ascii(facts)


os.chdir(sys.argv[2])
if sys.argv[1] == "make":
    make()
else:
    print("\n".join(map(describe, entries())))
