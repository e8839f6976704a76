/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/task/apply_live_move.h"

#include "base/base.h"

enum {
    ERROR_BYTES = 400,
};

/* The two tasks of a move. */
struct pair_of_tasks {
    struct task old, next;
};

static void release_tasks(struct pair_of_tasks *tasks)
{
    record_release(&task_type, &tasks->old);
    record_release(&task_type, &tasks->next);
}

#define cleanup_tasks __attribute__((cleanup(release_tasks)))

/* Returns false if the task @id is not part of a move that is under way. */
static bool get_tasks(struct apply *apply, int64_t id, struct pair_of_tasks *ret)
{
    if (store_get(apply->store, TABLE_TASK, id, &ret->old) < 0 ||
        !live_move_is_under_way(&ret->old.live) ||
        store_get(apply->store, TABLE_TASK, ret->old.live.other_task, &ret->next) < 0)
        return false;
    if (ret->old.desired == DESIRED_READY)
        *ret = (struct pair_of_tasks){.old = ret->next, .next = ret->old};
    return true;
}

static void put_tasks(struct apply *apply, struct pair_of_tasks *tasks, enum live_phase phase)
{
    const int64_t restored_from =
        tasks->next.desired == DESIRED_RUN ? tasks->next.live.other_task : 0;
    tasks->old.live.phase = tasks->next.live.phase = phase;
    if (phase == LIVE_NONE)
        tasks->old.live = (struct live_move){0};
    if (!live_move_is_under_way(&tasks->next.live))
        tasks->next.live = (struct live_move){.other_task = restored_from};
    apply_put(apply, TABLE_TASK, &tasks->old);
    apply_put(apply, TABLE_TASK, &tasks->next);
}

static void end_task(struct apply *apply, const struct task *task, const char *reason)
{
    struct change_task_end end = {.task_id = task->id, .reason = (char *)(uintptr_t)reason};
    apply_task_end(apply, &end, &(struct err){0});
}

int live_move_check(struct apply *apply, const struct service *service, const struct task *task,
                    struct err *err)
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
        old->revision != next->revision || old->node_id == next->node_id)
        return err_set(err, ERR_CONFLICT, "task %" PRId64 " cannot take over from task %" PRId64,
                       next->id, old->id);
    old->live = next->live = (struct live_move){
        .other_task = next->id, .index = apply->index, .began_ms = apply->now_ms};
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
    char text[ERROR_BYTES];
    str_fill(text, sizeof(text), error);
    tasks->old.move_to = 0;
    tasks->old.move_is_live = false;
    free(tasks->old.move_reason);
    tasks->old.move_reason = str_copy(text);
    put_tasks(apply, tasks, LIVE_NONE);
    apply_event_as(apply, EVENT_ERROR, "task", title, "move canceled: %s", text);
    end_task(apply, &tasks->next, "the move was canceled");
    if (store_get(apply->store, TABLE_NODE, tasks->old.node_id, &node) < 0 || !node.drain_is_live)
        return;
    node.availability = AVAILABLE_ACTIVE;
    node.drain_is_live = false;
    apply_put(apply, TABLE_NODE, &node);
    apply_event_as(apply, EVENT_ERROR, "node", node.name, "drain canceled: %s: %s", title, text);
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

static void hand_over(struct apply *apply, struct pair_of_tasks *tasks, const char *reason)
{
    tasks->next.desired = DESIRED_RUN;
    tasks->next.ready = false;
    put_tasks(apply, tasks, LIVE_DONE);
    end_task(apply, &tasks->old, reason);
    claim_volumes(apply, tasks);
}

void live_move_settle(struct apply *apply, int64_t task_id, const char *reason)
{
    cleanup_tasks struct pair_of_tasks tasks = {0};
    if (!get_tasks(apply, task_id, &tasks))
        return;
    const bool is_old = tasks.old.id == task_id, may_run = tasks.old.live.phase == LIVE_RESTORING;
    if (is_old && may_run) {
        tasks.next.live.other_task = 0; /* its restore may still fail */
        hand_over(apply, &tasks, reason);
    } else if (is_old) {
        put_tasks(apply, &tasks, LIVE_NONE);
        end_task(apply, &tasks.next, "the move was canceled");
    } else if (may_run) {
        /* The successor has never had a request, so the slot keeps the old task's volumes. */
        put_tasks(apply, &tasks, LIVE_DONE);
        end_task(apply, &tasks.old, "it may have been restored on another node");
    } else {
        cleanup_free char *error = str_printf("its replacement had to stop: %s", reason);
        give_up(apply, &tasks, error);
    }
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
    else
        put_tasks(apply, &tasks, change->phase);
    return 0;
}
