/* SPDX-License-Identifier: Apache-2.0 */
/*
 * idle_sleep - freeze or stop an idle container (a "sleeper"), and wake it when it is needed.
 *
 * A "paused" container is frozen too, but because a user asked for it (`docker pause`). A frozen
 * sleeper has the file SHIM_FILE_ASLEEP, which distinguishes it from a paused container. The file
 * is removed only under the lock of the container's state directory. An exec, a signal or a request
 * removes it and thaws the container. A pause removes it and leaves the container frozen, so that
 * no request can end a pause.
 *
 * A stopped sleeper has a marker file on disk, its "stop note". While the note exists, the
 * container can be started again with the same run number (which counts the container's starts), so
 * a wake-up does not count as a restart and continues the same log.
 *
 * Each wake-up touches the container's file in container_exits_dir(), so that watchers notice it.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_IDLE_SLEEP_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_IDLE_SLEEP_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct held_ports;
struct runtime;

enum {
    SLEEP_START_MAX_MS = 60000, /* how long requests wait for a stopped sleeper to start */
};

/* Freeze container @id as a sleeper. Returns ERR_BUSY if the container is paused, if an exec
 * command is running in it, or if idle_sleep_use() was called within the last @idle_ms. */
int idle_sleep_freeze(struct runtime *rt, const char *id, int64_t idle_ms, struct err *err);

/* Thaw container @id if it is a frozen sleeper. */
void idle_sleep_wake(struct runtime *rt, const char *id);

/* Record that container @id is about to be used, which keeps it awake as network traffic does. A
 * frozen sleeper is thawed. For a stopped sleeper, this requests a start and waits until the stop
 * note is gone. Returns ERR_TIMEOUT if that takes too long. */
int idle_sleep_use(struct runtime *rt, const char *id, struct err *err);

/* Write the stop note for run number @run, which is about to be stopped as a sleeper. The note
 * stores the @ports that the container listened on. Fails like idle_sleep_freeze(). */
int idle_sleep_note_stop(struct runtime *rt, const char *id, int64_t run,
                         const struct held_ports *ports, int64_t idle_ms, struct err *err);

/* Return true if container @id has a stop note for @run. If so, copy the note's ports to
 * @ret_ports, which may be NULL. */
bool idle_sleep_has_stop_note(const struct runtime *rt, const char *id, int64_t run,
                              struct held_ports *ret_ports);

/* Return true if idle_sleep_use() has requested a start of the stopped sleeper @id. */
bool idle_sleep_is_wanted(const struct runtime *rt, const char *id);

/* Remove the stop note of container @id. Call this when the container has woken, or is no longer a
 * sleeper. */
void idle_sleep_drop_stop_note(const struct runtime *rt, const char *id);

/* --- for the other files of runtime/ ---------------------------------------------------------- */

/* Return true if container @id has the file SHIM_FILE_ASLEEP, which marks a frozen sleeper. */
bool idle_sleep_is_noted(const struct runtime *rt, const char *id);

/* Prepare container @id for a signal: thaw it if it is a frozen sleeper, and wait briefly if it has
 * just woken. While threads are thawing, any of them may receive the signal, and some programs,
 * such as Python, then never handle it. */
void idle_sleep_wake_for_signal(struct runtime *rt, const char *id);

/* Freeze container @id to pause it. A frozen sleeper becomes an ordinary paused container. */
int idle_sleep_freeze_for_pause(struct runtime *rt, const char *id, struct err *err);

#endif
