/* SPDX-License-Identifier: Apache-2.0 */
#include "store/apply/deploy/apply_rollback.h"

#include "base/base.h"
#include "store/apply/service/deploy_hooks.h"
#include "store/task/run_once.h"

void apply_rollback_cause(const struct deploy_rollback *rollback, const char *name,
                          char ret[ROLLBACK_CAUSE_SIZE])
{
    int64_t revision = 0;
    for (size_t i = 0; i < rollback->revisions_n; i++)
        if (str_equal(rollback->revisions[i].service, name))
            revision = rollback->revisions[i].revision;
    if (revision > 0)
        snprintf(ret, ROLLBACK_CAUSE_SIZE, CAUSE_ROLLED_BACK "%" PRId64, revision);
    else if (rollback->restores > 0)
        snprintf(ret, ROLLBACK_CAUSE_SIZE, CAUSE_ROLLED_BACK "deploy %" PRId64, rollback->restores);
    else
        snprintf(ret, ROLLBACK_CAUSE_SIZE, CAUSE_ROLLED_BACK "an earlier deploy");
}

void apply_rollback_mark(struct apply *apply, struct service *service,
                         const struct deploy_rollback *rollback)
{
    /* The others that go back with a failed service have no problem of their own. */
    const bool is_cause = str_equal(rollback->message, CAUSE_MANUAL) ||
                          rollback->revisions_n == 0 ||
                          str_equal(rollback->revisions[0].service, service->name);
    const char *message = is_cause ? rollback->message : "";
    cleanup_free char *title = service_title(service);
    const char *target = service->cause + strlen(CAUSE_ROLLED_BACK);
    service->rollout =
        service->rollout == ROLLOUT_DONE ? ROLLOUT_ROLLED_BACK : ROLLOUT_ROLLING_BACK;
    free(service->rollout_message);
    service->rollout_message = str_copy(str_or_empty(message));
    apply_put(apply, TABLE_SERVICE, service);
    apply_event_as(apply, EVENT_WARNING, "service", title, "rolling back to %s%s%s%.150s",
                   cause_rollback_target(service->cause) ? "revision " : "", target,
                   *str_or_empty(message) ? ": " : "", str_or_empty(message));
}

/* A run that still waits is forgotten, so that the next deploy starts it as its first. */
static void drop_waiting_run(struct apply *apply, const struct service *job)
{
    struct job_run *runs;
    struct task *tasks;
    size_t runs_n, n;
    store_list(apply->store, TABLE_JOB_RUN, BY_SERVICE_ID, job->id, &runs, &runs_n);
    store_list(apply->store, TABLE_TASK, BY_SERVICE_ID, job->id, &tasks, &n);
    for (size_t i = 0; i < runs_n; i++) {
        bool waits = runs[i].state == JOB_RUNNING;
        for (size_t k = 0; k < n; k++)
            waits &= tasks[k].job_id != runs[i].id ||
                     (tasks[k].run == 0 && !task_may_be_working(&tasks[k]));
        if (waits)
            apply_delete(apply, TABLE_JOB_RUN, runs[i].id);
    }
    record_free_list(&task_type, tasks, n);
    record_free_list(&job_run_type, runs, runs_n);
}

static bool is_withdrawn_by(const struct deploy_rollback *rollback, const char *name)
{
    for (size_t i = 0; i < rollback->withdrawn_n; i++)
        if (str_equal(rollback->withdrawn[i], name))
            return true;
    return false;
}

void apply_rollback_withdraw(struct apply *apply, const struct change_stack_deploy *change,
                             struct service *services, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct service *service = &services[i];
        if (service->removed || !is_withdrawn_by(&change->rollback, service->name))
            continue;
        cleanup_free char *title = service_title(service);
        service->withdrawn = true;
        apply_put(apply, TABLE_SERVICE, service);
        drop_waiting_run(apply, service);
        apply_event(apply, "service", title, "withdrawn: its deploy was rolled back");
    }
}

int apply_rollback_order(struct apply *apply, const struct rollback_order *order, struct err *err)
{
    struct store *store = apply->store;
    cleanup_of(rollback) struct rollback rollback = {0};
    const struct store_meta before = store->meta;
    const int64_t made = apply->made;
    if (rollback_build(store, order, &rollback, err) < 0)
        return err->code;
    sql_run(sql(&store->sql, SQL_SAVEPOINT));
    const int rv = apply_stack_deploy(apply, &rollback.change, err);
    if (rv < 0) {
        sql_run(sql(&store->sql, SQL_ROLLBACK));
        store->meta = before;
    }
    sql_run(sql(&store->sql, SQL_RELEASE));
    apply->made = made;
    return rv;
}

int apply_rollback_automatic(struct apply *apply, const struct service *service,
                             const char *failure, struct err *err)
{
    const struct rollback_order order = {.stack = service->stack,
                                         .service = service->name,
                                         .failure = failure,
                                         .now_ms = apply_clock_ms(apply)};
    apply->made = service->id;
    return apply_rollback_order(apply, &order, err);
}
