/* SPDX-License-Identifier: Apache-2.0 */
/* Slot volumes: which generation a new task gets, and how the current one changes. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/storage/datasets.h"
#include "store/storage/per_replica.h"

enum {
    TARGET_BYTES_MAX = 4096,
};

static bool find_row(struct store *store, const struct task *task, bool global, const char *node,
                     struct slot_data *ret_data)
{
    cleanup_free char *name =
        slot_data_name(task->stack, task->service, global ? 0 : task->slot, node);
    return store_find(store, TABLE_SLOT_DATA, name, ret_data) == 0;
}

void slot_data_place(struct apply *apply, const struct service *service, const struct node *node,
                     struct task *task)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    if (mode_is_job(service->spec.mode) ||
        !find_row(apply->store, task, mode_is_global(service->spec.mode), node->name, &data))
        return;
    task->renews_volumes =
        data.renew_service_id == service->id && data.renew_revision == service->revision;
    bool stays = str_equal(data.current.node, node->name) && !task->renews_volumes;
    task->volume_generation = stays ? data.current.generation : task->id;
}

static bool is_on(struct apply *apply, const struct task *task, const char *node_name)
{
    cleanup_of(node) struct node node = {0};
    return store_get(apply->store, TABLE_NODE, task->node_id, &node) == 0 &&
           str_equal(node.name, node_name);
}

/* End the tasks of the slot, except with @spare those that were placed for its current copy. */
static void end_tasks(struct apply *apply, int64_t service_id, const struct slot_data *data,
                      bool spare, const char *reason)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service_id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        struct task *task = &tasks[i];
        bool in_slot =
            data->slot != 0 ? task->slot == data->slot : is_on(apply, task, data->current.node);
        if (!in_slot || task->desired == DESIRED_END ||
            (spare && task->volume_generation == data->current.generation))
            continue;
        if (live_move_is_under_way(&task->live)) { /* that changes the other task's row too */
            struct change_task_end end = {.task_id = task->id, .reason = (char *)(uintptr_t)reason};
            apply_task_end(apply, &end, &(struct err){0});
            continue;
        }
        cleanup_free char *title = task_title(task);
        task->desired = DESIRED_END;
        apply_put(apply, TABLE_TASK, task);
        apply_event(apply, "task", title, "stopping: %s", reason);
    }
    record_free_list(&task_type, tasks, n);
}

void slot_data_return(struct apply *apply, const struct node *node)
{
    struct slot_data *rows;
    size_t n;
    store_list(apply->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(service) struct service service = {0};
        cleanup_free char *title = joined(rows[i].stack, '.', rows[i].service);
        if (rows[i].awaited && slot_data_is_used(&rows[i]) &&
            str_equal(rows[i].current.node, node->name) &&
            store_find(apply->store, TABLE_SERVICE, title, &service) == 0)
            end_tasks(apply, service.id, &rows[i], false, "the node with its data has joined");
    }
    record_free_list(&slot_data_type, rows, n);
}

static void drop_targets(struct slot_copy *copy)
{
    for (size_t i = 0; i < copy->targets_n; i++)
        free(copy->targets[i]);
    free(steal(&copy->targets));
    copy->targets_n = 0;
}

/* --- claims ----------------------------------------------------------------------------------- */

static int add_targets(struct slot_copy *copy, const struct change_slot_claim *change,
                       struct err *err)
{
    for (size_t i = 0; i < change->targets_n; i++) {
        const char *target = str_or_empty(change->targets[i]);
        if (slot_copy_has(copy, target))
            continue;
        if ((*target != '/' && !per_replica_is_target(target)) ||
            strlen(target) >= TARGET_BYTES_MAX)
            return err_set(err, ERR_INVALID,
                           "invalid mount path '%.100s' for a volume of a replica", target);
        if (copy->targets_n >= SLOT_TARGETS_MAX)
            return err_set(err, ERR_INVALID, "a replica has too many volumes of its own (limit %d)",
                           SLOT_TARGETS_MAX);
        LIST_ADD(copy->targets) = str_copy(target);
    }
    return 0;
}

static void keep_as_previous(struct slot_data *data)
{
    record_release(&slot_copy_type, &data->previous);
    record_copy(&slot_copy_type, &data->current, &data->previous);
}

