/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sleep - an idle task sleeps, and the next request wakes it (spec.sleep).
 *
 *     AWAKE ──idle──► FROZEN ──request──► AWAKE
 *       └────idle───► STOPPING ──► STOPPED ──request──► STARTING ──it listens──► AWAKE
 *
 * The task keeps its address and stays running and healthy in the state, so every node goes on
 * sending to it, and neither sleeping nor waking needs a leader or writes to the log. The kernel
 * queues the packets for a frozen task, and packet_hold.h keeps the packets for a
 * stopped task.
 *
 * No request is missed, because the watch for traffic begins before the task is judged idle, and
 * lasts until it is awake again.
 *
 * sleep_gate (gate.h) stops the task and delays its next start. This header has what other parts
 * of the daemon ask about a task @a. Loop thread.
 *
 * A "sleeper" is a task that has spec.sleep, and struct sleeper is its sleep state. It sleeps
 * either "frozen" (its processes are suspended, as by `docker pause`) or "stopped" (its container
 * has exited, and is started again on a request). A gate is a check by which the agent, the task's
 * state machine, delays a start or stops a run.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_SLEEP_H
#define WHERRY_NODE_TASK_SLEEP_SLEEP_H

#include "node/task/sleep/sleep_status.h"

struct agent_view;
struct sleeper;
struct daemon;

/* Wake a stopped sleeper if idle_sleep_use() is waiting for it, as for an exec. Call this when the
 * container's file in container_exits_dir() was touched. */
void sleep_on_touched(const struct agent_view *a);

/* Make a stopped or restarting sleeper an ordinary task again, whose status is reported to the
 * cluster. Call this when something has failed that must be reported. */
void sleep_give_up(const struct agent_view *a);

/* Return true from the stop of a sleeper until it serves again. During that time its status is not
 * reported to the cluster, and its start does not count as a restart. */
bool sleep_is_hidden(const struct agent_view *a);

/* Return true while the task of @a is stopped to sleep, or is about to be. idle_sleep_use() would
 * start it. */
bool sleep_is_stopped(const struct agent_view *a);

/* Return true while the task of @a is frozen or stopped, and nothing has asked it to wake. */
bool sleep_is_resting(const struct agent_view *a);

/* Return the sleep state of @a, or NULL if it has none. */
struct sleeper *sleeper_find(const struct agent_view *a);

/* Wake @s, or keep it awake, as a request would. Call this when a task that depends on @s is
 * starting or waking. */
void sleeper_on_needed(struct sleeper *s);

/* Return the sleep state of @s as it is published to other nodes. */
enum sleep_shown sleeper_shown(const struct sleeper *s);

#endif
