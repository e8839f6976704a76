/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/task/apply_live_move.h"

#include "base/base.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/spec/stateful.h"
#include "store/storage/volume_move.h"

/* The two tasks of a move. While only named volumes are being copied, @next may be missing. */
struct pair_of_tasks {
    struct task old, next;
};

static void release_tasks(struct pair_of_tasks *tasks)
{
    record_release(&task_type, &tasks->old);
    record_release(&task_type, &tasks->next);
}

#define cleanup_tasks __attribute__((cleanup(release_tasks)))

static void get_tasks_of_group(struct apply *apply, int64_t group, struct pair_of_tasks *ret)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        if (tasks[i].move_group == group)
            record_copy(&task_type, &tasks[i],
                        tasks[i].desired == DESIRED_READY ? &ret->next : &ret->old);
    record_free_list(&task_type, tasks, n);
}

/* Returns false if the task @id is not part of a move that is under way. */
static bool get_tasks(struct apply *apply, int64_t id, struct pair_of_tasks *ret)
{
    cleanup_of(task) struct task task = {0};
    if (store_get(apply->store, TABLE_TASK, id, &task) < 0 || !task_moves_live(&task))
        return false;
    if (task.move_group != 0) {
        get_tasks_of_group(apply, task.move_group, ret);
        return true;
    }
    const bool is_old = task.desired != DESIRED_READY;
    record_copy(&task_type, &task, is_old ? &ret->old : &ret->next);
    return store_get(apply->store, TABLE_TASK, task.live.other_task,
                     is_old ? &ret->next : &ret->old) == 0;
}

static void put_tasks(struct apply *apply, struct pair_of_tasks *tasks, enum live_phase phase)
{
    const int64_t restored_from =
        tasks->next.desired == DESIRED_RUN ? tasks->next.live.other_task : 0;
    tasks->old.live.phase = tasks->next.live.phase = phase;
    if (phase == LIVE_NONE)
        tasks->old.live = (struct live_move){0};
    if (!live_move_is_under_way(&tasks->next.live)) {
        tasks->next.live = (struct live_move){.other_task = restored_from};
        tasks->old.move_group = tasks->next.move_group = 0;
    }
    apply_put(apply, TABLE_TASK, &tasks->old);
    if (tasks->next.id != 0)
        apply_put(apply, TABLE_TASK, &tasks->next);
}

/* End the move, with the named volumes still at their old home. */
static void fail(struct apply *apply, struct pair_of_tasks *tasks, const char *error)
{
    const int64_t group = tasks->old.move_group;
    struct err why;
    put_tasks(apply, tasks, LIVE_NONE);
    err_set(&why, ERR_CANCELED, "%s", error);
    if (group != 0)
        volume_move_fail(apply, group, &why);
}

static void end_task(struct apply *apply, const struct task *task, const char *reason)
{
    struct change_task_end end = {.task_id = task->id, .reason = (char *)(uintptr_t)reason};
    apply_task_end(apply, &end, &(struct err){0});
}

int apply_live_move_check(struct apply *apply, const struct service *service,
                          const struct task *task, struct err *err)
{
    cleanup_free char *title = task_title(task);
    struct service *all;
    size_t n;
    store_list(apply->store, TABLE_SERVICE, BY_NONE, 0, &all, &n);
    const char *obstacle = live_move_obstacle(service, task, all, n);
    record_free_list(&service_type, all, n);
    return obstacle ? err_set(err, ERR_UNSUPPORTED,
                              "%s cannot move with its memory, because %s; leave out --live to "
                              "restart it on another node",
                              title, obstacle)
                    : 0;
}

static int begin(struct apply *apply, const struct change_live_move *change, struct err *err)
{
    cleanup_tasks struct pair_of_tasks tasks = {0};
    struct task *old = &tasks.old, *next = &tasks.next;
    if (apply_get(apply, TABLE_TASK, change->task_id, old, err) < 0 ||
        apply_get(apply, TABLE_TASK, change->successor_id, next, err) < 0)
        return err->code;
    if (old->desired != DESIRED_RUN || next->desired != DESIRED_READY ||
        old->live.phase != LIVE_NONE || next->live.phase != LIVE_NONE ||
        old->service_id != next->service_id || old->slot != next->slot ||
        old->revision != next->revision || old->node_id == next->node_id ||
        old->move_group != next->move_group ||
        (old->move_group != 0 &&
         !volume_move_has_reached(apply->store, old->move_group, RESTORE_FETCHING, NULL)))
        return err_set(err, ERR_CONFLICT, "task %" PRId64 " cannot take over from task %" PRId64,
                       next->id, old->id);
    old->live = next->live = (struct live_move){
        .other_task = next->id, .index = apply->index, .began_ms = apply_clock_ms(apply)};
    next->live.other_task = old->id;
    put_tasks(apply, &tasks, LIVE_CHECKPOINTING);
    cleanup_free char *title = task_title(old);
    apply_event(apply, "task", title, "pausing to move with its memory");
    return 0;
}

/* The old task goes on, and the successor is not needed. */
static void give_up(struct apply *apply, struct pair_of_tasks *tasks, const char *error)
{
    cleanup_free char *title = task_title(&tasks->old);
    cleanup_of(node) struct node node = {0};
    task_cancel_move(apply, &tasks->old, error);
    fail(apply, tasks, tasks->old.move_reason);
    end_task(apply, &tasks->next, "the move was canceled");
    if (store_get(apply->store, TABLE_NODE, tasks->old.node_id, &node) == 0 && node.drain_is_live)
        node_cancel_drain(apply, &node, title, tasks->old.move_reason);
}

