/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mount_watch - notice when a file system that this node's containers mount stops responding.
 *
 * The mounts of all containers are probed (runtime/container/mount_probe.h) once after the daemon
 * has started, and then every ten seconds as long as any of them depends on a server. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_MOUNT_WATCH_H
#define WHERRY_NODE_TASK_MOUNT_WATCH_H

struct daemon;
struct mount_watch;

/* Start watching. @d must have a runtime. */
struct mount_watch *mount_watch_new(struct daemon *d);

/* Stop; the memory is freed once a probe under way has returned. NULL is fine. */
void mount_watch_free(struct mount_watch *watch);

#endif
