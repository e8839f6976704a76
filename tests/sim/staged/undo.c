/* SPDX-License-Identifier: Apache-2.0 */
/* Every deploy has a record, and a rollback is one deploy of an earlier record. */
#include "stage.h"

#include "base/fs/file.h"

#define DEPLOY "deploy --yes -f app/compose.yaml"
#define MOUNT  "volumes: ['data:/data'],"

static int release_of(const char *service)
{
    const struct box *box = next_running(service, NULL);
    return box && !next_running(service, box) ? (int)box->does.release : -1;
}

/* The service b is left out if @b is NULL. */
static void write_two(int release, const char *a, const char *b)
{
    compose("app",
            "volumes: {data: {}}\nservices:\n"
            "  a: {%s image: a, environment: {SERVICE: a, RELEASE: %d}}\n"
            "%s b: {%s image: b, environment: {SERVICE: b, RELEASE: %d}}\n",
            a, release, b ? " " : "#", str_or_empty(b), release);
}

static void deploy_two(int release, const char *a, const char *b)
{
    write_two(release, a, b);
    succeeds(N1, DEPLOY " --prune");
    pass_time(11000);
}

static void expect_undone(const char *a, const char *b)
{
    succeeds(N1, "rollback app");
    write_two(1, a, b);
    succeeds(N1, "plan --exit-code --prune -f app/compose.yaml");
}

static void write_app_file(const char *name, const char *text)
{
    cleanup_free char *path = str_printf("/root/app/%s", name);
    cleanup_free char *real = machine_path(N1, path);
    expect(file_write_fast(real, text, strlen(text), 0644, NULL) == 0);
}

static const char *admin_token(void)
{
    return must_succeed(user_command_run(N1, "token create -q --role admin"));
}

STAGED_RUN(a_rollback_whose_command_is_killed_is_whole)
{
    form_cluster_of(1);
    deploy_two(1, "", "");
    deploy_two(2, "", "");
    struct user_command *rollback = wherry_start(N1, "rollback app");
    str_fill(rollback->process->freezes_after, sizeof(rollback->process->freezes_after),
             "stack.rollback");
    rollback->dies_ms = world->now_ms + 20000;
    expect(wherry_await(rollback)->status > 128);
    expect(release_of("a") == 1 && release_of("b") == 1);
}

STAGED_RUN(each_rollback_of_a_stack_goes_one_deploy_further_back)
{
    form_cluster_of(1);
    for (int release = 1; release <= 3; release++)
        deploy_two(release, "", "");
    succeeds(N1, "restart app");
    succeeds(N1, DEPLOY);
    expect(lines(succeeds(N1, "history -q app"), "^[0-9]+$") == 3);
    succeeds(N1, "rollback --dry-run app");
    expect(lines(succeeds(N1, "rollback app"), "returns to deploy 2") && release_of("b") == 2);
    succeeds(N1, "rollback app");
    expect(release_of("a") == 1 && release_of("b") == 1);
    exits(3, N1, "rollback app");
    succeeds(N1, "rollback app 3");
    expect(release_of("a") == 3 && release_of("b") == 3);
    const char *history = succeeds(N1, "history app");
    expect(lines(history, "^3 .* done, undone ") && lines(history, "^6 \\* .* rollback to 3 "));
    expect(lines(succeeds(N1, "history app 1 3"), "^update +app.[ab] .*RELEASE") == 2);
    exits(3, N1, "rollback app 9");
}

STAGED_RUN(a_rollback_of_a_service_skips_restarts_and_what_was_undone)
{
    form_cluster_of(1);
    for (int release = 1; release <= 3; release++)
        deploy_two(release, "", "");
    for (int release = 2; release >= 1; release--) {
        succeeds(N1, "restart app.a");
        pass_time(11000);
        succeeds(N1, "rollback app.a");
        pass_time(11000);
        expect(release_of("a") == release && release_of("b") == 3);
    }
    exits(3, N1, "rollback app.a");
}

STAGED_RUN(a_rollback_undoes_a_deploy_that_only_scaled_but_keeps_a_count_set_by_hand)
{
    form_cluster_of(1);
    deploy_two(0, "", "");
    deploy_two(1, "", "");
    deploy_two(1, "deploy: {replicas: 3},", "");
    expect_undone("", "");
    expect(release_of("a") == 1);
    deploy_two(2, "", "");
    succeeds(N1, "scale app.a=2");
    succeeds(N1, "rollback app");
    expect(serving("a") == 2 && release_of("b") == 1);
}

