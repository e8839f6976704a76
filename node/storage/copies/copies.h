/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copies - manages the copies of replicated volumes on this node (local_copy.h).
 *
 * A replicated volume has a primary and a second copy on two nodes, which DRBD keeps equal. This
 * module finds the local copies in the cluster's state, on the disk and among the DRBD devices, and
 * has each copy do the work that is due. While there is no copy, no timer runs.
 *
 * Nothing is changed until this node has caught up with the cluster's state once, because an
 * outdated record could make it give up a primary copy. Devices and mounts outlive the daemon.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_COPIES_H
#define WHERRY_NODE_STORAGE_COPIES_COPIES_H

#include <stdint.h>

struct copies;
struct daemon;
struct err;

/* Start managing the copies on @d's node. */
void copies_start(struct daemon *d);

/* Run as the helper process that waits for SIGTERM, and then releases this node's copies if the
 * machine is shutting down. See runtime/drbd/drbd_guard.h. */
int copies_guard(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                 struct err *err);

#endif
