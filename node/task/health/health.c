/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Health checks (Compose specification, "healthcheck"): a command in the container, or a probe from
 * outside, every interval; `retries` failures in a row make the task unhealthy, one success
 * healthy. Failures within the start period do not count. A run that was healthy and becomes
 * unhealthy is restarted, unless the service says otherwise. One that has never been healthy may
 * just be slow, so it is only reported. Its first successes may not count (early_success.h).
 *
 * A readiness check is such a check that never restarts, and never gives up on a starting run. A
 * startup check takes the place of both that and the liveness check until it has passed.
 */
#include "node/task/health/health.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/agent/agent.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/sidecar_gate.h"
#include "node/task/health/check.h"
#include "node/task/health/early_success.h"
#include "node/task/health/health_log.h"
#include "node/task/health/image_healthcheck.h"
#include "node/task/health/listening.h"
#include "node/task/health/liveness.h"
#include "node/task/reconcile.h"

#include <sys/param.h>

enum {
    STARTING_INTERVAL_MS = 1000, /* default of start_interval, so that a rollout need not wait */
    OVERDUE_MS = 45000,          /* after the start period: reported, even if retries are left */
};

/* An adopted run that is past starting has passed it before. */
static bool awaits_startup(const struct health *h)
{
    return h->view.status == HEALTH_STARTING && !h->view.startup_passed &&
           health_is_checked(&h->of->spec.startup);
}

static bool awaits_sidecars(const struct health *h)
{
    return h->view.status == HEALTH_STARTING && h->of->spec.lifecycle.ready_with_n > 0;
}

/* The check that h->check_due_ms is for. */
static const struct health_spec *current_check(const struct health *h)
{
    return awaits_startup(h) ? &h->of->spec.startup : &h->view.check;
}

static void plan_check(struct health *h)
{
    const struct health_spec *health = current_check(h);
    int64_t interval = check_interval_ms(health);
    if (h->view.status == HEALTH_STARTING)
        interval = MIN(interval, health->start_interval_ms ?: STARTING_INTERVAL_MS);
    h->check_due_ms = MAX(clock_boot_ms() + interval, h->of->started_ms + health->delay_ms);
    if (!health_is_checked(health) && !awaits_sidecars(h))
        h->check_due_ms = 0;
}

static void reset_counts(struct health *h)
{
    h->view.failures = 0;
    h->check_successes = 0;
    h->check_tries = 0;
}

void health_init(struct health *h, struct agent *agent, struct agent_problem *problem)
{
    const struct agent_view *of = agent_view_of(agent);
    *h = (struct health){.view.status = of->task.health,
                         .agent = agent,
                         .of = of,
                         .problem = problem,
                         .ports = of->task.ports};
    if (*str_or_empty(of->task.listening))
        h->listening = str_copy(of->task.listening);
}

void health_release(struct health *h)
{
    check(!h->view.is_checking);
    record_release(&health_spec_type, &h->view.check);
    free(h->view.log);
    free(h->listening);
}

void health_learn(struct health *h, const struct health_spec *health)
{
    record_release(&health_spec_type, &h->view.check);
    record_copy(&health_spec_type, health, &h->view.check);
    h->check_known = true;
}

void health_begin(struct health *h)
{
    reset_counts(h);
    h->view.startup_passed = false;
    h->was_healthy = false;
    h->first_early_ms = h->last_early_ms = 0;
    liveness_begin(h);
    if (!image_healthcheck_is_wanted(&h->of->spec.health))
        health_learn(h, &h->of->spec.health);
    if (!h->check_known) { /* adopted: what was reported holds until the image has been read */
        bool reported = h->of->task.state == TASK_RUNNING && h->of->task.run == h->of->run;
        h->view.status = reported ? h->of->task.health : HEALTH_STARTING;
        h->check_due_ms = clock_boot_ms();
        return;
    }
    bool has_check = health_is_checked(&h->view.check) || health_is_checked(&h->of->spec.startup) ||
                     h->of->spec.lifecycle.ready_with_n > 0;
    h->view.status = has_check ? HEALTH_STARTING : HEALTH_NONE;
    plan_check(h);
}

void health_continue(struct health *h)
{
    h->view.startup_passed = true;
    if (h->view.status == HEALTH_STARTING)
        h->view.status = HEALTH_HEALTHY;
    plan_check(h);
}

void health_adopt(struct health *h)
{
    h->view.status = h->of->task.health;
}

