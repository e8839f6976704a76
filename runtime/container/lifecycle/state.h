/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state - track the start and end of a container's run through its files.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_STATE_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_STATE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct err;
struct runtime;

#define STATE_FILE_STOPPING "stopping" /* "RUN DUE_BOOT_MS\n" */

/* Mark container @id as starting, for other threads and processes too. The mark lasts until
 * container_end_start() or until this process dies. Returns the descriptor to pass to that
 * function, or an error code. */
int container_begin_start(const struct runtime *rt, const char *id, struct err *err);
/* Remove that mark, and close @fd. */
void container_end_start(int fd);

/* Wait up to @timeout_ms for the container's shim to exit. False if it is still alive. */
bool container_wait_shim(const struct runtime *rt, const char *id, int timeout_ms);

/*
 * Make signal @number the stop signal of the current run of container @id. The choice expires after
 * some minutes.
 */
int container_choose_stop_signal(struct runtime *rt, const char *id, int number, struct err *err);

/*
 * Set *@ret_signal to the signal that stops container @id. That is the first that is set of: the
 * one chosen above, its spec's, its image's, and SIGTERM.
 */
int container_stop_signal(struct runtime *rt, const char *id, int *ret_signal, struct err *err);

/* The kill time that container_stop() recorded for @run in the state directory @dir; 0: none. */
int64_t container_stop_due(const char *dir, int64_t run);

/* Finish the removals and creations that a crash interrupted. Call it when the runtime opens. */
void container_sweep(struct runtime *rt);

/* The first process of container @id and its run, or 0 when it does not run. Cheaper than
 * container_state(). */
pid_t container_first_process(const struct runtime *rt, const char *id, int64_t *ret_run);

/* True when @run has ended, so the pid of its first process may have been reused. */
bool container_run_has_ended(const struct runtime *rt, const char *id, int64_t run);

#endif
