/* SPDX-License-Identifier: Apache-2.0 */
/* Restores of a whole cluster. The guarantees check the rows of shop.db at each of its starts. */
#include "stage.h"

#include "base/fs/file.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>

#define RESTORE "restore --from /server/backups --key-file /server/key"
#define VOLUMES DATA_DIR "/volumes/"

enum {
    ALL_DISKS = 7,
};

/* Deploy shop.db on n2, so that it is not where the restore begins. */
static void deploy_on_second(const char *keys, const char *volume)
{
    form_cluster_of(3);
    compose("app",
            "services: {db: {image: db, environment: {SERVICE: shop.db}, %s}}\n"
            "volumes: {data: {%s}}",
            keys, volume);
    succeeds(N1, "node pause n1");
    if (!strstr(volume, "copies: 2"))
        succeeds(N1, "node pause n3");
    succeeds(N2, "deploy --detach -f app/compose.yaml");
    succeeds(N1, "node activate n3");
    within(60, serving("shop.db") > 0);
    succeeds(N1, "node activate n1");
    succeeds(N1, "backup target set /server/backups --schedule off --key-out /server/key");
    pass_time(3000);
}

static void back_up_all(void)
{
    data_on_backup_begun();
    succeeds(N1, "backup now");
    data_on_backup_done();
    pass_time(5000);
}

/* All nodes lose their state, and those with a bit in @disks everything. */
static void lose_nodes(int disks)
{
    for (int machine = N1; machine <= N3; machine++)
        machine_cut_power(machine);
    for (int machine = N1; machine <= N3; machine++) {
        if (disks & 1 << machine)
            machine_wipe(machine);
        else
            machine_lose_state(machine);
        machine_start(machine);
    }
    if (disks)
        data_on_lost_cluster();
    pass_time(3000);
}

static void restore_nodes(const char *options)
{
    succeeds(N1, RESTORE "%s", options);
    admit_node(N2, N1);
    admit_node(N3, N1);
}

static int database_machine(void)
{
    within(60, serving("shop.db") == 1);
    return next_running("shop.db", NULL)->machine;
}

STAGED_RUN(a_cluster_restore_uses_newer_data_where_it_has_moved_since_the_backup)
{
    deploy_on_second("volumes: ['data:/named']", "");
    back_up_all();
    succeeds(N1, "volume move app_data n3");
    pass_time(5000);
    lose_nodes(0);
    expect(lines(succeeds(N3, RESTORE " --dry-run"), "still has data: app_data"));
    restore_nodes("");
    machine_cut_power(N3);
    exits(1, N1, "restore --start --timeout 10s");
    expect(lines(wherry(N1, "status")->output, "waits for n3 to look for data"));
    machine_start(N3);
    expect(lines(succeeds(N1, "restore --start"), "^app_data .* n3 still has the data"));
    expect(database_machine() == N3);
}

STAGED_RUN(a_cluster_restore_prefers_a_backup_to_a_disk_from_before_it)
{
    deploy_on_second("volumes: ['data:/named']", "");
    machine_cut_power(N2);
    machine_save_disk(N2);
    machine_start(N2);
    pass_time(20000);
    back_up_all();
    machine_cut_power(N2);
    machine_roll_back_disk(N2);
    lose_nodes(1 << N1);
    restore_nodes("");
    expect(lines(succeeds(N1, "restore --start"), "^app_data .* restored on"));
}

/* n2 gets an image from before the backup, on which shop.db then runs for a while. */
static void restore_on_diverged_disk(const char *keys)
{
    deploy_on_second(keys, "");
    machine_cut_power(N2);
    machine_save_disk(N2);
    machine_start(N2);
    pass_time(20000);
    back_up_all();
    machine_cut_power(N2);
    machine_roll_back_disk(N2);
    data_on_lost_cluster();
    glob_t found;
    check(glob(machine_path(N2, VOLUMES "[a_]*"), 0, NULL, &found) == 0);
    cleanup_free char *log = str_printf("%s/log", found.gl_pathv[0]);
    const struct timespec now = {.tv_sec = (EPOCH_MS + world->now_ms) / 1000};
    check(file_write_fast(log, "started\n", 8, 0600, NULL) == 0 &&
          utimensat(AT_FDCWD, log, (struct timespec[]){now, now}, 0) == 0);
    globfree(&found);
    lose_nodes(1 << N1);
    restore_nodes("");
    expect(lines(exits(1, N1, "restore --start --timeout 30s"), "waiting for your choice"));
    expect(lines(wherry(N1, "status")->output, "files on n2 and the backup both have changes"));
    expect(serving("shop.db") == 0);
}

