/* SPDX-License-Identifier: Apache-2.0 */
/* 'volume abandon' for each kind of data, and the ways to get data back. */
#include "stage.h"

#include "base/fs/file.h"

#define VOLUME_PATH DATA_DIR "/volumes/app_data"

enum {
    NOT_FOUND = 3,
    CONFLICT = 5,
};

static int db_machine(void)
{
    within(60, serving("db") == 1);
    return next_running("db", NULL)->machine;
}

/* Returns the machine of the task. */
static int deploy_db(const char *keys, const char *volumes)
{
    compose("app", "services: {db: {image: db, environment: {SERVICE: db}, %s}}\nvolumes: {%s}",
            keys, volumes);
    succeeds(N1, "deploy -f app/compose.yaml");
    return db_machine();
}

static void write_data(int machine, const char *path)
{
    expect(file_write_fast(machine_path(machine, path), "data", 4, 0644, NULL) == 0);
    pass_time(40000);
}

static int deploy_with_volume(void)
{
    form_cluster_of(3);
    const int home = deploy_db("volumes: ['data:/d']", "data: {}");
    write_data(home, VOLUME_PATH "/rows");
    return home;
}

/* Returns another machine. */
static int lose(int machine)
{
    const int via = (machine + 1) % 3;
    machine_cut_power(machine);
    within(60, lines(wherry(via, "node ls")->output, "n%d .*down", machine + 1));
    pass_time(15000);
    expect(running("db") == 0);
    return via;
}

STAGED_RUN(abandon_takes_a_volume_only_once_its_data_is_missing)
{
    const int home = deploy_with_volume();
    expect(lines(exits(CONFLICT, N1, "volume abandon app_data"), "not missing any data"));
    expect(lines(exits(CONFLICT, N1, "volume abandon app.db"), "name the volume or path"));
    exits(NOT_FOUND, N1, "volume abandon app_typo");
    exits(NOT_FOUND, N1, "volume abandon app.typo");
    succeeds(N1, "volume export app_data /server/data.tar");
    succeeds(N1, "stop app");
    expect(file_remove_tree(machine_path(home, VOLUME_PATH), NULL) == 0);
    succeeds(N1, "start -d app");
    within(20, lines(wherry(N1, "status")->output, "'wherry volume abandon app_data'"));
    expect(lines(succeeds(N1, "volume abandon app_data"), "wherry volume import"));
    expect(db_machine() == home);
    succeeds(N1, "volume import --force app_data /server/data.tar");
    expect(file_exists(machine_path(home, VOLUME_PATH "/rows")));
}

STAGED_RUN(abandon_takes_a_volume_only_once_its_lost_node_is_removed)
{
    const int home = deploy_with_volume(), via = lose(home);
    expect(lines(exits(CONFLICT, via, "volume abandon app_data"), "wherry node rm n%d", home + 1));
    succeeds(via, "node rm --yes --force n%d", home + 1);
    succeeds(via, "volume abandon app_data");
    expect(db_machine() != home);
}

STAGED_RUN(abandon_takes_the_host_path_of_a_lost_node)
{
    form_cluster_of(3);
    for (int machine = N1; machine <= N3; machine++)
        file_mkdirs(machine_path(machine, "/srv/files"), 0755, NULL);
    const int home = deploy_db("volumes: ['/srv/files:/d']", "");
    write_data(home, "/srv/files/file");
    exits(CONFLICT, N1, "volume abandon /srv/files");
    const int via = lose(home);
    expect(lines(succeeds(via, "volume abandon /srv/files/"), "set-home /srv/files n%d", home + 1));
    expect(db_machine() != home);
}

STAGED_RUN(abandon_renews_only_the_replica_of_a_lost_node)
{
    form_cluster_of(3);
    compose("app", "services: {db: {image: db, environment: {SERVICE: db}, volumes: [/d],"
                   " deploy: {replicas: 3}, x-wherry: {failover: never}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    exits(CONFLICT, N1, "volume abandon app.db");
    machine_cut_power(N3);
    pass_time(30000);
    const char *output = succeeds(N1, "volume abandon app.db");
    expect(lines(output, "wherry volume old restore app.db.[1-3]") == 1);
    within(30, serving("db") == 3);
    expect(lines(succeeds(N1, "cluster events"), "has new volumes") == 1);

    machine_start(N3);
    pass_time(20000);
    succeeds(N1, "volume old restore %.8s",
             strstr(output, "old restore ") + strlen("old restore "));
    within(30, lines(succeeds(N1, "ps app"), " n3 +running"));
}

STAGED_RUN(abandon_cancels_a_restore_only_if_the_volume_has_no_other_data)
{
    const int home = deploy_with_volume();
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    succeeds(N1, "backup now");
    expect(lines(exits(NOT_FOUND, N1, "backup restore app_data"),
                 "'wherry volume restore app_data --at latest'"));
    succeeds(N1, "volume restore -d app_data --at latest");
    world->target_away = true;
    expect(lines(exits(CONFLICT, N1, "volume abandon --force app_data"), "volume cancel app_data"));
    succeeds(N1, "volume cancel app_data");
    world->target_away = false;

    const int via = lose(home);
    succeeds(via, "node rm --yes --force n%d", home + 1);
    succeeds(via, "volume restore -d app_data --at latest --node n%d", via + 1);
    world->target_away = true;
    expect(lines(exits(CONFLICT, via, "volume abandon app_data"),
                 "while it is being restored from a backup"));
    expect(lines(exits(CONFLICT, via, "volume cancel app_data"), "abandon --force app_data"));
    within(600, lines(wherry(via, "status")->output, "being retried"));
    expect(running("db") == 0);
    succeeds(via, "volume abandon app_data");
    expect(db_machine() != home);
}

STAGED_RUN(abandon_and_restore_are_advised_while_a_removed_node_has_the_volume)
{
    const int home = deploy_with_volume();
    expect(lines(wherry(N1, "node drain n%d", home + 1)->output, "wherry volume move"));
    const int via = lose(home);
    succeeds(via, "node rm --yes n%d", home + 1);
    pass_time(5000);
    const char *status = exits(1, via, "status");
    expect(lines(status, "^Broken") && lines(status, "wherry volume restore app_data --at latest"));
}
