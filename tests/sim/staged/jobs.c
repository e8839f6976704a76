/* SPDX-License-Identifier: Apache-2.0 */
/* Jobs: their runs, parallelism, retries, deadlines and schedules, and what is kept of them. */
#include "stage.h"

#include <signal.h>

#include "base/fs/file.h"

#include <inttypes.h>
#include <sys/param.h>

enum {
    PERIOD_MS = 2000, /* of EVERY_2S */
    ZONE_MAX = 1 << 20,
};

#define EVERY_2S "schedule: '@every 2s'"
#define ENDS     "DOES: once, STARTS_MS: 100"
#define GOES_ON  "DOES: once, STARTS_MS: 100000000"

/* Write the stack app with one job, app.job. */
static void compose_job(const char *environment, const char *deploy, const char *extension)
{
    compose("app",
            "services: {job: {image: job, environment: {SERVICE: job, %s},"
            " deploy: {mode: replicated-job, %s}, x-wherry: {%s}}}",
            environment, deploy, extension);
}

/* Nobody waits for a schedule, so the deploy ends even if no run does. */
static void deploy_scheduled(const char *environment, const char *extension)
{
    compose_job(environment, "", extension);
    succeeds(N1, "deploy -f app/compose.yaml --timeout 20s");
}

/* A line in @format for each run of app.job, the oldest first. */
static const char *runs(int machine, const char *format)
{
    return succeeds(machine, "job runs --format '%s' app.job", format);
}

/* The numeric @field of the newest run, or 0. */
static int64_t newest(int machine, const char *field)
{
    int64_t value = 0;
    char *rest;
    for (const char *at = succeeds(machine, "job runs --format {%s} app.job", field); *at;
         at = rest + 1)
        value = strtoll(at, &rest, 10);
    return value;
}

/* --- runs ------------------------------------------------------------------------------------- */

static int starts, most_at_once;

static void count_starts(struct box *box)
{
    starts += str_equal(box->does.service, "job");
}

static void note_most_at_once(void)
{
    most_at_once = MAX(most_at_once, running("job"));
    expect(running("after") == 0 || (starts == 5 && running("job") == 0));
}

STAGED_RUN(a_job_completes_its_replicas_within_its_parallelism)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  job:\n"
                   "    image: job\n"
                   "    environment: {SERVICE: job, DOES: once, STARTS_MS: 2000}\n"
                   "    deploy: {mode: replicated-job, replicas: 5}\n"
                   "    x-wherry: {parallelism: 2}\n"
                   "  after:\n"
                   "    image: web\n"
                   "    environment: {SERVICE: after}\n"
                   "    depends_on: {job: {condition: service_completed_successfully}}\n");
    programs_on_start = count_starts;
    programs_on_change = note_most_at_once;
    struct user_command *deploy = wherry_start(N1, "deploy -f app/compose.yaml");
    for (; deploy->process; pass_time(200)) {
        const char *tasks = wherry(N2, "ps --format {id}:{state} app.job")->output;
        expect(lines(tasks, "^[1-9][0-9]*:") - lines(tasks, ":complete$") <= 2);
    }
    expect(wherry_await(deploy)->status == 0);
    expect(starts == 5 && most_at_once == 2);
    expect(str_equal(runs(N1, "{state} {complete}"), "succeeded 5\n"));
    expect(str_equal(succeeds(N1, "ls --format {state} app.after"), "running\n"));
    expect(lines(exits(3, N1, "job run app.after"), "no such job: app.after"));
}

STAGED_RUN(a_job_runs_again_by_hand_but_not_by_the_same_deploy)
{
    form_cluster_of(2);
    compose_job(ENDS, "", "");
    programs_on_start = count_starts;
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(str_equal(runs(N1, "{number} {state}"), "1 succeeded\n"));
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(newest(N1, "number") == 1 && starts == 1);

    succeeds(N2, "job run app.job");
    expect(str_equal(runs(N1, "{number} {cause}"), "1 deployed\n2 by hand\n") && starts == 2);
}

STAGED_RUN(a_global_job_runs_once_on_every_node)
{
    form_cluster_of(3);
    compose("app", "services: {job: {image: job, environment: {SERVICE: job, " ENDS "},"
                   " deploy: {mode: global-job}}}");
    programs_on_start = count_starts;
    succeeds(N2, "deploy -f app/compose.yaml");
    const char *tasks = succeeds(N2, "ps --format {node}:{state} app.job");
    for (int machine = N1; machine <= N3; machine++)
        expect(lines(tasks, "^n%d:complete$", machine + 1) == 1);
    expect(starts == 3);
    expect(lines(exits(2, N2, "scale app.job=2"), "global"));

    succeeds(N2, "job rm app.job");
    within(20, wherry(N2, "job ls --json app.job")->status == 3);
}