/* The current volumes, for an event. */
static char *name_volumes(const struct slot_data *data)
{
    const struct slot_copy *copy = &data->current;
    cleanup_free char *first = slot_volume_name(data->stack, data->service, data->slot,
                                                copy->generation, copy->targets[0]);
    return copy->targets_n > 1 ? str_printf("%s and %zu more", first, copy->targets_n - 1)
                               : steal(&first);
}

/* Until the user decides, lost data stays the copy to recover, whatever the slot has used since. */
static bool awaits_recovery(const struct slot_data *data)
{
    return data->lost_ms != 0 && data->previous.targets_n > 0;
}

static void note_missed(struct apply *apply, const char *title, const struct node *node,
                        bool replaced, struct slot_data *data)
{
    cleanup_free char *volume = name_volumes(data);
    if (replaced)
        apply_event_as(apply, EVENT_WARNING, "task", title,
                       "started without its data: it was on an earlier machine named %s",
                       node->name);
    else
        apply_event_as(apply, EVENT_WARNING, "task", title,
                       "started without its data on %s; the old data is on %s in volume %s",
                       node->name, data->current.node, volume);
    if (!awaits_recovery(data)) {
        keep_as_previous(data);
        if (replaced)
            drop_targets(&data->previous);
    }
    data->lost_ms = apply->now_ms;
}

/* The current copy gives way to that of @task. */
static void take_over(struct apply *apply, const struct task *task, const struct node *node,
                      enum slot_outcome outcome, struct slot_data *data)
{
    cleanup_free char *title = task_title(task);
    struct slot_copy *current = &data->current;
    if (current->targets_n > 0 && outcome == SLOT_COPIED) {
        apply_event(apply, "task", title, "its data was copied from %s to %s", current->node,
                    node->name);
    } else if (current->targets_n > 0 && outcome == SLOT_MISSED) {
        note_missed(apply, title, node, slot_copy_is(current, node->name, task->volume_generation),
                    data);
    } else if (current->targets_n > 0) {
        cleanup_free char *volume = name_volumes(data);
        apply_event(apply, "task", title, "has new volumes; the old data is on %s in volume %s",
                    current->node, volume);
        if (!awaits_recovery(data)) {
            keep_as_previous(data);
            data->lost_ms = 0;
        }
    }
    if (outcome == SLOT_RENEWED)
        data->renew_revision = 0;
    if (outcome != SLOT_COPIED)
        drop_targets(current);
    free(current->node);
    current->node = str_copy(node->name);
    current->node_joined_ms = node->joined_ms;
    current->generation = task->volume_generation;
    end_tasks(apply, task->service_id, data, true, "its volumes have moved");
}

static int claim(struct apply *apply, const struct change_slot_claim *change,
                 const struct task *task, const struct node *node, struct slot_data *data,
                 struct err *err)
{
    struct slot_copy *current = &data->current;
    bool kept = change->outcome == SLOT_KEPT;
    if (kept && slot_copy_is(current, node->name, task->volume_generation)) {
        current->node_joined_ms = node->joined_ms;
        data->unused = change->targets_n == 0;
        return add_targets(current, change, err);
    }
    if (task->desired != DESIRED_RUN || (kept && change->targets_n > 0) ||
        (!kept && !slot_copy_is(current, change->from_node, change->from_generation)))
        return err_set(
            err, ERR_CONFLICT,
            "the volumes of %s have changed in the meantime, so this task cannot use them",
            data->name);
    if (kept)
        data->unused = true;
    else
        take_over(apply, task, node, change->outcome, data);
    return 0;
}

