/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/rollout/replace_task.h"

#include "base/base.h"
#include "base/container/device_request.h"
#include "scheduler/placement/companion.h"
#include "scheduler/placement/filter.h"
#include "scheduler/placement/quota_cap.h"
#include "scheduler/rollout/depends.h"
#include "scheduler/rollout/stateful_order.h"
#include "scheduler/rollout/stop_order.h"
#include "scheduler/rollout/supervise.h"
#include "scheduler/storage/replication.h"
#include "scheduler/storage/slot_home.h"
#include "store/storage/storage.h"
#include "store/task/run_once.h"
#include "store/task/task_serving.h"
#include "store/task/task_standing.h"

#include <sys/param.h>

enum {
    MOVED_STEADY_MS = 1000,      /* a revision that ran elsewhere has less to prove */
    SCALE_DOWN_WAIT_MS = 120000, /* at most: the remaining tasks may never serve */
    LIVE_MOVE_MAX_MS = 600000,   /* for which a task stays frozen without its copy starting */
};

/* --- which revision --------------------------------------------------------------------------- */

/* The newest revision before the service's own of which a task serves, or else its own if a task
 * of that does. 0: no task serves. */
static int64_t serving_revision(const struct slots *slots)
{
    int64_t older = 0, own = 0;
    for (size_t i = 0; i < slots->service->n; i++) {
        const struct task *task = slots->service->tasks[i];
        if (task->desired != DESIRED_RUN || !task_works(task))
            continue;
        if (task_standing_is_outdated(slots_service(slots), task))
            older = MAX(older, task->revision);
        else
            own = task->revision;
    }
    return older ? older : own;
}

static int64_t last_good_revision(const struct slots *slots, const struct slot *slot)
{
    const struct service *service = slots_service(slots);
    const struct task *last = slot->task ? slot->task : slot->former;
    /* An older revision may not understand the data that a newer one has written. */
    const bool writes = spec_writes_storage(&service->spec) || slots_has_data(slots, slot);
    if (last && (task_works(last) || (writes && last->run > 0)))
        return last->revision;
    const int64_t serving = serving_revision(slots);
    if (serving)
        return serving;
    return writes && rollout_is_paused(service) ? service->revision : service->stable_revision;
}

int64_t replace_revision(const struct slots *slots, const struct slot *slot)
{
    const struct service *service = slots_service(slots);
    const int64_t of_host = companion_revision(slots->planner, service, slot->id);
    if (!(slots->held_back || of_host) || !slots->planner->view->starts_old_revisions)
        return service->revision;
    const int64_t revision = of_host ?: last_good_revision(slots, slot);
    const struct spec *spec = lookup_revision(&slots->planner->lookup, service, revision);
    /* Its slots must be the same ones. */
    const bool fits = spec && spec->mode == service->spec.mode &&
                      str_equal(spec_beside(spec), spec_beside(&service->spec));
    return fits ? revision : service->revision;
}

/* --- in which order --------------------------------------------------------------------------- */

/* True when it is reached by a fixed address alone, with none of the service in front: so it is on
 * a macvlan. Two tasks with one address and MAC leave switches pointing at the one that ends. */
static bool has_bare_address(const struct service *service)
{
    for (size_t i = 0; i < service->reserved_n; i++) {
        bool bare = *str_or_empty(service->reserved[i].address) != '\0';
        for (size_t k = 0; k < service->addresses_n; k++)
            bare &= service->addresses[k].network_id != service->reserved[i].network_id;
        if (bare)
            return true;
    }
    return false;
}

static bool can_overlap(const struct lookup *lookup, const struct service *service, int64_t slot)
{
    const struct spec *spec = &service->spec;
    return !spec->options.network_host && !spec->single && !spec->stateful.on &&
           !has_bare_address(service) && !service_is_companion(service) &&
           !slot_home_has_data(lookup, service, slot);
}

/* An update, unlike a move, brings other mounts, and puts the second task on the same node. */
static bool fits_beside(const struct view *view, const struct service *service)
{
    const struct spec *spec = &service->spec;
    return !spec_writes_storage(spec) && !filter_has_node_port(spec) &&
           spec->options.devices_n == 0 && !options_request_devices(&spec->options) &&
           quota_fits_twice(view, service->id);
}

