/* SPDX-License-Identifier: Apache-2.0 */
/* A migration runs once and to its end, whatever is deployed, rolled back or lost meanwhile. */
#include "stage.h"

#include "base/fs/file.h"
#include "tests/sim/system/shutdown.h"

#include <signal.h>

enum {
    CALM_MS = 30000,
    MIGRATION_MS = 15000,
    RELEASES = 5,
};

#define AS_SERVICE "restart: 'no'"
#define AS_JOB     "deploy: {mode: replicated-job, restart_policy: {condition: none}}"

static int migrations[RELEASES];
static int64_t migrated_ms[RELEASES];

static void count_migrations(struct box *box)
{
    if (!str_equal(box->does.service, "migrate"))
        return;
    migrations[box->does.release]++;
    migrated_ms[box->does.release] = world->now_ms;
}

static void write_stack(int release, const char *kind, const char *migrate_does,
                        const char *web_does)
{
    programs_on_start = count_migrations;
    compose("app",
            "services:\n"
            "  migrate:\n"
            "    {image: migrate, %s,"
            " environment: {SERVICE: migrate, RELEASE: %d, STARTS_MS: %d, DOES: once %s}}\n"
            "  web:\n"
            "    {image: web, environment: {SERVICE: web, RELEASE: %d, DOES: it %s},"
            " depends_on: {migrate: {condition: service_completed_successfully}}}\n"
            "volumes: {data: {}, mirrored: {x-wherry: {copies: %d}}}\n",
            kind, release, MIGRATION_MS, migrate_does, release, web_does,
            strstr(kind, "mirrored") ? 2 : 1);
}

static void deploy_first_release(const char *kind)
{
    form_cluster_of(3);
    write_stack(1, kind, "", "");
    succeeds(N1, "deploy -f app/compose.yaml");
}

static bool serves_release(int release)
{
    return serving("web") == 1 && next_running("web", NULL)->does.release == release;
}

static void deploy_twice_in_a_row(const char *kind)
{
    deploy_first_release(kind);
    write_stack(2, kind, "", "");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(30, migrations[2] == 1);
    write_stack(3, kind, "", "");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(serves_release(3) && migrations[2] == 1 && migrations[3] == 1);
    expect(migrated_ms[3] >= migrated_ms[2] + MIGRATION_MS);
}

STAGED_RUN(a_newer_deploy_waits_for_a_running_migration)
{
    deploy_twice_in_a_row(AS_SERVICE);
}

STAGED_RUN(a_newer_deploy_waits_for_a_running_migration_that_is_a_job)
{
    deploy_twice_in_a_row(AS_JOB);
}

STAGED_RUN(a_rollback_does_not_run_the_old_migration)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "", "fail");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app");
    expect(serves_release(1) && migrations[1] == 1);
}

STAGED_RUN(a_task_that_is_lost_after_a_failed_migration_keeps_its_release)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    machine_cut_power(next_running("web", NULL)->machine);
    within(30, serves_release(1));
    pass_time(CALM_MS);
    expect(serves_release(1));
}

STAGED_RUN(a_rollback_does_not_wait_for_a_failed_migration)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "", "fail");
    exits(1, N1, "deploy -f app/compose.yaml");
    write_stack(3, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback --timeout 30s app");
    expect(serves_release(1));
}

STAGED_RUN(a_rolled_back_service_waits_for_no_migration_until_the_next_deploy)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback --timeout 30s app");
    succeeds(N1, "restart --timeout 60s app.web");
    succeeds(N1, "stop app.web");
    succeeds(N1, "start --timeout 60s app.web");
    expect(serves_release(1));
    write_stack(3, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    expect(serves_release(1));
}

