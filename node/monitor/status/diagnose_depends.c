/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_depends.h"

#include "base/base.h"
#include "node/monitor/status/diagnose_job.h"
#include "store/spec/lifecycle.h"
#include "store/task/task_standing.h"

static const struct service *find_service(const struct view *view, const char *stack,
                                          const char *name)
{
    for (size_t i = 0; i < view->services_n; i++) {
        const struct service *s = &view->services[i];
        if (!s->removed && str_equal(s->stack, stack) && str_equal(s->name, name))
            return s;
    }
    return NULL;
}

/* True if @service has tasks, and all of them have exited for good without an error. */
static bool has_exited(const struct view *view, const struct service *service)
{
    bool any = false;
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *task = &view->tasks[i];
        if (task->service_id != service->id || task->desired == DESIRED_END)
            continue;
        if (task->state != TASK_COMPLETE || task_standing_is_outdated(service, task))
            return false;
        any = true;
    }
    return any;
}

static char *check_dependency(const struct view *view, const char *stack,
                              const struct depends_spec *depends, struct buf *cause)
{
    cleanup_free char *name = str_printf("%s.%s", stack, str_or_empty(depends->service));
    const struct service *on = find_service(view, stack, depends->service);
    if (!on) {
        buf_printf(cause, "waiting for %s, which is not deployed", name);
        return str_printf("deploy %s, or remove it from 'depends_on'", name);
    }
    if (!mode_is_global(on->spec.mode) && on->spec.replicas <= 0)
        return NULL;
    const struct job_run *run = diagnose_job_last_run(view, on);
    bool current = run && run->revision == on->revision;
    if (current && run->state == JOB_SUCCEEDED)
        return NULL;
    if (!current && on->spec.lifecycle.hook.turn == TURN_SKIPPED) {
        buf_printf(cause, "waiting for the hook %s, which was skipped", name);
        return str_printf("deploy the stack again, or run 'wherry job run %s'", name);
    }
    if (on->stopped) {
        buf_printf(cause, "waiting for %s, which is stopped", name);
        return str_printf("run 'wherry start %s'", name);
    }
    if (current && run->state == JOB_CANCELED && !*str_or_empty(on->spec.job.schedule)) {
        buf_printf(cause, "waiting for %s, whose last run was canceled", name);
        return str_printf("run 'wherry job run %s'", name);
    }
    if (depends->condition == DEPENDS_HEALTHY && !mode_is_job(on->spec.mode) &&
        has_exited(view, on)) {
        buf_printf(cause, "waiting for %s to be healthy, but it has exited", name);
        return str_printf("run 'wherry restart %s', or depend on it with 'condition: "
                          "service_completed_successfully'",
                          name);
    }
    return NULL;
}

char *diagnose_depends(const struct view *view, const struct service *service, struct buf *cause)
{
    char *advice = NULL;
    for (size_t i = 0; i < spec_dependencies_n(&service->spec) && !advice; i++) {
        const struct depends_spec depends = spec_dependency(&service->spec, i);
        const bool is_hook = i >= service->spec.depends_on_n;
        if (!depends.optional && (!is_hook || find_service(view, service->stack, depends.service)))
            advice = check_dependency(view, service->stack, &depends, cause);
    }
    return advice;
}
