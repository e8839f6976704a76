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
 * A "probe" is a child process that makes the call that may hang. Each file system has at most one
 * probe at a time. If a server stops just after it answered a probe, the caller can still hang; the
 * thread pools deal with that case (node/common/job.h). The state of this module is global to the
 * process. Any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_PROBE_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_PROBE_H

#include <stddef.h>
#include <stdint.h>

struct err;

enum {
    MOUNT_PROBE_MS = 2000, /* a file system that takes longer to answer counts as hung */
};

/* Enable probing. Probes run the wherry-shim binary in @program_dir. Before this call,
 * mount_probe() accepts every path. */
void mount_probe_open(const char *program_dir);

/* Kill the probes that still hang, and forget everything. */
void mount_probe_close(void);

/* Return 0 if every network or FUSE file system on the way to the absolute @path responds, even
 * with an error. Otherwise returns ERR_UNAVAILABLE with REASON_MOUNT_NOT_RESPONDING. @path need not
 * exist, and symlinks are followed. Blocks for up to MOUNT_PROBE_MS, but returns at once if the
 * file system is already known to hang. No probe is started for a local path. */
int mount_probe(const char *path, struct err *err);

/* Record that the caller is about to mount(2) @source on @path, which also hangs if the server is
 * gone. Until mount_probe_end_mount(), the mount counts as a running probe, so a second call for
 * @path waits or fails as mount_probe() does. */
int mount_probe_begin_mount(const char *path, const char *source, struct err *err);

/* Record that the mount(2) on @path has returned. Call this only if mount_probe_begin_mount()
 * returned 0. */
void mount_probe_end_mount(const char *path);

/* A file system whose probe has not returned. */
struct hung_mount {
    char path[256];   /* where it is mounted */
    char source[128]; /* "nas:/export" */
    int64_t for_ms;   /* how long it has been hanging */
};

/* Fill @out with up to @max file systems that have hung for at least @min_ms. Returns how many.
 * Does not block. */
size_t mount_probe_list_hung(int64_t min_ms, struct hung_mount *out, size_t max);

/* Return true if any file system has been probed and not yet forgotten by mount_probe_forget().
 * Does not block. */
bool mount_probe_is_in_use(void);

/* Forget the file systems that are no longer mounted, and those that answer but were last probed
 * before the boot time @since_ms. */
void mount_probe_forget(int64_t since_ms);

#endif
