/* SPDX-License-Identifier: Apache-2.0 */
/* Runs of jobs: begun, ended, and how many of those that are over are kept. */
#include "store/apply/quota/apply_quota.h"

#include "base/base.h"
#include "base/reason.h"

void runs_take_over(struct apply *apply, const struct service *service)
{
    struct job_run *runs;
    size_t n;
    store_list(apply->store, TABLE_JOB_RUN, BY_SERVICE_ID, service->id, &runs, &n);
    for (size_t i = 0; i < n; i++) {
        if (runs[i].revision != service->revision - 1)
            continue;
        runs[i].revision = service->revision;
        apply_put(apply, TABLE_JOB_RUN, &runs[i]);
    }
    record_free_list(&job_run_type, runs, n);
}

void runs_delete(struct apply *apply, int64_t service_id)
{
    struct job_run *runs;
    size_t n;
    store_list(apply->store, TABLE_JOB_RUN, BY_SERVICE_ID, service_id, &runs, &n);
    for (size_t i = 0; i < n; i++)
        apply_delete(apply, TABLE_JOB_RUN, runs[i].id);
    record_free_list(&job_run_type, runs, n);
}

/* Forget the oldest runs that are over; the leader does away with their tasks. */
static void trim(struct apply *apply, const struct service *service)
{
    struct job_run *runs;
    size_t n;
    int64_t keep = service->spec.job.history ? service->spec.job.history : JOB_HISTORY_DEFAULT;
    int64_t over = 0;
    store_list(apply->store, TABLE_JOB_RUN, BY_SERVICE_ID, service->id, &runs, &n);
    for (size_t i = 0; i < n; i++)
        over += runs[i].state != JOB_RUNNING;
    for (size_t i = 0; i < n && over > keep; i++) {
        if (runs[i].state == JOB_RUNNING)
            continue;
        apply_delete(apply, TABLE_JOB_RUN, runs[i].id);
        over--;
    }
    record_free_list(&job_run_type, runs, n);
}

static int64_t active(struct apply *apply, int64_t service_id)
{
    struct job_run *runs;
    size_t n;
    int64_t active = 0;
    store_list(apply->store, TABLE_JOB_RUN, BY_SERVICE_ID, service_id, &runs, &n);
    for (size_t i = 0; i < n; i++)
        active += runs[i].state == JOB_RUNNING;
    record_free_list(&job_run_type, runs, n);
    return active;
}

static int check_start(struct apply *apply, const struct service *service,
                       const struct change_job_start *change, struct err *err)
{
    cleanup_free char *title = service_title(service);
    if (!mode_is_job(service->spec.mode))
        return err_set(err, ERR_INVALID,
                       "service %s is not a job: its mode is %s, not replicated-job or global-job",
                       title, service_mode_names[service->spec.mode]);
    if (service->removed)
        return err_set(err, ERR_CONFLICT, "service %s is being removed", title);
    if (service->stopped)
        return err_set(err, ERR_CONFLICT, "service %s is stopped; run 'wherry start %s' first",
                       title, title);
    if (service->modified_index != change->service_index)
        return err_set(err, ERR_CONFLICT,
                       "service %s changed at index %" PRId64
                       ", but the run was planned from index %" PRId64,
                       title, service->modified_index, change->service_index);
    if (!change->skip && active(apply, service->id) >= JOB_ACTIVE_MAX)
        return err_set(err, ERR_CONFLICT, "service %s: too many runs in progress (limit %d)", title,
                       JOB_ACTIVE_MAX);
    return 0;
}

/* Of runs that are skipped one after the other the last is kept: they must not drive out the
 * others. */
static void forget_skipped(struct apply *apply, int64_t service_id)
{
    struct job_run *runs;
    size_t n;
    store_list(apply->store, TABLE_JOB_RUN, BY_SERVICE_ID, service_id, &runs, &n);
    if (n > 0 && runs[n - 1].state == JOB_SKIPPED)
        apply_delete(apply, TABLE_JOB_RUN, runs[n - 1].id);
    record_free_list(&job_run_type, runs, n);
}

static void start(struct apply *apply, struct service *service,
                  const struct change_job_start *change)
{
    cleanup_free char *title = service_title(service);
    struct job_run run = {.id = apply_next_id(apply),
                          .service_id = service->id,
                          .number = ++service->runs,
                          .revision = service->revision,
                          .scheduled_ms = change->scheduled_ms,
                          .started_ms = apply_clock_ms(apply),
                          .ended_ms = change->skip ? apply_clock_ms(apply) : 0,
                          .state = change->skip ? JOB_SKIPPED : JOB_RUNNING,
                          .cause = change->cause,      /* borrowed, */
                          .message = change->message}; /* likewise */
    if (change->scheduled_ms > service->scheduled_ms)
        service->scheduled_ms = change->scheduled_ms;
    if (change->skip)
        forget_skipped(apply, service->id);
    apply_put(apply, TABLE_JOB_RUN, &run);
    apply_put(apply, TABLE_SERVICE, service);
    const char *message = str_or_empty(change->message);
    if (change->skip)
        apply_event_as(apply, EVENT_WARNING, "job", title, "run %" PRId64 " skipped%s%.150s",
                       run.number, *message ? ": " : "", message);
    else
        apply_event(apply, "job", title, "run %" PRId64 " started: %.150s", run.number,
                    str_or_empty(change->cause));
    trim(apply, service);
    apply->made = run.id;
}

int apply_job_start(struct apply *apply, const struct change_job_start *change, struct err *err)
{
    cleanup_of(service) struct service service = {0};
    if (apply_get(apply, TABLE_SERVICE, change->service_id, &service, err) < 0 ||
        check_start(apply, &service, change, err) < 0)
        return err->code;
    struct change_job_start checked = *change; /* borrows */
    cleanup_free char *why = NULL;
    if (!change->skip && apply_quota_refuses_run(apply, &service, &why)) {
        if (change->scheduled_ms == 0)
            return err_set_reason(err, ERR_DENIED, REASON_QUOTA_EXCEEDED, service.stack,
                                  "%s; wait for a run to end", why);
        checked.skip = true;
        checked.message = why;
    }
    start(apply, &service, &checked);
    return 0;
}

static void end(struct apply *apply, struct job_run *run, const struct change_job_end *change)
{
    cleanup_of(service) struct service service = {0};
    const char *message = str_or_empty(change->message);
    run->state = change->state;
    run->ended_ms = apply_clock_ms(apply);
    free(run->message);
    run->message = str_copy(message);
    apply_put(apply, TABLE_JOB_RUN, run);
    if (store_get(apply->store, TABLE_SERVICE, run->service_id, &service) < 0)
        return;
    cleanup_free char *title = service_title(&service);
    apply_event_as(apply, run->state == JOB_FAILED ? EVENT_ERROR : EVENT_INFO, "job", title,
                   "run %" PRId64 " %s%s%.150s", run->number, job_state_names[run->state],
                   *message ? ": " : "", message);
    trim(apply, &service);
}

int apply_job_end(struct apply *apply, const struct change_job_end *change, struct err *err)
{
    cleanup_of(job_run) struct job_run run = {0};
    if (apply_get(apply, TABLE_JOB_RUN, change->job_id, &run, err) < 0)
        return err->code;
    apply->made = run.id;
    if (change->state == JOB_RUNNING)
        return err_set(err, ERR_INVALID, "run %" PRId64 " cannot be set back to running",
                       run.number);
    if (change->seen) {
        run.seen = true;
        apply_put(apply, TABLE_JOB_RUN, &run);
    } else if (run.state == JOB_RUNNING) {
        end(apply, &run, change);
    }
    return 0;
}
