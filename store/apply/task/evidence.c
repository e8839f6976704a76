/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/task/evidence.h"

#include "base/base.h"
#include "store/level.h"
#include "store/task/run_once.h"
#include "store/task/task_serving.h"
#include "store/task/task_standing.h"

#include <sys/param.h>

enum {
    PROOF_LEVEL = 11,
    BLAME_LEVEL = 12, /* from which a failed task outweighs those that have not failed yet */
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

/* True if @task shows at @until_ms that the revision of @service works. */
static bool has_worked(struct apply *apply, const struct service *service, const struct task *task,
                       int64_t until_ms)
{
    if (task->revision != service->revision || !task_is_healthy(task))
        return task->revision == service->revision && task->state == TASK_COMPLETE;
    /* A program that keeps exiting is running now and then. */
    return task->health == HEALTH_HEALTHY ||
           evidence_has_lasted(apply, &service->spec, task, until_ms);
}

void evidence_await(struct apply *apply, struct service *service)
{
    const bool counts =
        store_level(apply->store) >= PROOF_LEVEL && !mode_is_job(service->spec.mode);
    service->proof = counts ? PROOF_UNTRIED : PROOF_GIVEN;
}

void evidence_on_rolled_out(struct apply *apply, struct service *service)
{
    struct task *tasks;
    size_t n;
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (const struct task *t = tasks; t && t < tasks + n; t++)
        if (t->revision == service->revision && task_works(t))
            service->proof = PROOF_GIVEN;
    record_free_list(&task_type, tasks, n);
}

bool evidence_is_serving(struct apply *apply, const struct service *service,
                         const struct task *task)
{
    return task->desired == DESIRED_RUN && !task_standing_is_outdated(service, task) &&
           task_serving_is_possible(task) && task->run == 1 &&
           apply_clock_ms(apply) >= task_steady_ms(task);
}

/* True if @task is in its first try, and has no check to pass. */
static bool is_blameless(const struct service *service, const struct task *task)
{
    return task->desired == DESIRED_RUN && !task_standing_is_outdated(service, task) &&
           task->run <= 1 && task->attempts == 0 && task->state != TASK_WAITING &&
           task->state <= TASK_RUNNING && task->health == HEALTH_NONE;
}

static bool is_failed_migration(struct apply *apply, const struct service *service,
                                const struct task *task)
{
    struct service *others;
    size_t n;
    if (task->state != TASK_FAILED || task->desired != DESIRED_RUN ||
        task->revision != service->revision || mode_is_job(service->spec.mode) ||
        store_level(apply->store) < PROOF_LEVEL)
        return false;
    store_list(apply->store, TABLE_SERVICE, BY_STACK_ID, service->stack_id, &others, &n);
    const bool is_migration = service_is_migration(service, others, n);
    record_free_list(&service_type, others, n);
    return is_migration;
}

bool evidence_has_failed_task(const struct service *service, const struct task *tasks, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (tasks[i].desired == DESIRED_RUN && !task_standing_is_outdated(service, &tasks[i]) &&
            (tasks[i].attempts > 0 || tasks[i].state == TASK_FAILED ||
             tasks[i].health == HEALTH_UNHEALTHY))
            return true;
    return false;
}

void evidence_on_replaced(struct apply *apply, struct service *service, const struct task *tasks,
                          size_t n)
{
    /* A first deploy that is replaced at once is all that there is to go back to. */
    const bool is_trusted =
        service->stable_revision == 0 &&
        (store_level(apply->store) < BLAME_LEVEL || !evidence_has_failed_task(service, tasks, n));
    for (size_t i = 0; i < n; i++) {
        const struct task *task = &tasks[i];
        if (is_failed_migration(apply, service, task)) /* however long it ran */
            service->proof = PROOF_PENDING;
        if (has_worked(apply, service, task, apply_clock_ms(apply)) ||
            evidence_is_serving(apply, service, task) ||
            (is_trusted && is_blameless(service, task)))
            service->proof = PROOF_GIVEN;
    }
}

bool evidence_is_against(const struct service *service)
{
    const struct spec *spec = &service->spec;
    const bool is_to_run = !service->stopped && (spec->replicas > 0 || spec->mode == MODE_GLOBAL);
    return service->proof == PROOF_PENDING || (service->proof == PROOF_UNTRIED && is_to_run);
}

/* Its modified_index stays, or the rest of the scheduler's plan would be refused as outdated. */
static void save_quietly(struct apply *apply, struct service *service)
{
    row_put(apply->store, TABLE_SERVICE, service);
    apply->changed |= TABLE_BIT(TABLE_SERVICE);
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
        service.proof != PROOF_GIVEN && (has_worked(apply, &service, task, until_ms) ||
                                         (service.stopped && task->revision == service.revision &&
                                          task->run == 1 && task_serving_is_possible(task)));
    if (!is_worker && !is_proven)
        return;
    service.spec.restart.implicit &= !is_worker;
    service.proof = is_proven ? PROOF_GIVEN : service.proof;
    save_quietly(apply, &service);
}

void evidence_on_ended(struct apply *apply, const struct task *task)
{
    cleanup_of(service) struct service service = {0};
    evidence_note(apply, task, apply_clock_ms(apply));
    if (store_level(apply->store) < BLAME_LEVEL ||
        store_get(apply->store, TABLE_SERVICE, task->service_id, &service) < 0 ||
        service.proof == PROOF_GIVEN || service.rollout != ROLLOUT_DONE ||
        task->revision != service.revision || !evidence_is_serving(apply, &service, task))
        return;
    service.proof = PROOF_GIVEN;
    save_quietly(apply, &service);
}

static void note_slot(struct apply *apply, int64_t service_id, int64_t slot)
{
    sqlite3_stmt *stmt = sql(&apply->store->sql, SQL_TASK_IN_SLOT);
    sql_int(stmt, 1, service_id);
    sql_int(stmt, 2, slot);
    while (sql_step(stmt)) {
        cleanup_of(task) struct task task;
        row_decode(TABLE_TASK, stmt, &task);
        evidence_note(apply, &task, apply_clock_ms(apply));
    }
}

void evidence_on_placed(struct apply *apply, const struct service *service, const struct task *task)
{
    /* @service may stand for the earlier revision that the task has. */
    cleanup_of(service) struct service row = {0};
    if (service->proof == PROOF_UNTRIED &&
        store_get(apply->store, TABLE_SERVICE, service->id, &row) == 0 &&
        row.revision == task->revision) {
        row.proof = PROOF_PENDING;
        save_quietly(apply, &row);
    }
    if (!service->spec.restart.implicit)
        return;
    note_slot(apply, service->id, task->slot);
    if (task->slot != 1)
        note_slot(apply, service->id, 1);
}
