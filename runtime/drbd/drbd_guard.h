/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_guard - detach this node's copies of replicated volumes (drbd_shutdown.h) if the
 * machine shuts down while the daemon is not running.
 *
 * The "guard" is a process in a systemd unit that stops after the daemon and before the network.
 * The unit is transient, so it exists only on nodes with copies, and survives the removal of the
 * package.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_GUARD_H
#define WHERRY_RUNTIME_DRBD_DRBD_GUARD_H

struct err;
struct runtime;

/* Start the guard if systemd is running, replacing any guard that an earlier daemon started. Only
 * the first call that succeeds does anything, and a failure is logged. Blocking; any thread. */
void drbd_guard_start(const struct runtime *rt);

/* Stop the guard if it is running. The copies stay as they are. Blocking; any thread. */
void drbd_guard_stop(void);

/* The guard's main function: wait for SIGTERM, and then detach the copies if the machine is
 * shutting down. */
int drbd_guard_run(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                   struct err *err);

#endif
