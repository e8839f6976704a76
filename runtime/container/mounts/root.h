/* SPDX-License-Identifier: Apache-2.0 */
/*
 * root - where the files of a running container are.
 *
 * Its first process is the one that the OCI runtime named, and the root of that need not be the
 * container's: a program may have taken a folder further down, and where containers are virtual
 * machines it is a monitor, whose root is this machine's own. So each start notes the folder that
 * is the container's root, and only that one is ever taken: at the process's root, above it or,
 * among the process's mounts, where the bundle names it.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_ROOT_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_ROOT_H

#include <stdbool.h>

struct err;
struct runtime;

struct container_root {
    int process_fd; /* /proc/PID, which stays that process's when the number is given to another */
    char *path;     /* of the root, from there: "root" */
    int fd;         /* the root, O_PATH */
    bool apart;     /* the process itself lives elsewhere: its mounts are not the container's */
};

/* Note that the root of container @id, about to start, is the folder @root_fd. */
int container_root_note(const struct runtime *rt, const char *id, int root_fd, struct err *err);

/* Find the root of @id. ERR_NOTFOUND when it does not run, ERR_UNSUPPORTED when its files cannot be
 * reached while it does. */
int container_root_find(struct runtime *rt, const char *id, struct container_root *ret,
                        struct err *err);

/* Close what @root holds; fine for one that was not found and is zero but for descriptors of -1. */
void container_root_release(struct container_root *root);
#define CONTAINER_ROOT_NONE ((struct container_root){.process_fd = -1, .fd = -1})

#endif
