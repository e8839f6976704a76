/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/apply_evidence.h"

#include "base/base.h"
#include "store/level.h"
#include "store/run_once.h"
#include "store/task_serving.h"

#include <sys/param.h>

enum {
    UNPROVEN_LEVEL = 11,
};

bool evidence_has_lasted(struct apply *apply, const struct spec *spec, const struct task *task,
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

bool evidence_has_worked(struct apply *apply, const struct service *service,
                         const struct task *task, int64_t until_ms)
{
    if (task->revision != service->revision || !task_is_healthy(task))
        return task->revision == service->revision && task->state == TASK_COMPLETE;
    /* A program that keeps exiting is running now and then. */
    return task->health == HEALTH_HEALTHY ||
           evidence_has_lasted(apply, &service->spec, task, until_ms);
}

void evidence_await(struct apply *apply, struct service *service)
{
    const struct spec *spec = &service->spec;
    service->unproven = store_level(apply->store) >= UNPROVEN_LEVEL && !service->stopped &&
                        !mode_is_job(spec->mode) &&
                        (spec->replicas > 0 || spec->mode == MODE_GLOBAL);
}

void evidence_note(struct apply *apply, const struct task *task, int64_t until_ms)
{
    cleanup_of(service) struct service service = {0};
    if ((task->state != TASK_RUNNING && task->state != TASK_COMPLETE) ||
        store_get(apply->store, TABLE_SERVICE, task->service_id, &service) < 0)
        return;
    const bool is_worker = service.spec.restart.implicit && task->revision == service.revision &&
                           evidence_has_lasted(apply, &service.spec, task, until_ms);
    /* One that a person stops has not failed, however briefly it ran. */
    const bool is_proven =
        service.unproven && (evidence_has_worked(apply, &service, task, until_ms) ||
                             (service.stopped && task->run == 1 && task_may_serve(task)));
    if (!is_worker && !is_proven)
        return;
    service.spec.restart.implicit &= !is_worker;
    service.unproven &= !is_proven;
    /* Its modified_index stays, or the rest of the scheduler's plan would be refused as outdated.
     */
    row_put(apply->store, TABLE_SERVICE, &service);
    apply->changed |= TABLE_BIT(TABLE_SERVICE);
}

static void note_slot(struct apply *apply, int64_t service_id, int64_t slot)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, service_id);
    sql_int(stmt, 2, slot);
    while (sql_step(stmt)) {
        cleanup_of(task) struct task task;
        row_decode(TABLE_TASK, stmt, &task);
        evidence_note(apply, &task, apply->now_ms);
    }
}

void evidence_on_placed(struct apply *apply, const struct service *service, int64_t slot)
{
    if (!service->spec.restart.implicit)
        return;
    note_slot(apply, service->id, slot);
    if (slot != 1)
        note_slot(apply, service->id, 1);
}
