/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/apply_worker.h"

#include "base/base.h"
#include "store/run_once.h"

#include <sys/param.h>

bool worker_has_lasted(struct apply *apply, const struct spec *spec, const struct task *task,
                       int64_t until_ms)
{
    cleanup_of(node) struct node node = {0};
    if (task->state != TASK_RUNNING)
        return false;
    if (store_get(apply->store, TABLE_NODE, task->node_id, &node) == 0 && node.status != NODE_UP)
        until_ms = MIN(until_ms, node.status_ms);
    /* Its node says since when it runs, by a clock that may be behind. */
    return until_ms - MAX(task->state_ms, task->created_ms) >= spec_restart_window_ms(spec);
}

void worker_note(struct apply *apply, const struct task *task, int64_t until_ms)
{
    cleanup_of(service) struct service service = {0};
    if (task->state != TASK_RUNNING ||
        store_get(apply->store, TABLE_SERVICE, task->service_id, &service) < 0 ||
        !service.spec.restart.implicit || task->revision != service.revision ||
        !worker_has_lasted(apply, &service.spec, task, until_ms))
        return;
    service.spec.restart.implicit = false;
    /* Its modified_index stays, or the rest of the scheduler's plan would be refused as outdated.
     */
    row_put(apply->store, TABLE_SERVICE, &service);
    apply->changed |= TABLE_BIT(TABLE_SERVICE);
}

static void note_slot_workers(struct apply *apply, int64_t service_id, int64_t slot)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, service_id);
    sql_int(stmt, 2, slot);
    while (sql_step(stmt)) {
        cleanup_of(task) struct task task;
        row_decode(TABLE_TASK, stmt, &task);
        worker_note(apply, &task, apply->now_ms);
    }
}

void worker_on_placed(struct apply *apply, const struct service *service, int64_t slot)
{
    if (!service->spec.restart.implicit)
        return;
    note_slot_workers(apply, service->id, slot);
    if (slot != 1)
        note_slot_workers(apply, service->id, 1);
}
