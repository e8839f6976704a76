/* SPDX-License-Identifier: Apache-2.0 */
/* A deploy backs its stack up first, and a rollback brings code and data back together. */
#include "stage.h"

#include "base/fs/file.h"

#include <signal.h>

#define DEPLOY    "deploy --yes -f app/compose.yaml"
#define WITH_DATA "rollback --with-data --yes app"
#define MIGRATION(release)                                                                         \
    "  migrate: {image: migrate, restart: 'no', environment: {SERVICE: migrate, DOES: once,"       \
    " RELEASE: " #release "}}\n"
#define AFTER_MIGRATION "depends_on: {migrate: {condition: service_completed_successfully}},"

/* The database and the files are on different nodes, if there are two. */
static void write_stack(int release, const char *web, const char *more)
{
    compose("app",
            "x-wherry: {backup-before-deploy: true}\nvolumes: {data: {}, files: {}}\nservices:\n"
            "  db: {image: db, environment: {SERVICE: shop.db}, volumes: ['data:/named'],"
            " deploy: {placement: {constraints: [node.hostname == n1]}}}\n"
            "  files: {image: db, environment: {SERVICE: wiki.db}, volumes: ['files:/named'],"
            " deploy: {placement: {constraints: [node.hostname == n%d]}}}\n"
            "  web: {%s image: 'web:%d', environment: {SERVICE: web, RELEASE: %d%s}}\n%s",
            world->machines[N2].powered ? 2 : 1, web, release, release,
            release == 13 ? ", DOES: fail" : "", more);
}

static void begin_with_target(int nodes, const char *web, const char *more)
{
    form_cluster_of(nodes);
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    write_stack(1, web, more);
    expect(!lines(succeeds(N1, DEPLOY), "saved"));
    pass_time(11000);
}

static char *read_rows(const char *service)
{
    cleanup_free char *path =
        str_printf("/proc/self/fd/%d/rows", next_running(service, NULL)->mount.fd);
    struct buf rows = BUF_INIT;
    expect(file_read(path, 1 << 20, &rows, NULL) == 0 && rows.len > 0);
    return rows.data;
}

static const char *last_row(const char *service)
{
    char *rows = read_rows(service);
    *strrchr(rows, '\n') = '\0';
    return strrchr(rows, '\n') + 1;
}

static bool has_row(const char *service, const char *row)
{
    cleanup_free char *rows = read_rows(service);
    return lines(rows, "^%s$", row) == 1;
}

static int count_release(int release)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running("web", b));)
        n += b->does.release == release;
    return n;
}

static struct {
    const char *before[2], *after[2];
} rows;

static const char *const writers[] = {"shop.db", "wiki.db"};

static void upgrade_to(int release, int status, const char *web, const char *more)
{
    for (int i = 0; i < 2; i++)
        rows.before[i] = last_row(writers[i]);
    write_stack(release, web, more);
    const char *said = exits(status, N1, DEPLOY);
    expect(lines(said, "^app_(data|files): saved to default") == 2);
    expect(lines(said, "backed up before this deploy; 'wherry rollback --with-data app'") ==
           (status != 0));
    pass_time(11000);
    for (int i = 0; i < 2; i++)
        rows.after[i] = last_row(writers[i]);
    data_give_up_all();
}

static void expect_data(bool is_restored)
{
    within(30, serving("shop.db") == 1 && serving("wiki.db") == 1);
    for (int i = 0; i < 2; i++) {
        cleanup_free char *line = str_printf("%s\n", rows.after[i]);
        expect(has_row(writers[i], rows.before[i]));
        expect(has_row(writers[i], rows.after[i]) != is_restored);
        expect(data_is_on_a_disk(line));
    }
}

STAGED_RUN(undo_data_brings_back_the_old_release_with_its_rows)
{
    begin_with_target(2, "", "");
    expect(!lines(succeeds(N1, DEPLOY), "saved"));
    upgrade_to(13, 1, "", "");
    expect(lines(succeeds(N1, "history app"), "^2 .* failed, backed up first "));
    expect(
        lines(succeeds(N1, "rollback --dry-run app"), "run 'wherry rollback --with-data app 1'"));
    expect(
        lines(succeeds(N1, "rollback --dry-run app.web"), "'wherry rollback --with-data app 1'"));
    const char *plan = succeeds(N1, "rollback --with-data --dry-run app");
    expect(lines(plan, "^restore +app_(data|files) ") == 2);
    expect(lines(plan, "app_(data|files) loses all that was written to it since 20") == 2);
    expect(lines(wherry(N1, "rollback --with-data app")->output, "--yes"));
    exits(2, N1, "rollback --with-data --yes app.web");
    expect_data(false);

    succeeds(N1, WITH_DATA);
    expect(serving("web") == 1 && count_release(1) == 1);
    expect_data(true);
    expect(lines(succeeds(N1, "history app"), "^3 \\* .* rollback to 1 with data +a user on n1"));
    expect(lines(succeeds(N1, "volume old ls"), "^app_(data|files)\\.replaced") == 2);
    exits(3, N1, WITH_DATA);
    succeeds(N1, "status");
}

