/* SPDX-License-Identifier: Apache-2.0 */
/* What people do to services and tasks by hand: stop, start, restart, roll back, remove, move. */
#include "store/apply/apply.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/apply/task/apply_live_move.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/deploy/recording.h"
#include "store/apply/storage/heir.h"
#include "store/level.h"
#include "store/spec/sidecars.h"
#include "store/storage/write_rule.h"
#include "store/task/task_layer.h"

enum {
    STOP_CAUSE_LEVEL = 11,
    MOVE_ERROR_MAX = 400,
};

/* The service of that name, which is not being removed. */
static int find_service(struct apply *apply, const char *stack, const char *name,
                        struct service *ret_service, struct err *err)
{
    cleanup_free char *title = str_printf("%s.%s", str_or_empty(stack), str_or_empty(name));
    if (store_find(apply->store, TABLE_SERVICE, title, ret_service) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, title,
                              "no such service: %.130s", title);
    apply->made = ret_service->id;
    if (ret_service->removed)
        return err_set(err, ERR_NOTFOUND, "service %.130s is being removed", title);
    return 0;
}

void service_mark_stopped(struct apply *apply, struct service *service, enum stop_cause cause)
{
    service->stopped = true;
    service->stop_cause = store_level(apply->store) >= STOP_CAUSE_LEVEL ? cause : STOP_MANUAL;
    apply_put(apply, TABLE_SERVICE, service);
}

/* A person's stop takes over one of Wherry's, but not the other way round. */
static void set_stopped(struct apply *apply, struct service *service,
                        const struct change_service_stop *change)
{
    const bool takes_over = change->cause == STOP_MANUAL && service->stop_cause != STOP_MANUAL;
    if (change->start)
        stopped_slots_start(apply, service);
    if (service->stopped != change->start && !takes_over)
        return;
    cleanup_free char *title = service_title(service);
    service->updated_ms = apply->now_ms;
    if (change->start) {
        service->stopped = false;
        service->stop_cause = STOP_MANUAL;
        if (service->proof == PROOF_UNTRIED && service->rollout == ROLLOUT_UPDATING)
            service->rollout_ms = apply_clock_ms(apply); /* its deadline has waited for the start */
        apply_put(apply, TABLE_SERVICE, service);
    } else {
        service_mark_stopped(apply, service, change->cause);
    }
    apply_event(apply, "service", title, change->start ? "started" : "stopped");
}

static int stop_or_start(struct apply *apply, const struct change_service_stop *change,
                         const char *name, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (find_service(apply, change->stack, name, &service, err) < 0 ||
        docker_run_refuse(&service, err) < 0)
        return err->code;
    if (change->start && service.stopped && heir_check(apply, &service, err) < 0)
        return err->code;
    struct sidecars sidecars = sidecars_of(apply->store, &service);
    set_stopped(apply, &service, change);
    for (size_t i = 0; i < sidecars.n; i++)
        set_stopped(apply, &sidecars.items[i], change);
    sidecars_release(&sidecars);
    return 0;
}

int apply_service_stop(struct apply *apply, const struct change_service_stop *change,
                       struct err *err)
{
    int rv = stop_or_start(apply, change, change->service, err);
    for (size_t i = 0; i < change->others_n && rv == 0; i++)
        rv = stop_or_start(apply, change, change->others[i], err);
    return rv;
}

static int restart(struct apply *apply, const char *stack, const char *name, int64_t *ret_stack_id,
                   struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (find_service(apply, stack, name, &service, err) < 0 || docker_run_refuse(&service, err) < 0)
        return err->code;
    cleanup_of(spec) struct spec spec;
    record_copy(&spec_type, &service.spec, &spec);
    spec.restarts++;
    service.withdrawn = service.is_reverted = false;
    if (task_layer_restart_deletes(apply->store, &service))
        service.freeing_revision = service.revision + 1;
    service_revise(apply, &service, &spec, CAUSE_RESTARTED);
    *ret_stack_id = service.stack_id;
    return 0;
}

int apply_service_restart(struct apply *apply, const struct change_service_restart *change,
                          struct err *err)
{
    struct service *services;
    size_t n;
    int64_t stack_id = 0;
    int rv = restart(apply, change->stack, change->service, &stack_id, err);
    for (size_t i = 0; i < change->others_n && rv == 0; i++)
        rv = restart(apply, change->stack, change->others[i], &stack_id, err);
    if (rv < 0)
        return rv;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, stack_id, &services, &n);
    cleanup_free bool *renewed = mem_alloc(n, sizeof(*renewed));
    for (size_t i = 0; i < n; i++) {
        renewed[i] = str_equal(services[i].name, change->service);
        for (size_t k = 0; k < change->others_n; k++)
            renewed[i] |= str_equal(services[i].name, change->others[k]);
    }
    depends_restart(apply, services, n, renewed, false);
    record_free_list(&service_type, services, n);
    return 0;
}

