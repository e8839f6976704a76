/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/rollout/depends.h"

#include "base/mem.h"
#include "store/spec/lifecycle.h"
#include "store/task/run_once.h"
#include "store/task/task_standing.h"

#include <stdio.h>
#include <sys/param.h>

enum {
    MIGRATIONS_DEPTH_MAX = 4,
};

/* True when @task counts for those who depend on it: meant to run, on a node that is up. */
static bool is_there(const struct lookup *lookup, const struct task *task)
{
    size_t place;
    return task->desired == DESIRED_RUN && lookup_node(lookup, task->node_id, &place) &&
           lookup->view->nodes[place].status == NODE_UP;
}

static bool is_rolling(const struct service *service)
{
    return service->rollout == ROLLOUT_UPDATING || service->rollout == ROLLOUT_ROLLING_BACK;
}

/* True when a task of @service is running, and healthy if @healthy. One that ended well did start;
 * of a job, nothing better is to come. A task that a rollout is about to stop does not count. */
static bool is_serving(const struct lookup *lookup, const struct service_tasks *service,
                       bool healthy)
{
    bool job = mode_is_job(service->service->spec.mode);
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        if (!job && is_rolling(service->service) &&
            task_standing_is_outdated(service->service, task))
            continue;
        bool done = task->state == TASK_COMPLETE && task->desired == DESIRED_RUN;
        if (done && (job || !healthy))
            return true;
        bool serves = healthy ? task_is_healthy(task) : task->state == TASK_RUNNING;
        if (serves && is_there(lookup, task))
            return true;
    }
    return false;
}

/* True when every slot of @service completed what its spec now says, or the last run of a job did;
 * *@ret_failed when one gave up. */
static bool is_completed(const struct lookup *lookup, const struct service_tasks *service,
                         bool *ret_failed)
{
    const struct spec *spec = &service->service->spec;
    bool global = mode_is_global(spec->mode);
    int64_t completed = 0;
    int64_t wanted = 0;
    *ret_failed = false;
    if (mode_is_job(spec->mode)) {
        const struct job_run *run = lookup_last_run(lookup, service->service);
        bool current = run && run->revision == service->service->revision;
        *ret_failed = current && (run->state == JOB_FAILED || run->state == JOB_CANCELED);
        return current && run->state == JOB_SUCCEEDED;
    }
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        if (task->desired != DESIRED_RUN || (!global && task->slot > spec->replicas))
            continue;
        wanted++;
        bool current = !task_standing_is_outdated(service->service, task);
        if (current && task->state == TASK_COMPLETE)
            completed++;
        if (current && task->state == TASK_FAILED)
            *ret_failed = true;
    }
    return global ? wanted > 0 && completed == wanted : completed >= spec->replicas;
}

/* What @on waits for, or NULL when it is satisfied. */
static const char *lacks(const struct lookup *lookup, const struct service_tasks *on,
                         enum depends_condition condition)
{
    if (!on || on->service->removed)
        return "to be deployed";
    if (!mode_is_global(on->service->spec.mode) && on->service->spec.replicas <= 0)
        return NULL;
    bool failed;
    switch (condition) {
    case DEPENDS_STARTED:
        return is_serving(lookup, on, false) ? NULL : "to be started";
    case DEPENDS_HEALTHY:
        return is_serving(lookup, on, true) ? NULL : "to be healthy";
    case DEPENDS_COMPLETED:
        if (is_completed(lookup, on, &failed))
            return NULL;
        return failed ? "to complete, but it failed" : "to complete";
    }
    return NULL;
}

/* True when waiting for @on is of no use. */
static bool has_failed(const struct lookup *lookup, const struct service_tasks *on)
{
    if (!on || on->service->removed || on->service->stopped)
        return true;
    const struct job_run *last_run = lookup_last_run(lookup, on->service);
    for (size_t i = 0; i < on->n; i++) {
        const struct task *task = on->tasks[i];
        if (task->desired == DESIRED_RUN &&
            task_standing(on->service, last_run, task) != STANDING_HISTORY &&
            (task->state == TASK_FAILED || task->health == HEALTH_UNHEALTHY || task->attempts > 1))
            return true;
    }
    return false;
}

/* True when a task of @service ran before, here or where it is moved from. */
static bool has_run(const struct service_tasks *service)
{
    bool job = mode_is_job(service->service->spec.mode);
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        /* One that was ending or over before a deploy began no rollout that would hold slots back.
         */
        const bool is_left_over = (task->desired == DESIRED_END || task->state == TASK_FAILED) &&
                                  rollout_is_settled(service->service->rollout);
        bool counts = (!job && !is_left_over) || task->revision == service->service->revision;
        if (counts && (task->run > 0 || task->state == TASK_RUNNING))
            return true;
    }
    return false;
}

