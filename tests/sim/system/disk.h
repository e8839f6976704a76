/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk - what the disks of the machines have not stored yet, how slow they are and how full.
 *
 * The files are in memory, and every change takes effect there at once. disk_calls.c reports it
 * here, where a list of pending changes keeps what a power cut needs to undo it. A machine has a
 * root file system, perhaps one for volumes, and one that stands for all mounted DRBD devices.
 * /run, /tmp and the file server are on none of them. Each behaves as ext4 or XFS may:
 *
 *  - Changes of directory entries go through a journal, in order. A cut loses the newest ones.
 *  - The contents of each file are independent of that, and of all other files. A cut loses the
 *    newest writes to a file, so it may be empty, old or partly zeros although its rename survived.
 *  - fsync() and fdatasync() store a file's contents, and the journal up to the last change of that
 *    file or directory. If the file has grown, that is the whole journal. O_DSYNC does the same for
 *    the bytes of one write. syncfs() stores one file system, and sync() all of them.
 *  - A change is stored by itself after 30 s.
 *  - The coordinator stores each of its changes, and the journal with it. Other bytes of the same
 *    file stay pending, because one file of rows stands for the many files of a database.
 *
 * Real disks can lose more. Here, attributes and what stdio writes are never lost. Removing a
 * directory or setting a file's size stores the journal, and a DRBD device loses only contents.
 *
 * With machine.sync_ms, each sync and each write with O_DSYNC first blocks its thread that long.
 * Only then can a cut fall between a write and the sync that follows it.
 *
 * With machine.disk_full, the product has only the blocks that it has freed since. A directory
 * takes one, and a file those that its size covers. DRBD devices have their space already.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_DISK_H
#define WHERRY_TESTS_SIM_SYSTEM_DISK_H

#include <limits.h>
#include <stdint.h>
#include <sys/types.h>

#define DISK_BARE "/.disk" /* a machine's root directory without the mounts in it */
#define DISK_KEPT "/.kept" /* the files that pending changes have deleted */

enum {
    DISK_BLOCK_BYTES = 4096,
};

enum disk_file_system {
    DISK_ROOT,
    DISK_VOLUMES,
    DISK_REPLICATED,
};

/* --- for the coordinator ---------------------------------------------------------------------- */

/* If set, a cut loses all that is pending. Otherwise the seed chooses all, some or none. */
extern bool disk_loses_all;

/* The root or volumes file system @fs of @machine has been mounted at @path. The first call must
 * come before any process is forked. */
void disk_on_mount(int machine, enum disk_file_system fs, const char *path);

/* Store all pending changes of @machine. */
void disk_store_all(int machine);

/* Lose pending changes of @machine, whose processes and mounts are gone, and store the others. */
void disk_on_power_cut(int machine);

/* --- for the calls of the C library, in any process ------------------------------------------- */

/* A file or directory, as it was when disk_find() looked. */
struct disk_file {
    int machine;
    enum disk_file_system fs;
    uint64_t inode;
    mode_t mode;
    unsigned links;
    int64_t size;
};

/* A name in a directory, before a call changes it. */
struct disk_entry {
    struct disk_file directory;
    struct disk_file file; /* inode 0: there is none */
    char path[PATH_MAX];   /* on its machine */
    int64_t kept;          /* its file's name in DISK_KEPT, or 0 */
};

enum disk_change {
    DISK_WRITE,
    DISK_CREATE,
    DISK_DELETE,
    DISK_RENAME,
    DISK_EXCHANGE,
};

/* Describe @path below @fd, or @fd itself if that is "". Returns false if it is on no disk. */
bool disk_find(int fd, const char *path, struct disk_file *ret);

/* Call this before the entry @path below @fd is changed; @deletes if that may delete its file. If
 * it returns true, the change can be lost, and disk_end_entry() must follow it. */
bool disk_begin_entry(int fd, const char *path, bool deletes, struct disk_entry *ret);

/* Note the change of @entry if it has @succeeded. @from is the other entry of a rename or an
 * exchange, which needs no call of its own, and otherwise NULL. This leaves errno alone. */
void disk_end_entry(const struct disk_entry *entry, const struct disk_entry *from,
                    enum disk_change kind, bool succeeded);

/* Call this before @len bytes are written at @offset of @file, which is open as @fd. */
void disk_on_write(const struct disk_file *file, int fd, int64_t offset, int64_t len, bool synced);

/* Take or free the blocks for a change in size. Returns false with ENOSPC if there are too few. */
bool disk_allocate(const struct disk_file *file, int64_t old_bytes, int64_t new_bytes);

/* How many blocks of the caller's machine are free while its disk is full. */
int64_t disk_freed_blocks(void);

/* Block the calling thread for as long as a sync takes. */
void disk_wait(void);

/* Store what fsync() stores for @file. */
void disk_store_file(const struct disk_file *file);

/* Store the journal of the file system of @file, and with @contents those of all its files too. */
void disk_store_file_system(const struct disk_file *file, bool contents);

#endif