STAGED_RUN(a_completed_migration_does_not_run_again_when_its_node_is_removed)
{
    deploy_first_release(AS_SERVICE);
    const int machine = succeeds(N1, "ps -a --format {node} app.migrate")[1] - '1';
    const int other = machine == N1 ? N2 : N1;
    machine_cut_power(machine);
    pass_time(CALM_MS);
    succeeds(other, "node rm --force n%d", machine + 1);
    pass_time(CALM_MS);
    expect(serves_release(1) && migrations[1] == 1);
    succeeds(other, "status");
}

/* Returns the machine that runs the migration of release 2. */
static int begin_second_release(const char *kind)
{
    deploy_first_release(kind);
    write_stack(2, kind, "", "");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(30, migrations[2] == 1);
    return next_running("migrate", NULL)->machine;
}

static void expect_one_whole_run(void)
{
    within(60, serves_release(2));
    expect(migrations[2] == 1 && world->now_ms >= migrated_ms[2] + MIGRATION_MS);
}

static void drain_meanwhile(const char *kind)
{
    succeeds(N1, "node drain n%d", begin_second_release(kind) + 1);
    expect_one_whole_run();
}

STAGED_RUN(a_drain_lets_a_migration_finish)
{
    drain_meanwhile(AS_SERVICE);
}

STAGED_RUN(a_drain_lets_a_migration_finish_that_is_a_job)
{
    drain_meanwhile(AS_JOB);
}

STAGED_RUN(a_drain_lets_a_migration_finish_before_its_volume_switches_to_the_second_copy)
{
    drain_meanwhile(AS_SERVICE ", volumes: ['mirrored:/data']");
}

STAGED_RUN(the_move_of_a_volume_with_two_copies_lets_a_migration_finish)
{
    const int machine = begin_second_release(AS_SERVICE ", volumes: ['mirrored:/data']");
    succeeds(N1, "volume move app_mirrored n%d", machine == N1 ? 2 : 1);
    expect_one_whole_run();
}

STAGED_RUN(a_migration_does_not_run_again_because_its_daemon_restarts)
{
    const int machine = begin_second_release(AS_SERVICE);
    daemon_signal(machine, SIGKILL);
    pass_time(8000);
    daemon_start(machine);
    expect_one_whole_run();
}

STAGED_RUN(a_backup_that_stops_services_lets_a_migration_finish)
{
    const int machine = begin_second_release(
        AS_SERVICE ", volumes: ['data:/data'], x-wherry: {backup: {stop: true}}");
    cleanup_free char *file = machine_path(machine, DATA_DIR "/volumes/app_data/schema");
    expect(file_write_fast(file, "1", 1, 0644, NULL) == 0);
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    expect(running("migrate") == 1);
    expect(lines(succeeds(N1, "backup now app"), "^app_data: saved"));
    expect_one_whole_run();
}

static void kill_for_newer_deploy(const char *kind)
{
    begin_second_release(kind);
    write_stack(3, kind, "", "");
    expect(lines(exits(8, N1, "deploy --timeout 3s -f app/compose.yaml"), "'wherry service kill'"));
    succeeds(N1, "kill app.migrate");
    within(60, serves_release(3));
    expect(migrations[2] == 1 && migrations[3] == 1);
    expect(migrated_ms[3] < migrated_ms[2] + MIGRATION_MS);
}

STAGED_RUN(a_killed_migration_makes_way_for_a_newer_deploy)
{
    kill_for_newer_deploy(AS_SERVICE);
}

STAGED_RUN(a_killed_migration_that_is_a_job_makes_way_for_a_newer_deploy)
{
    kill_for_newer_deploy(AS_JOB);
}

STAGED_RUN(a_killed_migration_has_failed_and_does_not_run_again)
{
    begin_second_release(AS_SERVICE);
    pass_time(1000);
    succeeds(N1, "kill app.migrate");
    pass_time(CALM_MS);
    expect(serves_release(1) && migrations[2] == 1);
    expect(lines(exits(1, N1, "status"), "app.migrate"));
}