int apply_slot_claim(struct apply *apply, const struct change_slot_claim *change, struct err *err)
{
    cleanup_of(task) struct task task = {0};
    cleanup_of(node) struct node node = {0};
    cleanup_of(spec) struct spec spec = {0};
    cleanup_of(slot_data) struct slot_data data = {0};
    if (apply_get(apply, TABLE_TASK, change->task_id, &task, err) < 0 ||
        apply_get(apply, TABLE_NODE, task.node_id, &node, err) < 0)
        return err->code;
    if (store_task_spec(apply->store, &task, &spec) < 0 || mode_is_job(spec.mode))
        return err_set(err, ERR_INVALID,
                       "task %" PRId64 " has no anonymous or per-replica volumes to keep", task.id);
    bool global = mode_is_global(spec.mode);
    if (!find_row(apply->store, &task, global, node.name, &data)) {
        if (change->targets_n == 0)
            return 0;
        int64_t slot = global ? 0 : task.slot;
        data = (struct slot_data){
            .id = apply_next_id(apply),
            .name = slot_data_name(task.stack, task.service, slot, node.name),
            .stack = str_copy(task.stack),
            .service = str_copy(task.service),
            .slot = slot,
            .current = {.node = str_copy(node.name), .generation = task.volume_generation}};
    }
    if (claim(apply, change, &task, &node, &data, err) < 0)
        return err->code;
    data.awaited &= data.unused;
    apply_put(apply, TABLE_SLOT_DATA, &data);
    return 0;
}

/* --- newer volumes ---------------------------------------------------------------------------- */

/* The slot runs without that data, as after a failover, and the user has the same choices. */
static void note_newer(struct apply *apply, struct slot_data *data, const struct node *node,
                       int64_t generation, const char *name)
{
    struct slot_copy found = data->current; /* borrows */
    found.generation = generation;
    const char *target = slot_copy_target(data, &found, name);
    if (!target || slot_copy_is(&data->current, node->name, generation) ||
        (slot_data_predates(data, data->previous.generation) &&
         data->previous.generation > generation))
        return;
    if (!slot_copy_is(&data->previous, node->name, generation)) {
        record_release(&slot_copy_type, &data->previous);
        data->previous = (struct slot_copy){.node = str_copy(node->name),
                                            .node_joined_ms = node->joined_ms,
                                            .generation = generation};
    }
    if (slot_copy_has(&data->previous, target))
        return;
    LIST_ADD(data->previous.targets) = str_copy(target);
    data->lost_ms = apply->now_ms;
    apply_put(apply, TABLE_SLOT_DATA, data);
    apply_event_as(apply, EVENT_WARNING, "task", data->name,
                   "has newer data than the restored cluster knew of: on %s in volume %s",
                   node->name, name);
}

