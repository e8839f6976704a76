/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/rebalance.h"

#include "scheduler/failover/site_cut.h"
#include "scheduler/placement/affinity.h"
#include "scheduler/placement/companion.h"
#include "scheduler/placement/filter.h"
#include "scheduler/placement/quota_cap.h"
#include "scheduler/placement/spread.h"
#include "scheduler/rollout/replace_task.h"
#include "scheduler/rollout/supervise.h"
#include "scheduler/storage/slot_home.h"

#include "base/mem.h"
#include "store/storage/storage.h"
#include "store/task/task_standing.h"

/* True while a task is on its way somewhere. One that ends again and again goes nowhere. */
static bool is_moving(const struct planner *planner, const struct task *task)
{
    size_t place;
    if (!lookup_node(&planner->lookup, task->node_id, &place) ||
        planner->view->nodes[place].status != NODE_UP || task_is_terminal(task->state))
        return false;
    if (task->desired != DESIRED_RUN || task->move_to != 0)
        return true;
    if (task->run > 1)
        return false;
    return task->state == TASK_NEW || task->state == TASK_FETCHING ||
           task->state == TASK_CREATING || task->state == TASK_STARTING ||
           (task->state == TASK_RUNNING && task->health == HEALTH_STARTING);
}

static bool is_rolling(const struct service *service)
{
    return service->removed || service->rollout == ROLLOUT_UPDATING ||
           service->rollout == ROLLOUT_ROLLING_BACK;
}

/* True when nothing moves and nothing has changed lately. */
static bool is_quiet(struct planner *planner)
{
    const struct view *view = planner->view;
    int64_t at_ms = 0;
    for (size_t i = 0; i < view->tasks_n; i++)
        if (is_moving(planner, &view->tasks[i]))
            return false;
    for (size_t i = 0; i < view->services_n; i++)
        if (is_rolling(&view->services[i]))
            return false;
    for (size_t i = 0; i < view->nodes_n; i++) {
        const struct node *node = &view->nodes[i];
        int64_t since_ms = node->status_ms > node->joined_ms ? node->status_ms : node->joined_ms;
        at_ms = since_ms > at_ms ? since_ms : at_ms;
    }
    if (__builtin_add_overflow(at_ms, (int64_t)REBALANCE_REST_MS, &at_ms))
        return false;
    if (view->now_ms < at_ms)
        planner_wake(planner, at_ms);
    return view->now_ms >= at_ms;
}

bool service_is_movable(const struct service *service)
{
    const struct spec *spec = &service->spec;
    /* In a paused rollout, a slot may have two tasks. */
    if (spec->mode != MODE_REPLICATED || spec_is_standalone(spec) || service->stopped ||
        is_rolling(service) || rollout_is_paused(service) || service_is_companion(service))
        return false;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        enum storage_class class = storage_of_mount(&spec->mounts[i], NULL);
        /* A program may write to a copied file for the first time as it shuts down. */
        if (class == STORAGE_VOLUME || (class == STORAGE_COPY && !spec->mounts[i].read_only))
            return false;
    }
    return true;
}

/* A file that was written for one host does not declare what ties an only replica to its node, such
 * as the files that it has written. A sidecar is part of its partner, whose file decides. */
static bool allows_rebalancing(const struct spec *spec)
{
    const bool seems_free = (spec->replicas > 1 || spec->sidecar) && !colocation_uses_gateway(spec);
    return !spec->no_rebalance && (seems_free || spec->wants_rebalance);
}

/* Services whose tasks are where they are for a reason stay. */
static bool may_move(const struct service *service)
{
    const struct spec *spec = &service->spec;
    return !spec->single && !spec->stateful.on && allows_rebalancing(spec) &&
           !spec->options.network_host && service_is_movable(service);
}

/* The most tasks that change nodes when one of @service moves: itself and its companions. */
static int64_t tasks_per_move(const struct view *view, const struct service *service)
{
    int64_t n = 1;
    for (size_t i = 0; i < view->services_n; i++)
        n += service_is_companion(&view->services[i]) &&
             companion_is_with(&view->services[i], service);
    return n;
}

/* True when a task of @service, which is in focus, is better off on @to than on @from. */
static bool gains(const struct view *view, const struct service *service,
                  const struct node_ledger *from, const struct node_ledger *to)
{
    if (from->own - to->own >= 2)
        return true;
    if (to->lacks_swap && !from->lacks_swap)
        return false;
    return from->own > to->own && from->tasks - to->tasks >= REBALANCE_SKEW &&
           from->used >= to->used && from->tasks - to->tasks > tasks_per_move(view, service);
}

/* True when a move of @task would take along a companion that has to stay. */
static bool has_fixed_companion(const struct planner *planner, const struct task *task)
{
    for (size_t i = 0; i < planner->view->services_n; i++) {
        const struct service_tasks *other = &planner->lookup.services[i];
        if (!service_is_companion(other->service) || allows_rebalancing(&other->service->spec))
            continue;
        for (size_t k = 0; k < other->n; k++)
            if (task_beside(other->tasks[k]) == task->id && other->tasks[k]->desired == DESIRED_RUN)
                return true;
    }
    return false;
}