STAGED_RUN(a_newer_deploy_does_not_fill_the_slots_that_a_migration_has_left)
{
    const char *kind = "deploy: {mode: replicated-job, replicas: 2}, x-wherry: {parallelism: 1}";
    begin_second_release(kind);
    write_stack(3, kind, "", "");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(migrations[2] == 1 && migrations[3] == 2);
    expect(lines(succeeds(N1, "events app.migrate"), "assigned to") == 2 + 1 + 2);
}

STAGED_RUN(a_service_that_is_deployed_again_during_its_removal_waits_for_its_migration)
{
    form_cluster_of(1);
    write_stack(1, AS_SERVICE, "", "deaf");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rm -d app");
    pass_time(3000);
    write_stack(2, AS_SERVICE, "", "");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    expect_one_whole_run();
}

static void fail_and_roll_back(bool is_stopped_meanwhile)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "", "fail");
    exits(1, N1, "deploy -f app/compose.yaml");
    if (is_stopped_meanwhile)
        succeeds(N1, "stop app");
    succeeds(N1, "rollback app");
}

STAGED_RUN(a_restart_or_start_of_the_stack_leaves_out_a_migration_that_was_rolled_back)
{
    fail_and_roll_back(false);
    succeeds(N1, "restart app");
    succeeds(N1, "stop app");
    succeeds(N1, "start app");
    pass_time(CALM_MS);
    expect(serves_release(1) && migrations[2] == 1);
    expect(lines(succeeds(N1, "status"), "its release was rolled back"));
    succeeds(N1, "restart app.migrate");
    within(30, migrations[2] == 2);
}

STAGED_RUN(a_migration_that_was_rolled_back_while_stopped_runs_with_the_next_deploy)
{
    fail_and_roll_back(true);
    succeeds(N1, "start app");
    pass_time(CALM_MS);
    expect(serves_release(1) && migrations[2] == 1);
    write_stack(2, AS_SERVICE, "", "");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(serves_release(2) && migrations[2] == 2);
}

static void write_stack_with_database(int release, const char *db_does)
{
    programs_on_start = count_migrations;
    compose("app",
            "services:\n"
            "  db:\n"
            "    image: db\n"
            "    environment: {SERVICE: db, STARTS_MS: 8000, DOES: it %s}\n"
            "    healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}\n"
            "  migrate:\n"
            "    {image: migrate, restart: 'no', depends_on: {db: {condition: service_healthy}},"
            " environment: {SERVICE: migrate, RELEASE: %d, STARTS_MS: 9000, DOES: once}}\n"
            "  web:\n"
            "    {image: web, environment: {SERVICE: web, RELEASE: %d},"
            " depends_on: {migrate: {condition: service_completed_successfully}}}\n",
            db_does, release, release);
}

STAGED_RUN(a_rolled_back_service_still_waits_for_what_its_migration_needs)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        write_stack_with_database(release, "");
        succeeds(N1, "deploy -f app/compose.yaml");
    }
    succeeds(N1, "rollback app");
    succeeds(N1, "stop app");
    succeeds(N1, "start -d app");
    within(30, running("web") == 1);
    expect(serving("db") == 1);
}

STAGED_RUN(a_migration_that_has_not_begun_does_not_run_after_the_rollback)
{
    form_cluster_of(1);
    write_stack_with_database(1, "");
    succeeds(N1, "deploy -f app/compose.yaml");
    write_stack_with_database(2, "hang");
    exits(8, N1, "deploy --timeout 20s -f app/compose.yaml");
    succeeds(N1, "rollback app");
    pass_time(CALM_MS);
    expect(serves_release(1) && migrations[1] == 1 && migrations[2] == 0);
    succeeds(N1, "status");
}

STAGED_RUN(a_stop_does_not_finish_a_rollout_that_waits_for_its_migration)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "stop app");
    pass_time(700000);
    exits(1, N1, "start app");
    expect(serves_release(1));
    write_stack(3, AS_SERVICE, "", "fail");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app.web");
    expect(serves_release(1));
}

