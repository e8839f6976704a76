/* SPDX-License-Identifier: Apache-2.0 */
#include "store/task/run_once.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/spec/lifecycle.h"

int64_t spec_restart_window_ms(const struct spec *spec)
{
    return spec->restart.window_ms ?: RESTART_WINDOW_MS;
}

bool spec_may_complete(const struct spec *spec)
{
    return mode_is_job(spec->mode) || spec->restart.condition != RESTART_ANY;
}

bool spec_awaits_completion(const struct spec *dependent, const char *name)
{
    for (size_t i = 0; i < dependent->depends_on_n; i++)
        if (dependent->depends_on[i].condition == DEPENDS_COMPLETED &&
            str_equal(dependent->depends_on[i].service, name))
            return true;
    return false;
}

bool spec_awaits_migration(const struct spec *spec)
{
    for (size_t i = 0; i < spec->depends_on_n; i++)
        if (spec->depends_on[i].condition == DEPENDS_COMPLETED)
            return true;
    return false;
}

bool spec_completes(const struct spec *spec, bool has_lasted)
{
    if (mode_is_job(spec->mode))
        return true;
    return spec->restart.implicit && !has_lasted && !spec->sidecar &&
           spec->ports_n + spec->routes_n + spec->service_ports_n + spec->exposed_n == 0;
}

bool spec_may_be_one_shot(const struct spec *spec)
{
    return spec_may_complete(spec) || spec_completes(spec, false);
}

static bool waits_for(const struct service *dependent, const struct service *service)
{
    return dependent->stack_id == service->stack_id && !dependent->removed &&
           spec_awaits_completion(&dependent->spec, service->name);
}

bool service_is_migration(const struct service *service, const struct service *others, size_t n)
{
    if (spec_is_hook(&service->spec))
        return true;
    for (size_t i = 0; i < n && spec_may_complete(&service->spec); i++)
        if (waits_for(&others[i], service))
            return true;
    return false;
}

bool service_is_rolled_back(const struct service *service)
{
    /* Below feature level 11, only the cause says so. */
    return !mode_is_job(service->spec.mode) &&
           (service->rolled_back || cause_rollback_target(service->cause) != 0);
}

bool service_is_withdrawn(const struct service *service, const struct service *others, size_t n)
{
    bool is_withdrawn = false;
    if (service->withdrawn)
        return true;
    if (mode_is_job(service->spec.mode) || !spec_may_complete(&service->spec))
        return false;
    for (size_t i = 0; i < n; i++) {
        if (!waits_for(&others[i], service))
            continue;
        if (!service_is_rolled_back(&others[i]))
            return false;
        is_withdrawn |= others[i].revision_ms > service->revision_ms;
    }
    return is_withdrawn;
}

bool run_once_applies_to_spec(const struct spec *spec)
{
    return mode_is_job(spec->mode) || spec->solo.remove_ms > 0;
}

bool run_once_applies_to_service(const struct service *service, const struct spec *spec,
                                 const struct service *others, size_t n)
{
    return run_once_applies_to_spec(spec) ||
           (spec_may_complete(spec) && service_is_migration(service, others, n));
}

bool task_may_be_working(const struct task *task)
{
    if (task->desired != DESIRED_RUN || task_is_terminal(task->state))
        return false;
    /* One that was held and has just been released starts at once. */
    return task->state != TASK_WAITING || reason_parse(task->reason) == REASON_READY;
}
