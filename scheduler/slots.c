/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/slots.h"

#include "scheduler/failover/patience.h"
#include "scheduler/failover/single.h"
#include "scheduler/placement/companion.h"
#include "scheduler/rollout/depends.h"
#include "scheduler/rollout/replace_task.h"
#include "scheduler/rollout/supervise.h"
#include "scheduler/storage/slot_home.h"
#include "scheduler/storage/writers.h"

#include "base/base.h"
#include "scheduler/rollout/stateful_order.h"
#include "store/task/run_once.h"
#include "store/task/task_standing.h"

const struct service *slots_service(const struct slots *slots)
{
    return slots->service->service;
}

bool slots_are_nodes(const struct slots *slots)
{
    return slots_service(slots)->spec.mode == MODE_GLOBAL;
}

bool slots_lacks_host(const struct slots *slots, const struct slot *slot)
{
    const struct service *service = slots_service(slots);
    return service_is_companion(service) && !companion_host(slots->planner, service, slot->id);
}

bool slots_node_of(const struct slots *slots, const struct slot *slot, int64_t *ret_node_id)
{
    const struct service *service = slots_service(slots);
    const struct task *host =
        service_is_companion(service) ? companion_host(slots->planner, service, slot->id) : NULL;
    if (!host && !slots_are_nodes(slots))
        return false;
    *ret_node_id = host ? host->node_id : slot->id;
    return true;
}

static bool is_current(const struct slots *slots, const struct task *task)
{
    return !task_standing_is_outdated(slots_service(slots), task);
}

/* --- the list ---------------------------------------------------------------------------- */

/* A global service wants a task on every node that is of its platform, meets its constraints and is
 * not being emptied, but for witnesses. What a node that is down has stays as it is. */
static void list_nodes(struct slots *slots)
{
    const struct view *view = slots->planner->view;
    bool stopped = slots_service(slots)->stopped;
    slots->n = view->nodes_n;
    slots->list = mem_alloc(slots->n, sizeof(*slots->list));
    for (size_t i = 0; i < slots->n; i++) {
        const struct node *node = &view->nodes[i];
        slots->list[i].id = node->id;
        if (node->witness || stopped)
            continue;
        bool fits = filter_global(&slots_service(slots)->spec, node);
        slots->list[i].wanted = fits || node->status != NODE_UP;
    }
}

static void list_replicas(struct slots *slots)
{
    const struct service *partner =
        companion_left_partner(&slots->planner->lookup, slots_service(slots));
    int64_t replicas = (partner ?: slots_service(slots))->spec.replicas;
    if (replicas < 0 ||
        (slots_service(slots)->stopped && !spec_is_standalone(&slots_service(slots)->spec)))
        replicas = 0;
    slots->n = replicas < SERVICE_SLOTS_MAX ? (size_t)replicas : SERVICE_SLOTS_MAX;
    slots->list = mem_alloc(slots->n, sizeof(*slots->list));
    for (size_t i = 0; i < slots->n; i++) {
        slots->list[i].id = (int64_t)i + 1;
        slots->list[i].wanted = true;
    }
}

/* The slot that @task is meant for, or NULL when the service does not want it. */
static struct slot *slot_of(const struct slots *slots, const struct task *task)
{
    size_t place;
    if (slots_are_nodes(slots)) {
        if (task->slot != task->node_id ||
            !lookup_node(&slots->planner->lookup, task->slot, &place))
            return NULL;
    } else {
        if (task->slot < 1 || task->slot > (int64_t)slots->n)
            return NULL;
        place = (size_t)task->slot - 1;
    }
    return slots->list[place].wanted ? &slots->list[place] : NULL;
}

/* --- tasks into slots -------------------------------------------------------------------- */

bool slots_is_leaving(const struct slots *slots, const struct task *task, const struct node *node)
{
    bool leaving = node->availability == AVAILABLE_DRAIN || task->move_to != 0;
    bool stays = slots_are_nodes(slots) || service_is_companion(slots_service(slots));
    return !stays && leaving && node->status == NODE_UP && !task_is_terminal(task->state);
}

bool slots_has_data(const struct slots *slots, const struct slot *slot)
{
    return slot_home_has_data(&slots->planner->lookup, slots_service(slots), slot->id);
}

