/* SPDX-License-Identifier: Apache-2.0 */
/*
 * liveness - the check that only restarts a run (spec.liveness). It has no say in whether the task
 * serves, and waits until the startup check has passed.
 *
 * Part of health.c, which calls all of this. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_LIVENESS_H
#define WHERRY_NODE_TASK_HEALTH_LIVENESS_H

struct agent;

/* Plan the first check of this run, if the spec has one. */
void liveness_begin(struct agent *a);

/* Run the check, which is due. */
void liveness_check(struct agent *a);

/* Have the run restarted, because a check has failed with @message. */
void liveness_restart(struct agent *a, const char *message);

#endif