STAGED_RUN(a_failed_migration_is_no_problem_once_its_release_is_rolled_back)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app");
    expect(lines(succeeds(N1, "status"), "its release was rolled back"));
}

STAGED_RUN(a_database_is_not_replaced_under_a_running_migration)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        write_stack_with_database(release, release == 1 ? "" : "differs");
        succeeds(N1, "deploy %s-f app/compose.yaml", release == 1 ? "" : "-d ");
    }
    within(60, migrations[2] == 1);
    const struct box *db = next_running("db", NULL);
    const int64_t started_ms = db->started_ms;
    succeeds(N1, "rollback -d app");
    pass_time(3000);
    expect(lines(wherry(N1, "why app.db")->output, "migration app.migrate"));
    within(60, running("migrate") == 0 || next_running("db", NULL) != db || !db->serves);
    expect(running("migrate") == 0);
    within(60, serving("db") == 1 && next_running("db", NULL)->started_ms > started_ms);
}

STAGED_RUN(a_service_is_not_rolled_back_to_a_release_that_still_waits_for_its_migration)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        write_stack(release, AS_SERVICE, "", "");
        succeeds(N1, "deploy -d -f app/compose.yaml");
        pass_time(1000);
    }
    expect(lines(exits(3, N1, "rollback app.web"), "no previous revision"));
}

static void write_spread_stack(int release, int replicas)
{
    programs_on_start = count_migrations;
    compose(
        "app",
        "services:\n"
        "  migrate: {image: migrate, restart: 'no', environment: {SERVICE: migrate, RELEASE: %d,"
        " STARTS_MS: 1500, DOES: once}}\n"
        "  web:\n"
        "    {image: web, environment: {SERVICE: web, RELEASE: %d},"
        " deploy: {replicas: %d, placement: {max_replicas_per_node: 1}},"
        " depends_on: {migrate: {condition: service_completed_successfully}}}\n",
        release, release, replicas);
}

static bool runs_release(int release)
{
    for (const struct box *b = NULL; (b = next_running("web", b));)
        if (b->does.release == release)
            return true;
    return false;
}

STAGED_RUN(a_deploy_that_scales_down_during_a_shutdown_waits_for_its_migration)
{
    form_cluster_of(3);
    write_spread_stack(1, 3);
    succeeds(N1, "deploy -f app/compose.yaml");
    const int machine = succeeds(N1, "ps --format {node} app.web.1")[1] - '1';
    const int other = (machine + 1) % 3;
    machine_begin_shutdown(machine);
    machine_finish_shutdown(machine);
    write_spread_stack(2, 1);
    succeeds(other, "deploy -d -f app/compose.yaml");
    within(120, runs_release(2));
    expect(migrations[2] == 1 && world->now_ms >= migrated_ms[2] + 1500);
}

