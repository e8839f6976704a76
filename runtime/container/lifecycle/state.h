/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state - the start and the end of a container's run, as seen from its files. Not for other rooms.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_STATE_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_STATE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct err;
struct runtime;

#define STATE_FILE_STOPPING "stopping" /* "RUN DUE_BOOT_MS\n" */

/* Say that a run of container @id starts until container_end_start(), also to other threads and
 * processes; a process that dies has ended it. Returns a descriptor for that, or a code. */
int container_begin_start(const struct runtime *rt, const char *id, struct err *err);
void container_end_start(int fd);

/* Wait until no shim of it lives, at most @timeout_ms. False if one still does. */
bool container_wait_shim(const struct runtime *rt, const char *id, int timeout_ms);

/* Let a stop of its present run, if one follows within minutes, use signal @number. */
int container_choose_stop_signal(struct runtime *rt, const char *id, int number, struct err *err);

/* The signal that stops it: the one that was chosen, its spec's, its image's, or SIGTERM. */
int container_stop_signal(struct runtime *rt, const char *id, int *ret_signal, struct err *err);

/* What container_stop() noted of run @run in the state folder @dir; 0: nothing. */
int64_t container_stop_due(const char *dir, int64_t run);

/* At the opening of the runtime: finish removals and creations that a crash cut short. */
void container_sweep(struct runtime *rt);

/* The first process of container @id and its run, or 0 when it does not run. Cheaper than
 * container_state(). */
pid_t container_first_process(const struct runtime *rt, const char *id, int64_t *ret_run);

/* True when @run has ended: the number of its first process may be another's by now. */
bool container_run_has_ended(const struct runtime *rt, const char *id, int64_t run);

#endif