static bool may_stay(const struct task *task, const struct node *node)
{
    return node->status == NODE_UP && node->availability != AVAILABLE_DRAIN && task->move_to == 0;
}

/* True when @next, on @next_node, is there to take over from @old. */
static bool follows(const struct slots *slots, const struct task *next,
                    const struct node *next_node, const struct task *old,
                    const struct node *old_node)
{
    const bool leaves = slots_is_leaving(slots, old, old_node);
    if (!may_stay(next, next_node))
        return false;
    if (!is_current(slots, next))
        return leaves && next->id > old->id;
    return leaves || (!is_current(slots, old) && old_node->status == NODE_UP);
}

/* True when @next must make room for a task of another revision in @slot. One of a rollout that is
 * held back stays until then, because it shows what went wrong. */
static bool is_in_the_way(const struct slots *slots, const struct slot *slot,
                          const struct task *next)
{
    const bool is_needed =
        !slot->task || slot->node->status != NODE_UP ||
        (slots_is_leaving(slots, slot->task, slot->node) && !rollout_must_judge(slots, next));
    return next->revision != replace_revision(slots, slot) &&
           (is_needed || !is_current(slots, next));
}

/* True when @old keeps its slot for as long as @next does not serve. */
static bool is_preferred(const struct slots *slots, const struct task *old, const struct task *next)
{
    return task_is_healthy(old) ||
           (slots->held_back && old->revision < next->revision && !task_is_terminal(old->state));
}

/* True when @a deserves the slot more than @b. */
static bool keeps_slot(const struct slots *slots, const struct task *a, const struct task *b)
{
    const struct lookup *lookup = &slots->planner->lookup;
    if (companion_stays(lookup, a) != companion_stays(lookup, b))
        return companion_stays(lookup, a);
    if (is_current(slots, a) != is_current(slots, b))
        return is_current(slots, a);
    if (task_is_healthy(a) != task_is_healthy(b))
        return task_is_healthy(a);
    return a->id < b->id;
}

/* The service does not want the slot of @task, so that is not in the list. */
static void end_surplus(struct slots *slots, const struct task *task, const struct node *node)
{
    struct slot surplus = {.id = task->slot, .task = task, .node = node};
    replace_task(slots, &surplus, REPLACE_SURPLUS);
}

/* The slot has a task and here is another, on @node: true when one of them is to take over from the
 * other, and that is seen to. */
static bool share(struct slots *slots, struct slot *slot, const struct task *task,
                  const struct node *node)
{
    const struct service *service = slots_service(slots);
    bool first = follows(slots, task, node, slot->task, slot->node);
    if (!first && !follows(slots, slot->task, slot->node, task, node))
        return false;
    const struct task *successor = first ? task : slot->task;
    const struct node *target = first ? node : slot->node;
    if (!first) {
        slot->task = task;
        slot->node = node;
    }
    if (!is_preferred(slots, slot->task, successor) || slots_has_data(slots, slot) ||
        replace_is_ready(slots, successor, slot->task)) {
        if (successor->revision == slot->task->revision)
            planner_end(slots->planner, service, slot->task, "moved to %s",
                        str_or_empty(target->name));
        else
            planner_end(slots->planner, service, slot->task, "update to revision %" PRId64,
                        successor->revision);
        slot->task = successor;
        slot->node = target;
        slot->blocked = true;
    } else if (is_in_the_way(slots, slot, successor)) {
        planner_end(slots->planner, service, successor, "no longer needed as a replacement");
        slot->blocked = true;
    } else {
        slot->successor = successor;
    }
    return true;
}

/* True when @old, of a former revision, is to go on though @new is there: that one has yet to show
 * that it serves, and one of them leaves its node or is lost before it could. */
static bool outlasts(struct slots *slots, const struct task *old, const struct node *old_node,
                     const struct task *new, const struct node *new_node)
{
    return !is_current(slots, old) && is_current(slots, new) &&
           (old_node->status == NODE_UP || slots->held_back) && is_preferred(slots, old, new) &&
           (new_node->status != NODE_UP || !replace_is_ready(slots, new, old));
}

