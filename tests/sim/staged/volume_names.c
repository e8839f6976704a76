/* SPDX-License-Identifier: Apache-2.0 */
/* Which data a volume's name means once a move has left an old copy behind, and what the commands
 * and the status say about volumes and their backups. */
#include "stage.h"

#include "base/fs/file.h"

#include <glob.h>

#define VOLUMES DATA_DIR "/volumes"

static void deploy_on_second(const char *keys, const char *volumes)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    compose("app", "services: {db: {image: db, environment: {SERVICE: db}, %s}}\nvolumes: {%s}",
            keys, volumes);
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "node activate n1");
    succeeds(N1, "node activate n3");
}

static const char *only_volume(int machine)
{
    glob_t found = {0};
    glob(machine_path(machine, VOLUMES "/*app*"), 0, NULL, &found);
    expect(found.gl_pathc == 1);
    return strrchr(found.gl_pathv[0], '/') + 1;
}

static const char *rows_path(int machine, const char *volume)
{
    return machine_path(machine, str_printf(VOLUMES "/%s/rows", volume));
}

static void write_rows(int machine, const char *volume, const char *text)
{
    expect(file_write_fast(rows_path(machine, volume), text, strlen(text), 0644, NULL) == 0);
}

static bool file_has(const char *path, const char *text)
{
    cleanup_buf struct buf content = BUF_INIT;
    return file_read(path, 1 << 20, &content, NULL) == 0 &&
           memmem(content.data, content.len, text, strlen(text));
}

static const char *plain, *current;

/* The old copy is @plain on n2, and the task uses @current on n3. */
static void move_slot(void)
{
    deploy_on_second("volumes: [/anonymous]", "");
    plain = only_volume(N2);
    write_rows(N2, plain, "old rows");
    succeeds(N1, "move app.db.1 n3");
    within(30, serving("db") == 1 && next_running("db", NULL)->machine == N3);
    current = only_volume(N3);
    expect(!str_equal(plain, current));
    write_rows(N3, current, "new rows");
    pass_time(3000);
}

static bool backup_has(int asked, const char *arguments, const char *text)
{
    succeeds(asked, "volume backup --force %s /server/data.tar", arguments);
    return file_has(machine_path(asked, "/server/data.tar"), text);
}

STAGED_RUN(the_name_of_a_slot_volume_means_the_current_one_on_every_node)
{
    move_slot();
    for (int asked = N1; asked <= N3; asked++) {
        expect(backup_has(asked, plain, "new rows") && backup_has(asked, current, "new rows"));
        expect(lines(succeeds(asked, "volume inspect %s %s", plain, current),
                     "\"node\": *\"n3\"") == 2);
    }
    expect(backup_has(N1, str_printf("--node n2 %s", plain), "old rows"));

    succeeds(N2, "volume restore --force %s /server/data.tar", plain);
    expect(file_has(rows_path(N3, current), "old rows"));
    expect(str_equal(only_volume(N2), plain));
}

STAGED_RUN(the_name_of_a_slot_volume_means_its_backups_with_a_suffix_too)
{
    move_slot();
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    expect(lines(succeeds(N1, "backup now %s", current), "^%s: saved", plain));
    expect(lines(succeeds(N1, "backup ls %s", current), " %s ", plain));
    expect(lines(succeeds(N1, "backup files %s", current), "^rows "));
}

STAGED_RUN(the_name_of_a_slot_volume_removes_only_the_old_copy)
{
    move_slot();
    succeeds(N1, "stop app.db");
    expect(lines(exits(3, N1, "volume rm --force %s", plain), "^wherry: [^:]*: add --node n2$"));
    succeeds(N2, "volume rm --force %s", plain);
    exits(3, N2, "volume rm --force %s", plain);
    expect(!file_exists(rows_path(N2, plain)) && file_has(rows_path(N3, current), "new rows"));
}

STAGED_RUN(the_name_of_a_slot_volume_never_falls_back_to_the_old_copy)
{
    move_slot();
    expect(backup_has(N1, plain, "new rows"));
    succeeds(N1, "stop app.db");
    machine_cut_power(N3);
    within(60, lines(wherry(N1, "node ls")->output, "n3 .*down"));
    for (int removed = 0; removed < 2; removed++) {
        expect(wherry(N2, "volume backup %s /server/old.tar", plain)->status != 0);
        expect(lines(wherry(N2, "volume restore --force %s /server/data.tar", plain)->output,
                     removed ? "wherry volume abandon app.db.1" : "wherry node rm n3"));
        expect(file_has(rows_path(N2, only_volume(N2)), "old rows"));
        if (!removed)
            succeeds(N1, "node rm --yes --force n3");
    }
    succeeds(N1, "volume abandon app.db.1");
    succeeds(N1, "start app.db");
    succeeds(N1, "volume restore --force %s /server/data.tar", plain);
    expect(backup_has(N2, plain, "new rows"));
}

STAGED_RUN(a_prune_names_the_old_copy_of_a_named_volume_that_it_keeps)
{
    deploy_on_second("volumes: ['data:/named']", "data: {}");
    write_rows(N2, "app_data", "old rows");
    succeeds(N1, "volume move app_data n3");
    for (int is_dry = 1; is_dry >= 0; is_dry--) {
        const char *said = succeeds(N2, "volume prune --all %s", is_dry ? "--dry-run" : "");
        expect(lines(said, "^0 volumes") && lines(said, "volume old rm --node n2 app_data"));
    }
    expect(file_has(rows_path(N2, "app_data"), "old rows"));
    succeeds(N1, "volume old rm --node n2 app_data");
    expect(!lines(succeeds(N2, "volume prune --all"), "old rm"));
}

static void restore_onto_namesake(const char *keys, const char *volumes)
{
    deploy_on_second(keys, volumes);
    const char *name = only_volume(N2);
    write_rows(N2, name, "saved rows");
    pass_time(15000);
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    succeeds(N1, "backup now");
    machine_cut_power(N2);
    pass_time(15000);
    succeeds(N1, "node rm --yes --force n2");
    machine_wipe(N2);
    start_and_join(N2, N1);
    within(60, lines(wherry(N1, "status")->output, "earlier machine named n2"));
    expect(lines(wherry(N1, "status")->output,
                 "%s was backed up .* ago: .*'wherry volume restore %s --at latest'", name, name));
    succeeds(N1, "volume restore %s --at latest", name);
    within(60, serving("db") == 1);
    expect(file_has(rows_path(N2, name), "saved rows"));
}

STAGED_RUN(the_status_offers_a_namesake_the_backup_of_a_named_volume)
{
    restore_onto_namesake("volumes: ['data:/named']", "data: {}");
}

STAGED_RUN(the_status_offers_a_namesake_the_backup_of_a_replica)
{
    restore_onto_namesake("volumes: ['data:/per-replica'], x-wherry: {stateful: true}",
                          "data: {x-wherry: {per-replica: true}}");
}

STAGED_RUN(the_status_suggests_host_paths_only_while_they_are_off)
{
    form_cluster_of(1);
    file_mkdirs(machine_path(N1, "/srv/a"), 0755, NULL);
    compose("app", "services: {web: {image: web, environment: {SERVICE: web},"
                   " volumes: ['/srv/a:/a'], deploy: {mode: global}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    expect(lines(succeeds(N1, "status"), "--host-paths on"));
    succeeds(N1, "backup target set --host-paths on");
    const char *said = succeeds(N1, "status");
    expect(lines(said, "not backed up: host path /srv/a") && !lines(said, "--host-paths on"));
}
