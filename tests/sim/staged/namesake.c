/* SPDX-License-Identifier: Apache-2.0 */
/* A node is lost and removed, and a new machine joins under its name. The guarantees check the rows
 * of shop.db at each of its starts. */
#include "stage.h"

#include "base/fs/file.h"
#include "runtime/common/tree_copy.h"

#include <fcntl.h>
#include <glob.h>

#define EARLIER   "earlier machine named n2"
#define HOST_PATH "/srv/db"
#define VOLUMES   DATA_DIR "/volumes"
#define SAVED     ROOTS "/saved"
#define FILES     DATA_DIR "/files"

static const char *keys;

/* The simulation sends no project files between nodes, so each machine gets them from a deploy. */
static void deploy_on_second(void)
{
    compose("shop",
            "services: {db: {image: db, environment: {SERVICE: shop.db}, %s}}\n"
            "volumes: {data: {%s}}",
            keys, strstr(keys, "stateful") ? "x-wherry: {per-replica: true}" : "");
    file_write_fast(machine_path(N2, "/root/shop/conf"), "old", 3, 0644, NULL);
    succeeds(N2, "deploy -d -f shop/compose.yaml");
}

static void begin_with(const char *service_keys)
{
    keys = service_keys;
    form_cluster_of(3);
    file_mkdirs(machine_path(N2, HOST_PATH), 0755, NULL);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    deploy_on_second();
    within(30, serving("shop.db") == 1);
    succeeds(N1, "node activate n1");
    succeeds(N1, "node activate n3");
    pass_time(15000);
}

static const char *status(void)
{
    return wherry(N1, "status")->output;
}

static void move_files(const char *from, const char *to)
{
    struct err err;
    expect(file_mkdirs(to, 0755, &err) == 0);
    cleanup_close int source = open(from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int target = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    expect(tree_copy(source, target, &err) == 0 && file_remove_tree(from, &err) == 0);
}

static void replace_machine(const char *directory)
{
    data_permit_failovers();
    machine_cut_power(N2);
    pass_time(15000);
    succeeds(N1, "node rm --yes --force n2");
    move_files(machine_path(N2, directory), SAVED);
    machine_wipe(N2);
    start_and_join(N2, N1);
    if (strstr(keys, "./conf"))
        deploy_on_second();
    pass_time(30000);
    expect(running("shop.db") == 0);
    expect(lines(status(), EARLIER));
}

static void put_back(const char *directory)
{
    move_files(SAVED, machine_path(N2, directory));
    within(60, serving("shop.db") == 1);
    pass_time(15000);
}

/* The new machine is the home now, so it gets the blame when the data is missing again. */
static void expect_new_home(const char *directory)
{
    succeeds(N1, "stop shop.db");
    move_files(machine_path(N2, directory), SAVED);
    succeeds(N1, "start -d shop.db");
    pass_time(30000);
    expect(running("shop.db") == 0 && !lines(status(), EARLIER));
    put_back(directory);
}

static void move_to_namesake(const char *directory)
{
    replace_machine(directory);
    put_back(directory);
    expect(next_running("shop.db", NULL)->machine == N2);
    expect_new_home(directory);
}

STAGED_RUN(a_namesake_waits_for_the_data_of_a_host_path)
{
    begin_with("volumes: ['" HOST_PATH ":/host']");
    move_to_namesake(HOST_PATH);
}

STAGED_RUN(a_namesake_waits_for_a_host_path_that_is_not_created)
{
    begin_with("volumes: [{type: bind, source: " HOST_PATH ", target: /host}]");
    move_to_namesake(HOST_PATH);
}

STAGED_RUN(a_namesake_waits_for_the_data_of_a_named_volume)
{
    begin_with("volumes: ['data:/named']");
    move_to_namesake(VOLUMES);
}

STAGED_RUN(a_namesake_waits_for_the_data_of_a_project_directory)
{
    begin_with("volumes: ['./data:/project']");
    move_to_namesake("/root/shop/data");
}

STAGED_RUN(a_namesake_waits_for_the_data_of_a_replica)
{
    begin_with("volumes: ['data:/per-replica'], x-wherry: {stateful: true}");
    replace_machine(VOLUMES);
    put_back(VOLUMES);
}

static void begin_with_changed_file(void)
{
    glob_t found;
    begin_with("volumes: ['./conf:/conf']");
    expect(glob(machine_path(N2, FILES "/*/data/conf"), 0, NULL, &found) == 0);
    FILE *file = fopen(found.gl_pathv[0], "a");
    expect(file && fputs(", changed", file) >= 0 && fclose(file) == 0);
    within(30, lines(succeeds(N1, "path ls"), "shop:./conf"));
}

STAGED_RUN(a_namesake_waits_for_a_changed_project_file)
{
    begin_with_changed_file();
    move_to_namesake(FILES);
}

static void back_up(void)
{
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off "
                 "--host-paths on");
    succeeds(N1, "backup now");
}

/* Neither the removal of the new machine nor a restore of the stack takes it for the old one. */
static void expect_doubt(void)
{
    const char *removal = wherry(N1, "node rm --force n2")->output;
    expect(lines(removal, EARLIER) == 1 && !lines(removal, "(is|are) on n2"));
    succeeds(N1, "rm shop");
    const char *restore = succeeds(N1, "backup restore shop --dry-run");
    expect(lines(restore, EARLIER) == 1 && !lines(restore, "still exists"));
}

STAGED_RUN(a_namesake_is_not_said_to_have_a_named_volume)
{
    begin_with("volumes: ['data:/named']");
    back_up();
    replace_machine(VOLUMES);
    expect_doubt();
}

STAGED_RUN(a_namesake_is_not_said_to_have_the_volumes_of_a_replica)
{
    begin_with("volumes: ['data:/per-replica'], x-wherry: {stateful: true}");
    back_up();
    replace_machine(VOLUMES);
    world->machines[N1].sync_ms = 100; /* so that each new try takes a while */
    for (int i = 0; i < 200; i++, pass_time(200))
        expect(lines(status(), EARLIER));
    world->machines[N1].sync_ms = 0;
    expect_doubt();
}

STAGED_RUN(a_namesake_is_not_said_to_have_a_changed_project_file)
{
    begin_with_changed_file();
    back_up();
    replace_machine(FILES);
    expect_doubt();
}

STAGED_RUN(a_namesake_is_offered_the_backup_of_a_host_path)
{
    begin_with("volumes: ['" HOST_PATH ":/host']");
    back_up();
    replace_machine(HOST_PATH);
    expect(lines(status(), "'wherry volume restore " HOST_PATH "@n2 --at latest'"));
    data_give_up_all();
    succeeds(N1, "volume restore " HOST_PATH "@n2 --at latest");
    within(60, serving("shop.db") == 1);
}

STAGED_RUN(a_changed_file_of_a_removed_node_is_restored_with_its_stack)
{
    begin_with_changed_file();
    back_up();
    machine_cut_power(N2);
    pass_time(15000);
    succeeds(N1, "node rm --yes --force n2");
    succeeds(N1, "rm shop");
    expect(!lines(succeeds(N1, "backup restore shop --dry-run"), "still exists"));
    succeeds(N1, "backup restore shop");
    within(30, serving("shop.db") == 1);
    const int home = next_running("shop.db", NULL)->machine;
    cleanup_buf struct buf conf = BUF_INIT;
    glob_t found;
    expect(glob(machine_path(home, FILES "/*/data/conf"), 0, NULL, &found) == 0);
    expect(file_read(found.gl_pathv[0], 100, &conf, NULL) == 0);
    expect(str_equal(conf.data, "old, changed"));
}