/* @task, on @node, gets ready to follow what is in its slot. */
static void seat_held(struct slots *slots, const struct task *task, const struct node *node)
{
    struct slot *slot = slot_of(slots, task);
    struct write_answer answer;
    if (!slot)
        end_surplus(slots, task, node);
    else if (writers_evict(&slots->planner->lookup, slots_service(slots), task, &answer) &&
             answer.refusal == WRITE_NOT_HOME)
        planner_end(slots->planner, slots_service(slots), task, "%s", answer.cause);
    else if (!may_stay(task, node) || is_in_the_way(slots, slot, task) ||
             !companion_stays(&slots->planner->lookup, task) || slot->has_behind ||
             slots_service(slots)->removed)
        planner_end(slots->planner, slots_service(slots), task,
                    "no longer needed as a replacement");
    else if (slot->held)
        planner_end(slots->planner, slots_service(slots), task, "its slot has another replacement");
    else
        slot->held = task;
}

/* True when @task may still run where nobody sees it; then its slot, if it has one, stays empty. */
static bool hold_lease(struct slots *slots, struct slot *slot, const struct task *task)
{
    if (!single_holds(slots->planner, slots_service(slots), task))
        return false;
    if (slot) {
        slot->lease_of = task;
        slot->blocked = true;
    }
    return true;
}

/* @task is meant to run on @node. */
static void seat(struct slots *slots, const struct task *task, const struct node *node)
{
    struct slot *slot = slot_of(slots, task);
    if (!slot) {
        end_surplus(slots, task, node);
        return;
    }
    if (companion_yields(slots->planner, slots_service(slots), task)) {
        planner_end(slots->planner, slots_service(slots), task, "its slot has another task");
        slot->blocked |= node->status == NODE_UP && !task_is_terminal(task->state);
        return;
    }
    if (!slot->has_behind && companion_is_behind(slots->planner, slots_service(slots), task)) {
        slot->has_behind = true;
        return;
    }
    if (slot->task && !slot->successor && share(slots, slot, task, node))
        return;
    if (slot->task) {
        bool wins = !slot->successor && !outlasts(slots, slot->task, slot->node, task, node) &&
                    (outlasts(slots, task, node, slot->task, slot->node) ||
                     keeps_slot(slots, task, slot->task));
        const struct task *loser = wins ? slot->task : task;
        const struct node *there = wins ? slot->node : node;
        planner_end(slots->planner, slots_service(slots), loser, "its slot has another task");
        slot->blocked |= there->status == NODE_UP && !task_is_terminal(loser->state);
        hold_lease(slots, slot, loser);
        if (!wins)
            return;
    }
    slot->task = task;
    slot->node = node;
}

/* True if only the row of @task says which revision has written the data of @slot. */
static bool records_revision(const struct slots *slots, const struct slot *slot,
                             const struct task *task)
{
    if (!slot || !slots->held_back || task->run == 0 || !slots_has_data(slots, slot))
        return false;
    for (size_t i = 0; i < slots->service->n; i++)
        if (slots->service->tasks[i]->slot == task->slot && slots->service->tasks[i]->id > task->id)
            return false;
    return true;
}

/* The node of @task was removed. Its row stays for as long as @slot, which may be NULL, needs it.
 */
static void sort_orphan(struct slots *slots, struct slot *slot, const struct task *task)
{
    if (slot && task->state == TASK_COMPLETE && task->desired == DESIRED_RUN &&
        is_current(slots, task)) {
        slot->completed = true;
        return;
    }
    if (hold_lease(slots, slot, task))
        return;
    if (!records_revision(slots, slot, task)) {
        planner_remove(slots->planner, slots_service(slots), task, true);
        return;
    }
    slot->former = task;
    if (task->desired != DESIRED_END)
        planner_end(slots->planner, slots_service(slots), task, "its node was removed");
}

/* True if @task may still be writing on @node, which is down, and its slot waits for that. */
static bool may_still_write(const struct slots *slots, const struct task *task,
                            const struct node *node)
{
    return node->status != NODE_UP &&
           slot_home_is_pinned_to(&slots->planner->lookup, slots_service(slots), task);
}

/* True if @task of a withdrawn migration is neither at work nor the result of its revision. */
static bool is_withdrawn(const struct slots *slots, const struct task *task)
{
    return slots->withdrawn && task->desired != DESIRED_END && !task_may_be_working(task) &&
           (!is_current(slots, task) || !task_is_terminal(task->state));
}

