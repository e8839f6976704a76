/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state - track the start and end of a container's run through its files.
 *
 * A "run" is one numbered execution of a container. The "shim" is the process that supervises it.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_STATE_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_STATE_H

#include <stdint.h>
#include <sys/types.h>

struct err;
struct runtime;

/* The file that container_stop() writes. It holds "RUN DUE_BOOT_MS\n": the run number, and the
 * boot-clock time at which that run is to be killed. */
#define STATE_FILE_STOPPING "stopping"

/* Mark container @id as starting, for other threads and processes too. The mark lasts until
 * container_end_start() or until this process dies. Returns the descriptor to pass to that
 * function, or an error code. */
int container_begin_start(const struct runtime *rt, const char *id, struct err *err);
/* Remove the "starting" mark that container_begin_start() set, and close @fd. */
void container_end_start(int fd);

/* Wait up to @timeout_ms for the container's shim to exit. False if it is still alive. */
bool container_wait_shim(const struct runtime *rt, const char *id, int timeout_ms);

/*
 * Make signal @number the stop signal of the current run of container @id. The choice expires after
 * some minutes.
 */
int container_choose_stop_signal(struct runtime *rt, const char *id, int number, struct err *err);

/* Set *@ret_signal to the signal that stops container @id. In order of preference, this is the
 * signal from container_choose_stop_signal(), the spec's stop signal, the image's stop signal, or
 * SIGTERM. */
int container_stop_signal(struct runtime *rt, const char *id, int *ret_signal, struct err *err);

/* Return the boot-clock time at which @run is to be killed, as container_stop() recorded it in the
 * state directory @dir. Returns 0 if no time was recorded. */
int64_t container_stop_due(const char *dir, int64_t run);

/* Finish the removals and creations that a crash interrupted. Call it when the runtime opens. */
void container_sweep(struct runtime *rt);

/* Return the pid of the first process of container @id, and set *@ret_run to its run number.
 * Returns 0 if the container is not running. This is cheaper than container_state(). */
pid_t container_first_process(const struct runtime *rt, const char *id, int64_t *ret_run);

/* True when @run has ended, so the pid of its first process may have been reused. */
bool container_run_has_ended(const struct runtime *rt, const char *id, int64_t run);

#endif