/* A Deployment has one strategy, for updates and for rollbacks. */
static bool says_start_first(const struct service *service)
{
    return rollout_policy(service)->order == ORDER_START_FIRST ||
           (service->spec.lifecycle.patient && service->spec.update.order == ORDER_START_FIRST);
}

/* Whether a task of @revision starts before @old stops. */
static bool starts_first(const struct planner *planner, const struct service *service,
                         const struct task *old, int64_t revision, enum replace_cause cause)
{
    const struct update_policy *policy = rollout_policy(service);
    if (!can_overlap(&planner->lookup, service, old->slot) ||
        !companions_can_overlap(&planner->lookup, service, old->slot, revision == old->revision))
        return false;
    if (cause == REPLACE_MOVE &&
        (!task_is_healthy(old) || !quota_fits_twice(planner->view, service->id)))
        return false;
    if (says_start_first(service))
        return true;
    if (revision != old->revision &&
        !(policy->prefers_start_first && fits_beside(planner->view, service)))
        return false;
    return !service->spec.stops_first &&
           !spec_writes_storage(lookup_spec(&planner->lookup, service, old));
}

/* True if the task of @slot is to take its memory to a task of @revision. */
static bool moves_live(const struct slots *slots, const struct slot *slot, int64_t revision)
{
    const struct view *view = slots->planner->view;
    const struct service *service = slots_service(slots);
    const struct task *old = slot->task;
    return (old->move_is_live || slot->node->drain_is_live) &&
           slots_is_leaving(slots, old, slot->node) && revision == old->revision &&
           !live_move_obstacle(service, old, view->services, view->services_n);
}

/* A task whose named volumes are on their way moves live or not at all. Returns true if its move is
 * canceled for that. */
static bool cancels_live_move(struct slots *slots, const struct slot *slot)
{
    const struct view *view = slots->planner->view;
    const struct task *old = slot->task;
    const char *obstacle =
        old->move_group == 0
            ? NULL
            : live_move_obstacle(slots_service(slots), old, view->services, view->services_n);
    if (obstacle && !task_is_terminal(old->state))
        planner_move(slots->planner, slots_service(slots), old, 0, "%s", obstacle);
    return obstacle && !task_is_terminal(old->state);
}

bool replace_must_finish(const struct planner *planner, const struct service *service,
                         const struct task *task, enum replace_cause cause)
{
    const struct view *view = planner->view;
    return task_may_be_working(task) &&
           run_once_applies_to_service(service, lookup_spec(&planner->lookup, service, task),
                                       view->services, view->services_n) &&
           (cause != REPLACE_UPDATE ||
            service_is_migration(service, view->services, view->services_n));
}

bool replace_is_put_off(struct planner *planner, const struct service *service,
                        const struct task *task, enum replace_cause cause)
{
    if (!replace_must_finish(planner, service, task, cause))
        return false;
    struct unplaced *unplaced = planner_unplaced(planner, service, task->slot);
    size_t place;
    const bool leaves =
        cause == REPLACE_MOVE && lookup_node(&planner->lookup, task->node_id, &place);
    snprintf(unplaced->waits_for, sizeof(unplaced->waits_for),
             "its running task to finish%s%.64s; 'wherry service kill' ends that",
             leaves ? " before it leaves " : "",
             leaves ? str_or_empty(planner->view->nodes[place].name) : "");
    return true;
}

const struct service *replace_awaited_migration(struct slots *slots, const struct slot *slot)
{
    if (!task_is_healthy(slot->task)) /* the migration may be waiting for its replacement */
        return NULL;
    if (!slots->knows_migration)
        slots->migration = depends_running_migration(&slots->planner->lookup, slots_service(slots));
    slots->knows_migration = true;
    return slots->migration;
}

