/* SPDX-License-Identifier: Apache-2.0 */
/* A node leaves while something else goes on: another drain, or a job. */
#include "stage.h"

#include <signal.h>

enum {
    CALM_MS = 30000,
    LOST_MS = 75000, /* until work that runs once stops waiting for its node */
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
static int start_job(int takes_s, const char *keys)
{
    form_cluster_of(3);
    programs_on_start = count_starts;
    compose("app",
            "services: {job: {image: job, environment: {SERVICE: job, DOES: once, STARTS_MS: %d},"
            " deploy: {mode: replicated-job, restart_policy: {condition: none}}, %s}}\n"
            "volumes: {data: {}}",
            takes_s * 1000, keys);
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(30, running("job") == 1);
    return next_running("job", NULL)->machine;
}

static bool has_succeeded(void)
{
    return str_equal(wherry(N1, "job runs --format {state} app.job")->output, "succeeded\n");
}

static void stop_daemon_for(int machine, int64_t ms)
{
    daemon_signal(machine, SIGTERM);
    pass_time(ms);
    daemon_start(machine);
}

STAGED_RUN(a_drain_lets_a_job_finish)
{
    succeeds(N1, "node drain n%d", start_job(20, "") + 1);
    within(5, has_succeeded());
    expect(starts == 1);
}

STAGED_RUN(a_drain_says_how_to_end_a_job_that_it_waits_for)
{
    const int node = start_job(100000, "") + 1;
    expect(
        lines(succeeds(N1, "node drain --dry-run n%d", node), "app.job.1 .*once it has finished"));
    expect(lines(exits(8, N1, "node drain --timeout 5s n%d", node),
                 "app.job.1 .*'wherry service kill'"));
    succeeds(N1, "kill app.job");
    succeeds(N1, "node drain n%d", node);
    expect(starts == 1);
}

STAGED_RUN(a_job_that_completes_while_its_daemon_restarts_does_not_run_again)
{
    stop_daemon_for(start_job(3, ""), 6000);
    within(30, has_succeeded());
    expect(starts == 1);
}

STAGED_RUN(a_job_waits_for_its_daemon_during_a_drain_too)
{
    const int machine = start_job(20, "");
    succeeds(N1, "node drain -d n%d", machine + 1);
    stop_daemon_for(machine, 6000);
    within(30, has_succeeded());
    expect(starts == 1);
}

STAGED_RUN(a_job_whose_node_stays_down_starts_elsewhere)
{
    machine_cut_power(start_job(100000, ""));
    pass_time(CALM_MS);
    expect(starts == 1);
    within(LOST_MS / 1000, starts == 2);
}

STAGED_RUN(a_job_that_no_other_node_can_take_goes_on_when_its_daemon_is_back)
{
    stop_daemon_for(start_job(20, "volumes: ['data:/data'], x-wherry: {failover: 1s}"), 10000);
    within(30, has_succeeded());
    expect(starts == 1);
}

STAGED_RUN(a_job_that_completed_on_a_lost_node_has_succeeded_even_if_its_second_attempt_fails)
{
    stop_daemon_for(start_job(30, ""), LOST_MS);
    pass_time(5000);
    expect(starts == 2 && running("job") == 1);
    succeeds(N1, "kill app.job");
    within(10, has_succeeded());
}

STAGED_RUN(a_drain_and_the_status_say_how_to_end_an_endless_one_off_command)
{
    form_cluster_of(3);
    succeeds(N1, "run -d --name endless -e SERVICE=job tool:1 x");
    within(30, running("job") == 1);
    const int node = next_running("job", NULL)->machine + 1;
    struct user_command *drain = wherry_start(N1, "node drain n%d", node);
    pass_time(5000);
    expect(lines(succeeds(N1, "status"), "endless .*before it leaves n%d; 'wherry service kill'",
                 node));
    succeeds(N1, "kill endless");
    const struct user_command *drained = wherry_await(drain);
    expect(drained->status == 0);
    expect(lines(drained->output, "endless.* before it leaves n%d; 'wherry service kill'", node) ==
           1);
}

/* An upgrade asks this before it moves a task off a node. */
STAGED_RUN(a_service_says_what_a_drain_does_to_its_data)
{
    form_cluster_of(1);
    compose("app", "{services: {db: {image: db, volumes: ['data:/data:ro']},"
                   " web: {image: web, volumes: ['cache:/cache']}},"
                   " volumes: {data: {}, cache: {driver_opts: {type: tmpfs, device: tmpfs}}}}");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    expect(lines(succeeds(N1, "inspect --json app.db"), "\"on_drain\": \"wait\""));
    expect(lines(succeeds(N1, "inspect --json app.web"), "\"on_drain\": \"move\""));
}

static void write_start_first(const char *does)
{
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web, DOES: %s},"
            " deploy: {replicas: 2, update_config: {order: start-first}}}}",
            does);
}

/* The first replica keeps its old task, and beside it a successor that has failed. */
static void drain_in_paused_rollout(int slot)
{
    form_cluster_of(3);
    write_start_first("serve");
    succeeds(N1, "deploy -f app/compose.yaml");
    write_start_first("fail");
    exits(1, N1, "deploy -f app/compose.yaml");
    within(60, lines(succeeds(N1, "ls --format {rollout}"), "^paused$"));
    const struct box *b = next_running("web", NULL);
    while (!b->serves || b->slot != slot)
        b = next_running("web", b);
    programs_on_change = note_outage;
    succeeds(N1, "node drain --timeout 60s n%d", b->machine + 1);
    expect(serving("web") == 2 && !was_down);
}

STAGED_RUN(a_drain_moves_a_replica_that_a_paused_rollout_has_not_reached)
{
    drain_in_paused_rollout(2);
}

STAGED_RUN(a_drain_moves_the_replica_at_which_a_rollout_has_paused)
{
    drain_in_paused_rollout(1);
}
