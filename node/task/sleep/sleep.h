/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep - an idle task sleeps, and the next request wakes it (spec.sleep).
 *
 *     AWAKE ──idle──► FROZEN ──request──► AWAKE
 *       └────idle───► STOPPING ──► STOPPED ──request──► STARTING ──it listens──► AWAKE
 *
 * The task keeps its address and stays running and healthy in the state, so every node goes on
 * sending to it, and neither sleeping nor waking needs a leader or writes to the log. The kernel
 * queues what comes for a frozen task, and packet_hold.h keeps what comes for a stopped one.
 *
 * No request is missed, because the watch for traffic begins before the task is judged idle, and
 * lasts until it is awake again.
 *
 * Its gate (gate.h) suspends the task and holds its start. These are the agent's other calls. Loop
 * thread.
 *
 * A "sleeper" is a task that has spec.sleep. A gate is a check by which the agent, the task's state
 * machine, delays a start or stops a run.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_SLEEP_H
#define WHERRY_NODE_TASK_SLEEP_SLEEP_H

#include "node/task/sleep/sleep_status.h"

#include <stdbool.h>

struct agent;
struct sleeper;
struct container_state;
struct daemon;

/* Adopt a container that an earlier daemon left. Returns true if it was stopped to sleep. */
bool sleep_adopt(struct agent *a, const struct container_state *state);

/* Call this when a poll has found the container of @a running. @asleep says whether it is frozen as
 * a sleeper. */
void sleep_on_looked(struct agent *a, bool asleep);

/* Call this when the container's file in container_exits_dir() was touched. It wakes a stopped
 * sleeper if container_use() waits for it. */
void sleep_on_touched(struct agent *a);

/* Its run has ended or could not begin. True when it was stopped to sleep, to which the restart
 * policy does not apply. */
bool sleep_on_run_ended(struct agent *a);

/* Something has failed that must be reported: a stopped sleeper becomes an ordinary task. */
void sleep_give_up(struct agent *a);

/* True from the stop of a sleeper until it serves again. What happens to it meanwhile is not
 * reported, and its start continues its run. */
bool sleep_is_hidden(const struct agent *a);

/* True while it is stopped, or about to be. container_use() starts it. */
bool sleep_is_stopped(const struct agent *a);

/* True while it is frozen or stopped, and nobody has asked for it. */
bool sleep_is_resting(const struct agent *a);

/* True while no health check or post_start hook may begin. */
bool sleep_pauses_checks(const struct agent *a);

/* True while it must first answer the requests that have woken it, before it ends. */
bool sleep_delays_end(const struct agent *a);

/* A task that depends on @s is starting or waking, which counts as a request. */
void sleeper_on_needed(struct sleeper *s);

/* Return what other nodes are told of @s. */
enum sleep_shown sleeper_shown(const struct sleeper *s);

/* Free what @a has for sleeping. A sleeping task stays asleep. */
void sleep_release(struct agent *a);

#endif