/* True if work that runs once has to finish before the task of @slot stops. That is noted. */
static bool awaits_work(struct slots *slots, const struct slot *slot, enum replace_cause cause)
{
    char waits_for[WAITS_FOR_BYTES];
    if (replace_is_put_off(slots->planner, slots_service(slots), slot->task, cause))
        return true;
    const struct service *migration = replace_awaited_migration(slots, slot);
    if (!migration)
        return false;
    snprintf(waits_for, sizeof(waits_for),
             "the migration %.63s.%.63s to finish; 'wherry service kill' ends that",
             migration->stack, migration->name);
    slots_note_wait(slots, slot, waits_for);
    return true;
}

static bool is_on_live_node(const struct lookup *lookup, const struct task *task)
{
    size_t place;
    return lookup_node(lookup, task->node_id, &place) &&
           lookup->view->nodes[place].status == NODE_UP;
}

static bool another_serves(const struct planner *planner, const struct service_tasks *service,
                           const struct task *task)
{
    for (size_t i = 0; i < service->n; i++) {
        const struct task *other = service->tasks[i];
        if (other != task && other->desired == DESIRED_RUN && task_serving_is_known(other) &&
            is_on_live_node(&planner->lookup, other))
            return true;
    }
    return false;
}

bool replace_is_unnoticed(const struct planner *planner, const struct service_tasks *service,
                          const struct task *task)
{
    return task_serving_is_known(task) &&
           (starts_first(planner, service->service, task, task->revision, REPLACE_MOVE) ||
            another_serves(planner, service, task));
}

/* --- what counts as ready --------------------------------------------------------------------- */

static const struct task *find_beside(const struct service_tasks *sidecar, const struct task *host)
{
    for (size_t i = 0; i < sidecar->n; i++)
        if (sidecar->tasks[i]->network_task == host->id &&
            sidecar->tasks[i]->desired == DESIRED_RUN)
            return sidecar->tasks[i];
    return NULL;
}

/* A sidecar that cannot run twice starts only after @old has stopped, so it is not waited for. */
static bool are_sidecars_ready(const struct slots *slots, const struct task *successor,
                               const struct task *old)
{
    const struct lookup *lookup = &slots->planner->lookup;
    for (size_t i = 0; i < lookup->companions_n; i++) {
        const struct service *row = lookup->companions[i];
        if (!row->spec.sidecar || !companion_is_with(row, slots_service(slots)))
            continue;
        const struct service_tasks *sidecar = lookup_service(lookup, row, row->name);
        const struct task *before = find_beside(sidecar, old);
        const struct task *next = find_beside(sidecar, successor);
        if (before && task_is_healthy(before) && companion_is_behind(slots->planner, row, before) &&
            (!next || !task_is_healthy(next) || !task_listens_like(next, before)))
            return false;
    }
    return true;
}

bool replace_is_ready(struct slots *slots, const struct task *successor, const struct task *old)
{
    if (!task_is_healthy(successor))
        return successor->state == TASK_COMPLETE;
    if (!task_listens_like(successor, old) || !are_sidecars_ready(slots, successor, old))
        return false;
    if (successor->health != HEALTH_NONE)
        return true;
    /* A program that exits at once is running for a moment too. */
    int64_t steady_ms = MOVED_STEADY_MS;
    if (successor->revision != old->revision) {
        const int64_t monitor_ms = rollout_policy(slots_service(slots))->monitor_ms;
        steady_ms = monitor_ms > 0 ? MIN(monitor_ms, ROLLOUT_MONITOR_MS) : ROLLOUT_MONITOR_MS;
    }
    /* Its node says since when it runs, by a clock that may be behind. */
    const int64_t since_ms = MAX(successor->state_ms, successor->created_ms);
    if (slots->planner->view->now_ms - since_ms >= steady_ms)
        return true;
    planner_wake(slots->planner, since_ms + steady_ms);
    return false;
}

/* True if none of the tasks that remain serves, and one is on its way. */
static bool are_remaining_starting(const struct lookup *lookup, const struct service_tasks *service)
{
    bool is_coming = false;
    for (size_t i = 0; i < service->n; i++) {
        const struct task *task = service->tasks[i];
        if (task->slot > service->service->spec.replicas || task->desired == DESIRED_END ||
            task_is_terminal(task->state) || !is_on_live_node(lookup, task))
            continue;
        if (task_serving_is_possible(task))
            return false;
        is_coming |= task->attempts == 0 && !task->stopped && task->health != HEALTH_UNHEALTHY;
    }
    return is_coming;
}

