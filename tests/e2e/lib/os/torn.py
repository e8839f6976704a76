#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""torn.py RECORD OUT: what a power cut can leave behind at each step that no_daemon.sh has recorded.

Any of the sectors that were written since the last flush may have reached the disk. Each outcome becomes a directory in OUT.
"""
import os
import shutil
import sys
from pathlib import Path

SECTOR = 512
USED = 2 << 20  # the rest of each partition is empty


def head(path):
    with open(path, "rb") as file:
        return file.read(USED)


def changed(old, new):
    return [at for block in range(0, len(old), 32768) if old[block:block + 32768] != new[block:block + 32768]
            for at in range(block, block + 32768, SECTOR) if old[at:at + SECTOR] != new[at:at + SECTOR]]


def write_sparse(path, data, size):
    with open(path, "wb") as file:
        for at in range(0, len(data), 4096):
            if data[at:at + 4096] != bytes(4096):
                os.pwrite(file.fileno(), data[at:at + 4096], at)
        file.truncate(size)


def main(record, out):
    for number, step in enumerate(sorted(record.glob("[0-9]*"))):
        old, new = ({name: head(step / side / "disk" / name) for name in ("boot", "a", "b")} for side in ("durable", "written"))
        writes = [(name, at) for name in old for at in changed(old[name], new[name])]
        # In the boot partition, the tables come first, then the directories, then the contents of files.
        outcomes = {tuple(writes)}
        for k in {1, 2, 3, 4, len(writes) // 2, len(writes) - 1}:
            outcomes |= {tuple(writes[:k]), tuple(writes[k:])}
        for k, outcome in enumerate(sorted(outcomes - {()}, key=lambda o: (-len(o), o)) or [()]):
            folder = out / f"{number:02}.{k}"
            (folder / "disk").mkdir(parents=True)
            shutil.copytree(step / ("durable" if k else "written") / "state", folder / "state")
            for name in old:
                data = bytearray(old[name])
                for at in (at for where, at in outcome if where == name):
                    data[at:at + SECTOR] = new[name][at:at + SECTOR]
                write_sparse(folder / "disk" / name, data, (step / "durable" / "disk" / name).stat().st_size)


main(Path(sys.argv[1]), Path(sys.argv[2]))
