/* SPDX-License-Identifier: Apache-2.0 */
#include "store/task/task_serving.h"

#include "base/base.h"

#include "store/task/task_hold.h"

int64_t task_steady_ms(const struct task *task)
{
    return task->health == HEALTH_NONE ? task->state_ms + TASK_STEADY_MS : 1;
}

bool task_serving_takes_requests(const struct task *task)
{
    return task->desired == DESIRED_RUN && task->state == TASK_RUNNING &&
           task->live.phase == LIVE_NONE &&
           !(task->reason && *task->reason && task_hold_withdraws(reason_parse(task->reason)));
}

bool task_serving_is_known(const struct task *task)
{
    return task_is_healthy(task) && (task->health == HEALTH_HEALTHY || task->ports.open > 0);
}

bool task_works(const struct task *task)
{
    return task_is_healthy(task) && !*str_or_empty(task->last_failure);
}

bool task_is_silent(const struct task *task)
{
    return task->ports.open == 0 && (task->ports.closed > 0 || task->ports.awaited);
}

bool task_serving_is_possible(const struct task *task)
{
    return task_is_healthy(task) && !task_is_silent(task);
}

bool task_listens_like(const struct task *task, const struct task *old)
{
    if (task->ports.awaited && !old->ports.awaited)
        return false;
    /* Once a port is reported as a problem, it is no longer expected to open. */
    const bool may_stay_closed = old->ports.closed > 0 || task->problem.port != 0;
    return task->ports.closed == 0 || (task->ports.open >= old->ports.open && may_stay_closed);
}

bool spec_requires_readiness(const struct spec *spec)
{
    return spec->health.readiness || *str_or_empty(spec->lifecycle.pod.namespace);
}

enum traffic_rank task_traffic_rank(const struct task *task, bool requires_readiness)
{
    if (!task_serving_takes_requests(task))
        return TRAFFIC_NEVER;
    if (task_is_healthy(task))
        return task_is_silent(task) ? TRAFFIC_SILENT : TRAFFIC_READY;
    if (requires_readiness)
        return TRAFFIC_NEVER;
    return task->health == HEALTH_STARTING ? TRAFFIC_STARTING : TRAFFIC_UNHEALTHY;
}
