/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mount_probe - find out whether a path would hang before touching it.
 *
 * A system call on a network or FUSE file system whose server is gone can block for ever, and may
 * not even be killable. So call this before any other call on a path that a user chose:
 *
 *     if (mount_probe(path, err) < 0)
 *         return err->code;
 *     stat(path, &st);
 *
 * A child process makes the call that may hang, at most one for each file system. A server that
 * stops just after it answered is left to the thread pools (node/common/job.h). The state belongs
 * to the process, as its mounts do. Any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_PROBE_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_PROBE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;

enum {
    MOUNT_PROBE_MS = 2000,
};

/* Probe with the wherry-shim in @program_dir. Until then every path passes. */
void mount_probe_open(const char *program_dir);

/* Kill the probes that still hang, and forget everything. */
void mount_probe_close(void);

/* 0 when every network or FUSE file system on the way to the absolute @path answers, if only with
 * an error. @path need not exist, and symlinks are followed. Otherwise ERR_UNAVAILABLE with
 * REASON_MOUNT_NOT_RESPONDING. Blocks for up to MOUNT_PROBE_MS, and not at all once the file system
 * is known to hang. A local path starts no process. */
int mount_probe(const char *path, struct err *err);

/* Bracket a mount(2) of @source on @path, which hangs too when the server is gone. Meanwhile it
 * counts as a probe under way, so a second begin for @path waits or fails as mount_probe() does. */
int mount_probe_begin_mount(const char *path, const char *source, struct err *err);

/* The mount at @path has returned. Call it only after a begin that returned 0. */
void mount_probe_end_mount(const char *path);

/* A file system whose probe has not returned. */
struct hung_mount {
    char path[256];   /* where it is mounted */
    char source[128]; /* "nas:/export" */
    int64_t for_ms;
};

/* Fill @out with up to @max file systems that have hung for at least @min_ms. Returns how many.
 * Does not block. */
size_t mount_probe_list_hung(int64_t min_ms, struct hung_mount *out, size_t max);

/* True when a file system was probed and not forgotten since. Does not block. */
bool mount_probe_is_in_use(void);

/* Forget the file systems that are no longer mounted, and those that answer but were last probed
 * before the boot time @since_ms. */
void mount_probe_forget(int64_t since_ms);

#endif
