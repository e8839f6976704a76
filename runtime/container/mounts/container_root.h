/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_root - find the root directory of a running container.
 *
 * The root of the first process, whose pid the OCI runtime reports, is not always the container's
 * root. The program may have called chroot(2), and for a virtual machine that process is a monitor
 * whose root is the host's. So each start records the device and inode of the container's root, and
 * only that directory is accepted. The search tries the process's root, the directories above that
 * root, and the OCI bundle's root path as the process sees it.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_CONTAINER_ROOT_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_CONTAINER_ROOT_H

struct err;
struct runtime;

struct container_root {
    int process_fd; /* /proc/PID, which keeps referring to that process if the pid is reused */
    char *path;     /* the root's path relative to @process_fd, such as "root" */
    int fd;         /* the root directory, opened with O_PATH */
    bool apart;     /* the process is outside the root: its mounts are not the container's */
};

/* Record that the directory @root_fd is the root of container @id, which is about to start. */
int container_root_note(const struct runtime *rt, const char *id, int root_fd, struct err *err);

/* Find the root directory of container @id. Returns ERR_NOTFOUND if the container is not running,
 * and ERR_UNSUPPORTED if its files cannot be reached while it runs. */
int container_root_find(struct runtime *rt, const char *id, struct container_root *ret,
                        struct err *err);

/* Close what @root holds. Safe to call on CONTAINER_ROOT_NONE. */
void container_root_release(struct container_root *root);
#define CONTAINER_ROOT_NONE ((struct container_root){.process_fd = -1, .fd = -1})

#endif