void slot_data_on_marked(struct apply *apply, const struct node *node, const char *key)
{
    struct slot_data *rows;
    size_t n;
    if (!slot_volume_is_name(key) || !strchr(key, '.'))
        return;
    const int64_t generation = strtoll(strrchr(key, '.') + 1, NULL, 10);
    store_list(apply->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (slot_data_predates(&rows[i], generation) &&
            (rows[i].slot != 0 || str_equal(rows[i].current.node, node->name)))
            note_newer(apply, &rows[i], node, generation, key);
    record_free_list(&slot_data_type, rows, n);
}

/* --- deleted volumes -------------------------------------------------------------------------- */

static bool forget(const struct slot_data *data, struct slot_copy *copy,
                   const struct change_slot_forget *change)
{
    bool any = false;
    for (size_t i = 0; i < change->volumes_n && str_equal(copy->node, change->node); i++) {
        const char *target = slot_copy_target(data, copy, str_or_empty(change->volumes[i]));
        for (size_t k = 0; target && k < copy->targets_n; k++) {
            if (copy->targets[k] != target)
                continue;
            free(copy->targets[k]);
            copy->targets[k] = copy->targets[--copy->targets_n];
            any = true;
            break;
        }
    }
    return any;
}

int apply_slot_forget(struct apply *apply, const struct change_slot_forget *change, struct err *err)
{
    struct slot_data *rows;
    size_t n;
    (void)err;
    store_list(apply->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        struct slot_data *data = &rows[i];
        bool current = forget(data, &data->current, change);
        if (!forget(data, &data->previous, change) && !current)
            continue;
        if (data->previous.targets_n == 0)
            data->lost_ms = 0;
        /* Any other row stays, or the slot would begin again at generation 0, which a node may
         * still have. */
        if (data->current.targets_n + data->previous.targets_n == 0 &&
            data->current.generation == 0)
            apply_delete(apply, TABLE_SLOT_DATA, data->id);
        else
            apply_put(apply, TABLE_SLOT_DATA, data);
    }
    record_free_list(&slot_data_type, rows, n);
    return 0;
}

/* --- what users do ---------------------------------------------------------------------------- */

static int recover(struct apply *apply, const struct service *service, struct slot_data *data,
                   struct err *err)
{
    cleanup_of(node) struct node node = {0};
    const char *name = str_or_empty(data->previous.node);
    if (store_find(apply->store, TABLE_NODE, name, &node) < 0 || node.status != NODE_UP)
        return err_set_reason(err, ERR_INVALID, REASON_VOLUME_UNAVAILABLE, data->name,
                              "cannot restore the old data of %s: it is on %s, which is %s",
                              data->name, name, node.id ? "down" : "no longer in the cluster");
    const struct slot_copy current = data->current;
    data->current = data->previous;
    data->previous = current;
    data->lost_ms = data->renew_revision = 0;
    apply_event(apply, "task", data->name, "gets its old data on %s back", name);
    end_tasks(apply, service->id, data, false, "its old data is being recovered");
    return 0;
}

/* Returns to how many slots it was done, or an error. A renewal of the whole service leaves it to
 * a rollout to replace the tasks. */
static int act(struct apply *apply, const struct service *service,
               const struct change_slot_act *change, struct err *err)
{
    struct slot_data *rows;
    size_t n;
    int done = 0;
    store_list(apply->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n && done >= 0; i++) {
        struct slot_data *data = &rows[i];
        if (!str_equal(data->stack, service->stack) || !str_equal(data->service, service->name) ||
            !slot_act_applies_to(change, data))
            continue;
        if (change->action == SLOT_DISMISS)
            data->lost_ms = 0;
        if (change->action == SLOT_RENEW) {
            data->renew_service_id = service->id;
            data->renew_revision = service->revision;
        }
        if (change->action == SLOT_RENEW && change->slot != 0)
            end_tasks(apply, service->id, data, false, "its volumes are being renewed");
        bool failed = change->action == SLOT_RECOVER && recover(apply, service, data, err) < 0;
        done = failed ? err->code : done + 1;
        apply_put(apply, TABLE_SLOT_DATA, data);
    }
    record_free_list(&slot_data_type, rows, n);
    return done;
}

bool slot_data_exists(struct apply *apply, const struct service *service)
{
    struct slot_data *rows;
    size_t n;
    bool found = false;
    store_list(apply->store, TABLE_SLOT_DATA, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        found |= str_equal(rows[i].stack, service->stack) &&
                 str_equal(rows[i].service, service->name) && slot_data_is_used(&rows[i]);
    record_free_list(&slot_data_type, rows, n);
    return found;
}

void slot_data_renew(struct apply *apply, const struct service *service)
{
    struct err err;
    act(apply, service, &(struct change_slot_act){.action = SLOT_RENEW}, &err);
}

int apply_slot_act(struct apply *apply, const struct change_slot_act *change, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    cleanup_free char *title = joined(change->stack, '.', change->service);
    if (store_find(apply->store, TABLE_SERVICE, title, &service) < 0 || service.removed)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, title,
                              "no such service: %.130s", title);
    if (change->action == SLOT_RENEW && change->slot == 0 && slot_data_exists(apply, &service)) {
        cleanup_of(spec) struct spec spec;
        record_copy(&spec_type, &service.spec, &spec);
        spec.restarts++;
        service_revise(apply, &service, &spec, "volumes renewed");
    }
    int done = act(apply, &service, change, err);
    if (done != 0)
        return done < 0 ? done : 0;
    cleanup_free char *name =
        change->slot ? str_printf("%s.%" PRId64, title, change->slot) : str_copy(title);
    if (change->action == SLOT_RENEW)
        return err_set(err, ERR_NOTFOUND, "%.150s has no anonymous volumes", name);
    if (change->action == SLOT_RECOVER && change->slot == 0)
        return err_set(err, ERR_NOTFOUND,
                       "%.70s has no lost data; to get back replaced anonymous volumes, name the "
                       "task, as in 'wherry "
                       "volume old restore %.70s.1'",
                       name, name);
    return err_set(err, ERR_NOTFOUND, "%.150s has no lost data, so nothing was changed", name);
}