STAGED_RUN(a_disk_that_has_diverged_from_its_backup_waits_until_the_backup_is_chosen)
{
    restore_on_diverged_disk("volumes: ['data:/named']");
    expect(lines(succeeds(N1, "volume restore app_data --at latest"), "kept in .* on n2"));
    expect(database_machine() == N2);
}

STAGED_RUN(a_replica_that_has_diverged_from_its_backup_waits_until_its_files_are_chosen)
{
    restore_on_diverged_disk(
        "volumes: ['/anonymous'], deploy: {placement: {constraints: [node.hostname == n2]}}");
    data_give_up_all();
    succeeds(N1, "volume cancel _app.db.1.anonymous-0e5ec90ef36a");
    expect(database_machine() == N2);
    expect(file_exists(machine_path(N2, VOLUMES "_app.db.1.anonymous-0e5ec90ef36a/log")));
}

STAGED_RUN(a_replica_whose_disk_has_seen_the_backup_keeps_its_files_unasked)
{
    deploy_on_second(
        "volumes: ['/anonymous'], deploy: {placement: {constraints: [node.hostname == n2]}}", "");
    back_up_all();
    pass_time(5000);
    lose_nodes(1 << N1);
    restore_nodes("");
    expect(lines(succeeds(N1, "restore --start --timeout 30s"), "n2 still has the data"));
    expect(database_machine() == N2);
}

STAGED_RUN(a_cluster_restore_to_a_chosen_time_replaces_newer_data_and_says_where_that_is)
{
    deploy_on_second("volumes: ['data:/named'],"
                     " deploy: {placement: {constraints: [node.hostname == n2]}}",
                     "");
    back_up_all();
    lose_nodes(1 << N1);
    restore_nodes(" --at 1s");
    expect(lines(succeeds(N1, "restore --start"), "n2 had are kept in volume app_data.replaced-"));
}

STAGED_RUN(a_cluster_restore_does_not_use_a_volume_that_was_half_restored)
{
    deploy_on_second("volumes: ['data:/named']", "");
    back_up_all();
    lose_nodes(1 << N1);
    file_mkdirs(machine_path(N2, VOLUMES ".restores/app_data.replaced-7"), 0700, NULL);
    file_write_fast(machine_path(N2, VOLUMES ".restores/app_data.replaced-7/token"), "", 0, 0600,
                    NULL);
    restore_nodes("");
    pass_time(5000);
    expect(lines(succeeds(N1, "restore --start"), "^app_data .* restored on"));
}

STAGED_RUN(a_cluster_restore_leaves_a_project_directory_in_its_place)
{
    deploy_on_second("volumes: ['./db:/project']", "");
    back_up_all();
    lose_nodes(0);
    restore_nodes("");
    expect(!lines(succeeds(N1, "restore --start"), "become volumes"));
    expect(str_equal(next_running("shop.db", NULL)->mount.source, "/root/app/db"));
}

STAGED_RUN(a_cluster_restore_asks_which_of_two_surviving_copies_to_use)
{
    deploy_on_second("volumes: ['data:/named']", "x-wherry: {copies: 2}");
    const int primary = database_machine();
    back_up_all();
    lose_nodes(0);
    restore_nodes("");
    pass_time(5000);
    expect(lines(exits(1, N1, "restore --start"), "tasks wait: app_data.*volume promote"));
    succeeds(N1, "volume promote --accept-loss app_data n%d", primary + 1);
    expect(database_machine() == primary);
}

STAGED_RUN(a_cluster_restore_fails_for_an_anonymous_volume_without_a_backup_unless_it_survived)
{
    deploy_on_second("volumes: [/anonymous]", "");
    succeeds(N1, "backup now state");
    lose_nodes(0);
    restore_nodes("");
    expect(!lines(succeeds(N1, "restore --start"), "no backup:"));
    expect(database_machine() == N2);

    lose_nodes(ALL_DISKS);
    restore_nodes("");
    expect(lines(exits(1, N1, "restore --start"), "app.db is not running: .*data is missing"));
    expect(lines(exits(1, N1, "status"), "Wherry stopped it"));
}

STAGED_RUN(a_cluster_restore_brings_back_the_volumes_of_replicas_that_were_scaled_away)
{
    deploy_on_second("volumes: [/anonymous], deploy: {replicas: 2}", "");
    succeeds(N1, "scale app.db=0");
    succeeds(N1, "node label n3 disk=ssd");
    back_up_all();
    lose_nodes(ALL_DISKS);
    expect(lines(succeeds(N1, RESTORE " --start"), "labels of n3 .* node label NODE disk=ssd"));
    succeeds(N1, "scale app.db=2");
    within(60, serving("shop.db") == 2);
}

