/* SPDX-License-Identifier: Apache-2.0 */
/* A node leaves while something else goes on: another drain, or a job. */
#include "stage.h"

#include <signal.h>

enum {
    CALM_MS = 30000,
};

static bool was_down;
static int starts;

static void note_outage(void)
{
    was_down |= serving("web") == 0;
}

static void count_starts(struct box *box)
{
    starts += str_equal(box->does.service, "job");
}

/* Drain the nodes of both replicas at once. */
static void drain_both(const char *keys)
{
    form_cluster_of(4);
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web, STARTS_MS: 2000},"
            " healthcheck: {test: [CMD, check], interval: 1s, retries: 5},"
            " deploy: {replicas: 2}, %s}}",
            keys);
    succeeds(N1, "deploy -f app/compose.yaml");
    const struct box *one = next_running("web", NULL), *other = next_running("web", one);
    expect(one->machine != other->machine);
    programs_on_change = note_outage;
    struct user_command *first = wherry_start(N1, "node drain n%d", one->machine + 1);
    succeeds(N2, "node drain n%d", other->machine + 1);
    expect(wherry_await(first)->status == 0);
    within(30, serving("web") == 2);
}

STAGED_RUN(two_drains_at_once_keep_a_service_up)
{
    drain_both("");
    expect(!was_down);
}

STAGED_RUN(two_drains_at_once_keep_a_service_up_whose_tasks_stop_first)
{
    drain_both("network_mode: host");
    expect(!was_down);
}

/* Returns the machine of its task. */
static int start_job(const char *environment)
{
    form_cluster_of(3);
    programs_on_start = count_starts;
    compose("app",
            "services: {job: {image: job, environment: {SERVICE: job, %s},"
            " deploy: {mode: replicated-job, restart_policy: {condition: none}}}}",
            environment);
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(30, running("job") == 1);
    return next_running("job", NULL)->machine;
}

STAGED_RUN(a_job_that_a_drain_has_killed_starts_elsewhere)
{
    succeeds(N1, "node drain n%d", start_job("DOES: once, STARTS_MS: 100000000") + 1);
    within(30, running("job") == 1 && starts == 2);
    expect(str_equal(succeeds(N1, "job runs --format {state} app.job"), "running\n"));
}

STAGED_RUN(a_job_that_completes_during_a_drain_does_not_run_again)
{
    succeeds(N1, "node drain -d n%d", start_job("DOES: once deaf, STARTS_MS: 6000") + 1);
    pass_time(CALM_MS);
    expect(starts > 0 && running("job") == 0);
    known_violation_of(starts == 1);
}

STAGED_RUN(a_job_that_completes_while_its_daemon_restarts_does_not_run_again)
{
    const int machine = start_job("DOES: once, STARTS_MS: 3000");
    pass_time(1500);
    daemon_signal(machine, SIGTERM);
    pass_time(6000);
    daemon_start(machine);
    pass_time(CALM_MS);
    known_violation_of(starts == 1);
}