STAGED_RUN(a_rollback_removes_an_added_service_and_brings_a_pruned_one_back)
{
    form_cluster_of(1);
    deploy_two(1, "", NULL);
    deploy_two(1, "", "");
    expect_undone("", NULL);
    expect(running("b") == 0);
    succeeds(N1, "rollback app 2");
    expect(release_of("b") == 1);
}

STAGED_RUN(a_pruned_service_comes_back_with_its_config)
{
    form_cluster_of(1);
    compose("app", "configs: {c: {content: text}}\nservices: {a: {image: a},"
                   " b: {image: b, configs: [c], environment: {SERVICE: b, RELEASE: 1}}}");
    succeeds(N1, DEPLOY);
    pass_time(11000);
    deploy_two(2, "", NULL);
    expect(running("b") == 0);
    succeeds(N1, "rollback app");
    expect(release_of("b") == 1);
}

STAGED_RUN(the_files_that_a_rollback_returned_to_keep_its_config)
{
    static const char file[] = "configs: {c: {content: release %d}}\n"
                               "services: {a: {image: a, configs: [c], environment: {SERVICE: a}}}";
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        compose("app", file, release);
        succeeds(N1, DEPLOY);
    }
    succeeds(N1, "rollback app");
    exits(2, N1, "plan --exit-code -f app/compose.yaml");
    compose("app", file, 1);
    succeeds(N1, "plan --exit-code -f app/compose.yaml");
}

STAGED_RUN(an_update_through_docker_keeps_the_config_that_a_rollback_returned_to)
{
    static const char before_version[] = "\"Index\":";
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        compose("app",
                "configs: {c: {content: release %d}}\nservices: {a: {image: a, configs: [c]}}",
                release);
        succeeds(N1, DEPLOY);
    }
    succeeds(N1, "rollback app");
    const char *version = strstr(succeeds(N1, "docker GET /services/app_a -"), before_version);
    expect(version);
    succeeds(N1,
             "docker POST /services/app_a/update?version=%ld {\"TaskTemplate\":{\"ContainerSpec\":{"
             "\"Image\":\"a\",\"Env\":[\"ADDED=1\"],"
             "\"Configs\":[{\"ConfigName\":\"app_c\",\"File\":{\"Name\":\"/c\"}}]}}}",
             strtol(version + strlen(before_version), NULL, 10));
    const char *service = succeeds(N1, "inspect app.a");
    expect(lines(service, "ADDED") && lines(service, "app_c@1") && !lines(service, "app_c@2"));
}

STAGED_RUN(a_rollback_by_service_act_returns_its_warnings)
{
    form_cluster_of(1);
    deploy_two(1, "", NULL);
    deploy_two(2, MOUNT, NULL);
    expect(lines(succeeds(N1, "browser %s service.act {\"name\":\"app.a\",\"action\":\"back\"}",
                          admin_token()),
                 "\"warnings\".*instead of volume app_data"));
}

STAGED_RUN(a_service_that_was_removed_by_hand_does_not_come_back)
{
    form_cluster_of(1);
    deploy_two(1, "", "");
    deploy_two(2, "", "");
    succeeds(N1, "rm app.b");
    expect(lines(succeeds(N1, "rollback app"), "app.b was removed by hand"));
    expect(release_of("a") == 1 && running("b") == 0);
}

STAGED_RUN(a_rollback_skips_the_release_of_a_service_that_was_removed_as_broken)
{
    form_cluster_of(1);
    deploy_two(1, "", "");
    compose("app", "services: {a: {image: a, environment: {SERVICE: a, RELEASE: 2}},"
                   " b: {image: b, environment: {SERVICE: b, RELEASE: 2, DOES: fail}}}");
    exits(1, N1, DEPLOY);
    for (int release = 3; release <= 4; release++) {
        succeeds(N1, "rm app.b");
        deploy_two(release, "", "");
    }
    succeeds(N1, "rollback app");
    expect(release_of("a") == 3 && release_of("b") == 3);
    succeeds(N1, "rollback app");
    expect(release_of("a") == 1 && release_of("b") == 1);
}

