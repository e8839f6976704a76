/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_standing - classify a task as current, outdated or history, compared with its service.
 *
 * The scheduler, `wherry status` and the APIs all use this module. Clients get the result in
 * task_info.standing, and must not compare revisions themselves. That would go wrong, because the
 * tasks of a job's finished runs are kept for their logs, with the revision and the desired state
 * that they had. Pure.
 */
#ifndef WHERRY_STORE_TASK_TASK_STANDING_H
#define WHERRY_STORE_TASK_TASK_STANDING_H

#include "store/model.h"

enum task_standing {
    STANDING_CURRENT,
    STANDING_OUTDATED, /* it has an earlier revision, and will be replaced or finish its run */
    STANDING_HISTORY,  /* it has ended, and its job has run again or changed since */
} WORDS(task_standing);

/* Return the standing of @task of @service. @last_run is the service's newest run that was not
 * skipped, or NULL if it has none. */
enum task_standing task_standing(const struct service *service, const struct job_run *last_run,
                                 const struct task *task);

/* Return true if task_standing() of @task is STANDING_OUTDATED. This does not depend on the job's
 * runs, so it needs no @last_run. */
bool task_standing_is_outdated(const struct service *service, const struct task *task);

/* Return true if @service wants no task in @slot (a replica's position, from 1), because the
 * service is stopped, removed or scaled down. */
bool task_standing_is_unwanted_slot(const struct service *service, int64_t slot);

#endif
