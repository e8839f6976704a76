/* SPDX-License-Identifier: Apache-2.0 */
/*
 * liveness - a periodic check (spec.liveness) whose failure restarts a task's container. The check
 * does not affect whether the task gets traffic, and does not begin until the startup check has
 * passed.
 *
 * Only health.c calls these functions. @a is the agent, the state machine that runs the task. Loop
 * thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_LIVENESS_H
#define WHERRY_NODE_TASK_HEALTH_LIVENESS_H

struct agent;

/* Call this when the container has started. It resets the count of failures, and sets
 * a->liveness_due_ms to the time of the first check, or to 0 if the spec has none. */
void liveness_begin(struct agent *a);

/* Start a check in the background. Call this once a->liveness_due_ms has come. */
void liveness_check(struct agent *a);

/* Report the task to the cluster as unhealthy with @message, and have its container restarted. */
void liveness_restart(struct agent *a, const char *message);

#endif