STAGED_RUN(a_rollback_restores_a_scheduled_job_and_a_network)
{
    form_cluster_of(1);
    for (int i = 0; i < 3; i++) {
        compose("app",
                "networks: {default: {internal: %s}}\nservices: {a: {image: a},"
                " nightly: {image: b, environment: {SERVICE: job, RELEASE: %d, DOES: once},"
                " deploy: {mode: replicated-job}, x-wherry: {schedule: '0 3 * * *'}}}",
                i == 1 ? "false" : "true", i % 2);
        if (i < 2)
            succeeds(N1, DEPLOY);
        pass_time(11000);
    }
    exits(2, N1, "plan --exit-code -f app/compose.yaml");
    succeeds(N1, "rollback app");
    succeeds(N1, "plan --exit-code -f app/compose.yaml");
    expect(lines(succeeds(N1, "history app 3"), "app_default +network: internal"));
}

STAGED_RUN(a_rollback_restores_a_network_that_was_removed)
{
    form_cluster_of(1);
    for (int i = 0; i < 2; i++) {
        const char *network = i == 0 ? "old" : "new";
        compose("app",
                "networks: {%s: {internal: true}}\nservices: {a: {image: a, networks: [%s]}}",
                network, network);
        succeeds(N1, DEPLOY " --prune");
        pass_time(11000);
    }
    expect(lines(exits(6, N1, "network rm app_new"), "in use by app.a"));
    succeeds(N1, "network rm app_old");
    expect(!lines(succeeds(N1, "network ls"), "app_old"));
    succeeds(N1, "rollback app");
    expect(lines(succeeds(N1, "network inspect app_old"), "\"internal\": ?true"));
}

STAGED_RUN(a_rollback_leaves_a_volume_one_writer)
{
    form_cluster_of(1);
    deploy_two(1, MOUNT, NULL);
    deploy_two(2, "", MOUNT);
    expect(lines(exits(13, N1, "rollback --strict app"), "added later"));
    expect(lines(exits(2, N1, "rollback app.a"), "roll back the whole stack"));
    expect(release_of("a") == 2 && release_of("b") == 2);
    expect_undone(MOUNT, NULL);
    expect(running("b") == 0);
}

STAGED_RUN(an_automatic_rollback_that_would_add_a_writer_pauses)
{
    form_cluster_of(1);
    deploy_two(1, MOUNT, NULL);
    compose("app", "volumes: {data: {}}\nservices: {b: {" MOUNT " image: b}, a: {image: a,"
                   " environment: {SERVICE: a, RELEASE: 2, DOES: fail},"
                   " deploy: {update_config: {failure_action: rollback}}}}");
    expect(lines(exits(1, N1, DEPLOY), "cannot be rolled back: a would write to"));
    pass_time(30000);
    expect(release_of("a") != 1);
}

STAGED_RUN(the_release_of_a_late_rollback_still_counts_as_working)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    deploy_two(1, MOUNT, NULL);
    deploy_two(2, MOUNT, NULL);
    machine_cut_power(N2);
    pass_time(10000);
    exits(1, N1, "rollback app");
    machine_start(N2);
    within(60, serving("a") == 1 && release_of("a") == 1);
    pass_time(1000);
    machine_cut_power(N2);
    pass_time(4000);
    machine_start(N2);
    pass_time(3000);
    deploy_two(3, MOUNT, NULL);
    succeeds(N1, "rollback app");
    expect(release_of("a") == 1);
}

STAGED_RUN(the_last_good_deploy_outlasts_more_failures_than_are_kept)
{
    form_cluster_of(1);
    deploy_two(1, "", NULL);
    for (int release = 2; release <= 13; release++) {
        compose("app",
                "services: {a: {image: a, environment: {SERVICE: a, RELEASE: %d, DOES: fail}}}",
                release);
        exits(1, N1, DEPLOY);
    }
    expect(lines(succeeds(N1, "history -q app"), "^[0-9]+$") == 11);
    succeeds(N1, "rollback app");
    expect(release_of("a") == 1);
}

static void deploy_shop(int release, int status)
{
    compose("shop",
            "services: {app: {image: app, environment: {SERVICE: shop.app, RELEASE: %d},"
            " healthcheck: {test: [CMD, check], interval: 1s}}}",
            release);
    exits(status, N1, "deploy -f shop/compose.yaml");
}