static void roll_back_only_the_migration(const char *kind)
{
    deploy_first_release(kind);
    write_stack(2, kind, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app.migrate 1");
    succeeds(N1, "restart -d app.web");
    pass_time(CALM_MS);
    expect(serves_release(1) && migrations[1] == 2);
    expect(lines(wherry(N1, "status")->output, "app.migrate to be deployed again"));
    write_stack(2, kind, "", "");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(serves_release(2) && migrations[2] == 2);
}

STAGED_RUN(an_old_migration_does_not_let_a_new_release_start)
{
    roll_back_only_the_migration(AS_SERVICE);
}

STAGED_RUN(an_old_migration_that_is_a_job_does_not_let_a_new_release_start)
{
    roll_back_only_the_migration(AS_JOB);
}

STAGED_RUN(a_release_starts_once_it_is_deployed_with_the_migration_that_was_rolled_back)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app.migrate");
    compose("app",
            "services:\n"
            "  migrate:\n"
            "    {image: migrate, " AS_SERVICE ","
            " environment: {SERVICE: migrate, RELEASE: 1, STARTS_MS: %d, DOES: once}}\n"
            "  web:\n"
            "    {image: web, environment: {SERVICE: web, RELEASE: 2, DOES: it},"
            " depends_on: {migrate: {condition: service_completed_successfully}}}\n",
            MIGRATION_MS);
    expect(lines(succeeds(N1, "deploy -f app/compose.yaml"), "^update +app.migrate") == 0);
    expect(serves_release(2));
    pass_time(CALM_MS);
    write_stack(3, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app");
    expect(serves_release(2));
}

STAGED_RUN(the_advice_for_a_migration_that_cannot_start_is_to_roll_back_its_stack)
{
    deploy_first_release(AS_SERVICE);
    world->registry_away = true;
    for (int release = 2; release <= 3; release++) {
        compose("app",
                "services: {migrate: {image: 'newer:%d', " AS_SERVICE "}, web: {image: web,"
                " depends_on: {migrate: {condition: service_completed_successfully}}}}",
                release);
        const char *said = exits(1, N1, "deploy -f app/compose.yaml");
        expect(release == 2 || lines(said, "'wherry rollback app'"));
    }
    within(120, lines(wherry(N1, "status")->output, "paused"));
    const char *status = wherry(N1, "status")->output;
    expect(lines(status, "'wherry rollback app'") && !lines(status, "rollback app.migrate"));
}

STAGED_RUN(scaling_does_not_wait_for_a_failed_migration)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "scale --timeout 60s app.web=3");
    expect(serving("web") == 3);
    succeeds(N1, "scale --timeout 60s app.web=1");
    expect(serves_release(1));
}

STAGED_RUN(the_history_says_that_a_migration_has_failed)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    expect(lines(succeeds(N1, "history app.migrate"), "^2 .* failed "));
    write_stack(3, AS_SERVICE, "", "");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(!lines(succeeds(N1, "history app.migrate"), "^3 .* failed "));
}

static void fail_once(struct box *box)
{
    count_migrations(box);
    if (str_equal(box->does.service, "migrate") && box->does.release == 2) {
        box->does.fails = migrations[2] == 1;
        box->does.exit_code = 1;
    }
}

static void fail_second_migration_once(void)
{
    deploy_first_release(AS_SERVICE);
    write_stack(2, AS_SERVICE, "", "");
    programs_on_start = fail_once;
    exits(1, N1, "deploy -f app/compose.yaml");
}

STAGED_RUN(a_deploy_has_worked_if_its_migration_did_at_the_second_attempt)
{
    fail_second_migration_once();
    succeeds(N1, "restart app.migrate");
    pass_time(CALM_MS);
    write_stack(3, AS_SERVICE, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app");
    expect(serves_release(2));
}

static void deploy_again_after_a_failure(const char *kind, int64_t pause_ms)
{
    deploy_first_release(kind);
    write_stack(2, kind, "", "");
    programs_on_start = fail_once;
    exits(1, N1, "deploy -f app/compose.yaml");
    pass_time(pause_ms);
    expect(migrations[2] == 1);
    expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "app.migrate.*another attempt"));
    for (int i = 0; i < 2; i++) {
        succeeds(N1, "deploy -f app/compose.yaml");
        expect(serves_release(2) && migrations[2] == 2);
    }
}

STAGED_RUN(a_second_deploy_retries_a_migration)
{
    deploy_again_after_a_failure(AS_SERVICE, 0);
}

STAGED_RUN(a_second_deploy_retries_a_migration_that_is_a_job)
{
    deploy_again_after_a_failure(AS_JOB, 0);
}

STAGED_RUN(a_second_deploy_retries_a_migration_after_the_rollouts_deadline)
{
    deploy_again_after_a_failure(AS_SERVICE, 660000);
}

