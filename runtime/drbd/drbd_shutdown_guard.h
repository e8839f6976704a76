/* SPDX-License-Identifier: Apache-2.0 */
/*
 * drbd_shutdown_guard - release the copies at a shutdown during which no daemon runs.
 *
 * The guard is a process in a transient systemd unit, which stops after the daemon and before the
 * network. So it exists only on nodes with copies, and it outlives the removal of the package.
 */
#ifndef WHERRY_RUNTIME_DRBD_DRBD_SHUTDOWN_GUARD_H
#define WHERRY_RUNTIME_DRBD_DRBD_SHUTDOWN_GUARD_H

struct err;
struct runtime;

/* Start the guard if systemd runs, in place of that of an earlier daemon. Only the first call that
 * succeeds does anything, and a failure is logged. Blocking; any thread. */
void drbd_guard_start(const struct runtime *rt);

/* End the guard, if there is one. The copies stay as they are. Blocking; any thread. */
void drbd_guard_stop(void);

/* Be the guard: wait for SIGTERM, and release the copies if the machine is shutting down. */
int drbd_guard_run(const char *data_dir, const char *run_dir, const char *cgroup_parent,
                   struct err *err);

#endif
