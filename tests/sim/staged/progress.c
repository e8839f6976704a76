/* SPDX-License-Identifier: Apache-2.0 */
/* A rollout says how far it is and what it waits for, and goes on when a passing fault has gone. */
#include "stage.h"

#define DEPLOY  "deploy -f app/compose.yaml"
#define CHECKED "healthcheck: {test: [CMD, check], interval: 1s, start_period: 1h}"

enum {
    REPLICAS = 3,
};

static void write_web(int release, const char *variables, const char *update_config,
                      const char *keys)
{
    compose("app",
            "services: {web: {image: 'web:%d', environment: {SERVICE: web, RELEASE: %d, %s},"
            " deploy: {replicas: %d, update_config: {%s}}, %s}}",
            release, release, variables, REPLICAS, update_config, keys);
}

static void deploy_release_1(const char *variables, const char *keys)
{
    form_cluster_of(1);
    write_web(1, variables, "", keys);
    succeeds(N1, DEPLOY);
}

static bool all_serve(int release)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running("web", b));)
        n += b->does.release == release && b->serves;
    return n == REPLICAS && running("web") == REPLICAS;
}

static bool rollout_is(const char *state)
{
    return lines(succeeds(N1, "inspect --format {rollout} app.web"), "^%s$", state);
}

/* --- passing faults --------------------------------------------------------------------------- */

static void deploy_without_registry(const char *variables, const char *update_config)
{
    deploy_release_1("", "");
    world->registry_away = true;
    write_web(2, variables, update_config, "");
    succeeds(N1, DEPLOY " --detach");
}

static void outlast_short_outage(const char *update_config)
{
    deploy_without_registry("", update_config);
    pass_time(22000);
    world->registry_away = false;
    within(90, all_serve(2) && rollout_is("done"));
    expect(!lines(succeeds(N1, "events"), "paused|rolling back"));
}

STAGED_RUN(a_short_registry_outage_does_not_roll_an_update_back)
{
    outlast_short_outage("failure_action: rollback");
}

STAGED_RUN(a_short_registry_outage_does_not_fail_an_update_that_starts_first)
{
    outlast_short_outage("order: start-first");
}

STAGED_RUN(a_paused_rollout_goes_on_when_its_image_arrives)
{
    deploy_without_registry("", "");
    within(70, rollout_is("paused"));
    pass_time(60000);
    world->registry_away = false;
    within(90, all_serve(2) && rollout_is("done"));
    expect(lines(succeeds(N1, "events"), ": paused") == 1);
}

STAGED_RUN(a_repeated_deploy_does_not_fail_for_an_old_failed_pull)
{
    deploy_without_registry("", "");
    within(70, rollout_is("paused"));
    expect(lines(exits(1, N1, DEPLOY), "does not answer"));
    world->registry_away = false;
    succeeds(N1, DEPLOY);
    expect(all_serve(2));
}

STAGED_RUN(a_rollout_that_goes_on_with_its_image_pauses_again_if_that_crashes)
{
    deploy_without_registry("DOES: fail", "");
    within(70, rollout_is("paused"));
    world->registry_away = false;
    within(60, lines(succeeds(N1, "events"), ": paused: .*exited with code 1"));
    pass_time(120000);
    expect(rollout_is("paused") && lines(succeeds(N1, "events"), ": paused") == 2);
}

STAGED_RUN(a_rollout_that_a_person_paused_stays_paused_when_its_image_arrives)
{
    deploy_without_registry("", "");
    pass_time(5000);
    succeeds(N1, "rollout pause app.web");
    world->registry_away = false;
    pass_time(90000);
    expect(rollout_is("paused") && all_serve(1));
    succeeds(N1, "rollout resume app.web");
    expect(all_serve(2));
}

STAGED_RUN(start_and_scale_succeed_during_a_paused_rollout)
{
    deploy_without_registry("", "");
    within(70, rollout_is("paused"));
    succeeds(N1, "stop app.web");
    succeeds(N1, "start app.web");
    expect(all_serve(1) && rollout_is("paused"));
    succeeds(N1, "scale app.web=4");
    expect(serving("web") == 4);
}

/* --- how far it is ---------------------------------------------------------------------------- */

static void expect_wait(const char *pattern)
{
    const char *said = exits(8, N1, DEPLOY " --timeout 30s");
    expect(lines(said, "^wherry: app.web: %s", pattern));
    expect(lines(succeeds(N1, "why app"), "^app.web .*%s", pattern));
}

STAGED_RUN(deploy_and_why_say_that_a_rollout_waits_for_its_delay)
{
    deploy_release_1("", "");
    write_web(2, "", "delay: 20s", "");
    expect_wait("2 of 3 tasks updated; waits for the delay of 20 s");
    within(60, all_serve(2));
    pass_time(1000);
    expect(str_equal(succeeds(N1, "why app"), "No problems found.\n"));
}

