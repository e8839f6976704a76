/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch_paths - keeps the cluster's state up to date with what this node has at the host paths
 * that services mount (store/storage/host_path.h).
 *
 * A path is checked when services change, and then every few seconds while it is missing or empty,
 * and less often once it has data. Only differences are reported.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_WATCH_PATHS_H
#define WHERRY_NODE_TASK_STORAGE_WATCH_PATHS_H

struct daemon;

/* Start these checks in the node's storage watcher (storage_watch.h). @d must be in a cluster,
 * and must not be a witness (a node that only votes, and runs no containers). */
void watch_paths_start(struct daemon *d);

#endif