/* Put @task where it belongs, or dispose of it. */
static void sort_task(struct slots *slots, const struct task *task)
{
    struct planner *planner = slots->planner;
    struct slot *slot = slot_of(slots, task);
    size_t place;
    if (!lookup_node(&planner->lookup, task->node_id, &place)) {
        sort_orphan(slots, slot, task);
        return;
    }
    const struct node *node = &planner->view->nodes[place];
    if (slot && task->desired == DESIRED_END && task->run > 0)
        slot->former = task;
    if (is_withdrawn(slots, task)) {
        planner_end(planner, slots_service(slots), task, "its release was rolled back");
    } else if (task->desired == DESIRED_RUN) {
        seat(slots, task, node);
    } else if (task->desired == DESIRED_READY) {
        seat_held(slots, task, node);
    } else if (task_is_terminal(task->state)) {
        planner_remove(planner, slots_service(slots), task, false);
    } else {
        hold_lease(slots, slot, task);
        if (slot)
            slot->blocked |= node->status == NODE_UP;
        if (slot && !slot->blocked && stateful_order_may_still_run(slots, task, node)) {
            slot->blocked = true;
            stateful_order_note_node(slots, task, node);
        }
        if (slot && !slot->blocked && may_still_write(slots, task, node))
            slot->blocked = patience_holds(planner, slots_service(slots), task, node);
    }
}

/* The task in @slot is to go, come what may. */
static void vacate(struct slots *slots, struct slot *slot, const char *reason)
{
    const struct task *task = slot->task;
    planner_end(slots->planner, slots_service(slots), task, "%s", reason);
    bool stopped =
        task_is_terminal(task->state) ||
        (slot->node->status != NODE_UP && !stateful_order_may_still_run(slots, task, slot->node) &&
         !may_still_write(slots, task, slot->node) &&
         !single_holds(slots->planner, slots_service(slots), task));
    slot->state = stopped && !slot->blocked ? SLOT_MISSING : SLOT_ENDING;
    slot->former = task;
    slot->task = NULL;
    slot->node = NULL;
}

/* When a database is split off from an application, its task waits for the application's old task
 * to stop writing. The application's update in turn may wait for the database. */
static bool blocks_new_writer(const struct slots *slots, const struct slot *slot)
{
    const struct lookup *lookup = &slots->planner->lookup;
    const struct service *service = slots_service(slots);
    const bool update_waits = slots->held_back || (slot->successor && slot->successor->run > 0);
    return update_waits && slot->task->state == TASK_RUNNING && !rollout_is_paused(service) &&
           writers_ask(lookup->view, lookup->data, service, slot->task, TASK_WAITING).refusal ==
               WRITE_OTHER_SERVICE;
}

static bool holds_up_drain(const struct slots *slots, const struct slot *slot)
{
    const struct service *service = slots_service(slots);
    return slot->node->availability == AVAILABLE_DRAIN && slot->node->status == NODE_UP &&
           !spec_is_standalone(&service->spec) &&
           companion_is_stranded(&slots->planner->lookup, slot->task) &&
           !replace_must_finish(slots->planner, service, slot->task, REPLACE_MOVE);
}

/* Tell what state @slot is in, now that all tasks are sorted. */
static void judge(struct slots *slots, struct slot *slot, const struct node *node)
{
    const struct task *task = slot->task;
    struct write_answer answer;
    if (!slot->wanted || ((slot->completed || slots->withdrawn) && !task)) {
        slot->state = SLOT_CLOSED;
    } else if (!task) {
        bool closed = node && (node->status != NODE_UP || node->availability != AVAILABLE_ACTIVE);
        slot->state = closed ? SLOT_CLOSED : slot->blocked ? SLOT_ENDING : SLOT_MISSING;
    } else if (task->state == TASK_ENDED) {
        vacate(slots, slot, "it exited");
    } else if (!companion_stays(&slots->planner->lookup, task)) {
        vacate(slots, slot,
               task->network_task ? "the task whose network it shares is stopping"
                                  : "the task whose namespace it shares is stopping");
    } else if (holds_up_drain(slots, slot)) {
        vacate(slots, slot, "its node is draining");
    } else if (writers_evict(&slots->planner->lookup, slots_service(slots), task, &answer)) {
        vacate(slots, slot, answer.cause);
    } else if (blocks_new_writer(slots, slot)) {
        vacate(slots, slot, "another service takes over its storage");
    } else if (slot->node->status != NODE_UP && node) {
        slot->state = SLOT_CLOSED;
    } else if (slot->node->status != NODE_UP && !task_is_terminal(task->state)) {
        bool waits = slot->blocked ||
                     patience_holds(slots->planner, slots_service(slots), task, slot->node) ||
                     hold_lease(slots, slot, task);
        slot->state = waits ? SLOT_CLOSED : SLOT_LOST;
    } else {
        slot->state = SLOT_HELD;
    }
}

