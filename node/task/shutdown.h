/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shutdown - when the machine shuts down, the daemon stops its containers before it
 * exits.
 *
 *     SIGTERM ──► is the machine shutting down? ──no──► exit; containers keep running
 *                     └──yes──► stop every task ──none is left running──► exit
 *
 * The tasks are stopped through shutdown_gate (gate.h). So these stops have the same order, wait
 * for open requests, hooks, signal and grace period as any other, while the node still has its
 * network, volumes, DNS and leases. systemd is asked to wait. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_SHUTDOWN_H
#define WHERRY_NODE_TASK_SHUTDOWN_H

struct daemon;

/* Find out in the background whether the machine is shutting down, and if so stop the containers.
 * Call this when the daemon was signalled to exit. Returns true if the daemon must wait, in which
 * case daemon_stop() is called later. Returns false if the daemon may stop now, and on every later
 * call. */
bool shutdown_begin(struct daemon *d);

/* Return true once the machine is known to be shutting down. */
bool shutdown_is_under_way(const struct daemon *d);

#endif
