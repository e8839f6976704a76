/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_servers - notice when a file system that this node's containers mount stops
 * responding.
 *
 * The mounts of all containers are probed (runtime/container/mounts/mount_probe.h) once after
 * the daemon has started, and then every ten seconds as long as any of them is on a file server,
 * such as NFS. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_SERVERS_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_SERVERS_H

struct daemon;

/* Start these probes, as an item of the node's storage watcher (storage_watch.h). */
void watch_servers_start(struct daemon *d);

#endif
