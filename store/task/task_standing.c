/* SPDX-License-Identifier: Apache-2.0 */
#include "store/task/task_standing.h"

enum task_standing task_standing(const struct service *service, const struct job_run *last_run,
                                 const struct task *task)
{
    if (!mode_is_job(service->spec.mode) || !task_is_terminal(task->state))
        return task->revision == service->revision ? STANDING_CURRENT : STANDING_OUTDATED;
    /* A change that needs no new run updates the run's revision, but not that of ended tasks. */
    const bool counts =
        last_run && last_run->id == task->job_id && last_run->revision == service->revision;
    return counts ? STANDING_CURRENT : STANDING_HISTORY;
}

bool task_standing_is_outdated(const struct service *service, const struct task *task)
{
    return task_standing(service, NULL, task) == STANDING_OUTDATED;
}

bool task_standing_is_unwanted_slot(const struct service *service, int64_t slot)
{
    return service->stopped || service->removed ||
           (service->spec.mode == MODE_REPLICATED && slot > service->spec.replicas);
}