/* A global service for which no node will do would be silent: say why. */
static void explain_no_node(struct slots *slots)
{
    if (slots_service(slots)->stopped || slots_service(slots)->removed || slots->withdrawn)
        return;
    for (size_t i = 0; i < slots->n; i++)
        if (slots->list[i].task || slots->list[i].state != SLOT_CLOSED)
            return;
    const struct ledger *ledger = &slots->planner->ledger;
    struct unplaced *unplaced = planner_unplaced(slots->planner, slots_service(slots), 0);
    unplaced->nodes = (int64_t)ledger->n;
    for (size_t i = 0; i < ledger->n; i++) {
        enum refusal refusal = filter_node(&slots->placement->demand, &ledger->nodes[i]);
        check(refusal != NOT_REFUSED);
        unplaced->refused[refusal]++;
    }
}

/* Keep the slots that are to get a task from getting it while a former writer has a lease. */
static void await_former_writer(struct slots *slots)
{
    const struct service *former = writers_find_lease(slots->planner, slots_service(slots));
    char waits_for[WAITS_FOR_BYTES];
    for (struct slot *slot = slots->list; former && slot < slots->list + slots->n; slot++) {
        if (!slot->wanted || (slot->task && is_current(slots, slot->task)))
            continue;
        snprintf(waits_for, sizeof(waits_for), "the lease of %.63s.%.63s to expire", former->stack,
                 former->name);
        slots_note_wait(slots, slot, waits_for);
        slot->blocked = true;
    }
}

void slots_init(struct slots *slots, struct planner *planner, const struct service_tasks *service,
                struct placement *placement)
{
    *slots = (struct slots){.planner = planner, .service = service, .placement = placement};
    if (slots_are_nodes(slots))
        list_nodes(slots);
    else
        list_replicas(slots);
    for (size_t i = 0; i < slots->n && service->service->removed; i++)
        slots->list[i].wanted &=
            companion_is_still_wanted(&planner->lookup, service->service, slots->list[i].id);
    slots->withdrawn =
        service_is_withdrawn(service->service, planner->view->services, planner->view->services_n);
    slots->held_back = rollout_is_held_back(slots);
    for (size_t i = 0; i < service->n; i++)
        sort_task(slots, service->tasks[i]);
    await_former_writer(slots);
    for (size_t i = 0; i < slots->n; i++) {
        struct slot *slot = &slots->list[i];
        judge(slots, slot, slots_are_nodes(slots) ? &planner->view->nodes[i] : NULL);
        bool empty = !slot->task || slot->task == slot->lease_of;
        if (slot->wanted && slot->lease_of && empty)
            single_note(planner, slots_service(slots), slot->lease_of);
    }
    if (slots_are_nodes(slots))
        explain_no_node(slots);
}

void slots_release(struct slots *slots)
{
    free(slots->list);
    *slots = (struct slots){0};
}

struct unplaced *slots_note_wait(struct slots *slots, const struct slot *slot,
                                 const char *waits_for)
{
    struct unplaced *unplaced = planner_unplaced(slots->planner, slots_service(slots), slot->id);
    str_fill(unplaced->waits_for, sizeof(unplaced->waits_for), waits_for);
    return unplaced;
}

void slots_end(struct slots *slots, struct slot *slot, const char *reason)
{
    check(slot->state == SLOT_HELD);
    vacate(slots, slot, reason);
}
