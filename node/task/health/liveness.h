/* SPDX-License-Identifier: Apache-2.0 */
/*
 * liveness - a periodic check (spec.liveness) whose failure restarts a task's container. The check
 * does not affect whether the task gets traffic, and does not begin until the startup check has
 * passed.
 *
 * Only health.c calls these functions. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_LIVENESS_H
#define WHERRY_NODE_TASK_HEALTH_LIVENESS_H

struct health;

/* Call this when the container has started. It resets the count of failures, and sets
 * h->liveness_due_ms to the time of the first check, or to 0 if the spec has none. */
void liveness_begin(struct health *h);

/* Start a check in the background. Call this once h->liveness_due_ms has come. */
void liveness_check(struct health *h);

/* Report the task to the cluster as unhealthy with @message, and have its container restarted. */
void liveness_restart(struct health *h, const char *message);

#endif