/* The healthy task of @service on @node_id that moves: the one of the highest slot. */
static const struct task *pick(const struct planner *planner, const struct service_tasks *service,
                               int64_t node_id)
{
    for (size_t i = service->n; i-- > 0;) {
        const struct task *task = service->tasks[i];
        if (task->node_id == node_id && task->desired == DESIRED_RUN &&
            replace_is_unnoticed(planner, service, task) &&
            !task_standing_is_outdated(service->service, task) &&
            !slot_home_has_data(&planner->lookup, service->service, task->slot) &&
            !companions_have_written(&planner->lookup, service->service, task) &&
            !has_fixed_companion(planner, task))
            return task;
    }
    return NULL;
}

static bool is_better_target(const struct node_ledger *a, const struct node_ledger *b)
{
    if (a->own != b->own)
        return a->own < b->own;
    return a->lacks_swap != b->lacks_swap ? b->lacks_swap : a->tasks < b->tasks;
}

/* Where a task of the service in focus is best placed: the fewest of its own, then of all. */
static const struct node_ledger *best_target(struct planner *planner, const struct demand *demand)
{
    const struct node_ledger *best = NULL;
    for (size_t i = 0; i < planner->ledger.n; i++) {
        const struct node_ledger *page = &planner->ledger.nodes[i];
        if (filter_node(demand, page) != NOT_REFUSED)
            continue;
        int64_t steady_ms = site_cut_steady_at_ms(planner->view, page->node);
        if (planner->view->now_ms < steady_ms) {
            planner_wake(planner, steady_ms);
            continue;
        }
        if (!best || is_better_target(page, best))
            best = page;
    }
    return best;
}

/* True when a task left a node because it failed there: nothing says that it would not now. */
static bool has_fled(const struct service_tasks *service)
{
    for (size_t i = 0; i < service->n; i++)
        if (service->tasks[i]->hops > 0)
            return true;
    return false;
}

static size_t place_of(const struct planner *planner, const struct node_ledger *page)
{
    return (size_t)(page - planner->ledger.nodes);
}

/* Move one task of @service, which is in focus, if that spreads it better over its labels. */
static bool spread_one(struct planner *planner, const struct service_tasks *service,
                       const struct demand *demand)
{
    const struct node_ledger *to = NULL, *from = NULL;
    struct spread spread;
    spread_init(&spread, &planner->ledger, &service->service->spec);
    for (size_t i = 0; i < planner->ledger.n; i++) {
        const struct node_ledger *page = &planner->ledger.nodes[i];
        int order = to ? spread_compare(&spread, i, place_of(planner, to)) : -1;
        if ((order < 0 || (order == 0 && page->own < to->own)) &&
            filter_node(demand, page) == NOT_REFUSED)
            to = page;
    }
    const struct task *task = NULL;
    for (size_t i = 0; to && i < planner->ledger.n; i++) {
        const struct node_ledger *page = &planner->ledger.nodes[i];
        if (page->node->status != NODE_UP || spread_skew(&spread, i, place_of(planner, to)) < 2)
            continue;
        int order = from ? spread_compare(&spread, i, place_of(planner, from)) : 1;
        const struct task *here = order > 0 || (order == 0 && page->own > from->own)
                                      ? pick(planner, service, page->node->id)
                                      : NULL;
        if (here) {
            from = page;
            task = here;
        }
    }
    spread_release(&spread);
    if (task)
        planner_move(planner, service->service, task, to->node->id,
                     "%s spreads the service more evenly", str_or_empty(to->node->name));
    return task != NULL;
}

/* Move one task of @service, if that is better. */
static bool move_one(struct planner *planner, const struct service_tasks *service)
{
    struct demand demand;
    if (affinity_keeps_in_place(&planner->lookup, service->service) || has_fled(service))
        return false;
    if (!quota_fits_twice(planner->view, service->service->id)) /* it would have to stop first */
        return false;
    ledger_focus(&planner->ledger, &planner->lookup, service);
    demand_init(&demand, &planner->lookup, service->service, &service->service->spec);
    if (service->service->spec.spread_n > 0)
        return spread_one(planner, service, &demand);
    const struct node_ledger *to = best_target(planner, &demand);
    const struct node_ledger *from = NULL;
    for (size_t i = 0; to && i < planner->ledger.n; i++) {
        const struct node_ledger *page = &planner->ledger.nodes[i];
        if (page->node->status == NODE_UP && gains(planner->view, service->service, page, to) &&
            (!from || page->own > from->own ||
             (page->own == from->own && page->tasks > from->tasks)))
            from = page;
    }
    const struct task *task = from ? pick(planner, service, from->node->id) : NULL;
    if (!task)
        return false;
    planner_move(planner, service->service, task, to->node->id, "%s has more free capacity",
                 str_or_empty(to->node->name));
    return true;
}

void rebalance(struct planner *planner)
{
    const struct view *view = planner->view;
    /* While upgrading, it is not known which tasks have slot volumes. */
    if (view->no_rebalance || view->upgrading || planner->plan->steps_n > 0 || !is_quiet(planner))
        return;
    for (size_t i = 0; i < view->services_n; i++) {
        if (may_move(&view->services[i]) && move_one(planner, &planner->lookup.services[i])) {
            planner->plan->steps[0].is_optional = view->marks_optional_moves;
            return;
        }
    }
}