/* --- failures --------------------------------------------------------------------------------- */

static void fail_twice(struct box *box)
{
    box->does.fails = ++starts <= 2;
}

STAGED_RUN(a_job_that_fails_is_tried_again)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  job:\n"
                   "    image: job\n"
                   "    environment: {" ENDS "}\n"
                   "    volumes: ['d:/d']\n"
                   "    deploy:\n"
                   "      mode: replicated-job\n"
                   "      restart_policy: {condition: on-failure, delay: 200ms, max_attempts: 5}\n"
                   "volumes: {d: {}}\n");
    programs_on_start = fail_twice;
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(20, str_equal(runs(N1, "{state}"), "succeeded\n"));
    expect(starts == 3);
}

STAGED_RUN(a_job_that_keeps_failing_fails_its_deploy)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  job:\n"
                   "    image: job\n"
                   "    environment: {DOES: once fail, EXIT: 7}\n"
                   "    deploy:\n"
                   "      mode: replicated-job\n"
                   "      restart_policy: {condition: on-failure, delay: 100ms, max_attempts: 2}\n"
                   "  web: {image: web}\n");
    expect(lines(exits(1, N1, "deploy -f app/compose.yaml"), "1 of 2 services failed"));
    within(20, lines(runs(N1, "{state} {message}"), "^failed app.job.1: .*code 7"));
}

STAGED_RUN(a_job_fails_at_its_deadline)
{
    form_cluster_of(3);
    compose_job(GOES_ON, "replicas: 2", "deadline: 2s");
    programs_on_start = count_starts;
    exits(1, N1, "deploy -f app/compose.yaml");
    expect(lines(runs(N1, "{state} {message}"), "^failed deadline of 2 s") && starts == 2);
    within(20, !lines(succeeds(N1, "ps --format {state} app.job"), "^running$"));
    expect(running("job") == 0);
}

/* --- schedules -------------------------------------------------------------------------------- */

STAGED_RUN(a_scheduled_job_keeps_its_last_runs)
{
    form_cluster_of(3);
    deploy_scheduled(ENDS, EVERY_2S ", history: 3");
    within(30, newest(N1, "number") >= 5);
    within(10, str_equal(runs(N1, "{state}"), "succeeded\nsucceeded\nsucceeded\n"));
}

static void one_runs_at_most(void)
{
    expect(running("job") <= 1);
}

STAGED_RUN(a_job_skips_its_time_while_a_run_goes_on)
{
    form_cluster_of(3);
    programs_on_change = one_runs_at_most;
    deploy_scheduled(GOES_ON, EVERY_2S);
    within(30, newest(N1, "number") >= 3);
    /* Of several skipped runs in a row, only the last is kept. */
    expect(str_equal(runs(N1, "{state}"), "running\nskipped\n") && running("job") == 1);

    programs_on_change = NULL;
    succeeds(N1, "job stop app.job");
    within(10, lines(runs(N1, "{number} {state}"), "^1 canceled$"));
}

STAGED_RUN(a_job_can_replace_a_run_that_goes_on)
{
    form_cluster_of(3);
    deploy_scheduled(GOES_ON, EVERY_2S ", concurrency: replace");
    within(30, str_equal(runs(N1, "{state}"), "canceled\nrunning\n"));
}

STAGED_RUN(a_job_does_not_run_while_it_is_stopped)
{
    form_cluster_of(3);
    deploy_scheduled(ENDS, EVERY_2S);
    within(30, lines(runs(N1, "{state}"), "^succeeded$"));
    succeeds(N1, "stop app.job");
    const int64_t before = newest(N1, "number");
    pass_time(INT64_C(5) * PERIOD_MS);
    expect(newest(N1, "number") == before);

    succeeds(N1, "start app.job --detach");
    within(20, newest(N1, "number") > before);
}

STAGED_RUN(a_job_keeps_its_schedule_when_the_leader_dies)
{
    form_cluster_of(3);
    deploy_scheduled(ENDS, EVERY_2S ", history: 20");
    within(30, lines(runs(N1, "{state}"), "^succeeded$") >= 2);
    const int leader = leading_machine(N1), other = (leader + 1) % 3;
    const int64_t died_ms = EPOCH_MS + world->now_ms;
    machine_cut_power(leader);
    within(20, newest(other, "scheduled_ms") > died_ms + PERIOD_MS);

    const char *times = runs(other, "{scheduled_ms}");
    for (const char *at = times; *at; at = strchr(at, '\n') + 1)
        expect(lines(times, "^%lld$", strtoll(at, NULL, 10)) == 1);
}