/* Returns the release that a rollback returns to, if the second began to crash after @worked_ms. */
static int roll_back_after_crashes(int64_t worked_ms)
{
    form_cluster_of(1);
    deploy_shop(1, 0);
    deploy_shop(2, 0);
    pass_time(worked_ms);
    programs_break(0, APP, true);
    pass_time(30000);
    deploy_shop(3, 1);
    programs_break(0, APP, false);
    succeeds(N1, "rollback shop");
    return release_of("shop.app");
}

STAGED_RUN(a_release_that_has_kept_exiting_since_its_rollout_has_failed)
{
    expect(roll_back_after_crashes(7000) == 1);
    expect(lines(transcript(), "deploy 2 is skipped, because its service app failed"));
}

STAGED_RUN(a_release_that_has_worked_for_long_is_not_blamed_for_crashes)
{
    expect(roll_back_after_crashes(3600000) == 2);
}

/* --- work that has not begun ------------------------------------------------------------------ */

static int second_migrations, second_webs;

static void count_second_release(struct box *box)
{
    second_migrations += str_equal(box->does.service, "migrate") && box->does.release == 2;
    second_webs += str_equal(box->does.service, "web") && box->does.release == 2;
}

static void write_chain(int release, const char *db_does, const char *action, const char *kind)
{
    programs_on_start = count_second_release;
    compose("app",
            "services:\n"
            "  db: {image: db, environment: {SERVICE: db, RELEASE: %d, DOES: it %s},"
            " healthcheck: {test: [CMD, check], interval: 1s, start_period: 10s},"
            " deploy: {update_config: {failure_action: %s}}}\n"
            "  migrate: {image: migrate, %s, depends_on: {db: {condition: service_healthy}},"
            " environment: {SERVICE: migrate, RELEASE: %d, DOES: once}}\n"
            "  web: {image: web, environment: {SERVICE: web, RELEASE: %d},"
            " depends_on: {migrate: {condition: service_completed_successfully}}}\n",
            release, db_does, action, kind, release, release);
}

/* @command is NULL if the rollback is automatic. */
static void withdraw_migration(const char *kind, const char *command)
{
    form_cluster_of(1);
    write_chain(1, "", "pause", kind);
    succeeds(N1, DEPLOY);
    pass_time(11000);
    write_chain(2, "hang", command ? "pause" : "rollback", kind);
    exits(1, N1, DEPLOY);
    if (command)
        expect(lines(succeeds(N1, "%s", command), "app.migrate has not begun"));
    pass_time(60000);
    succeeds(N1, "restart app");
    succeeds(N1, "stop app");
    succeeds(N1, "start app");
    expect(release_of("db") == 1 && release_of("web") == 1);
    expect(second_migrations == 0 && second_webs == 0);
    write_chain(2, "", "pause", kind);
    succeeds(N1, DEPLOY);
    expect(second_migrations == 1 && release_of("web") == 2);
}

#define AS_JOB "deploy: {mode: replicated-job, restart_policy: {condition: none}}"

STAGED_RUN(a_rollback_withdraws_a_migration_that_is_a_job)
{
    withdraw_migration(AS_JOB, "rollback app");
}

STAGED_RUN(the_rollback_of_a_database_withdraws_what_waits_for_it)
{
    withdraw_migration(AS_JOB, "rollback app.db");
}

STAGED_RUN(an_automatic_rollback_withdraws_a_migration)
{
    withdraw_migration("restart: 'no'", NULL);
}

STAGED_RUN(an_automatic_rollback_withdraws_a_migration_that_is_a_job)
{
    withdraw_migration(AS_JOB, NULL);
}

STAGED_RUN(rollbacks_get_past_a_deploy_that_changed_only_a_migration)
{
    static const int releases[] = {1, 2, 3, 0, 2, 4, 0, 0}; /* 0 is a rollback */
    form_cluster_of(1);
    for (size_t i = 0; i < ARRAY_SIZE(releases); i++) {
        write_chain(releases[i], "", "pause", "deploy: {mode: replicated-job}");
        succeeds(N1, releases[i] ? DEPLOY : "rollback app");
        pass_time(11000);
    }
    expect(release_of("web") == 1);
}

STAGED_RUN(a_rollback_skips_a_release_whose_migration_never_ran)
{
    form_cluster_of(1);
    for (int release = 1; release <= 3; release++) {
        write_chain(release, "", "pause", "restart: 'no'");
        succeeds(N1, DEPLOY);
        pass_time(11000);
        succeeds(N1, "stop app");
    }
    expect(lines(exits(2, N1, "rollback app 2"), "had not completed"));
    succeeds(N1, "rollback app");
    succeeds(N1, "start app");
    expect(release_of("web") == 1 && second_webs == 0);
}