STAGED_RUN(undo_data_completes_an_automatic_rollback)
{
    const char *web = "deploy: {update_config: {failure_action: rollback}},";
    begin_with_target(1, web, "");
    upgrade_to(13, 1, web, "");
    within(60, serving("web") == 1 && count_release(1) == 1);
    expect_data(false);
    expect(lines(succeeds(N1, WITH_DATA), "returns to deploy 1"));
    expect(serving("web") == 1 && count_release(1) == 1);
    expect_data(true);
}

static bool has_restored_a_volume(void)
{
    for (int i = 0; i < 2; i++)
        if (serving(writers[i]) && !has_row(writers[i], rows.after[i]))
            return true;
    return false;
}

STAGED_RUN(undo_data_never_shows_the_restored_data_to_the_newer_release)
{
    const char *web = "deploy: {replicas: 3, rollback_config: {order: start-first, delay: 20s}},"
                      " stop_grace_period: 20s,";
    begin_with_target(3, web, "");
    upgrade_to(2, 0, web, "");
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        b->does.ignores_signals = str_equal(b->does.service, "web");
    succeeds(N1, WITH_DATA " -d");
    within(60, has_restored_a_volume());
    for (int i = 0; i < 60; i++, pass_time(500))
        expect(count_release(2) == 0);
    expect(count_release(1) == 3);
    expect_data(true);
}

STAGED_RUN(undo_data_changes_nothing_unless_all_volumes_are_downloaded)
{
    begin_with_target(2, "", "");
    upgrade_to(2, 0, "", "");
    const int64_t started_ms = next_running("shop.db", NULL)->started_ms;
    world->target_away = true;
    exits(1, N1, WITH_DATA);
    world->target_away = false;
    within(10, lines(succeeds(N1, "backup restores"), " failed ") == 2);

    daemon_signal(N2, SIGKILL);
    succeeds(N1, WITH_DATA " -d");
    within(30,
           lines(succeeds(N1, "backup restores"), "^app_data .* waiting for the stack's other"));
    succeeds(N1, "volume cancel app_files");
    expect(lines(succeeds(N1, "backup restores"), " failed ") == 2);
    daemon_start(N2);
    pass_time(20000);
    expect(count_release(2) == 1 && next_running("shop.db", NULL)->started_ms == started_ms);
    expect_data(false);
    expect(lines(succeeds(N1, "history -q app"), ".") == 2);
}

STAGED_RUN(undo_data_gives_way_to_a_deploy_during_its_download)
{
    begin_with_target(2, "", "");
    upgrade_to(2, 0, "", "");
    daemon_signal(N2, SIGKILL);
    succeeds(N1, WITH_DATA " -d");
    succeeds(N1, "rollback -d app.web");
    daemon_start(N2);
    within(60, lines(succeeds(N1, "backup restores"), "failed .* has changed during") == 2);
    expect_data(false);
}

STAGED_RUN(undo_data_survives_a_power_cut_at_any_moment)
{
    begin_with_target(2, "", "");
    for (int round = 0; round < 6; round++) {
        upgrade_to(2, 0, "", "");
        world->machines[N1].sync_ms = world->machines[N2].sync_ms = 20;
        succeeds(N1, WITH_DATA " -d");
        pass_time(1 + round * 400 + world_below(400));
        for (int machine = N1; machine <= N2; machine++)
            machine_cut_power(machine);
        for (int machine = N1; machine <= N2; machine++)
            machine_start(machine);
        within(120, lines(wherry(N1, "backup restores")->output, " done ") == 2);
        within(60, serving("web") == 1 && count_release(1) == 1);
        expect_data(true);
        pass_time(11000);
    }
}