/* True if the surplus @task has to serve until one that remains does. */
static bool serves_for_remaining(const struct slots *slots, const struct task *task)
{
    struct planner *planner = slots->planner;
    const struct service_tasks *tasks = slots->service;
    if (slots_are_nodes(slots))
        return false;
    if (tasks->service->spec.sidecar) { /* it stays as long as its host */
        task = companion_host(planner, tasks->service, task->slot);
        tasks = lookup_service(&planner->lookup, tasks->service, tasks->service->spec.network_of);
    }
    if (!task || !tasks || !task_serving_is_known(task) || !is_on_live_node(&planner->lookup, task))
        return false;
    const int64_t since_ms = tasks->service->updated_ms;
    if (planner->view->now_ms - since_ms >= SCALE_DOWN_WAIT_MS ||
        !are_remaining_starting(&planner->lookup, tasks))
        return false;
    planner_wake(planner, since_ms + SCALE_DOWN_WAIT_MS);
    return true;
}

/* --- where ------------------------------------------------------------------------------------ */

static void note_refusals(struct slots *slots, const struct slot *slot,
                          const int64_t refused[REFUSED_MAX])
{
    struct unplaced *unplaced = planner_unplaced(slots->planner, slots_service(slots), slot->id);
    int64_t node_id;
    unplaced->nodes =
        slots_node_of(slots, slot, &node_id) ? 1 : (int64_t)slots->planner->view->nodes_n;
    memcpy(unplaced->refused, refused, sizeof(unplaced->refused));
}

static bool waits_for_host(struct slots *slots, const struct slot *slot)
{
    char waits_for[WAITS_FOR_BYTES];
    if (!slots_lacks_host(slots, slot))
        return false;
    companion_waits_for(&slots->planner->lookup, slots_service(slots), slot->id, waits_for,
                        sizeof(waits_for));
    slots_note_wait(slots, slot, waits_for);
    return true;
}

/* Take the node that has the volumes of @slot, if it fits. */
static bool take_home(struct slots *slots, const struct slot *slot, int64_t *ret_node_id)
{
    struct planner *planner = slots->planner;
    size_t place;
    if (!slot_home(&planner->lookup, slots_service(slots), slot->id, &place) ||
        placement_take_told(slots->placement, &planner->ledger.nodes[place]) != NOT_REFUSED)
        return false;
    *ret_node_id = planner->view->nodes[place].id;
    return true;
}

/* Take a node for the only task of @slot, or note why none fits. */
static bool take_any(struct slots *slots, const struct slot *slot, int64_t *ret_node_id)
{
    int64_t refused[REFUSED_MAX] = {0};
    const bool given = slots_node_of(slots, slot, ret_node_id);
    if (given
            ? placement_take_on(slots->placement, *ret_node_id, refused)
            : take_home(slots, slot, ret_node_id) || placement_take(slots->placement, ret_node_id))
        return true;
    note_refusals(slots, slot, given ? refused : slots->placement->refused);
    return false;
}

/* Take the node to which the task of @slot is told to go, or cancel that move. */
static bool take_told(struct slots *slots, const struct slot *slot, int64_t *ret_node_id)
{
    struct planner *planner = slots->planner;
    const struct task *task = slot->task;
    size_t place;
    if (!lookup_node(&planner->lookup, task->move_to, &place)) {
        planner_move(planner, slots_service(slots), task, 0, "its node was removed");
        return false;
    }
    struct node_ledger *page = &planner->ledger.nodes[place];
    const enum refusal refusal = placement_take_told(slots->placement, page);
    if (refusal != NOT_REFUSED) {
        planner_move(planner, slots_service(slots), task, 0, "%s %s",
                     str_or_empty(page->node->name), refusal_text_of_one(refusal));
        return false;
    }
    *ret_node_id = task->move_to;
    return true;
}

