#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Replays the log of QEMU's blklogwrites driver, to get the disk as a power cut would have left it.

    write_log.py length LOG                  print how many entries it has
    write_log.py choose LOG FIRST COUNT      print COUNT cuts after entry FIRST, in order, as "ENTRY WHERE"
    write_log.py replay LOG DISK FROM TO     take DISK from the cut FROM (0: as it was before the log) to the cut TO

At a cut, all writes before the last flush are on the disk. Of the later ones, a random half of the pieces are.
"""
import os
import random
import struct
import sys

SECTOR = 512
FLUSH, DISCARD = 1, 4
MIB = 1 << 20
AREAS = ((MIB, "table"), (513 * MIB, "boot"), (2561 * MIB, "slot"), (1 << 62, "data"))


def read_log(path):
    """Returns the file and its entries: flags, offset on the disk, length, and offset of the data in the log."""
    log = os.open(path, os.O_RDONLY)
    entries, at, size = [], SECTOR, os.fstat(log).st_size
    while at + SECTOR <= size:
        sector, sectors, flags = struct.unpack("<QQQ", os.pread(log, 24, at))
        entries.append((flags, sector * SECTOR, sectors * SECTOR, at + SECTOR))
        at += SECTOR + (0 if flags & DISCARD else sectors * SECTOR)
    return log, entries


def area(entry):
    return next(name for end, name in AREAS if entry[1] < end) if entry[2] else "flush"


def spread(items, count):
    count = min(count, len(items))
    return [items[(2 * k + 1) * len(items) // (2 * count)] for k in range(count)]


def choose(entries, first, count):
    """The boot partition decides what boots, so each batch of writes to it gets a cut, as far as they go."""
    last, batches = {}, {name: [] for _, name in AREAS}
    for n in range(first, len(entries)):
        if entries[n][0] & FLUSH:
            where = next((name for name in ("boot", "slot", "data") if name in last), None)
            if where:
                batches[where].append((n, where))
            last = {}
        else:
            last[area(entries[n])] = n
    slot_writes = [(n + 1, "slot") for n in range(first, len(entries)) if area(entries[n]) == "slot"]
    cuts = spread(slot_writes, max(1, count // 7))
    cuts += spread(batches["boot"], count - len(cuts) - max(1, count // 5))
    # The rest fall into the shutdown and the trial, and the last one after the update was kept.
    late = [cut for cut in batches["data"] if cut[0] > slot_writes[-1][0]]
    return sorted(cuts + spread(late[:-1], count - len(cuts) - 1) + late[-1:])


def flushed(entries, cut):
    return next((n + 1 for n in range(cut - 1, -1, -1) if entries[n][0] & FLUSH), 0)


def replay(log, entries, disk, start, cut):
    chance, durable = random.Random(cut), flushed(entries, cut)
    for n in range(flushed(entries, start), cut):
        flags, offset, length, data = entries[n]
        if flags & DISCARD:
            continue
        piece = length if n < durable else SECTOR if length <= 65536 else 65536
        for at in range(0, length, piece or 1):
            if n < durable or chance.random() < 0.5:
                os.pwrite(disk, os.pread(log, min(piece, length - at), data + at), offset + at)


def main(command, path, *words):
    log, entries = read_log(path)
    if command == "length":
        print(len(entries))
    elif command == "choose":
        for cut in choose(entries, int(words[0]), int(words[1])):
            print(*cut)
    else:
        replay(log, entries, os.open(words[0], os.O_WRONLY), int(words[1]), int(words[2]))


main(*sys.argv[1:])
