/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/companion.h"

#include "base/base.h"
#include "scheduler/rollout/supervise.h"
#include "scheduler/storage/slot_home.h"
#include "store/spec/lifecycle.h"
#include "store/spec/pre_start.h"
#include "store/spec/sidecars.h"
#include "store/task/task_serving.h"
#include "store/task/task_standing.h"

bool service_is_companion(const struct service *service)
{
    return *spec_beside(&service->spec) != '\0';
}

static const struct service_tasks *find_host(const struct lookup *lookup,
                                             const struct service *service)
{
    if (!*str_or_empty(service->spec.network_stack))
        return lookup_service(lookup, service, spec_beside(&service->spec));
    for (size_t i = 0; i < lookup->view->services_n; i++)
        if (companion_is_with(service, lookup->services[i].service))
            return &lookup->services[i];
    return NULL;
}

/* True when the plan, as far as it is made, has an end for @task. */
static bool is_ended(const struct planner *planner, const struct task *task)
{
    for (size_t i = 0; i < planner->plan->steps_n; i++)
        if (planner->plan->steps[i].kind == STEP_END && planner->plan->steps[i].task_id == task->id)
            return true;
    return false;
}

/* The revision of @service that belongs beside a task of @revision of @host; 0: none does. */
static int64_t revision_beside(const struct lookup *lookup, const struct service *service,
                               const struct service *host, int64_t revision)
{
    if (!service->spec.sidecar)
        return service->revision;
    return sidecar_revision_beside(service, host, revision, lookup->view->revisions,
                                   lookup->view->revisions_n);
}

const struct task *companion_host(const struct planner *planner, const struct service *service,
                                  int64_t slot)
{
    const struct lookup *lookup = &planner->lookup;
    const struct service_tasks *host = find_host(lookup, service);
    const struct task *found = NULL;
    size_t place;
    for (size_t i = 0; host && i < host->n; i++) {
        const struct task *task = host->tasks[i];
        if (task->slot == slot && task->desired == DESIRED_RUN &&
            (pre_start_is_over(task) || spec_is_standalone(&service->spec) ||
             (service->spec.sidecar &&
              spec_early_sidecar(lookup_spec(lookup, host->service, task), service->name))) &&
            lookup_node(lookup, task->node_id, &place) && !is_ended(planner, task) &&
            revision_beside(lookup, service, host->service, task->revision))
            found = task; /* they are in order of their ids */
    }
    return found;
}

static int compare_id(const void *key, const void *element)
{
    int64_t id = *(const int64_t *)key;
    const struct task *task = element;
    return (id > task->id) - (id < task->id);
}

static const struct task *find_beside(const struct view *view, const struct task *task)
{
    const int64_t id = task_beside(task);
    return id != 0 && view->tasks_n > 0
               ? bsearch(&id, view->tasks, view->tasks_n, sizeof(*task), compare_id)
               : NULL;
}

bool companion_stays(const struct lookup *lookup, const struct task *task)
{
    const struct task *host = find_beside(lookup->view, task);
    return task_beside(task) == 0 || (host && host->desired == DESIRED_RUN);
}

bool companion_is_stranded(const struct lookup *lookup, const struct task *task)
{
    const struct task *host = find_beside(lookup->view, task);
    return host && task_is_terminal(host->state) && !task_is_terminal(task->state);
}

static bool is_needed_by(const struct service *companion, const struct service *host)
{
    return companion->spec.sidecar && !companion->removed && companion_is_with(companion, host) &&
           spec_needs_sidecar(&host->spec, companion->name);
}

/* True if the removed @companion is needed by the revision that the rollout of @host replaces. */
static bool was_needed(const struct lookup *lookup, const struct service *companion,
                       const struct service *host)
{
    const struct spec *before = sidecar_has_left(companion, host)
                                    ? lookup_revision(lookup, host, host->stable_revision)
                                    : NULL;
    return before && spec_needs_sidecar(before, companion->name);
}

/* A sidecar that its host needs follows the order of that. */
static bool can_run_twice(const struct lookup *lookup, const struct service *service, int64_t slot)
{
    const struct service_tasks *host = find_host(lookup, service);
    const bool starts_first =
        service->spec.update.order == ORDER_START_FIRST ||
        (host &&
         (is_needed_by(service, host->service) || was_needed(lookup, service, host->service)) &&
         host->service->spec.update.order == ORDER_START_FIRST);
    bool writes = false;
    for (size_t i = 0; i < service->spec.mounts_n; i++)
        writes |= !service->spec.mounts[i].read_only;
    return (!writes || starts_first) && !slot_home_has_data(lookup, service, slot);
}

bool companions_can_overlap(const struct lookup *lookup, const struct service *host, int64_t slot,
                            bool is_move)
{
    for (size_t i = 0; i < lookup->companions_n; i++)
        if ((is_needed_by(lookup->companions[i], host) ||
             (is_move && was_needed(lookup, lookup->companions[i], host))) &&
            !can_run_twice(lookup, lookup->companions[i], slot))
            return false;
    return true;
}

/* True if the revision of @task of @host says which revision the sidecar @service has beside it. A
 * sidecar that is changed alone has a rollout of its own. */
static bool is_tied(const struct service *service, const struct service *host,
                    const struct task *task)
{
    const bool is_needed = is_needed_by(service, host);
    const bool is_changed_alone = service->revision_ms > host->revision_ms && !service->removed;
    if (!task_standing_is_outdated(host, task))
        return is_needed && !is_changed_alone;
    return is_needed || !is_changed_alone || !rollout_is_paused(host);
}