STAGED_RUN(undo_data_lets_the_next_deploy_run_the_undone_migration_again)
{
    begin_with_target(1, AFTER_MIGRATION, MIGRATION(1));
    upgrade_to(2, 0, AFTER_MIGRATION, MIGRATION(2));
    const int runs = lines(succeeds(N1, "cluster events app"), "app.migrate.1 .*complete");
    succeeds(N1, WITH_DATA);
    expect(count_release(1) == 1);
    expect(lines(succeeds(N1, "cluster events app"), "app.migrate.1 .*complete") == runs);
    upgrade_to(3, 0, AFTER_MIGRATION, MIGRATION(2));
    expect(lines(succeeds(N1, "cluster events app"), "app.migrate.1 .*complete") == runs + 1);
    upgrade_to(4, 0, AFTER_MIGRATION, MIGRATION(2));
    expect(lines(succeeds(N1, "cluster events app"), "app.migrate.1 .*complete") == runs + 1);
}

STAGED_RUN(undo_data_keeps_the_backups_of_recorded_deploys_from_a_prune)
{
    begin_with_target(1, "", "");
    succeeds(N1, "backup now app_data");
    upgrade_to(2, 0, "", "");
    succeeds(N1,
             "backup target set --keep-hourly 0 --keep-daily 1 --keep-weekly 0 --keep-monthly 0");
    for (int day = 2; day <= 6; day += 2) {
        /* Jobs that follow each other closely share one reading of the clock. */
        pass_time(10000);
        world->machines[N1].skew_ms = day * 24LL * 3600000;
        succeeds(N1, "backup now app_data app_files");
    }
    succeeds(N1, "backup prune");
    expect(lines(succeeds(N1, "backup ls app_data"), "app_data") == 2);
    expect(lines(succeeds(N1, WITH_DATA), "app_data loses .*\\([56] days ago\\)"));
    expect_data(true);
}

STAGED_RUN(undo_data_deploys_nothing_without_the_backup)
{
    begin_with_target(1, "", "");
    write_stack(2, "", "");
    world->target_away = true;
    expect(lines(exits(1, N1, DEPLOY), "nothing was deployed, because app_.* could not be backed"));
    world->target_away = false;
    expect(count_release(1) == 1);

    succeeds(N1, "backup target rm --yes default");
    expect(
        lines(exits(13, N1, DEPLOY " --strict"), "its data is not backed up: run 'wherry backup"));
    succeeds(N1, DEPLOY);
    expect(lines(exits(3, N1, WITH_DATA), "no deploy has backed up the data of deploy 1"));
}

STAGED_RUN(undo_data_is_for_admins_but_a_tenant_gets_the_backup)
{
    form_cluster_of(1);
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    const char *token =
        must_succeed(user_command_run(N1, "token create -q --role deployer --stack app"));
    for (int release = 1; release <= 2; release++) {
        write_stack(release, "", "");
        const char *said = succeeds(N1, DEPLOY " -H 10.0.0.1 --token %s", token);
        expect(lines(said, "saved to default") == 2 * (release - 1));
        pass_time(11000);
    }
    exits(6, N1, WITH_DATA " -H 10.0.0.1 --token %s", token);
    expect(count_release(2) == 1);
}

/* The daemon gives each of these deploys an hour. */
STAGED_RUN(undo_data_lets_a_slow_backup_outlast_the_limit_of_git_and_the_web_ui)
{
#define SLOW_STACK(db, release)                                                                    \
    "x-wherry: {backup-before-deploy: true}\nvolumes: {data: {}}\nservices:\n"                     \
    "  db: {image: db, environment: {SERVICE: " db "}, volumes: ['data:/named']}\n"                \
    "  web: {image: web, environment: {SERVICE: web, RELEASE: " #release "}}\n"
    const int64_t backup_ms = INT64_C(61) * 60000;
    form_cluster_of(1);
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    const char *token = must_succeed(user_command_run(N1, "token create -q --role admin"));
    git_push("app", NULL, SLOW_STACK("shop.db", 1));
    succeeds(N1, "git add --interval 24h app https://git.test/app");
    compose(".", SLOW_STACK("wiki.db", 1));
    succeeds(N1, "browser %s deploy pasted", token);
    within(60, serving("web") == 2);
    pass_time(11000);

    world->target_busy_ms = world->now_ms + backup_ms;
    git_push("app", NULL, SLOW_STACK("shop.db", 2));
    compose(".", SLOW_STACK("wiki.db", 3));
    struct user_command *sync = wherry_start(N1, "git sync app");
    struct user_command *browser = wherry_start(N1, "browser %s deploy pasted", token);
    sync->dies_ms = browser->dies_ms = world->now_ms + 2 * backup_ms;
    pass_time(backup_ms - 1000);
    expect(count_release(1) == 2);
    expect(wherry_await(browser)->status == 0);
    expect(wherry_await(sync)->status == 0);
    within(60, count_release(2) == 1 && count_release(3) == 1);
    expect(lines(succeeds(N1, "history app"), "^2 .*backed up first") == 1);
    expect(lines(succeeds(N1, "history pasted"), "^2 .*backed up first") == 1);
}

