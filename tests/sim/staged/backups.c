/* SPDX-License-Identifier: Apache-2.0 */
/* What backups do about data that a fault has left behind. */
#include "stage.h"

#include "base/fs/file.h"

STAGED_RUN(a_slot_that_started_empty_is_backed_up_once_that_is_accepted)
{
    form_cluster_of(3);
    compose("app", "services: {db: {image: db, environment: {SERVICE: shop.db},"
                   " volumes: [/anonymous], x-wherry: {failover: 5s}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    pass_time(5000);
    const int home = next_running("shop.db", NULL)->machine, asked = (home + 1) % 3;
    data_give_up_all();
    machine_cut_power(home);
    within(60, serving("shop.db") == 1);
    machine_start(home);
    within(30, lines(wherry(asked, "node ls --format {status}")->output, "^up$") == 3);

    expect(lines(exits(1, asked, "backup now"), "started without its data, which is on n%d",
                 home + 1));
    succeeds(asked, "volume abandon app.db");
    succeeds(asked, "backup now");
}

static void deploy_with_target(const char *keys)
{
    form_cluster_of(1);
    compose("app",
            "{services: {db: {image: db, environment: {SERVICE: "
            "shop.db}, volumes: ['data:/named'], %s}},"
            " volumes: {data: {}}}",
            keys);
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    pass_time(5000);
}

STAGED_RUN(the_latest_backup_is_the_last_one_although_a_clock_was_ahead)
{
    deploy_with_target("");
    world->machines[N1].skew_ms = 30LL * 24 * 3600000;
    pass_time(5000);
    succeeds(N1, "backup now app_data");
    world->machines[N1].skew_ms = 0;
    data_give_up_all();
    for (int i = 0; i < 2; i++) {
        pass_time(5000);
        const char *said = strstr(succeeds(N1, "backup now app_data"), " as ");
        cleanup_free char *id = str_printf("%.8s", said ? said + strlen(" as ") : "none");
        expect(lines(succeeds(N1, "volume restore app_data --at latest --json"), "%s", id));
    }
}

STAGED_RUN(a_backup_with_a_dump_gets_its_drill_unasked)
{
    deploy_with_target("x-wherry: {backup: {dump: [dump]}}");
    succeeds(N1, "backup now");
    world->machines[N1].skew_ms = 2LL * 24 * 3600000;
    succeeds(N1, "backup now");
    within(30, lines(succeeds(N1, "status"), "app_data .* is not verified: .* no 'restore'"));
}

STAGED_RUN(a_backup_and_the_status_name_a_host_path_that_is_left_out)
{
    deploy_with_target("");
    compose("files",
            "services: {web: {image: web, environment: {SERVICE: web}, volumes: ['/srv/a:/a'],"
            " deploy: {placement: {constraints: [node.hostname == n1]}}}}");
    succeeds(N1, "deploy -f files/compose.yaml");
    expect(lines(succeeds(N1, "backup now files"), "skipped: host path /srv/a of files.web"));
    expect(lines(succeeds(N1, "backup now"), "skipped: host path /srv/a of files.web"));
    expect(!lines(succeeds(N1, "backup now app"), "skipped"));
    expect(lines(succeeds(N1, "status"), "not backed up: host path /srv/a of files.web"));
}

STAGED_RUN(a_failed_backup_is_retried_without_a_schedule)
{
    deploy_with_target("");
    world->target_away = true;
    exits(1, N1, "backup now app_data");
    world->target_away = false;
    within(30, lines(succeeds(N1, "backup ls"), "^app_data .* ok$"));
}

static bool site_has_task(void)
{
    return str_equal(succeeds(N1, "ingress ls --format {tasks}"), "1\n");
}

STAGED_RUN(clients_are_kept_out_while_a_dump_is_loaded)
{
    deploy_with_target("ports: ['8000:80'], x-wherry: {backup: {dump: [dump], restore: [load]},"
                       " ingress: {host: db.shop.test, port: 80, certificate: cluster}}");
    succeeds(N1, "backup now app_data");
    expect(world->machines[N1].backends == 1 && site_has_task());
    data_give_up_all();
    succeeds(N1, "volume restore -d app_data --at latest");
    within(30, lines(succeeds(N1, "backup restores"), "loading the dump") && serving("shop.db"));
    pass_time(1000);
    expect(world->machines[N1].backends == 0 && !site_has_task());
    expect(lines(succeeds(N1, "backup restores"), "loading the dump"));
    within(30, world->machines[N1].backends == 1 && site_has_task());
    expect(!lines(succeeds(N1, "backup restores"), "loading the dump"));
}

static void hand_over_during_load(const char *db)
{
    deploy_with_target("x-wherry: {backup: {dump: [dump], restore: [load]}}");
    succeeds(N1, "backup now app_data");
    data_give_up_all();
    succeeds(N1, "stop app");
    succeeds(N1, "volume restore -d app_data --at latest");
    within(30, lines(succeeds(N1, "backup restores"), "app.db"));
    compose("app",
            "{services: {%s heir: {image: db, volumes: ['data:/named'],"
            " environment: {SERVICE: shop.heir}}}, volumes: {data: {}}}",
            db);
    succeeds(N1, "deploy --prune -d -f app/compose.yaml");
    within(120, serving("shop.heir") == 1);
    expect(lines(succeeds(N1, "backup restores"), "failed.*app.db no longer"));
    expect(data_is_on_a_disk("shop.db 0 0\n"));
}

STAGED_RUN(a_restore_ends_when_a_deploy_takes_the_volume_from_the_service_that_loads_it)
{
    hand_over_during_load("db: {image: db},");
}

STAGED_RUN(a_restore_ends_when_a_deploy_renames_the_service_that_loads_it)
{
    hand_over_during_load("");
}

static const char *path_of_marker(void)
{
    const struct box *b = next_running("shop.db", NULL);
    expect(*b->mount.source);
    return machine_path(b->machine, str_printf("%s/marker", b->mount.source));
}

/* The slot's row outlives its pruned volume, and the task is created long after the restore. */
STAGED_RUN(a_restored_anonymous_volume_reaches_a_task_that_starts_late)
{
    form_cluster_of(3);
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    compose("shop", "services:\n"
                    "  slow: {image: web, environment: {STARTS_MS: 20000},"
                    " healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}}\n"
                    "  db: {image: db, environment: {SERVICE: shop.db}, volumes: [/anonymous],"
                    " depends_on: {slow: {condition: service_healthy}}}");
    succeeds(N1, "deploy -f shop/compose.yaml");
    const int last = (next_running("shop.db", NULL)->machine + 1) % 3;
    succeeds(N1, "service move shop.db.1 n%d", last + 1);
    within(60, running("shop.db") == 1 && next_running("shop.db", NULL)->machine == last);
    expect(file_write_fast(path_of_marker(), "rows", 4, 0644, NULL) == 0);
    data_on_backup_begun();
    succeeds(N1, "backup now shop");
    data_on_backup_done();
    succeeds(N1, "rm shop");
    data_on_lost_cluster();
    for (int n = 1; n <= 3; n++)
        succeeds(N1, "volume prune --all --node n%d", n);
    succeeds(N1, "node pause n%d", last + 1);
    succeeds(N1, "backup restore shop");
    within(90, serving("shop.db") == 1);
    expect(file_exists(path_of_marker()));
}
