/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The clock of n1 is wrong by months or years. That is shown, the node does not lead, and neither
 * tokens nor schedules suffer.
 */
#include "stage.h"

#include <signal.h>
#include <sys/param.h>

#define HOUR_MS INT64_C(3600000)
#define DAY_MS  (24 * HOUR_MS)

enum {
    DAYS = 1100,
    TOLERANCE_MS = 5000,
};

static void set_clock(int days)
{
    world->machines[N1].skew_ms = days * DAY_MS;
}

static void stop(int machine)
{
    daemon_signal(machine, SIGTERM);
    within(20, !world->processes[machine].pid);
}

/* The largest of the numbers that follow @label in @text, or INT64_MIN. */
static int64_t largest(const char *text, const char *label)
{
    int64_t found = INT64_MIN;
    for (const char *at = text; (at = strstr(at, label)); at++)
        found = MAX(found, strtoll(at + strlen(label), NULL, 10));
    return found;
}

static bool is_near(int64_t ms, int64_t wanted_ms)
{
    return ms > wanted_ms - TOLERANCE_MS && ms < wanted_ms + TOLERANCE_MS;
}

static bool all_show_offset(int days)
{
    for (int machine = N1; machine <= N3; machine++) {
        const char *nodes = wherry(machine, "node ls --format {name}={clock_offset_ms}")->output;
        if (!is_near(largest(nodes, "n1="), days * DAY_MS))
            return false;
    }
    return true;
}

static bool status_says(int asked, const char *direction)
{
    return lines(wherry(asked, "status")->output, "the clock of n1 is %d days %s", DAYS, direction);
}

static bool all_are_up(int asked)
{
    return lines(wherry(asked, "node ls --format {status}")->output, "^up$") == 3;
}

/* A token that is created through @machine has the right time, and no token has expired. */
static bool creates_good_token(int machine)
{
    succeeds(machine, "token -q");
    const char *tokens = succeeds(machine, "token ls --format created={created_ms}:{expired}");
    return is_near(largest(tokens, "created="), EPOCH_MS + world->now_ms) &&
           !lines(tokens, ":true$");
}

STAGED_RUN(a_leader_whose_clock_jumps_ahead_steps_down)
{
    form_cluster_of(3);
    pass_time(TOLERANCE_MS);
    expect(leading_machine(N1) == N1);
    set_clock(DAYS);
    expect(creates_good_token(N1));
    within(30, leading_machine(N2) != N1);
    within(30, all_show_offset(DAYS));
    expect(status_says(N2, "ahead") && status_says(N1, "ahead"));
    expect(creates_good_token(N1));
}

STAGED_RUN(a_node_whose_clock_is_wrong_does_not_succeed_the_leader)
{
    form_cluster_of(3);
    set_clock(DAYS);
    within(30, leading_machine(N2) != N1 && all_show_offset(DAYS));
    const int leader = leading_machine(N2), third = leader == N2 ? N3 : N2;
    stop(leader);
    within(40, leading_machine(third) == third);
    expect(creates_good_token(third));
    daemon_start(leader);
    within(30, all_are_up(leader) && all_are_up(N1));
}

STAGED_RUN(a_node_that_starts_with_its_clock_behind_is_shown_until_that_is_set)
{
    form_cluster_of(3);
    stop(N1);
    set_clock(-DAYS);
    daemon_start(N1);
    within(30, all_are_up(N2) && all_show_offset(-DAYS));
    expect(status_says(N2, "behind"));
    expect(creates_good_token(N1));
    set_clock(0);
    within(30, all_show_offset(0));
}

static int64_t last_run(void)
{
    return largest(succeeds(N1, "job ls --json later.job"), "\"number\":");
}

STAGED_RUN(schedules_and_tokens_work_although_the_state_is_from_the_future)
{
    set_clock(120);
    form_cluster_of(1);
    compose("later", "services: {job: {image: job, environment: {DOES: once},"
                     "                 deploy: {mode: replicated-job},"
                     "                 x-wherry: {schedule: '@every 5s'}}}");
    succeeds(N1, "deploy --detach -f later/compose.yaml");
    within(30, last_run() > 0);

    set_clock(0);
    within(30, lines(wherry(N1, "status --format {findings}")->output,
                     "in the future.*120 days ahead"));
    const int64_t before = last_run();
    within(30, last_run() > before + 1);

    succeeds(N1, "token create -q --ttl 1h hour");
    const char *tokens = succeeds(N1, "token ls --format {name}:{expired}={expires_ms}");
    expect(is_near(largest(tokens, "hour:false="), EPOCH_MS + world->now_ms + HOUR_MS));
}

static void set_all_clocks(int days)
{
    for (int machine = N1; machine <= N3; machine++)
        world->machines[machine].skew_ms = days * DAY_MS;
    pass_time(25000);
}

static void leave_the_state_a_year_ahead(void)
{
    set_all_clocks(365);
    succeeds(N1, "token create -q any");
    set_all_clocks(0);
    expect(lines(wherry(N1, "status --format {findings}")->output, "in the future"));
}

STAGED_RUN(a_failover_waits_its_time_although_the_state_is_from_the_future)
{
    form_cluster_of(3);
    compose("app", "services: {web: {image: web, environment: {SERVICE: web},"
                   " x-wherry: {failover: 20s}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    leave_the_state_a_year_ahead();
    machine_cut_power(next_running("web", NULL)->machine);
    pass_time(15000);
    expect(running("web") == 0);
    within(60, serving("web") == 1);
}

STAGED_RUN(deadlines_pass_although_the_state_is_from_the_future)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    leave_the_state_a_year_ahead();
    compose("app", "services: {web: {image: web, environment: {NEW: 1},"
                   " deploy: {placement: {constraints: [node.labels.no==such]}},"
                   " x-wherry: {rollout-deadline: 5s}},"
                   " job: {image: job, deploy: {mode: replicated-job}, x-wherry: {deadline: 2s}}}");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(30, lines(wherry(N1, "job ls --json app.job")->output, "deadline of 2 s"));
    within(30, lines(wherry(N1, "ls --json")->output, "no progress for 5 s"));
}

STAGED_RUN(a_rollback_undoes_one_deploy_after_the_only_clock_was_ahead)
{
    form_cluster_of(1);
    for (int release = 1; release <= 4; release++) {
        world->machines[N1].skew_ms = release == 2 ? 120000 : 0;
        compose("app", "services: {a: {image: a, environment: {SERVICE: a, RELEASE: %d}}}",
                release);
        succeeds(N1, "deploy -f app/compose.yaml");
        pass_time(10000);
    }
    succeeds(N1, "rollback app");
    expect(next_running("a", NULL)->does.release == 3);
}