static const char *marker_of_database(void)
{
    const struct box *db = next_running("shop.db", NULL);
    return machine_path(db->machine, str_printf("%s/marker", db->mount.source));
}

static void restore_removed_stack(int lost_disks)
{
    deploy_on_second("volumes: [/anonymous]", "");
    file_write_fast(marker_of_database(), "x", 1, 0644, NULL);
    succeeds(N1, "rm app");
    pass_time(5000);
    back_up_all();
    lose_nodes(lost_disks);
    restore_nodes("");
    expect(lines(succeeds(N1, "restore --start"), "^_app.db.* (restored on|still has)"));
    succeeds(N1, "backup prune");
    compose("app",
            "services: {db: {image: db, environment: {SERVICE: shop.db},"
            " volumes: [/anonymous], deploy: {placement: {constraints: [node.hostname == n2]}}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(database_machine() == N2 && file_exists(marker_of_database()));
}

STAGED_RUN(a_cluster_restore_does_not_wait_for_a_removed_stack)
{
    restore_removed_stack(ALL_DISKS);
}

STAGED_RUN(a_cluster_restore_does_not_wait_for_a_removed_stack_on_the_old_disks)
{
    restore_removed_stack(0);
}

STAGED_RUN(a_cluster_restore_is_listed_without_its_notes)
{
    deploy_on_second("volumes: ['data:/named']", "");
    back_up_all();
    lose_nodes(ALL_DISKS);
    succeeds(N1, RESTORE " --start");
    expect(lines(succeeds(N1, "backup restores"), "^the cluster [^?]*restore --status'$"));
    expect(lines(succeeds(N1, "cluster restore --status"), "tokens and logins"));
}

STAGED_RUN(a_cluster_restore_from_a_file_waits_for_the_node_with_an_anonymous_volume)
{
    deploy_on_second("volumes: [/anonymous]", "");
    succeeds(N1, "backup /server/state");
    lose_nodes(0);
    expect(lines(wherry(N1, "machine add --restore /server/state root@10.0.0.2")->output,
                 "not a file.*'wherry cluster restore state'"));
    succeeds(N1, "restore /server/state");
    within(90, lines(wherry(N1, "status")->output, "on n2, which has not joined yet"));
    admit_node(N2, N1);
    expect(database_machine() == N2);

    lose_nodes(ALL_DISKS);
    succeeds(N2, "restore /server/state");
    within(90, lines(wherry(N2, "status")->output, "data is gone from n2"));
    succeeds(N2, "volume abandon app.db.1");
    expect(database_machine() == N2);
}

/* The state in the file has the data on n2, from where @command moves it to n3 afterwards. */
static void restore_from_before_a_move(const char *keys, const char *command)
{
    deploy_on_second(keys, "");
    succeeds(N1, "backup /server/state");
    succeeds(N1, "node pause n1");
    succeeds(N1, "%s", command);
    expect(database_machine() == N3);
    pass_time(5000);
    lose_nodes(0);
    succeeds(N1, "restore /server/state");
    admit_node(N2, N1);
    admit_node(N3, N1);
    within(90,
           lines(wherry(N1, "status")->output, "moved to node n3 .*'wherry volume old restore"));
    expect(running("shop.db") == 0);
    succeeds(N3, "volume prune");
}

/* Of the volume on @machine that matches @pattern. */
static char *volume_name_on(int machine, const char *pattern)
{
    glob_t found;
    expect(glob(machine_path(machine, str_printf(VOLUMES "%s", pattern)), 0, NULL, &found) == 0);
    return strrchr(found.gl_pathv[0], '/') + 1;
}

STAGED_RUN(a_cluster_restore_from_a_file_waits_for_a_volume_that_has_moved_since)
{
    restore_from_before_a_move("volumes: ['data:/named']", "volume move app_data n3");
    expect(lines(exits(5, N1, "volume move app_data n1"), "moved to node n3"));
    expect(lines(succeeds(N1, "volume old ls"), "^app_data .* n3 "));
    succeeds(N1, "volume old restore --node n3 app_data");
    expect(database_machine() == N2);
}

STAGED_RUN(a_cluster_restore_from_a_file_waits_for_a_slot_that_has_moved_since)
{
    restore_from_before_a_move("volumes: [/anonymous]", "node drain n2");
    const char *newer = volume_name_on(N3, "_app.db*");
    expect(lines(succeeds(N1, "volume old ls"), "^%s .* n3 ", newer));
    succeeds(N1, "volume old restore %s", newer);
    expect(database_machine() == N2);
}

STAGED_RUN(a_cluster_restore_from_a_file_uses_what_a_move_left_behind_if_asked_to)
{
    restore_from_before_a_move("volumes: [/anonymous]", "node drain n2");
    data_on_lost_disk(N3);
    succeeds(N1, "volume abandon %s", volume_name_on(N2, "_app.db*"));
    expect(database_machine() == N2);
}

STAGED_RUN(a_cluster_restore_from_a_file_names_what_a_slot_wrote_after_a_failover)
{
    deploy_on_second("volumes: [/anonymous], x-wherry: {failover: 5s}", "");
    succeeds(N1, "backup /server/state");
    succeeds(N1, "node pause n1");
    data_give_up_all();
    machine_cut_power(N2);
    within(60, serving("shop.db") == 1);
    pass_time(5000);
    const char *newer = volume_name_on(N3, "_app.db*");
    lose_nodes(0);
    succeeds(N1, "restore /server/state");
    admit_node(N2, N1);
    expect(database_machine() == N2);
    admit_node(N3, N1);
    within(30,
           lines(wherry(N1, "status")->output, "app.db.1 lacks .* newer data .* %s on n3", newer));
    succeeds(N3, "volume prune --all");
    succeeds(N1, "volume old restore app.db");
    within(60, serving("shop.db") == 1 && next_running("shop.db", NULL)->machine == N3);
    within(30, !lines(wherry(N1, "status")->output, "newer data"));
}

/* Deploy as from a laptop, which has @pages in its project directory. */
static void deploy_pages(int pages)
{
    char *token = must_succeed(user_command_run(N1, "token create -q"));
    compose("site", "services: {web: {image: web, volumes: ['./html:/html']}}");
    file_mkdirs(machine_path(N1, "/root/site/html"), 0755, NULL);
    for (int i = 1; i <= pages; i++)
        file_write_fast(machine_path(N1, str_printf("/root/site/html/%d", i)), "x", 1, 0644, NULL);
    succeeds(N1, "-H 10.0.0.1 --token %s deploy -f site/compose.yaml", token);
}

STAGED_RUN(a_cluster_restore_from_before_a_deploy_lets_the_next_one_send_its_files_again)
{
    form_cluster_of(1);
    const char *page = machine_path(N1, VOLUMES "site_dir.html/2");
    deploy_pages(1);
    succeeds(N1, "backup target set /server/backups --schedule off --key-out /server/key");
    back_up_all();
    deploy_pages(2);
    succeeds(N1, "backup now state");
    lose_nodes(ALL_DISKS);
    succeeds(N1, RESTORE " --start");
    expect(!file_exists(page));
    deploy_pages(2);
    expect(file_exists(page));

    /* A backup from after the deploy has what the program made of its files. */
    file_remove_tree(page, NULL);
    back_up_all();
    succeeds(N1, "volume restore site_dir.html --at latest");
    deploy_pages(2);
    expect(!file_exists(page));
}

STAGED_RUN(a_restored_cluster_takes_no_later_container_for_one_of_its_tasks)
{
    static const char file[] =
        "services: {web: {image: web, environment: {SERVICE: %s}, deploy: {replicas: 10}}}";
    form_cluster_of(1);
    compose("early", file, "early");
    compose("late", file, "late");
    succeeds(N1, "deploy -f early/compose.yaml");
    succeeds(N1, "backup /server/state");
    succeeds(N1, "deploy -f late/compose.yaml");
    machine_cut_power(N1);
    machine_lose_state(N1);
    machine_start(N1);
    pass_time(3000);
    succeeds(N1, "restore /server/state");
    pass_time(30000);
    expect(running("early") == 10 && running("late") == 0);
}

STAGED_RUN(a_cluster_restore_says_that_git_sources_are_paused)
{
    form_cluster_of(3);
    git_push("web", NULL, "services: {web: {image: web, environment: {SERVICE: web}}}");
    succeeds(N1, "git add web https://git.test/web");
    within(60, serving("web") == 1);
    succeeds(N1, "backup target set /server/backups --schedule off --key-out /server/key");
    succeeds(N1, "backup /server/state");
    back_up_all();
    lose_nodes(ALL_DISKS);
    expect(lines(succeeds(N1, "restore --dry-run /server/state"), "1 git source paused"));
    restore_nodes("");
    expect(lines(succeeds(N1, "restore --start"), "Git sources are paused: web"));
}