void health_postpone(struct health *h)
{
    h->view.status = HEALTH_STARTING;
    h->check_due_ms = 0;
}

void health_hurry(struct health *h)
{
    h->check_due_ms = clock_boot_ms();
}

void health_end(struct health *h)
{
    h->view.status = HEALTH_NONE;
}

/* --- the check of an adopted task's image ----------------------------------------------------- */

struct learn_job {
    struct health *owner;
    struct runtime *runtime;
    char id[24];
    struct health_spec health;
};

static void work_learn(void *arg)
{
    struct learn_job *job = arg;
    image_healthcheck_fill_for(job->runtime, job->id, &job->health);
}

static void done_learn(void *arg)
{
    struct learn_job *job = arg;
    struct health *h = job->owner;
    h->view.is_checking = false;
    health_learn(h, &job->health);
    record_release(&health_spec_type, &job->health);
    free(job);
    if (h->of->daemon->stopping)
        return;
    if (h->of->phase == AGENT_RUN && !health_is_checked(&h->view.check) &&
        !health_is_checked(&h->of->spec.startup) && h->of->spec.lifecycle.ready_with_n == 0) {
        health_begin(h);
        agent_on_checked(h->agent, REASON_NONE, NULL);
    }
    reconcile_wake(h->of->daemon->task->reconcile);
}

static void learn(struct health *h)
{
    struct learn_job *job = mem_alloc(1, sizeof(*job));
    job->owner = h;
    job->runtime = h->of->daemon->runtime;
    memcpy(job->id, h->of->id, sizeof(job->id));
    record_copy(&health_spec_type, &h->of->spec.health, &job->health);
    h->view.is_checking = true;
    daemon_job(h->of->daemon, POOL_CHECKS, work_learn, done_learn, job);
}

/* --- results ---------------------------------------------------------------------------------- */

/* How long the run has been checked by @health with failures that count; negative before. */
static int64_t counted_ms(const struct health *h, const struct health_spec *health)
{
    const int64_t now = clock_boot_ms();
    /* The check fails again between a temporary server and the real one. */
    return MIN(now - h->of->started_ms - health->start_period_ms - health->delay_ms,
               now - h->last_early_ms);
}

/* A starting task is checked more often than its interval says, so that it serves soon. That must
 * not shorten the time it has: Docker gives it the start period and its retries in intervals. */
static bool has_time_left(const struct health *h, const struct health_spec *health)
{
    return h->view.status == HEALTH_STARTING &&
           (health->readiness ||
            counted_ms(h, health) / check_interval_ms(health) < check_retries(health));
}

/* The check of a starting task has failed with @message, and will be tried again. */
static void on_pending(struct health *h, bool is_missing, const char *message)
{
    int64_t ran_ms = clock_boot_ms() - h->of->started_ms;
    /* No start period brings a program that the image lacks. */
    if (is_missing && (ran_ms >= current_check(h)->start_period_ms || ran_ms >= OVERDUE_MS) &&
        !h->problem->health.reason)
        agent_problem_on_health(h->problem, message);
    /* Output may differ every time, and each report is a write to all disks. */
    h->check_tries++;
    if ((h->check_tries & (h->check_tries - 1)) == 0)
        agent_on_checked(h->agent, REASON_HEALTH_CHECK_PENDING, message);
}

/* By the clock, since a check that hangs may fail only twice a minute. A startup check says itself
 * how long is too long. */
static void note_overdue(struct health *h)
{
    if (h->view.status == HEALTH_STARTING && h->of->reason == REASON_HEALTH_CHECK_PENDING &&
        !awaits_startup(h) && counted_ms(h, &h->view.check) >= OVERDUE_MS)
        agent_problem_on_health(h->problem, h->of->message);
}

static void on_failed(struct health *h, const struct check_result *result)
{
    const struct health_spec *health = current_check(h);
    bool starting = h->view.status == HEALTH_STARTING;
    bool counts = !starting || counted_ms(h, health) >= 0;
    cleanup_free char *message =
        awaits_startup(h) || !image_healthcheck_is_wanted(&h->of->spec.health)
            ? str_copy(result->message)
            : str_printf("the image's %.120s (disable it with 'healthcheck: {disable: true}')",
                         result->message);
    h->check_successes = 0;
    if (!counts || ++h->view.failures < check_retries(health) || has_time_left(h, health)) {
        if (starting)
            on_pending(h, result->is_missing, message);
    } else if (awaits_startup(h) ||
               (h->view.status == HEALTH_HEALTHY && health->on_unhealthy == UNHEALTHY_RESTART)) {
        liveness_restart(h, message);
    } else {
        h->view.status = HEALTH_UNHEALTHY;
        agent_on_checked(h->agent, REASON_UNHEALTHY, message);
    }
}

