/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shutdown - when the machine shuts down, the daemon stops its containers before it exits.
 *
 *     SIGTERM ──► is the machine shutting down? ──no──► exit; containers keep running
 *                     └──yes──► its gate suspends every agent ──none runs──► exit
 *
 * So these stops have the same order, drain, hooks, signal and grace period as any other, while the
 * node still has its network, volumes, DNS and leases. systemd is asked to wait. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_SHUTDOWN_H
#define WHERRY_NODE_TASK_SHUTDOWN_H

#include <stdbool.h>

struct daemon;

/* The daemon was signalled to exit. Returns true if the daemon must wait; daemon_stop() is then
 * called later. Returns false if it may stop now, and on every later call. */
bool shutdown_begin(struct daemon *d);

/* Return true once the machine is known to be shutting down. */
bool shutdown_is_under_way(const struct daemon *d);

#endif