/* Take a node for a second task of @slot. With @hold it starts only when the first is over. */
static bool take_beside(struct slots *slots, const struct slot *slot, bool hold,
                        int64_t *ret_node_id)
{
    const struct task *old = slot->task;
    int64_t refused[REFUSED_MAX] = {0};
    bool found;
    if (slots_lacks_host(slots, slot) || slot->has_behind) /* a slot has two tasks at most */
        return false;
    if (slots_node_of(slots, slot, ret_node_id))
        found = placement_take_on(slots->placement, *ret_node_id, refused);
    else if (old->move_to > 0 && slot->node->availability != AVAILABLE_DRAIN)
        found = take_told(slots, slot, ret_node_id);
    else if (!slots_is_leaving(slots, old, slot->node) && slots_has_data(slots, slot))
        found = placement_take_again(slots->placement, slot->node->id, ret_node_id);
    else
        found = placement_take_after(slots->placement, slot->node->id, hold, old->move_to == 0,
                                     ret_node_id);
    if (!found && old->move_to < 0)
        planner_move(slots->planner, slots_service(slots), old, 0, "no other node is suitable");
    return found;
}

/* True when a node will fit once the task of @slot is over. Otherwise the slot's wait is noted. */
static bool fits_afterwards(struct slots *slots, const struct slot *slot)
{
    const struct planner *planner = slots->planner;
    int64_t refused[REFUSED_MAX] = {0};
    int64_t node_id;
    size_t place;
    if (waits_for_host(slots, slot))
        return false;
    if (!slots_node_of(slots, slot, &node_id)) {
        if (placement_after(slots->placement, slot->task, refused))
            return true;
        note_refusals(slots, slot, refused);
        return false;
    }
    check(lookup_node(&planner->lookup, node_id, &place));
    struct node_ledger page = planner->ledger.nodes[place];
    if (!task_is_terminal(slot->task->state))
        ledger_return(&page, lookup_spec(&planner->lookup, slots_service(slots), slot->task));
    const enum refusal refusal = filter_node(&slots->placement->demand, &page);
    if (refusal == NOT_REFUSED)
        return true;
    refused[refusal]++;
    note_refusals(slots, slot, refused);
    return false;
}

/* --- the steps -------------------------------------------------------------------------------- */

static void end_old(struct slots *slots, struct slot *slot, enum replace_cause cause)
{
    const char *node = str_or_empty(slot->node->name);
    char reason[sizeof(((struct step *)0)->reason)];
    if (cause == REPLACE_UPDATE)
        snprintf(reason, sizeof(reason), "update to revision %" PRId64,
                 slots_service(slots)->revision);
    else if (cause == REPLACE_LOST)
        snprintf(reason, sizeof(reason), "node %s is down", node);
    else if (slot->node->availability == AVAILABLE_DRAIN)
        snprintf(reason, sizeof(reason), "node %s is draining", node);
    else
        snprintf(reason, sizeof(reason), "moves: %s", str_or_empty(slot->task->move_reason));
    if (cause == REPLACE_LOST)
        planner_end(slots->planner, slots_service(slots), slot->task, "%s", reason);
    else
        slots_end(slots, slot, reason);
}

static bool is_over_quota(struct slots *slots, const struct slot *slot)
{
    int64_t placed = 0;
    if (slots->planner->view->quota_caps_n == 0 || slot->state != SLOT_MISSING)
        return false;
    for (size_t i = 0; i < slots->n; i++)
        placed += slots->list[i].task || slots->list[i].state == SLOT_PLACED;
    return quota_cap_holds(slots->planner, slots_service(slots), slot->id, placed);
}

/* True when the empty or lost @slot may get a task of @revision. Otherwise its wait is noted. */
static bool may_fill(struct slots *slots, const struct slot *slot, int64_t revision)
{
    const struct lookup *lookup = &slots->planner->lookup;
    const struct service *service = slots_service(slots);
    char waits_for[WAITS_FOR_BYTES];
    if (filter_home_is_away(lookup, service, waits_for, sizeof(waits_for)) ||
        (revision == service->revision && !depends_let_start(lookup, slots->service, waits_for))) {
        slots_note_wait(slots, slot, waits_for)->waits_for_data =
            replication_is_busy(lookup, &service->spec);
        return false;
    }
    return !stateful_order_holds_start(slots, slot, &slots->ordered_cursor) &&
           !waits_for_host(slots, slot) && !is_over_quota(slots, slot);
}