static void on_passed(struct health *h)
{
    h->view.failures = 0;
    if (awaits_startup(h)) {
        h->view.startup_passed = true;
        reset_counts(h);
        liveness_begin(h);
        if (health_is_checked(&h->view.check)) {
            agent_on_checked(h->agent, REASON_NONE, NULL);
            return;
        }
    } else if (++h->check_successes < h->view.check.successes && h->view.status != HEALTH_HEALTHY) {
        return;
    }
    const char *sidecar = awaits_sidecars(h) ? sidecar_gate_find_unready(h->of) : NULL;
    if (sidecar) {
        cleanup_free char *text = str_printf("waits for the sidecar %s to be ready", sidecar);
        agent_on_checked(h->agent, REASON_HEALTH_CHECK_PENDING, text);
        return;
    }
    /* If no container has a check, the task is judged by its ports like any other. */
    const bool is_checked = health_is_checked(&h->view.check) ||
                            health_is_checked(&h->of->spec.startup) ||
                            sidecar_gate_has_healthy(h->of);
    h->view.status = is_checked ? HEALTH_HEALTHY : HEALTH_NONE;
    if (!is_checked)
        listening_poll_soon(h);
    agent_problem_on_health(h->problem, NULL);
    agent_on_checked(h->agent, REASON_NONE, NULL);
}

static bool is_early(const struct health *h, const struct task_sockets *sockets)
{
    const int64_t now = clock_boot_ms(), first_ms = (h->first_early_ms ?: now) - h->of->started_ms;
    return sockets && now - h->of->started_ms <
                          early_success_period_ms(&h->of->spec, &h->view.check, sockets, first_ms);
}

static void on_passed_early(struct health *h)
{
    h->last_early_ms = clock_boot_ms();
    h->first_early_ms = h->first_early_ms ?: h->last_early_ms;
    reset_counts(h);
    h->view.status = HEALTH_STARTING;
    agent_problem_on_health(h->problem, NULL);
    agent_on_checked(h->agent, REASON_HEALTH_CHECK_PENDING,
                     "its health check passes, but it has not opened a port yet");
}

static void on_checked(struct health *h, const struct check_result *result)
{
    if (result->verdict != CHECK_SKIPPED)
        health_log_add(&h->view.log, result->started_ms, result->exit_code, result->output);
    if (result->verdict == CHECK_PASSED && is_early(h, result->sockets))
        on_passed_early(h);
    else if (result->verdict == CHECK_PASSED)
        on_passed(h);
    else if (result->verdict == CHECK_FAILED)
        on_failed(h, result);
    plan_check(h);
}

/* --- steps ------------------------------------------------------------------------------------ */

int64_t health_due_ms(const struct health *h)
{
    const int64_t liveness_ms =
        awaits_startup(h) || h->of->hooks || h->of->step ? 0 : h->liveness_due_ms;
    return liveness_ms && (!h->check_due_ms || liveness_ms < h->check_due_ms) ? liveness_ms
                                                                              : h->check_due_ms;
}

/* For a task without a check of its own. */
static void check_sidecars(struct health *h)
{
    on_passed(h);
    plan_check(h);
}

void health_step(struct health *h)
{
    h->was_healthy |= h->view.status == HEALTH_HEALTHY;
    note_overdue(h);
    const int64_t due_ms = health_due_ms(h);
    if (h->view.is_checking || h->of->stop.verdict != GATE_GO || due_ms == 0 ||
        clock_boot_ms() < due_ms)
        return;
    if (due_ms != h->check_due_ms)
        liveness_check(h);
    else if (!h->check_known)
        learn(h);
    else if (awaits_startup(h))
        check_run(h, &h->of->spec.startup, "startup check", on_checked);
    else if (health_is_checked(&h->view.check))
        check_run(h, &h->view.check, h->view.check.readiness ? "readiness check" : "health check",
                  on_checked);
    else if (awaits_sidecars(h))
        check_sidecars(h);
    else
        h->check_due_ms = 0; /* adopted after its startup check, which was its only one */
}
