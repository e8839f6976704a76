/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks that were stopped one by one. The service remembers their slots, so that a task that
 * follows one of them on another node is stopped too. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/list.h"

bool slot_is_stopped(const struct service *service, int64_t slot)
{
    for (size_t i = 0; i < service->stopped_slots_n; i++)
        if (service->stopped_slots[i].slot == slot)
            return true;
    return false;
}

static void forget_slots(struct service *service, int64_t first, int64_t last)
{
    size_t n = 0;
    for (size_t i = 0; i < service->stopped_slots_n; i++)
        if (service->stopped_slots[i].slot < first || service->stopped_slots[i].slot > last)
            service->stopped_slots[n++] = service->stopped_slots[i];
    service->stopped_slots_n = n;
}

void stopped_slots_revise(struct service *service, bool replaces_tasks)
{
    if (replaces_tasks)
        forget_slots(service, 0, INT64_MAX);
    else if (!mode_is_global(service->spec.mode))
        forget_slots(service, service->spec.replicas + 1, INT64_MAX);
}

/* Apply @change to the tasks of @slot; 0: of all slots. */
static void mark_tasks(struct apply *apply, int64_t service_id, int64_t slot,
                       const struct change_task_stop *change)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service_id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        struct task *task = &tasks[i];
        if ((slot != 0 && task->slot != slot) || task->desired == DESIRED_END ||
            (change->start && !task->stopped))
            continue;
        cleanup_free char *title = task_title(task);
        task->stopped = !change->start;
        task->stop_grace_ms = change->start ? 0 : change->grace_ms;
        apply_put(apply, TABLE_TASK, task);
        apply_event(apply, "task", title, change->start ? "start requested" : "stop requested");
    }
    record_free_list(&task_type, tasks, n);
}

void stopped_slots_start(struct apply *apply, struct service *service)
{
    mark_tasks(apply, service->id, 0, &(struct change_task_stop){.start = true});
    if (service->stopped_slots_n == 0)
        return;
    forget_slots(service, 0, INT64_MAX);
    apply_put(apply, TABLE_SERVICE, service);
}

int apply_task_stop(struct apply *apply, const struct change_task_stop *change, struct err *err)
{
    enum {
        GRACE_MAX_MS = 24 * 3600 * 1000,
    };
    cleanup_of(task) struct task task = {0};
    cleanup_of(service) struct service service = {0};
    if (apply_get(apply, TABLE_TASK, change->task_id, &task, err) < 0 ||
        apply_get(apply, TABLE_SERVICE, task.service_id, &service, err) < 0)
        return err->code;
    cleanup_free char *title = task_title(&task);
    if (mode_is_job(service.spec.mode) || spec_is_standalone(&service.spec))
        return err_set(err, ERR_INVALID,
                       "cannot stop or start %s as a single task: it belongs to a job or is a "
                       "standalone container",
                       title);
    if (change->grace_ms < -1 || change->grace_ms > GRACE_MAX_MS)
        return err_set(err, ERR_INVALID, "invalid grace period: the limit is 24 hours");
    if (task.desired == DESIRED_END || task_is_terminal(task.state))
        return err_set(err, ERR_CONFLICT, "task %s has ended or is being replaced", title);
    forget_slots(&service, task.slot, task.slot);
    if (!change->start)
        LIST_ADD(service.stopped_slots) = (struct stopped_slot){task.slot};
    apply_put(apply, TABLE_SERVICE, &service);
    mark_tasks(apply, service.id, task.slot, change);
    apply->made = task.id;
    return 0;
}