/* Nothing runs in @slot that the new task could overlap with. */
static bool fill(struct slots *slots, struct slot *slot, enum replace_cause cause, int64_t revision)
{
    const struct service *service = slots_service(slots);
    int64_t node_id = 0;
    if (!slot->held && (!may_fill(slots, slot, revision) || !take_any(slots, slot, &node_id))) {
        slot->state = cause == REPLACE_LOST ? SLOT_CLOSED : SLOT_UNPLACED;
        return false;
    }
    if (cause == REPLACE_LOST)
        end_old(slots, slot, cause);
    if (slot->held)
        planner_release(slots->planner, service, slot->held);
    else
        planner_create(slots->planner, service, revision, slot->id, node_id, slot->has_behind,
                       false);
    slot->state = SLOT_PLACED;
    return true;
}

/* End the task of @slot, which gets no other. */
static bool retire(struct slots *slots, const struct slot *slot)
{
    struct planner *planner = slots->planner;
    const struct service *service = slots_service(slots);
    const struct task *task = slot->task;
    if (service->stopped) {
        if (stop_order_holds(planner, service, task))
            return false;
        planner_end(planner, service, task, "service stopped");
    } else if (service->removed) {
        planner_end(planner, service, task, "service removed");
    } else if (stateful_order_holds_surplus(slots, task) || serves_for_remaining(slots, task)) {
        return false;
    } else if (!slots_are_nodes(slots) || task->slot != task->node_id) {
        planner_end(planner, service, task, "scaled down");
    } else {
        planner_end(planner, service, task, "node %s %s", str_or_empty(slot->node->name),
                    slot->node->availability == AVAILABLE_DRAIN
                        ? "is draining"
                        : "no longer meets the constraints");
    }
    return true;
}

bool replace_task(struct slots *slots, struct slot *slot, enum replace_cause cause)
{
    if (cause == REPLACE_SURPLUS)
        return retire(slots, slot);
    const struct service *service = slots_service(slots);
    const int64_t revision = replace_revision(slots, slot);
    int64_t node_id = 0;
    placement_set_revision(slots->placement, revision);
    if (cause == REPLACE_EMPTY || cause == REPLACE_LOST)
        return fill(slots, slot, cause, revision);
    check(slot->state == SLOT_HELD && !slot->successor && !slot->held);
    const struct task *old = slot->task;
    const bool is_over = task_is_terminal(old->state);
    const bool overlaps = !moves_live(slots, slot, revision) &&
                          starts_first(slots->planner, service, old, revision, cause);
    const bool is_forced = cause == REPLACE_MOVE && slot->node->availability == AVAILABLE_DRAIN;
    if (cause == REPLACE_MOVE && !is_forced && old->move_awaits_check)
        return false;
    if (cancels_live_move(slots, slot) || awaits_work(slots, slot, cause) ||
        (!is_over && slot->blocked) ||
        companion_goes_with_host(&slots->planner->lookup, service, old))
        return false;
    if (!is_over && take_beside(slots, slot, !overlaps, &node_id)) {
        planner_create(slots->planner, service, revision, slot->id, node_id, true, !overlaps);
        return true;
    }
    /* Only a drain leaves a slot without a task for which there is room. */
    if (!is_forced && (cause == REPLACE_MOVE || !fits_afterwards(slots, slot)))
        return false;
    end_old(slots, slot, cause);
    return true;
}

void replace_missing(struct slots *slots)
{
    slots->ordered_cursor = 0;
    for (struct slot *slot = slots->list; slot < slots->list + slots->n; slot++)
        if (slot->state == SLOT_MISSING || slot->state == SLOT_LOST)
            replace_task(slots, slot, slot->state == SLOT_LOST ? REPLACE_LOST : REPLACE_EMPTY);
}

