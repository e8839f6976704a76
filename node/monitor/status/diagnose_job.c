/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_job.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/plural.h"

#include <sys/param.h>

enum {
    OVERRUN_SKIPS = 3,    /* a run that overlaps a time or two is merely slow, */
    OVERRUN_MS = 3600000, /* unless the times are far apart */
    OVERRUN_FACTOR = 3,   /* times the longest run that succeeded */
    ANY_STATE = ~0,
};

/* The newest run of @job below @number that has one of @states (1 << enum job_state), or NULL. */
static const struct job_run *find_run(const struct view *view, const struct service *job,
                                      int64_t number, int states)
{
    const struct job_run *found = NULL;
    for (size_t i = 0; i < view->runs_n; i++) {
        const struct job_run *run = &view->runs[i];
        if (run->service_id == job->id && run->number < number && states & 1 << run->state &&
            (!found || run->number > found->number))
            found = run;
    }
    return found;
}

const struct job_run *diagnose_job_last_run(const struct view *view, const struct service *job)
{
    return find_run(view, job, INT64_MAX, ~(1 << JOB_SKIPPED));
}

static bool has_schedule(const struct service *job)
{
    return *str_or_empty(job->spec.job.schedule) != '\0';
}

/* @action is the kind of action that @advice asks for, or NULL. */
static bool add(const struct service *job, int reason, const char *condition, const char *text,
                const char *advice, const char *action, struct health_reply *to)
{
    cleanup_free char *name = str_printf("%s.%s", job->stack, job->name);
    struct health_finding *f =
        diagnose_add(to, reason, FINDING_WARNING, "service", name, advice, "%s", text);
    if (f)
        f->condition = str_copy(condition);
    if (action)
        diagnose_offer(f, action, (struct action_names){.name = name});
    return true;
}

/* With 'catch-up: 0s' the user has chosen to drop such runs. */
static bool was_missed(const struct service *job, const struct job_run *run)
{
    int64_t limit_ms = job->spec.job.catch_up_ms;
    return run && run->state == JOB_SKIPPED && has_schedule(job) && limit_ms >= 0 &&
           run->started_ms - run->scheduled_ms > (limit_ms ? limit_ms : CATCH_UP_DEFAULT_MS);
}

/* @run was canceled once @next was due. */
static bool was_replaced(const struct job_run *run, const struct job_run *next)
{
    return run && next && run->state == JOB_CANCELED && next->scheduled_ms > run->started_ms &&
           next->scheduled_ms <= run->ended_ms;
}

/* True if the last two runs that ended were replaced, or the only one that the history keeps. */
static bool never_finishes(const struct view *view, const struct service *job)
{
    const struct job_run *now = diagnose_job_last_run(view, job);
    if (!now || now->state != JOB_RUNNING || job->spec.job.concurrency != CONCURRENCY_REPLACE)
        return false;
    const struct job_run *last = find_run(view, job, now->number, ANY_STATE);
    return was_replaced(last, now) &&
           (job->spec.job.history == 1 ||
            was_replaced(find_run(view, job, last->number, ANY_STATE), last));
}

bool diagnose_job_result(const struct view *view, const struct service *job,
                         struct health_reply *to)
{
    const struct job_run *newest = find_run(view, job, INT64_MAX, ANY_STATE);
    const struct job_run *ended =
        find_run(view, job, INT64_MAX, 1 << JOB_SUCCEEDED | 1 << JOB_FAILED);
    cleanup_free char *text = NULL;
    cleanup_free char *advice = NULL;
    const char *action = ACTION_RUN_JOB;
    if (ended && ended->state == JOB_FAILED) {
        text = str_printf("its last run failed: %s", str_or_empty(ended->message));
        advice = str_printf("see 'wherry logs %s.%s', and run it again with 'wherry job run %s.%s'",
                            job->stack, job->name, job->stack, job->name);
    } else if (was_missed(job, newest)) {
        text = str_printf("its last run was skipped: %s", str_or_empty(newest->message));
        advice = str_printf("run 'wherry job run %s.%s'; 'x-wherry: {catch-up: 6h}' lets runs "
                            "start late",
                            job->stack, job->name);
    } else if (never_finishes(view, job)) {
        action = NULL;
        text = str_copy("its runs do not finish: each is stopped when the next one is due");
        advice = str_printf("see 'wherry logs %s.%s'; if it needs more time, change its "
                            "'schedule' or 'concurrency'",
                            job->stack, job->name);
    }
    return text && add(job, REASON_JOB_FAILED, "failed", text, advice, action, to);
}

static int64_t longest_success_ms(const struct view *view, const struct service *job)
{
    int64_t longest_ms = 0;
    for (size_t i = 0; i < view->runs_n; i++) {
        const struct job_run *run = &view->runs[i];
        if (run->service_id == job->id && run->state == JOB_SUCCEEDED)
            longest_ms = MAX(longest_ms, run->ended_ms - run->started_ms);
    }
    return longest_ms;
}

bool diagnose_job_overrun(const struct view *view, const struct service *job,
                          struct health_reply *to)
{
    const struct job_run *newest = find_run(view, job, INT64_MAX, ANY_STATE);
    const struct job_run *run = find_run(view, job, INT64_MAX, 1 << JOB_RUNNING);
    /* A deadline says how long is too long, and fails the run. */
    if (!run || newest->state != JOB_SKIPPED || job->spec.job.deadline_ms > 0)
        return false;
    int64_t skipped = newest->number - diagnose_job_last_run(view, job)->number;
    int64_t ran_ms = view->now_ms - run->started_ms;
    if ((skipped < OVERRUN_SKIPS && ran_ms < OVERRUN_MS) ||
        ran_ms <= OVERRUN_FACTOR * longest_success_ms(view, job))
        return false;
    cleanup_free char *text = str_printf(
        "run %" PRId64 " is still in progress, so its schedule was skipped %" PRId64 " time%s",
        run->number, skipped, plural(skipped));
    cleanup_free char *advice =
        str_printf("see 'wherry logs %s.%s', or run 'wherry job stop %s.%s'; 'x-wherry: "
                   "{deadline: 1h}' sets how long a run may take",
                   job->stack, job->name, job->stack, job->name);
    return add(job, REASON_TIMEOUT, "degraded", text, advice, NULL, to);
}
