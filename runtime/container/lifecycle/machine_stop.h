/* SPDX-License-Identifier: Apache-2.0 */
/*
 * machine_stop - what containers need when their machine shuts down. These block; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_MACHINE_STOP_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_MACHINE_STOP_H

#include <stdbool.h>
#include <stdint.h>

struct err;
struct runtime;

enum {
    MACHINE_QUERY_MS = 20000,
};

/* Return true if systemd is powering the machine off or rebooting it. This takes at most
 * MACHINE_QUERY_MS. */
bool machine_is_shutting_down(void);

/* Note durably that the shutdown is about to end the present run of container @id. Its exit must
 * not look as if the program had finished its work. */
int container_note_shutdown(struct runtime *rt, const char *id, struct err *err);

/* Return true if that was noted for @run. */
bool container_was_shut_down(const struct runtime *rt, const char *id, int64_t run);

/* Tell the shim of container @id its stop signal and @grace_ms, which it uses if the machine shuts
 * down without a daemon. If this fails, the shim keeps its defaults. */
void container_prepare_halt(struct runtime *rt, const char *id, int64_t grace_ms);

#endif
