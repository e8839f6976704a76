/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_shutdown - detect that the machine is shutting down, and prepare containers for the
 * shutdown. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_HOST_SHUTDOWN_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_HOST_SHUTDOWN_H

#include <stdint.h>

struct err;
struct runtime;

enum {
    MACHINE_QUERY_MS = 20000,
};

/* Return true if systemd is powering the machine off or rebooting it. This takes at most
 * MACHINE_QUERY_MS. */
bool host_shutdown_is_under_way(void);

/* Record on disk that the shutdown is about to end the current run of container @id, so that its
 * exit is not mistaken for the program having finished its work. */
int host_shutdown_note(struct runtime *rt, const char *id, struct err *err);

/* Return true if host_shutdown_note() was called for run number @run of container @id. */
bool host_shutdown_has_stopped(const struct runtime *rt, const char *id, int64_t run);

/* Pass the stop signal of container @id and the grace period @grace_ms to its supervisor process
 * (the shim). The shim uses them if the machine shuts down while no daemon is running. If this call
 * fails, the shim keeps its defaults. */
void host_shutdown_prepare_halt(struct runtime *rt, const char *id, int64_t grace_ms);

#endif