/* True when @on is being deployed or is starting, as opposed to having been lost or broken. */
static bool is_coming_up(const struct lookup *lookup, const struct service_tasks *on)
{
    if (!on || on->service->removed || on->service->stopped || mode_is_job(on->service->spec.mode))
        return false;
    for (size_t i = 0; i < on->n; i++) {
        const struct task *task = on->tasks[i];
        bool starts = task->state == TASK_STARTING || task->health == HEALTH_STARTING;
        if (starts && task->run <= 1 && is_there(lookup, task))
            return true;
    }
    return is_rolling(on->service) || on->service->rollout == ROLLOUT_PAUSED || !has_run(on);
}

/* True when the dependencies of @service are there: all, or those that an update waits for. A
 * rollback runs no migration, and the last one may have failed. @depth counts those on the way. */
static bool are_there(const struct lookup *lookup, const struct service_tasks *service,
                      bool for_update, int depth, char *ret_waits_for)
{
    const struct service *row = service->service;
    const bool skips_migrations = depth > 0 || service_is_rolled_back(row);
    for (size_t i = 0; i < spec_dependencies_n(&row->spec); i++) {
        const struct depends_spec dependency = spec_dependency(&row->spec, i),
                                  *depends = &dependency;
        const char *name = str_or_empty(depends->service);
        const struct service_tasks *on = lookup_service(lookup, row, name);
        const char *what = NULL;
        const bool is_withdrawn = on && on->service->withdrawn && !row->lacks_migration;
        if (depends->condition == DEPENDS_COMPLETED && (skips_migrations || is_withdrawn)) {
            /* A file often names the database only for the migration. */
            if (on && !for_update && depth < MIGRATIONS_DEPTH_MAX &&
                !are_there(lookup, on, false, depth + 1, ret_waits_for))
                return false;
            continue;
        }
        if (i >= row->spec.depends_on_n && (!on || on->service->removed))
            continue; /* a hook that its user has removed */
        if (depends->condition == DEPENDS_COMPLETED && row->lacks_migration)
            what = "to be deployed again, because it was rolled back";
        else if (!for_update || depends->condition == DEPENDS_COMPLETED)
            what = lacks(lookup, on, depends->condition);
        else if (depends->restart && on && !on->service->stopped &&
                 on->service->rollout == ROLLOUT_UPDATING)
            what = "to be updated";
        else if (is_coming_up(lookup, on))
            what = lacks(lookup, on, depends->condition);
        if (what && !(depends->optional && has_failed(lookup, on))) {
            snprintf(ret_waits_for, WAITS_FOR_BYTES, "%s.%s %s", str_or_empty(row->stack), name,
                     what);
            return false;
        }
    }
    return true;
}

bool depends_let_start(const struct lookup *lookup, const struct service_tasks *service,
                       char *ret_waits_for)
{
    if (spec_dependencies_n(&service->service->spec) == 0 || has_run(service))
        return true;
    return are_there(lookup, service, false, 0, ret_waits_for);
}

bool depends_let_update(const struct lookup *lookup, const struct service_tasks *service,
                        char *ret_waits_for)
{
    return are_there(lookup, service, true, 0, ret_waits_for);
}

int64_t depends_progress_ms(const struct lookup *lookup, const struct service_tasks *service)
{
    const struct service *row = service->service;
    int64_t latest_ms = 0;
    for (size_t i = 0; i < spec_dependencies_n(&row->spec); i++) {
        const struct depends_spec dependency = spec_dependency(&row->spec, i),
                                  *depends = &dependency;
        const struct service_tasks *on =
            lookup_service(lookup, row, str_or_empty(depends->service));
        if (has_failed(lookup, on))
            continue;
        /* A rollout has its own deadline, and a migration takes as long as it takes. */
        bool busy = is_rolling(on->service);
        for (size_t k = 0; k < on->n; k++) {
            const struct task *task = on->tasks[k];
            busy |= depends->condition == DEPENDS_COMPLETED && task->state == TASK_RUNNING &&
                    is_there(lookup, task);
            latest_ms = MAX(latest_ms, task->state_ms);
        }
        if (busy)
            return INT64_MAX;
    }
    return latest_ms;
}

static bool depends_on(const struct service *dependent, const struct service *service)
{
    for (size_t i = 0; i < dependent->spec.depends_on_n; i++)
        if (dependent->stack_id == service->stack_id &&
            str_equal(dependent->spec.depends_on[i].service, service->name))
            return true;
    return false;
}

const struct service *depends_running_migration(const struct lookup *lookup,
                                                const struct service *service)
{
    const struct view *view = lookup->view;
    for (const struct service *s = view->services; s < view->services + view->services_n; s++) {
        if (!depends_on(s, service) || !service_is_migration(s, view->services, view->services_n))
            continue;
        const struct service_tasks *its = lookup_service(lookup, s, s->name);
        for (size_t i = 0; its && i < its->n; i++)
            if (its->tasks[i]->state == TASK_RUNNING && is_there(lookup, its->tasks[i]))
                return s;
    }
    return NULL;
}