/* --- safe deploys ----------------------------------------------------------------------------- */

static bool was_down;

static void watch_a(void)
{
    was_down |= serving("a") == 0;
}

static void deploy_broken_a(const char *a, const char *b)
{
    form_cluster_of(1);
    succeeds(N1, "cluster set safe_deploys=on");
    deploy_two(1, a, b);
    programs_on_change = watch_a;
    compose("app",
            "volumes: {data: {}}\nservices:\n"
            "  a: {%s image: a, environment: {SERVICE: a, RELEASE: 2, DOES: hang},"
            " healthcheck: {test: [CMD, check], interval: 1s, start_period: 5s}}\n"
            "  b: {%s image: b, environment: {SERVICE: b, RELEASE: 2}}\n",
            a, b);
    exits(1, N1, DEPLOY);
    pass_time(30000);
}

STAGED_RUN(a_safe_deploy_that_fails_is_undone_as_a_whole_without_an_outage)
{
    deploy_broken_a("", "");
    expect(!was_down && release_of("a") == 1 && release_of("b") == 1);
    expect(lines(succeeds(N1, "history app"), "^3 .* automatic rollback to 1 "));
    expect(lines(transcript(), "1 of 2 services failed and were rolled back"));
    expect(!lines(wherry(N1, "status")->output, "app.b"));
    expect(lines(exits(3, N1, "rollback app"), "already rolled back automatically"));
    write_two(1, "", "");
    succeeds(N1, "plan --exit-code -f app/compose.yaml");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "status");
}

STAGED_RUN(a_safe_deploy_leaves_a_service_that_has_written_its_volume)
{
    deploy_broken_a("", MOUNT);
    expect(release_of("a") == 1 && release_of("b") == 2);
    expect(lines(transcript(), "still in effect; run 'wherry rollback app'"));
    expect(!lines(succeeds(N1, "history app"), "undone"));
    succeeds(N1, "rollback app");
    expect(release_of("b") == 1 && lines(succeeds(N1, "history app"), "^2 .* failed, undone "));
}

STAGED_RUN(a_safe_deploy_without_its_image_says_that_it_will_be_undone)
{
    form_cluster_of(1);
    succeeds(N1, "cluster set safe_deploys=on");
    deploy_two(1, "", "");
    world->registry_away = true;
    compose("app", "services: {a: {image: other, environment: {SERVICE: a, RELEASE: 2}}}");
    expect(lines(exits(1, N1, DEPLOY), "will be rolled back unless"));
    within(60, lines(succeeds(N1, "history app"), "automatic rollback to 1"));
}

STAGED_RUN(a_file_that_asks_to_pause_pauses_in_a_safe_deploy)
{
    deploy_broken_a("deploy: {update_config: {failure_action: pause}},", "");
    expect(!was_down && release_of("b") == 2);
    expect(lines(succeeds(N1, "history app"), "^2 \\* .* failed "));
}

/* --- files and people ------------------------------------------------------------------------- */

STAGED_RUN(checkout_gives_back_the_project_that_runs_but_not_to_viewers)
{
    form_cluster_of(1);
    compose("app", "services: {a: {image: a, env_file: a.env,"
                   " environment: {SERVICE: a, RELEASE: '$RELEASE', WORDS: '$WORDS'}}}");
    write_app_file("a.env", "PASSWORD=secret\n");
    for (int release = 1; release <= 2; release++) {
        cleanup_free char *text = str_printf("RELEASE=%d\nWORDS='a \"$b\" \\c\nd'\n", release);
        write_app_file(".env", text);
        succeeds(N1, DEPLOY);
        pass_time(11000);
    }
    succeeds(N1, "rollback app");
    succeeds(N1, "cluster key rotate");
    expect(lines(succeeds(N1, "checkout -o copy app"), "^copy/(compose.yaml|a.env|.env)$") == 3);
    succeeds(N1, "plan --exit-code --adopt -f copy/compose.yaml app");
    exits(err_exit_status(ERR_EXISTS), N1, "checkout -o copy app 2");
    succeeds(N1, "checkout -o second app 2");
    exits(2, N1, "plan --exit-code --adopt -f second/compose.yaml app");
    const char *viewer = must_succeed(user_command_run(N1, "token create -q --role viewer"));
    exits(err_exit_status(ERR_DENIED), N1, "browser %s stack.files {\"name\":\"app\"}", viewer);
    expect(!lines(succeeds(N1, "browser %s stack.history {\"name\":\"app\"}", viewer), "secret"));
}

