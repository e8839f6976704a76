#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""empty_fuse.py DIRECTORY: mount an empty FUSE file system there and serve it (fuse(4)).

Nothing is cached, so after SIGSTOP every access hangs, as with a NAS that is gone.
"""
import ctypes
import errno
import os
import struct
import sys

LOOKUP, FORGET, GETATTR, SETATTR, STATFS, INIT = 1, 2, 3, 4, 17, 26
OPENDIR, READDIR, RELEASEDIR, INTERRUPT, BATCH_FORGET = 27, 28, 29, 36, 42

ROOT = struct.pack("<6Q10I", 1, 0, 0, 0, 0, 0, 0, 0, 0, 0o40755, 2, 0, 0, 0, 4096, 0)
REPLIES = {
    INIT: struct.pack("<4I2H2I", 7, 23, 0, 0, 0, 0, 4096, 1).ljust(64, b"\0"),
    GETATTR: bytes(16) + ROOT,
    SETATTR: bytes(16) + ROOT,
    STATFS: bytes(80),
    OPENDIR: bytes(16),
    READDIR: b"",
    RELEASEDIR: b"",
}

device = os.open("/dev/fuse", os.O_RDWR)
options = f"fd={device},rootmode=40000,user_id=0,group_id=0,allow_other"
libc = ctypes.CDLL(None, use_errno=True)
if libc.mount(b"nas:/export", sys.argv[1].encode(), b"fuse", 0, options.encode()) != 0:
    sys.exit("mount: " + os.strerror(ctypes.get_errno()))
while True:
    _, opcode, unique = struct.unpack_from("<IIQ", os.read(device, 1 << 20))
    if opcode in (FORGET, INTERRUPT, BATCH_FORGET):
        continue
    body = REPLIES.get(opcode, b"")
    error = 0 if opcode in REPLIES else errno.ENOENT if opcode == LOOKUP else errno.ENOSYS
    try:
        os.write(device, struct.pack("<IiQ", 16 + len(body), -error, unique) + body)
    except FileNotFoundError:
        pass  # the caller was killed