STAGED_RUN(a_deploy_after_the_rollback_tries_the_failed_migration_again)
{
    fail_second_migration_once();
    succeeds(N1, "rollback app");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(serves_release(2) && migrations[2] == 2);
    pass_time(CALM_MS);
    succeeds(N1, "rollback app");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(serves_release(2) && migrations[2] == 2);
}

static bool is_web_without_database;

static void watch_web(void)
{
    is_web_without_database |= running("web") > 0 && serving("db") == 0;
}

STAGED_RUN(a_service_starts_after_and_stops_before_what_its_migration_needs)
{
    form_cluster_of(1);
    write_stack_with_database(1, "");
    succeeds(N1, "deploy -f app/compose.yaml");
    machine_cut_power(N1);
    programs_on_change = watch_web;
    machine_start(N1);
    within(60, serving("web") == 1);
    expect(!is_web_without_database);
    world->boxes[next_running("web", NULL) - world->boxes].does.ignores_signals = true;
    succeeds(N1, "stop app");
    expect(!is_web_without_database);
}

STAGED_RUN(a_shutdown_stops_a_service_before_what_its_migration_needs)
{
    form_cluster_of(1);
    write_stack_with_database(1, "");
    succeeds(N1, "deploy -f app/compose.yaml");
    world->boxes[next_running("web", NULL) - world->boxes].does.ignores_signals = true;
    programs_on_change = watch_web;
    machine_begin_shutdown(N1);
    expect(machine_finish_shutdown(N1) == 0);
    expect(running("db") == 0 && !is_web_without_database);
}

STAGED_RUN(a_migration_that_failed_after_a_long_run_has_not_worked)
{
    fail_second_migration_once();
    succeeds(N1, "restart app.migrate");
    expect(lines(succeeds(N1, "history app.migrate"), "^2 .* unfinished "));
}

/* The drain begins to replace a task that then starts after all. */
static void drain_before_migration_starts(const char *does)
{
    form_cluster_of(3);
    write_stack(1, AS_SERVICE, does, "");
    world->registry_away = true;
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    succeeds(N1, "node activate n3");
    world->machines[N3].disk_full = true;
    wherry(N1, "node drain --timeout 2s n2");
    expect(lines(succeeds(N1, "ps -a app.migrate --format {desired}"), "^ready$"));
    world->registry_away = false;
    within(60, migrations[1] == 1);
    expect(next_running("migrate", NULL)->machine == N2);
    world->machines[N3].disk_full = false;
    pass_time(MIGRATION_MS + 2 * CALM_MS);
    expect(migrations[1] == 1 && serving("web") == !*does);
    expect(!lines(succeeds(N1, "ps -a app.migrate --format {desired}"), "^ready$"));
}

STAGED_RUN(a_migration_that_completes_during_a_drain_does_not_run_on_the_next_node)
{
    drain_before_migration_starts("");
}

STAGED_RUN(a_migration_that_fails_during_a_drain_does_not_run_on_the_next_node)
{
    drain_before_migration_starts("fail");
}

STAGED_RUN(a_new_replica_waits_for_its_migration_although_the_old_one_has_failed_for_good)
{
    static const char file[] =
        "services:\n"
        "  migrate: {image: migrate, restart: 'no',"
        " environment: {SERVICE: migrate, RELEASE: %d, STARTS_MS: 15000, DOES: once}}\n"
        "  web: {image: web, restart: 'on-failure:1', scale: %d,"
        " environment: {SERVICE: web, DOES: %s},"
        " depends_on: {migrate: {condition: service_completed_successfully}}}\n";
    form_cluster_of(1);
    compose("app", file, 1, 1, "fail");
    exits(1, N1, "deploy -f app/compose.yaml");
    compose("app", file, 2, 2, "serve");
    succeeds(N1, "deploy --detach -f app/compose.yaml");
    pass_time(10000);
    expect(running("migrate") == 1 && running("web") == 0);
    within(30, serving("web") == 2);
}