STAGED_RUN(a_stack_gets_its_files_back_from_a_backup)
{
    form_cluster_of(1);
    deploy_two(1, "", "");
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    succeeds(N1, "backup now");
    succeeds(N1, "rm app");
    succeeds(N1, "backup restore app");
    succeeds(N1, "checkout -o copy app");
    succeeds(N1, "plan --exit-code --adopt -f copy/compose.yaml app");
}

STAGED_RUN(a_confirmed_plan_is_refused_once_somebody_else_has_deployed)
{
    form_cluster_of(1);
    const char *token = admin_token();
    deploy_two(1, "", "");
    deploy_two(2, "", "");
    const char *plan = succeeds(
        N1, "browser %s service.foresee {\"name\":\"app\",\"action\":\"rollback\"}", token);
    const long long index = strtoll(strstr(plan, "\"index\":") + strlen("\"index\":"), NULL, 10);
    deploy_two(3, "", "");
    const char *said = exits(
        5, N1, "browser %s stack.rollback {\"name\":\"app\",\"planned_index\":%lld}", token, index);
    expect(lines(said, "stack_changed") && lines(said, "in deploy 3 by a user on n1"));
    expect(release_of("a") == 3);
}

/* Each action runs on one stack through the command line, and on its twin through HTTP. */
STAGED_RUN(the_command_line_and_the_browser_have_the_same_results)
{
    static const struct {
        const char *command, *name, *method, *json;
    } actions[] = {
        {"stop", "", "stack.act", "{\"action\":\"stop\",\"names\":[\"twin\"]}"},
        {"start", "", "stack.act", "{\"action\":\"start\",\"names\":[\"twin\"]}"},
        {"rollback", "", "stack.rollback", "{\"name\":\"twin\"}"},
        {"restart", "", "stack.act", "{\"action\":\"restart\",\"names\":[\"twin\"]}"},
        {"rollback", ".web", "stack.rollback", "{\"name\":\"twin.web\"}"},
        {"stop", ".web", "stack.act", "{\"action\":\"stop\",\"names\":[\"twin.web\"]}"},
        {"rollback", " 3", "stack.rollback", "{\"name\":\"twin\",\"to\":3}"},
    };
    static const char format[] = "--format {revision}/{cause}/{state}/{withdrawn}/{running}";
    form_cluster_of(1);
    const char *token = admin_token();
    for (int release = 1; release <= 3; release++) {
        write_chain(release, "", "pause", "restart: 'no'");
        succeeds(N1, DEPLOY " app");
        succeeds(N1, DEPLOY " twin");
        pass_time(11000);
    }
    for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
        cleanup_free char *before = str_copy(succeeds(N1, "ls %s app", format));
        succeeds(N1, "%s app%s", actions[i].command, actions[i].name);
        succeeds(N1, "browser %s %s %s", token, actions[i].method, actions[i].json);
        pass_time(30000);
        cleanup_free char *after = str_copy(succeeds(N1, "ls %s app", format));
        expect(!str_equal(before, after) && str_equal(after, succeeds(N1, "ls %s twin", format)));
    }
}

static void write_pod(int release)
{
    compose("app",
            "volumes: {data: {}}\nservices:\n"
            "  a: {" MOUNT " image: a, environment: {SERVICE: a, RELEASE: %d}}\n"
            "  b: {network_mode: 'service:a', x-wherry: {sidecar: true}, image: b,"
            " environment: {SERVICE: b, RELEASE: %d}}\n",
            release, release);
}

STAGED_RUN(undo_returns_to_a_deploy_whose_sidecar_was_drained_after_a_moment)
{
    form_cluster_of(1);
    write_pod(1);
    succeeds(N1, DEPLOY);
    pass_time(11000);
    write_pod(2);
    succeeds(N1, DEPLOY);
    pass_time(5000);
    succeeds(N1, "node drain --yes n1");
    write_pod(3);
    succeeds(N1, DEPLOY " --detach");
    expect(lines(succeeds(N1, "rollback --dry-run app"), "returns to deploy 2"));
}
