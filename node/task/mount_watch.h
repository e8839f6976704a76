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

/* Start watching. @d must have a runtime. */
void mount_watch_start(struct daemon *d);

#endif
