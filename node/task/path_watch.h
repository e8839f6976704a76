/* SPDX-License-Identifier: Apache-2.0 */
/*
 * path_watch - keep the state up to date with what this node has at the host paths that services
 * mount (store/host_path.h).
 *
 * A path is checked when services change, and then every few seconds while it is missing or empty,
 * and less often once it has data. Only differences are reported. Each check is a job of its own,
 * so a path that hangs delays no other. While no service mounts a host path, no timer runs.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_TASK_PATH_WATCH_H
#define WHERRY_NODE_TASK_PATH_WATCH_H

#include <stdint.h>

struct daemon;

/* Start watching. @d must be in a cluster, and no witness. */
void path_watch_start(struct daemon *d);

#endif