STAGED_RUN(deploy_and_why_say_that_a_rollout_waits_for_a_task_to_listen)
{
    deploy_release_1("PORT: 80", "ports: ['8000:80']");
    write_web(2, "PORT: 80, STARTS_MS: 22000", "", "ports: ['8000:80']");
    expect_wait("1 of 3 tasks updated; waits for app.web.2 to listen");
}

STAGED_RUN(the_default_timeout_of_a_deploy_counts_from_its_last_progress)
{
    deploy_release_1("", "");
    write_web(2, "", "delay: 160s", "");
    const int64_t began_ms = world->now_ms;
    struct user_command *deploy = wherry_start(N1, DEPLOY);
    deploy->dies_ms = world->now_ms + 600000;
    const struct user_command *ended = wherry_await(deploy);
    expect(ended->status == 0 && all_serve(2) && world->now_ms - began_ms > 300000);
    expect(lines(ended->output, "1/3 updated.*waits for the delay"));
}

static void interrupt_deploy(const char *command)
{
    deploy_release_1("", CHECKED);
    write_web(2, "DOES: hang", "", CHECKED);
    struct user_command *deploy = wherry_start(N1, DEPLOY);
    pass_time(5000);
    succeeds(N1, "%s", command);
    const struct user_command *ended = wherry_await(deploy);
    expect(ended->status == 5 && lines(ended->output, "before it was ready"));
    within(30, rollout_is("done"));
    expect(lines(succeeds(N1, "service history app.web"), "^2 .* unfinished "));
}

STAGED_RUN(a_deploy_whose_service_is_stopped_meanwhile_has_not_succeeded)
{
    interrupt_deploy("stop app.web");
    succeeds(N1, DEPLOY); /* it was stopped before this one began */
}

STAGED_RUN(a_deploy_whose_service_is_scaled_to_0_meanwhile_has_not_succeeded)
{
    interrupt_deploy("scale app.web=0");
}

static bool migration_is(const char *state)
{
    return lines(succeeds(N1, "service history --format {revision}:{state} app.migrate"), "^2:%s$",
                 state);
}

static void follow_migration(const char *mode)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        compose("app",
                "services:\n"
                "  db: {image: 'db:%d', environment: {STARTS_MS: 20000}, " CHECKED "}\n"
                "  migrate: {image: 'migrate:%d', %s, depends_on: {db: {condition: "
                "service_healthy}}, environment: {SERVICE: migrate, DOES: once, STARTS_MS: "
                "20000}}\n"
                "  web: {image: web, depends_on: {migrate: {condition: "
                "service_completed_successfully}}}\n",
                release, release, mode);
        succeeds(N1, DEPLOY "%s", release == 2 ? " --detach" : "");
    }
    pass_time(5000);
    expect(migration_is("not run"));
    within(30, running("migrate") == 1);
    pass_time(15000);
    expect(migration_is("unfinished"));
    within(30, migration_is("done"));
}

STAGED_RUN(the_history_says_done_only_of_a_migration_that_has_completed)
{
    follow_migration("restart: 'no'");
}

STAGED_RUN(the_history_says_done_only_of_a_job_that_has_completed)
{
    follow_migration("deploy: {mode: replicated-job}");
}

/* --- the way back ----------------------------------------------------------------------------- */

static void write_pair(int web, const char *does, int worker)
{
    compose("app",
            "services: {web: {image: 'web:%d', environment: {DOES: '%s'}},"
            " worker: {image: 'worker:%d'}}",
            web, does, worker);
}

static void expect_advice(int web, int worker, const char *target)
{
    write_pair(web, "fail", worker);
    expect(lines(exits(1, N1, DEPLOY), "'wherry rollback %s'", target));
    within(30, lines(wherry(N1, "status")->output, "'wherry rollback %s'", target));
}

STAGED_RUN(the_advice_is_to_roll_back_the_stack_if_a_failed_release_changed_several_services)
{
    form_cluster_of(1);
    write_pair(1, "", 1);
    succeeds(N1, DEPLOY);
    pass_time(20000);
    expect_advice(2, 1, "app.web");
    expect_advice(3, 3, "app");
    expect_advice(4, 3, "app"); /* the worker is still at a release that has failed */
}

STAGED_RUN(logs_needs_no_name_in_the_directory_of_a_project)
{
    form_cluster_of(1);
    expect(lines(exits(2, N1, "logs"), "no Compose file"));
    compose(".", "{name: shop, services: {web: {image: web}}}");
    expect(lines(exits(3, N1, "logs"), "no such stack.*shop"));
    succeeds(N1, "deploy");
    const struct user_command *named = wherry(N1, "logs shop");
    expect(str_equal(exits(named->status, N1, "logs"), named->output));
}