int64_t companion_revision(const struct planner *planner, const struct service *service,
                           int64_t slot)
{
    const struct task *task = service->spec.sidecar ? companion_host(planner, service, slot) : NULL;
    const struct service *host = task ? find_host(&planner->lookup, service)->service : NULL;
    return host && is_tied(service, host, task)
               ? revision_beside(&planner->lookup, service, host, task->revision)
               : 0;
}

/* The task of @host that the sidecar @task is beside, or NULL. */
static const struct task *host_of(const struct service_tasks *host, const struct task *task)
{
    for (size_t i = 0; host && i < host->n; i++)
        if (host->tasks[i]->id == task->network_task)
            return host->tasks[i];
    return NULL;
}

bool companion_goes_with_host(const struct lookup *lookup, const struct service *service,
                              const struct task *task)
{
    const struct service_tasks *host = service->spec.sidecar ? find_host(lookup, service) : NULL;
    const struct task *own = host_of(host, task);
    return own && task_standing_is_outdated(host->service, own) &&
           is_tied(service, host->service, own) &&
           (task_is_healthy(task) ||
            task->revision == revision_beside(lookup, service, host->service, own->revision));
}

const struct service *companion_left_partner(const struct lookup *lookup,
                                             const struct service *service)
{
    const struct service_tasks *host = service->spec.sidecar ? find_host(lookup, service) : NULL;
    bool next_serves = false;
    if (!host || !lookup->view->keeps_left_sidecars || !sidecar_has_left(service, host->service))
        return NULL;
    const struct service *partner = host->service;
    for (size_t i = 0; i < host->n; i++) {
        const struct task *task = host->tasks[i];
        if (task->desired == DESIRED_RUN &&
            revision_beside(lookup, service, partner, task->revision))
            return partner;
        next_serves |= !task_standing_is_outdated(partner, task) && task_works(task);
    }
    /* A rollout that is held back fills an empty slot with the revision before it. */
    const bool may_return =
        rollout_is_paused(partner) || (!rollout_is_settled(partner->rollout) && !next_serves);
    return may_return && revision_beside(lookup, service, partner, partner->stable_revision)
               ? partner
               : NULL;
}

bool companion_is_still_wanted(const struct lookup *lookup, const struct service *service,
                               int64_t slot)
{
    const struct service_tasks *host = find_host(lookup, service);
    for (size_t i = 0; host && i < host->n; i++)
        if (host->tasks[i]->slot == slot && host->tasks[i]->desired == DESIRED_RUN &&
            revision_beside(lookup, service, host->service, host->tasks[i]->revision))
            return true;
    return false;
}

bool companion_yields(const struct planner *planner, const struct service *service,
                      const struct task *task)
{
    const struct task *other =
        service->spec.sidecar ? companion_host(planner, service, task->slot) : NULL;
    if (!other || other->id >= task->network_task)
        return false;
    const struct service_tasks *host = find_host(&planner->lookup, service);
    const struct task *own = host_of(host, task);
    return !own || own->desired != DESIRED_RUN || is_ended(planner, own) ||
           (service->removed && !task_standing_is_outdated(host->service, own));
}

/* companion_host() overlooks a newer host that is between two runs, or has failed for good. Its
 * companion must not take the place of @task then. */
static bool has_newer_sibling(const struct planner *planner, const struct service *service,
                              const struct task *task)
{
    const struct service_tasks *own = lookup_service(&planner->lookup, service, service->name);
    for (size_t i = 0; own && i < own->n; i++) {
        const struct task *other = own->tasks[i];
        if (other->slot == task->slot && other->network_task > task->network_task &&
            other->desired == DESIRED_RUN && !task_is_terminal(other->state) &&
            companion_stays(&planner->lookup, other) &&
            !is_ended(planner, find_beside(planner->view, other)))
            return true;
    }
    return false;
}

bool companion_is_behind(const struct planner *planner, const struct service *service,
                         const struct task *task)
{
    if (task->network_task == 0 || spec_is_standalone(&service->spec) ||
        task->desired != DESIRED_RUN)
        return false;
    if (!can_run_twice(&planner->lookup, service, task->slot))
        return false;
    const struct task *host = companion_host(planner, service, task->slot);
    return ((host && host->id > task->network_task) || has_newer_sibling(planner, service, task)) &&
           companion_stays(&planner->lookup, task);
}

void companion_waits_for(const struct lookup *lookup, const struct service *service, int64_t slot,
                         char *out, size_t size)
{
    const char *stack = spec_network_stack(&service->spec, str_or_empty(service->stack));
    const char *name = spec_beside(&service->spec);
    const char *what = *str_or_empty(service->spec.partner) ? "namespace" : "network";
    size_t place;
    if (!mode_is_global(service->spec.mode))
        snprintf(out, size, "%.24s.%.24s.%" PRId64 ", whose %s it shares, to run", stack, name,
                 slot, what);
    else
        snprintf(out, size, "%.24s.%.24s on %.20s, whose %s it shares, to run", stack, name,
                 lookup_node(lookup, slot, &place) ? str_or_empty(lookup->view->nodes[place].name)
                                                   : "its node",
                 what);
}

bool companions_have_written(const struct lookup *lookup, const struct service *service,
                             const struct task *task)
{
    bool has = task->written.directories_n > 0 && !service->spec.no_affinity;
    for (size_t i = 0; i < lookup->companions_n && !has; i++) {
        const struct service *row = lookup->companions[i];
        const struct service_tasks *other = lookup_service(lookup, row, row->name);
        for (size_t k = 0; other && k < other->n && !row->spec.no_affinity; k++)
            has |= task_beside(other->tasks[k]) == task->id &&
                   other->tasks[k]->written.directories_n > 0;
    }
    return has;
}