/* The successor has copied the slot's volumes, and now they become its own. */
static void claim_volumes(struct apply *apply, const struct pair_of_tasks *tasks)
{
    const struct task *old = &tasks->old;
    cleanup_free char *name = slot_data_name(old->stack, old->service, old->slot, NULL);
    cleanup_of(slot_data) struct slot_data data = {0};
    if (store_find(apply->store, TABLE_SLOT_DATA, name, &data) == 0 && !data.unused)
        apply_slot_claim(apply,
                         &(struct change_slot_claim){.task_id = tasks->next.id,
                                                     .outcome = SLOT_COPIED,
                                                     .from_node = data.current.node,
                                                     .from_generation = old->volume_generation},
                         &(struct err){0});
}

/* Anonymous volumes do not wait for a node that is down, so the old copy is all that they have. */
static bool is_copy_in_reach(struct apply *apply, const struct task *next)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(spec) struct spec spec = {0};
    return (store_get(apply->store, TABLE_NODE, next->node_id, &node) == 0 &&
            node.status == NODE_UP) ||
           (store_task_spec(apply->store, next, &spec) == 0 && stateful_waits_for_data(&spec));
}

/* The successor may have run and written, so the slot and the volumes become its own. */
static void hand_over(struct apply *apply, struct pair_of_tasks *tasks, const char *reason)
{
    const int64_t group = tasks->old.move_group;
    tasks->next.desired = DESIRED_RUN;
    tasks->next.ready = false;
    put_tasks(apply, tasks, LIVE_DONE);
    end_task(apply, &tasks->old, reason);
    if (is_copy_in_reach(apply, &tasks->next))
        claim_volumes(apply, tasks);
    if (group != 0)
        volume_move_go_on(apply, group);
}

void apply_live_move_settle(struct apply *apply, int64_t task_id, const char *reason)
{
    cleanup_tasks struct pair_of_tasks tasks = {0};
    if (!get_tasks(apply, task_id, &tasks))
        return;
    const bool is_old = tasks.old.id == task_id, may_run = tasks.old.live.phase == LIVE_RESTORING;
    cleanup_free char *error =
        str_printf("%s had to stop: %s", is_old ? "the task" : "its replacement", reason);
    if (may_run) {
        tasks.next.live.other_task = 0; /* its restore may still fail */
        hand_over(apply, &tasks, is_old ? reason : "it may have been restored on another node");
    } else if (is_old) {
        fail(apply, &tasks, error);
        end_task(apply, &tasks.next, "the move was canceled");
    } else {
        give_up(apply, &tasks, error);
    }
}

void apply_live_move_on_volumes_failed(struct apply *apply, int64_t group, const char *error)
{
    cleanup_tasks struct pair_of_tasks tasks = {0};
    get_tasks_of_group(apply, group, &tasks);
    if (tasks.old.id != 0 && tasks.old.live.phase != LIVE_RESTORING)
        give_up(apply, &tasks, error);
}

int64_t apply_live_move_group_to(struct apply *apply, const struct service *service,
                                 int64_t node_id)
{
    struct task *tasks;
    size_t n;
    int64_t group = 0;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        if (tasks[i].move_to == node_id && tasks[i].revision == service->revision)
            group = tasks[i].move_group ?: group;
    record_free_list(&task_type, tasks, n);
    return group;
}

/* Enter COPYING or RESTORING, for which the named volumes must be at the end of their own phase. */
static int go_on(struct apply *apply, struct pair_of_tasks *tasks, enum live_phase phase,
                 struct err *err)
{
    const int64_t group = tasks->old.move_group;
    const bool copies = phase == LIVE_COPYING;
    if (group != 0 &&
        volume_move_check(apply, group, copies ? RESTORE_FETCHING : RESTORE_EXCHANGING, err) < 0)
        return err->code == ERR_BUSY ? ERR_BUSY : (err->code = ERR_UNSUPPORTED);
    put_tasks(apply, tasks, phase);
    if (group != 0 && copies)
        volume_move_go_on(apply, group);
    return 0;
}

static bool is_allowed(enum live_phase from, enum live_phase to, bool is_old)
{
    switch (to) {
    case LIVE_NONE:
        return !is_old || from != LIVE_RESTORING;
    case LIVE_COPYING:
        return is_old && from == LIVE_CHECKPOINTING;
    case LIVE_RESTORING: /* each daemon of the successor asks again */
        return !is_old && from >= LIVE_COPYING;
    case LIVE_DONE:
        return !is_old && from == LIVE_RESTORING;
    case LIVE_CHECKPOINTING:
        break;
    }
    return false;
}

int apply_live_move(struct apply *apply, const struct change_live_move *change, struct err *err)
{
    cleanup_tasks struct pair_of_tasks tasks = {0};
    if (change->phase == LIVE_CHECKPOINTING)
        return begin(apply, change, err);
    if (!get_tasks(apply, change->task_id, &tasks) || tasks.old.live.index != change->index ||
        !is_allowed(tasks.old.live.phase, change->phase, tasks.old.id == change->task_id))
        return err_set(err, ERR_CONFLICT, "the move of task %" PRId64 " has gone on or has ended",
                       change->task_id);
    if (change->phase == LIVE_NONE)
        give_up(apply, &tasks, str_or_empty(change->error));
    else if (change->phase == LIVE_DONE)
        hand_over(apply, &tasks, "it has moved with its memory");
    else if (change->phase != tasks.old.live.phase)
        return go_on(apply, &tasks, change->phase, err);
    return 0;
}