/* The machines have no time zones, so this gives @machine one of ours. */
static void install_berlin(int machine)
{
    static const char zone[] = "/usr/share/zoneinfo/Europe/Berlin";
    cleanup_free char *directory = machine_path(machine, "/usr/share/zoneinfo/Europe");
    cleanup_free char *path = machine_path(machine, zone);
    cleanup_buf struct buf data = BUF_INIT;
    expect(file_read(zone, ZONE_MAX, &data, NULL) == 0);
    expect(file_mkdirs(directory, 0755, NULL) == 0);
    expect(file_write_fast(path, data.data, data.len, 0644, NULL) == 0);
}

STAGED_RUN(a_job_is_due_at_the_time_of_day_in_its_zone)
{
    /* A run begins at noon on a day in June, when Berlin is two hours ahead of UTC. */
    const int64_t minute_ms = 60000, day_ms = minute_ms * 60 * 24;
    const int64_t due_ms = (EPOCH_MS / day_ms + 1) * day_ms + 90 * minute_ms;
    install_berlin(N1);
    form_cluster_of(1);
    deploy_scheduled(ENDS, "schedule: '30 3 * * *', time-zone: Europe/Berlin");
    expect(lines(succeeds(N1, "job ls --format {next_ms} app.job"), "^%" PRId64 "$", due_ms));
}

STAGED_RUN(a_job_needs_a_valid_schedule_and_a_schedule_needs_a_job)
{
    form_cluster_of(1);
    compose("app", "services:\n"
                   "  a: {image: x, deploy: {mode: replicated-job},"
                   " x-wherry: {schedule: '61 3 * * *'}}\n"
                   "  b: {image: x, x-wherry: {schedule: '0 3 * * *'}}\n");
    const char *errors = exits(2, N1, "deploy -f app/compose.yaml");
    expect(lines(errors, "minute '61': out of range"));
    expect(lines(errors, "only applies to jobs: deploy.mode must be replicated-job"));
}

static void fail_first_start(struct box *box)
{
    box->does.fails = ++starts == 1;
}

/* The scheduler may start it elsewhere as soon as it learns of the failure. */
STAGED_RUN(a_job_is_not_retried_before_its_failure_is_recorded)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  job:\n"
                   "    image: job\n"
                   "    environment: {SERVICE: job, DOES: once, STARTS_MS: 5000}\n"
                   "    deploy: {mode: replicated-job, restart_policy: {delay: 5s}}\n");
    programs_on_start = fail_first_start;
    succeeds(N1, "deploy --detach -f app/compose.yaml");
    within(10, running("job") == 1);
    const int machine = next_running("job", NULL)->machine;
    pass_time(1000);
    wires_cut_off(machine, true);
    pass_time(20000);
    expect(starts == 1);
    wires_cut_off(machine, false);
    pass_time(20000);
    expect(starts == 2 && str_equal(runs(N1, "{state}"), "succeeded\n"));
}

STAGED_RUN(a_job_that_fails_slowly_uses_up_its_attempts)
{
    form_cluster_of(1);
    compose("app", "services:\n"
                   "  job:\n"
                   "    image: job\n"
                   "    environment: {SERVICE: job, DOES: once-fail, STARTS_MS: 15000}\n"
                   "    deploy: {mode: replicated-job, restart_policy: {max_attempts: 1}}\n");
    programs_on_start = count_starts;
    succeeds(N1, "deploy --detach -f app/compose.yaml");
    pass_time(90000);
    expect(starts == 2 && str_equal(runs(N1, "{state}"), "failed\n"));
}

STAGED_RUN(a_job_gets_no_further_attempt_from_a_new_daemon)
{
    form_cluster_of(1);
    compose("app", "services: {job: {image: job, environment: {SERVICE: job, DOES: once-fail, "
                   "STARTS_MS: 15000},"
                   " deploy: {mode: replicated-job, restart_policy: {max_attempts: 1}}}}");
    programs_on_start = count_starts;
    succeeds(N1, "deploy --detach -f app/compose.yaml");
    within(30, starts == 2);
    pass_time(2000);
    daemon_signal(N1, SIGKILL);
    pass_time(1000);
    daemon_start(N1);
    pass_time(60000);
    expect(starts == 2 && str_equal(runs(N1, "{state}"), "failed\n"));
}

STAGED_RUN(a_scheduled_global_job_goes_on_without_a_node_that_was_lost_during_a_run)
{
    form_cluster_of(3);
    compose("app", "services: {job: {image: job, environment: {SERVICE: job, DOES: once, STARTS_MS:"
                   " 5000}, deploy: {mode: global-job}, x-wherry: {schedule: '@every 20s'}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    within(30, running("job") == 3);
    machine_cut_power(N3);
    pass_time(50000);
    expect(lines(runs(N1, "{state}"), "^running$") == 1);
    within(30, lines(runs(N1, "{state}: {message}"), "^failed: node n3 is down$"));
    within(30, running("job") == 2);
    within(30, str_ends(runs(N1, "{state}"), "succeeded\n"));
}