int apply_service_rollback(struct apply *apply, const struct change_service_rollback *change,
                           struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (find_service(apply, change->stack, change->service, &service, err) < 0)
        return err->code;
    int64_t to = change->revision ? change->revision : service.stable_revision;
    if (service.revision != change->expected_revision)
        return err_set(err, ERR_CONFLICT,
                       "service %s.%s is at revision %" PRId64
                       ", but the rollback was planned from revision %" PRId64,
                       service.stack, service.name, service.revision, change->expected_revision);
    cleanup_free char *title = service_title(&service);
    if (to == 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_REVISION, title,
                              "service %s.%s has no previous revision that has run", service.stack,
                              service.name);
    if (service_roll_back(apply, &service, to, CAUSE_MANUAL, err) < 0)
        return err->code;
    if (service.rollout == ROLLOUT_ROLLING_BACK) /* it gets other tasks */
        depends_restart_after_rollback(apply, &service);
    return 0;
}

int apply_service_retire(struct apply *apply, const struct change_service_retire *change,
                         struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (find_service(apply, change->stack, change->service, &service, err) < 0)
        return err->code;
    cleanup_of(stack) struct stack stack = {0};
    struct sidecars sidecars = sidecars_of(apply->store, &service);
    for (size_t i = 0; i < sidecars.n; i++)
        recording_note_removal(apply, &sidecars.items[i]);
    recording_note_removal(apply, &service);
    service_mark_removed(apply, &service);
    for (size_t i = 0; i < sidecars.n; i++)
        service_mark_removed(apply, &sidecars.items[i]);
    sidecars_release(&sidecars);
    if (store_get(apply->store, TABLE_STACK, service.stack_id, &stack) == 0) {
        /* A deploy that was planned before is refused. */
        stack.revision++;
        stack.updated_ms = apply->now_ms;
        apply_put(apply, TABLE_STACK, &stack);
    }
    return 0;
}

/* --- tasks --------------------------------------------------------------------------------- */

void task_cancel_move(struct apply *apply, struct task *task, const char *error)
{
    cleanup_free char *title = task_title(task);
    task->move_to = 0;
    task->move_is_live = false;
    free(task->move_reason);
    task->move_reason = str_printf("%.*s", MOVE_ERROR_MAX, error);
    apply_put(apply, TABLE_TASK, task);
    apply_event_as(apply, EVENT_ERROR, "task", title, "move canceled: %s", task->move_reason);
}

void node_cancel_drain(struct apply *apply, struct node *node, const char *title, const char *error)
{
    node->availability = AVAILABLE_ACTIVE;
    node->drain_is_live = false;
    apply_put(apply, TABLE_NODE, node);
    apply_event_as(apply, EVENT_ERROR, "node", node->name, "drain canceled: %s: %s", title, error);
}

/* A task that cannot copy its slot volumes from a drained node can run only there. */
static void cancel_failed_drain(struct apply *apply, const struct task *task, int64_t node_id)
{
    cleanup_free char *name = slot_data_name(task->stack, task->service, task->slot, NULL);
    cleanup_of(slot_data) struct slot_data data = {0};
    cleanup_of(node) struct node node = {0};
    if (reason_parse(task->reason) != REASON_VOLUME_MOVE_FAILED ||
        store_find(apply->store, TABLE_SLOT_DATA, name, &data) < 0 ||
        store_get(apply->store, TABLE_NODE, node_id, &node) < 0 ||
        node.availability != AVAILABLE_DRAIN || !str_equal(node.name, data.current.node))
        return;
    node_cancel_drain(apply, &node, name, str_or_empty(task->message));
}

/* The successor @held could not copy the slot's volumes, so the old task stays with them. */
static int give_up_move(struct apply *apply, const struct task *held, struct err *err)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, held->service_id, &tasks, &n);
    for (struct task *old = tasks; old < tasks + n; old++)
        if (old->slot == held->slot && old->desired == DESIRED_RUN && old->move_to != 0)
            task_cancel_move(apply, old, str_or_empty(held->message));
    record_free_list(&task_type, tasks, n);
    return apply_task_end(
        apply, &(struct change_task_end){.task_id = held->id, .reason = "its data was not copied"},
        err);
}