/* Unless it @is_stuck, that is a wait as in every update. */
static void note_unready(struct slots *slots, const struct slot *slot, const char *why,
                         bool is_stuck)
{
    char waits_for[WAITS_FOR_BYTES];
    /* The command lines of 0.8.0 and 0.9.0 match this text. */
    snprintf(waits_for, sizeof(waits_for), "its successor to be ready%s%.240s", *why ? ": " : "",
             why);
    slots_note_wait(slots, slot, waits_for)->waits_for_successor = !is_stuck;
}

/* The nodes go on by themselves, but a successor may wait for something that never comes. */
static void watch_live_move(struct slots *slots, const struct task *held)
{
    const int64_t due_ms = held->live.began_ms + LIVE_MOVE_MAX_MS;
    if (held->live.phase == LIVE_RESTORING)
        return;
    if (slots->planner->view->now_ms < due_ms)
        planner_wake(slots->planner, due_ms);
    else
        planner_end(slots->planner, slots_service(slots), held, "it was not ready after %d minutes",
                    LIVE_MOVE_MAX_MS / 60000);
}

/* A task that could not start has done so after all, or the other replicas have failed since a move
 * was decided that nobody waits for. */
static bool has_become_needed(const struct slots *slots, const struct slot *slot)
{
    const struct task *old = slot->task;
    return old->move_to != 0 && old->move_is_optional &&
           slot->node->availability != AVAILABLE_DRAIN && old->state == TASK_RUNNING &&
           (old->attempts == 0 || old->health == HEALTH_HEALTHY) &&
           !another_serves(slots->planner, slots->service, old);
}

/* Work that runs once can still start after its move has begun. Its successor would repeat it. */
static bool has_finished(const struct slots *slots, const struct slot *slot)
{
    const struct view *view = slots->planner->view;
    const struct service *service = slots_service(slots);
    const struct task *old = slot->task;
    return task_is_terminal(old->state) && slot->held->revision == old->revision &&
           (old->state == TASK_COMPLETE ||
            run_once_applies_to_service(service, lookup_spec(&slots->planner->lookup, service, old),
                                        view->services, view->services_n));
}

static void hand_over(struct slots *slots, struct slot *slot)
{
    const struct task *held = slot->held;
    if (moves_live(slots, slot, held->revision) && !held->renews_volumes)
        planner_live_move(slots->planner, slots_service(slots), slot->task, held);
    else
        end_old(slots, slot,
                held->revision == slot->task->revision ? REPLACE_MOVE : REPLACE_UPDATE);
}

void replace_hand_over(struct slots *slots)
{
    for (struct slot *slot = slots->list; slot < slots->list + slots->n; slot++) {
        if (slot->held && live_move_is_under_way(&slot->held->live)) {
            watch_live_move(slots, slot->held);
            continue;
        }
        if (slot->state == SLOT_HELD && slot->successor && task_is_healthy(slot->successor) &&
            !task_listens_like(slot->successor, slot->task))
            note_unready(slots, slot, "it does not listen on its ports yet", false);
        if (slot->state == SLOT_HELD && slot->held && has_finished(slots, slot))
            planner_end(slots->planner, slots_service(slots), steal(&slot->held),
                        "no longer needed as a replacement");
        if (slot->state != SLOT_HELD || !slot->held ||
            (slots->held_back && !slots_is_leaving(slots, slot->task, slot->node)))
            continue;
        if (cancels_live_move(slots, slot))
            continue;
        if (has_become_needed(slots, slot)) {
            planner_move(slots->planner, slots_service(slots), slot->task, 0,
                         "no other task serves");
            planner_end(slots->planner, slots_service(slots), steal(&slot->held),
                        "no longer needed as a replacement");
        } else if (!slot->held->ready && !task_is_terminal(slot->task->state)) {
            const char *why = str_or_empty(slot->held->message);
            note_unready(slots, slot, why, *why);
        } else if (stateful_order_holds_stop(slots, slot)) {
            /* It would take the turn of the replica that has failed since. */
            planner_end(slots->planner, slots_service(slots), steal(&slot->held),
                        "another replica is not healthy");
        } else if (!awaits_work(slots, slot, REPLACE_UPDATE)) {
            hand_over(slots, slot);
        }
    }
}
