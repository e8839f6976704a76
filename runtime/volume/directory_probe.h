/* SPDX-License-Identifier: Apache-2.0 */
/*
 * directory_probe - identify what is at a path, in a way that survives a reboot, and check whether
 * it has data.
 *
 * Nothing is written. Blocking, and it may hang on a network file system: call mount_probe() first.
 * Any thread.
 */
#ifndef WHERRY_RUNTIME_VOLUME_DIRECTORY_PROBE_H
#define WHERRY_RUNTIME_VOLUME_DIRECTORY_PROBE_H

#include "base/record/record.h"

/* Tells a directory from another at the same path. It has no device number, because those change
 * between boots. The birth time is needed because file systems reuse inode numbers. */
struct directory_id {
    int64_t inode;
    int64_t born_ns; /* 0: the file system does not record it */
    int64_t fs_type; /* statfs(2) */
} RECORD(directory_id);

enum probed_kind {
    PROBED_MISSING,
    PROBED_DIRECTORY,
    PROBED_FILE,
    PROBED_OTHER, /* a socket, a device or a pipe */
};

struct directory_probe {
    enum probed_kind kind;
    struct directory_id id;
    int64_t mount_depth; /* components in the path of its file system's mount point; 0 for "/" */
    int64_t changed_ms;  /* its ctime */
    int64_t size_bytes;
    bool in_memory; /* a reboot empties its file system */
};

/* Describe @path, following symlinks. A missing path is not an error. */
int directory_probe(const char *path, struct directory_probe *ret, struct err *err);

/* True when the directory @path contains data at any depth: a regular file or a symlink. Empty
 * directories, sockets, lost+found and placeholders such as .gitkeep do not count. A tree that is
 * too large to search, or cannot be read, counts as data. @inotify_fd, unless it is -1, gets an
 * event when something appears in the directories that were searched. */
bool directory_has_data(const char *path, int inotify_fd);

/* True when something in the directory @path changed within @window_ms of now. Very large trees are
 * searched only in part. */
bool directory_is_changing(const char *path, int64_t window_ms);

/* Return the latest modification time in the directory @path, or 0 if it is missing. Times that a
 * program has set to the future do not count. This reads the whole tree. */
int64_t directory_modified_ms(const char *path);

#endif
