/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_sandbox - where restic runs: a read-only root in memory that has only what was added.
 *
 * The program is process 1 of its own mount, PID, IPC and UTS namespaces, and shares the machine's
 * network. It is root with the named capabilities, and can gain none. It yields to services for
 * CPU, disk and memory, and dies with the thread that started it.
 *
 * The first failure while the root is built is kept, and restic_sandbox_start() returns it.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_SANDBOX_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_SANDBOX_H

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct runtime;

enum {
    RESTIC_SANDBOX_FAILED = 125, /* the exit status when it cannot be entered */
    RESTIC_SANDBOX_NOBODY = 65534,
};

enum restic_mount_mode {
    RESTIC_MOUNT_READ,
    RESTIC_MOUNT_WRITE,
    RESTIC_MOUNT_EXECUTE,
    RESTIC_MOUNT_DEVICE,
};

struct restic_sandbox {
    uint64_t capabilities; /* bits to keep */
    bool unprivileged;     /* it runs as RESTIC_SANDBOX_NOBODY, and has no network */
    int root_fd;
    struct restic_mount *mounts;
    size_t mounts_n;
    char **environment;
    size_t environment_n;
    struct err failure;
};

/* Start a root with the machine's libraries, resolver files and CA certificates. */
void restic_sandbox_init(struct restic_sandbox *box);

/* Wipe the environment, and close everything. A program that was started keeps running. */
void restic_sandbox_release(struct restic_sandbox *box);

/* Create the file at the absolute @path, which only root can read. It never reaches a disk. */
void restic_sandbox_write(struct restic_sandbox *box, const char *path, const char *text);

/* Use the name server at the IP @address instead of the machine's. */
void restic_sandbox_use_resolver(struct restic_sandbox *box, const char *address);

/* Show this machine's directory or file @source, with the mounts below it, at the absolute @path.
 */
void restic_sandbox_mount(struct restic_sandbox *box, const char *source, const char *path,
                          enum restic_mount_mode mode);

/* Show the open file @fd read-only in place of the file at @path, which is inside an earlier mount.
 * Nothing happens if that file is gone by the start, or if its path has a link in it. */
void restic_sandbox_cover(struct restic_sandbox *box, int fd, const char *path);

/* Set an environment variable, unless @value is NULL or empty. */
void restic_sandbox_setenv(struct restic_sandbox *box, const char *name, const char *value);

/* Start @argv in /tmp, with the host name @host and @stdio as its standard streams. Its stderr must
 * be a pipe that the caller reads. Returns its pid; the caller waits for it. */
pid_t restic_sandbox_start(struct restic_sandbox *box, const struct runtime *rt, const char *host,
                           char *const *argv, const int stdio[3], struct err *err);

/* Install the sandbox's seccomp filter. Only makes system calls. Returns -1 with errno on failure.
 */
long restic_sandbox_filter(void);

#endif