static int move_task(struct apply *apply, struct task *task, const struct change_task_move *change,
                     struct err *err)
{
    cleanup_free char *title = task_title(task);
    cleanup_of(service) struct service service = {0};
    cleanup_of(node) struct node node = {0};
    const char *name = "another node";
    if (task->desired == DESIRED_END || task_is_terminal(task->state))
        return err_set(err, ERR_CONFLICT, "task %s is already stopping or stopped", title);
    if (store_get(apply->store, TABLE_SERVICE, task->service_id, &service) < 0)
        return err_set(err, ERR_NOTFOUND, "the service of task %s does not exist", title);
    if (docker_run_refuse(&service, err) < 0)
        return err->code;
    if (mode_is_job(service.spec.mode) && change->node_id != 0)
        return err_set(
            err, ERR_INVALID,
            "cannot move task %s: it belongs to a job and runs to completion on its node", title);
    if (mode_is_global(service.spec.mode))
        return err_set(
            err, ERR_INVALID,
            "cannot move task %s: it belongs to a global service, which runs on every node", title);
    if (task_beside(task) != 0 && change->node_id != 0)
        return err_set(err, ERR_INVALID,
                       "task %s shares %s of %s.%s.%" PRId64
                       " and must run on the same node; move that task instead",
                       title, task->network_task ? "the network" : "a namespace",
                       spec_network_stack(&service.spec, task->stack), spec_beside(&service.spec),
                       task->slot);
    if (change->node_id == task->node_id)
        return err_set(err, ERR_INVALID, "task %s is already on that node", title);
    if (task->move_group != 0 && task->live.phase == LIVE_NONE && change->node_id == 0) {
        apply_live_move_on_volumes_failed(apply, task->move_group, str_or_empty(change->reason));
        return 0;
    }
    if (task_moves_live(task))
        return err_set(err, ERR_CONFLICT, "task %s is already moving with its memory", title);
    if (change->is_live && apply_live_move_check(apply, &service, task, err) < 0)
        return err->code;
    if (change->node_id > 0) {
        cancel_failed_drain(apply, task, change->node_id);
        if (task->desired == DESIRED_READY &&
            reason_parse(task->reason) == REASON_VOLUME_MOVE_FAILED)
            return give_up_move(apply, task, err);
        if (task_node_get(apply, change->node_id, &node, err) < 0)
            return err->code;
        name = node.name;
    }
    if (change->is_live && change->node_id != 0 &&
        volume_move_begin_live(apply, &service, task, change->node_id, err) < 0)
        return err->code;
    task->move_to = change->node_id < 0 ? -1 : change->node_id;
    task->move_is_optional = change->is_optional;
    task->move_awaits_check = change->is_optional && store_level(apply->store) >= TASK_LAYER_LEVEL;
    task->move_is_live = change->is_live && task->move_to != 0;
    free(task->move_reason);
    task->move_reason = str_copy(str_or_empty(change->reason));
    apply_put(apply, TABLE_TASK, task);
    if (task->move_to != 0)
        apply_event(apply, "task", title, "moving to %s%s%.150s", name,
                    *task->move_reason ? ": " : "", task->move_reason);
    else
        apply_event(apply, "task", title, "move canceled%s%.150s", *task->move_reason ? ": " : "",
                    task->move_reason);
    return 0;
}

int apply_task_move(struct apply *apply, const struct change_task_move *change, struct err *err)
{
    cleanup_of(task) struct task task = {0};
    if (apply_get(apply, TABLE_TASK, change->task_id, &task, err) < 0)
        return err->code;
    apply->made = task.id;
    return move_task(apply, &task, change, err);
}

/* Another task of the slot of @task is meant to run. */
static bool has_other(struct apply *apply, const struct task *task)
{
    bool found = false;
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, task->service_id);
    sql_int(stmt, 2, task->slot);
    while (sql_step(stmt)) {
        cleanup_of(task) struct task other;
        row_decode(TABLE_TASK, stmt, &other);
        found |= other.id != task->id && other.desired == DESIRED_RUN;
    }
    return found;
}

/* The data may have moved while the task was held. */
static int check_released_home(struct apply *apply, const struct task *task, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    cleanup_of(spec) struct spec spec = {0};
    if (store_level(apply->store) < WRITE_RULE_LEVEL ||
        store_get(apply->store, TABLE_SERVICE, task->service_id, &service) < 0 ||
        store_task_spec(apply->store, task, &spec) < 0)
        return 0;
    return task_check_home(apply, &service, &spec, task, err);
}

int apply_task_release(struct apply *apply, const struct change_task_release *change,
                       struct err *err)
{
    cleanup_of(task) struct task task = {0};
    if (apply_get(apply, TABLE_TASK, change->task_id, &task, err) < 0)
        return err->code;
    cleanup_free char *title = task_title(&task);
    apply->made = task.id;
    if (task.desired == DESIRED_END)
        return err_set(err, ERR_CONFLICT, "task %s is stopping or stopped", title);
    if (has_other(apply, &task))
        return err_set(err, ERR_CONFLICT, "another task of %s is already set to run", title);
    if (task.desired == DESIRED_READY) {
        if (check_released_home(apply, &task, err) < 0)
            return err->code;
        task.desired = DESIRED_RUN;
        task.ready = false;
        apply_put(apply, TABLE_TASK, &task);
        apply_event(apply, "task", title, "start requested");
    }
    return 0;
}