/* @more are keys of the database, which is the only service. */
static const char *deploy_database(int status, int release, const char *more)
{
    compose("app",
            "x-wherry: {backup-before-deploy: true}\nvolumes: {data: {}, extra: {}}\n"
            "secrets: {password: {x-wherry: {generate: 20}}}\nservices:\n"
            "  db: {image: db, environment: {SERVICE: shop.db, RELEASE: %d%s}, %s}\n",
            release, release == 13 ? ", DOES: fail" : "", more);
    const char *said = exits(status, N1, DEPLOY);
    pass_time(11000);
    return said;
}

#define DATA_MOUNT "volumes: ['data:/named']"

static void begin_with_database(const char *more)
{
    form_cluster_of(1);
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    deploy_database(0, 1, more);
    data_give_up_all();
}

STAGED_RUN(undo_data_does_not_wait_for_the_dump_of_a_database_that_keeps_failing)
{
    const char *more = DATA_MOUNT ", x-wherry: {backup: {dump: [dump]}}";
    begin_with_database(more);
    expect(lines(deploy_database(1, 13, more), "^app_data: saved .*\\(dump"));
    const char *said = deploy_database(0, 2, more);
    expect(lines(said, "^app_data: saved .*\\((snapshot|live)"));
    expect(lines(said, "no dump, because app.db keeps failing"));
    expect(lines(deploy_database(0, 3, more), "^app_data: saved .*\\(dump"));
}

STAGED_RUN(undo_data_names_a_password_that_is_newer_than_the_data)
{
    const char *more = DATA_MOUNT ", secrets: [password]";
    begin_with_database(more);
    deploy_database(
        0, 1, DATA_MOUNT ", secrets: [password]}\n  web: {image: web, environment: {SERVICE: web}");
    expect(!lines(succeeds(N1, WITH_DATA " --dry-run"), "secret"));
    succeeds(N1, "secret update app_password app/compose.yaml");
    expect(lines(succeeds(N1, WITH_DATA), "keeps version 2 of secret app_password.*old password"));
}

STAGED_RUN(undo_data_says_how_to_bring_back_a_removed_volume)
{
    begin_with_database(DATA_MOUNT);
    const char *row = last_row("shop.db");
    deploy_database(0, 2, "volumes: ['extra:/extra', /named]");
    succeeds(N1, "volume rm app_data");
    expect(lines(exits(2, N1, "rollback --dry-run app"),
                 "was removed: first run 'wherry volume restore app_data --at [0-9a-f]{8}'"));
    succeeds(N1, "volume restore app_data --at latest");
    succeeds(N1, WITH_DATA);
    expect(has_row("shop.db", row));
}

STAGED_RUN(undo_data_says_that_the_services_went_back_although_a_dump_did_not_load)
{
    const char *more = DATA_MOUNT ", x-wherry: {backup: {dump: [dump], restore: [refuse]}}";
    begin_with_database(more);
    deploy_database(0, 2, more);
    expect(lines(exits(1, N1, WITH_DATA), "services were rolled back, so run 'wherry volume "
                                          "restore app_data --at [0-9a-f]{8} --files-only'"));
}

STAGED_RUN(undo_data_finds_its_target_under_another_name)
{
    begin_with_database(DATA_MOUNT);
    deploy_database(0, 2, DATA_MOUNT);
    succeeds(N1, "backup target rm --yes default");
    expect(lines(exits(3, N1, WITH_DATA), "is at the former target default: add that again"));
    succeeds(N1,
             "backup target set --name nas /server/backups --key-file /server/key --schedule off");
    expect(lines(succeeds(N1, WITH_DATA), "from backup .* at nas"));
}

STAGED_RUN(a_stack_restore_warns_of_data_that_is_newer_than_its_services)
{
    begin_with_database(DATA_MOUNT);
    succeeds(N1, "backup now app");
    deploy_database(0, 2, DATA_MOUNT);
    expect(!lines(succeeds(N1, "backup restore app --as copy --dry-run"), "services are older"));
    deploy_database(0, 3, DATA_MOUNT);
    expect(lines(succeeds(N1, "backup restore app --as copy --dry-run"),
                 "copy_data has data of deploy 2 or later, but the services are older"));
}
