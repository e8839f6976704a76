/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep - freeze or stop an idle container (a "sleeper"), and wake it when it is needed.
 *
 * A frozen sleeper has the file SHIM_FILE_ASLEEP, which distinguishes it from a paused container.
 * Whoever removes that file under the lock of the state folder decides what happens next: an exec,
 * a signal or a request thaws it, and a pause takes it over. So no request can end a pause.
 *
 * A stopped sleeper has a marker file on disk, its "stop note". While that exists, its run can be
 * started again under the same number, so a wake-up does not count as a restart and continues the
 * same log.
 *
 * Each wake-up touches the container's name in container_exits_dir(). Everything blocks; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_SLEEP_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_SLEEP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct held_ports;
struct runtime;

enum {
    SLEEP_START_MAX_MS = 60000, /* that requests wait for a stopped sleeper */
};

/* Freeze container @id as a sleeper. ERR_BUSY: it is paused, a command runs in it, or
 * container_use() was called within @idle_ms. */
int container_freeze_idle(struct runtime *rt, const char *id, int64_t idle_ms, struct err *err);

/* Thaw it if it is a frozen sleeper. */
void container_wake(struct runtime *rt, const char *id);

/* Record that the container is about to be used, which counts like traffic. Thaws a frozen sleeper.
 * For a stopped one it asks for a start, and waits until the note is gone: ERR_TIMEOUT if that
 * takes too long. */
int container_use(struct runtime *rt, const char *id, struct err *err);

/* Note that run @run is about to be stopped as a sleeper that listened on @ports. Fails like
 * container_freeze_idle(). */
int container_note_stop(struct runtime *rt, const char *id, int64_t run,
                        const struct held_ports *ports, int64_t idle_ms, struct err *err);

/* True if that note is there for @run. @ret_ports may be NULL. */
bool container_has_stop_note(const struct runtime *rt, const char *id, int64_t run,
                             struct held_ports *ret_ports);

/* True if container_use() waits for its start. */
bool container_is_wanted(const struct runtime *rt, const char *id);

/* Remove the note: it has woken, or is no longer a sleeper. */
void container_drop_stop_note(const struct runtime *rt, const char *id);

/* --- for the other files of runtime/ ---------------------------------------------------------- */

/* True if it has the file of a frozen sleeper. */
bool sleep_is_noted(const struct runtime *rt, const char *id);

/* Thaw a sleeper, and let it settle if it has just woken. While threads thaw, any of them may take
 * a signal, and Python for one then never handles it. */
void sleep_wake_for_signal(struct runtime *rt, const char *id);

/* Freeze it for a pause. A sleeper becomes a paused container. */
int sleep_freeze_for_pause(struct runtime *rt, const char *id, struct err *err);

#endif
