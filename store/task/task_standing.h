/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_standing - classify a task as current, outdated or history, compared with its service.
 *
 * The scheduler, status and the APIs all decide this here. Clients get the result in
 * task_info.standing, and must not compare revisions themselves: the tasks of a job's finished runs
 * are kept for their logs, with the revision and the desired state that they had. Pure.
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

/* Return true if that standing is STANDING_OUTDATED, which does not depend on the runs. */
bool task_is_outdated(const struct service *service, const struct task *task);

/* Return true if @service wants no task in @slot, because it is stopped, removed or scaled down. */
bool slot_is_unwanted(const struct service *service, int64_t slot);

#endif
