/* SPDX-License-Identifier: Apache-2.0 */
/*
 * jobs - services whose tasks run to their end, in runs.
 *
 * A run (struct job_run) is begun once for each revision, or when the schedule says so, or by hand.
 * It has a slot for each replica, or for each node that fits; a slot's task that completed stays as
 * the proof. The run succeeds when all slots have one, and fails when a task gave up
 * (restart_policy says how often it is tried on its node) or the deadline passed. When a task may
 * be given up is for replace_task.h and patience.h to say. One whose node stays down gets a second
 * attempt if another node can take it, and then the slot has succeeded if either of them completes.
 *
 * Runs that are over keep their tasks, for logs, until apply forgets the run.
 */
#ifndef WHERRY_SCHEDULER_JOBS_H
#define WHERRY_SCHEDULER_JOBS_H

#include "scheduler/planner.h"

/* Plan the next step of @service, a job that is not removed. */
void jobs_plan(struct planner *planner, const struct service_tasks *service);

#endif
