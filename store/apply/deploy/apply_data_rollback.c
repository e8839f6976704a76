/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/deploy/apply_data_rollback.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/deploy/apply_rollback.h"
#include "store/apply/offsite/apply_offsite.h"
#include "store/offsite/data_operation.h"
#include "store/spec/one_off.h"
#include "store/task/run_once.h"
#include "store/task/task_standing.h"

/* --- the restores ----------------------------------------------------------------------------- */

/* List the restores of the rollback of @row that have not ended. */
static void list_fellows(struct apply *apply, const struct data_operation *row,
                         struct data_operation **ret, size_t *ret_n)
{
    size_t n, kept = 0;
    store_list(apply->store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, ret, &n);
    for (size_t i = 0; i < n; i++) {
        struct data_operation *other = &(*ret)[i];
        if (other->created_index == row->created_index && data_operation_is_active(other))
            (*ret)[kept++] = *other;
        else
            record_release(&data_operation_type, other);
    }
    *ret_n = kept;
}

static int roll_services_back(struct apply *apply, const struct data_operation *row,
                              struct err *err)
{
    cleanup_of(stack) struct stack stack = {0};
    const struct rollback_order order = {.stack = row->stack,
                                         .to = row->rollback.to,
                                         .with_data = true,
                                         .now_ms = apply_clock_ms(apply)};
    store_find(apply->store, TABLE_STACK, row->stack, &stack);
    if (stack.revision != row->rollback.stack_revision)
        return err_set_reason(err, ERR_CONFLICT, REASON_STACK_CHANGED, row->stack,
                              "stack %.63s has changed during the download", row->stack);
    const struct author reporter = apply->author;
    apply->author = (struct author){.name = row->rollback.by};
    const int rv = apply_rollback_order(apply, &order, err);
    apply->author = reporter;
    return rv;
}

void apply_data_rollback_advance(struct apply *apply, const struct data_operation *row)
{
    struct data_operation *rows;
    size_t n, fetched = 0;
    struct err why = {0};
    if (!data_operation_awaits_rollback(row))
        return;
    list_fellows(apply, row, &rows, &n);
    for (size_t i = 0; i < n; i++)
        fetched += rows[i].percent == 100;
    if (row->phase == RESTORE_FAILED)
        err_set_reason(&why, ERR_FAILED, REASON_RESTORE_FAILED, row->destination,
                       "%.100s could not be restored", row->destination);
    else if (fetched == n && roll_services_back(apply, row, &why) == 0)
        why = (struct err){0};
    if (why.code != 0)
        err_wrap(&why, "nothing was rolled back");
    for (size_t i = 0; i < n && (why.code != 0 || fetched == n); i++) {
        if (why.code != 0)
            data_operation_set_error(&rows[i], &why);
        rows[i].rollback.is_applied = why.code == 0;
        rows[i].phase = why.code == 0 ? RESTORE_EXCHANGING : RESTORE_FAILED;
        rows[i].percent = 0;
        apply_offsite_restore_save(apply, &rows[i]);
    }
    record_free_list(&data_operation_type, rows, n);
}

/* --- the services ----------------------------------------------------------------------------- */

/* An older release may have failed on the newer data, and then deserves a fresh start. */
static bool must_end(const struct service *service, const struct task *task, bool runs_once)
{
    if (task->desired == DESIRED_END)
        return false;
    if (task_is_terminal(task->state))
        return !runs_once && task->state == TASK_FAILED;
    return service->withdrawn || task_standing_is_outdated(service, task) ||
           (!runs_once && (task->desired == DESIRED_READY || *str_or_empty(task->last_failure)));
}

static void end_undone_tasks(struct apply *apply, const struct service *service, bool runs_once)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct change_task_end end = {.task_id = tasks[i].id,
                                            .reason = "its stack is rolled back with its data"};
        if (must_end(service, &tasks[i], runs_once))
            apply_task_end(apply, &end, &(struct err){0});
    }
    record_free_list(&task_type, tasks, n);
}

void apply_data_rollback_settle(struct apply *apply, struct service *services, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct service *service = &services[i];
        if (service->removed || one_off_applies(&service->spec))
            continue;
        end_undone_tasks(apply, service,
                         run_once_applies_to_service(service, &service->spec, services, n));
        if (!service->withdrawn && rollout_is_settled(service->rollout))
            continue;
        service->is_reverted = service->withdrawn;
        if (!rollout_is_settled(service->rollout))
            service->rollout =
                cause_is_rollback(service->cause) ? ROLLOUT_ROLLED_BACK : ROLLOUT_DONE;
        apply_put(apply, TABLE_SERVICE, service);
    }
}
