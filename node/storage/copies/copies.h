/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copies - manages the copies of replicated volumes on this node (local_copy.h).
 *
 * It finds them in the state, on the disk and among the DRBD devices, and wakes them. While there
 * is none, no timer runs. It changes nothing until this node's state has once been current: an old
 * row could make it give up a primary. Devices and mounts outlive the daemon.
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

/* Run as the process that releases them at a shutdown: see runtime/drbd/drbd_shutdown_guard.h. */
int copies_guard(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                 struct err *err);

#endif
