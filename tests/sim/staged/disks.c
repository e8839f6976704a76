/* SPDX-License-Identifier: Apache-2.0 */
/* Disks that lose what was not synced, or are slow or full (system/disk.h). */
#include "stage.h"

#include "base/fs/file.h"
#include "node/cluster/member/reserve.h"
#include "runtime/container/container.h"
#include "tests/sim/system/disk.h"

#include <glob.h>
#include <signal.h>
#include <sys/stat.h>

#define VOLUMES DATA_DIR "/volumes/"
#define ROWS    VOLUMES "app_data/rows"

static int nodes;

/* With a disk for volumes, the syncs of the Raft log do not store their renames. */
static void begin_with(int n)
{
    nodes = n;
    disk_loses_all = true;
    for (int machine = N1; machine < nodes; machine++)
        world->machines[machine].has_volumes_disk = true;
    form_cluster_of(nodes);
}

static void cut_all_power(void)
{
    for (int machine = N1; machine < nodes; machine++)
        machine_cut_power(machine);
    for (int machine = N1; machine < nodes; machine++)
        machine_start(machine);
    within(60, wherry(N1, "node ls")->status == 0);
}

/* The guarantees check the rows of shop.db at each start. Any other @program writes none. */
static void deploy(const char *program, const char *mount)
{
    compose("app",
            "services: {db: {image: db, environment: {SERVICE: %s}, volumes: ['%s']}}\n"
            "volumes: {data: {}}",
            program, mount);
    succeeds(N1, "deploy -f app/compose.yaml");
    pass_time(3000);
}

static int home(void)
{
    within(90, serving("shop.db") == 1);
    return next_running("shop.db", NULL)->machine;
}

static void put(const char *path, const char *text)
{
    expect(file_write(machine_path(N1, path), text, strlen(text), 0644, NULL) == 0);
}

static bool has(const char *path, const char *text)
{
    cleanup_buf struct buf found = BUF_INIT;
    return file_read(machine_path(N1, path), ROWS_MAX, &found, NULL) == 0 &&
           str_equal(found.data, text);
}

static int64_t size_of(const char *path)
{
    struct stat st;
    return stat(machine_path(N1, path), &st) == 0 ? st.st_size : -1;
}

/* --- power cuts ------------------------------------------------------------------------------- */

STAGED_RUN(disks_keep_an_acknowledged_change)
{
    begin_with(3);
    compose("app", "services: {web: {image: web, environment: {SERVICE: web}}}");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    cut_all_power();
    expect(world->lossy_cuts > 0);
    within(60, serving("web") == 1);
}

STAGED_RUN(disks_keep_an_acknowledged_move)
{
    begin_with(2);
    deploy("shop.db", "data:/named");
    const int to = 1 - home();
    succeeds(N1, "volume move app_data n%d", to + 1);
    cut_all_power();
    expect(home() == to);
}

STAGED_RUN(disks_keep_the_copy_of_an_acknowledged_drain)
{
    begin_with(2);
    deploy("shop.db", "/anonymous");
    const int from = home();
    succeeds(N1, "node drain n%d", from + 1);
    cut_all_power();
    expect(home() != from);
}

static void save_rows(void)
{
    begin_with(1);
    deploy("db", "data:/data");
    put(ROWS, "saved");
}

static void cut_around(const char *restore)
{
    cut_all_power();
    within(60, serving("db") == 1);
    put(ROWS, "newer");
    succeeds(N1, "%s", restore);
    cut_all_power();
    within(60, serving("db") == 1);
    expect(has(ROWS, "saved"));
}

STAGED_RUN(disks_keep_an_acknowledged_export_and_import)
{
    save_rows();
    succeeds(N1, "volume backup app_data data.tar");
    cut_around("volume import --force app_data data.tar");
}

STAGED_RUN(disks_keep_an_acknowledged_backup_and_restore)
{
    save_rows();
    succeeds(N1, "backup target set /server/backups --key-out key");
    succeeds(N1, "backup now");
    cut_around("volume restore app_data --at latest");
    expect(size_of("/root/key") > 0);
}

STAGED_RUN(disks_keep_an_acknowledged_restore_of_a_snapshot)
{
    save_rows();
    expect(file_mkdirs(machine_path(N1, VOLUMES ".snapshots/app_data/first"), 0755, NULL) == 0);
    put(VOLUMES ".snapshots/app_data/first/rows", "saved");
    cut_around("volume snapshot restore app_data first");
}

STAGED_RUN(disks_keep_an_acknowledged_backup_of_the_state)
{
    begin_with(1);
    succeeds(N1, "cluster backup save state");
    cut_all_power();
    succeeds(N1, "cluster backup inspect state");
}

/* Returns the command that deploys it as from a laptop. */
static const char *write_site(void)
{
    begin_with(1);
    const char *token = must_succeed(user_command_run(N1, "token create -q"));
    compose("site", "services: {web: {image: web, environment: {SERVICE: web},"
                    " volumes: ['./html:/html']}}");
    expect(file_mkdirs(machine_path(N1, "/root/site/html"), 0755, NULL) == 0);
    return str_printf("-H 10.0.0.1 --token %s deploy -f site/compose.yaml", token);
}

STAGED_RUN(disks_keep_the_project_files_of_an_acknowledged_deploy)
{
    const char *deploy_site = write_site();
    for (int version = 1; version <= 2; version++) {
        const char *text = str_printf("version %d", version);
        put("/root/site/html/page", text);
        succeeds(N1, "%s", deploy_site);
        cut_all_power();
        within(60, serving("web") == 1);
        expect(has(VOLUMES "site_dir.html/page", text));
    }
}

/* Cut the power during @command, as soon as @n files match @pattern. */
static void cut_at_files(const char *command, const char *pattern, size_t n)
{
    glob_t found = {0};
    world->machines[N1].sync_ms = 20;
    struct user_command *running = wherry_start(N1, "%s", command);
    while (glob(machine_path(N1, pattern), 0, NULL, &found) != 0 || found.gl_pathc < n) {
        expect(running->process);
        pass_time(5);
    }
    cut_all_power();
    expect(wherry_await(running)->status == 128 + SIGKILL);
}

STAGED_RUN(disks_with_half_an_upload_of_project_files_take_the_next_deploy)
{
    const char *deploy_site = write_site();
    put("/root/site/html/page", "text");
    cut_at_files(deploy_site, DATA_DIR "/images/blobs/sha256/*", 2);
    succeeds(N1, "%s", deploy_site);
    expect(has(VOLUMES "site_dir.html/page", "text"));
}

STAGED_RUN(disks_with_a_term_but_no_first_entry_finish_the_creation_of_the_cluster)
{
    nodes = 1;
    disk_loses_all = true;
    machine_start(N1);
    pass_time(500);
    cut_at_files("init --encrypt off", DATA_DIR "/raft/0*1", 1);
    expect(lines(transcript(), "undoes the .*/raft/0+1-0+1$"));
    within(10, wherry(N1, "token -q")->status == 0);
    start_and_join(N2, N1);
}

/* On slow disks, the cuts fall between the syncs of a copy and of its exchange. */
static void cut_during_moves(const char *mount, const char *move)
{
    enum {
        SYNC_MS = 20,
        ROUNDS = 8,
        APART_MS = 5 * SYNC_MS,
    };
    begin_with(2);
    deploy("shop.db", mount);
    disk_loses_all = false;
    world->machines[N1].sync_ms = world->machines[N2].sync_ms = SYNC_MS;
    for (int64_t round = 0; round < ROUNDS; round++) {
        struct user_command *command = wherry_start(N1, "%s n%d", move, 2 - home());
        while (command->process && running("shop.db") == 1)
            pass_time(SYNC_MS);
        expect(command->process);
        pass_time(1 + round * APART_MS + world_below(APART_MS));
        cut_all_power();
        wherry_await(command);
        pass_time(15000);
        within(90, wherry(N1, "status")->status == 0 && serving("shop.db") == 1);
    }
    expect(world->lossy_cuts > 0);
}

STAGED_RUN(disks_keep_a_volume_wherever_a_cut_interrupts_its_move)
{
    cut_during_moves("data:/named", "volume move app_data");
}

STAGED_RUN(disks_keep_an_anonymous_volume_wherever_a_cut_interrupts_its_move)
{
    cut_during_moves("/anonymous", "move app.db.1");
}

/* --- slow and full disks ---------------------------------------------------------------------- */

STAGED_RUN(disks_that_are_slow_delay_changes_and_elections_but_stop_no_task)
{
    enum {
        SYNC_MS = 1500,
    };
    begin_with(3);
    deploy("shop.db", "data:/named");
    const struct box *box = next_running("shop.db", NULL);
    const int64_t began_ms = world->now_ms;
    for (int machine = N1; machine < nodes; machine++)
        world->machines[machine].sync_ms = SYNC_MS;
    succeeds(N1, "token create -q");
    expect(world->now_ms - began_ms >= SYNC_MS);
    const int leader = leading_machine(N1), other = (leader + 1) % nodes;
    daemon_signal(leader, SIGKILL);
    within(90, wherry(other, "token create -q")->status == 0);
    within(30, lines(wherry(other, "status --json")->output, "disk_slow"));
    expect(box->status == CONTAINER_RUNNING && box->started_ms < began_ms);
}

STAGED_RUN(disks_that_are_slow_do_not_make_a_new_token_invalid)
{
    begin_with(3);
    const int leader = leading_machine(N1), slow = (leader + 1) % nodes;
    world->machines[slow].sync_ms = 2000;
    char *token = must_succeed(user_command_run(leader, "token create -q"));
    succeeds(leader, "-H 10.0.0.%d --token %s ps", slow + 1, token);

    token = must_succeed(user_command_run(leader, "token create -q doomed"));
    succeeds(leader, "token rm doomed");
    pass_time(15000);
    const struct user_command *ps = wherry(leader, "-H 10.0.0.%d --token %s ps", slow + 1, token);
    expect(ps->status != 0 && lines(ps->output, "invalid or was revoked"));
}

/* "logs -f" asks as soon as it sees a task, and gives up on one that is not found. */
STAGED_RUN(disks_that_are_slow_do_not_make_a_new_task_unknown)
{
    begin_with(3);
    const int leader = leading_machine(N1), slow = (leader + 1) % nodes;
    const char *token = must_succeed(user_command_run(leader, "token create -q"));
    const char *id;
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web},"
            " deploy: {placement: {constraints: [node.hostname == n%d]}}}}",
            slow + 1);
    world->machines[slow].sync_ms = 1000;
    succeeds(leader, "deploy -d -f app/compose.yaml");
    within(5, lines(id = succeeds(leader, "ps --format {id} app.web"), "^[0-9]+$"));
    const long task = strtol(id, NULL, 10);
    succeeds(leader, "browser %s logs.read {\"task_id\":%ld}", token, task);
    exits(err_exit_status(ERR_NOTFOUND), leader, "browser %s logs.read {\"task_id\":%ld}", token,
          task + 100);

    wires_cut_off(leader, true);
    exits(err_exit_status(ERR_UNAVAILABLE), leader, "browser %s logs.read {\"task_id\":%ld}", token,
          task + 100);
}

STAGED_RUN(disks_that_are_full_refuse_a_backup_and_keep_the_old_one)
{
    begin_with(2);
    succeeds(N2, "cluster backup save state");
    const char *save = str_printf("-H 10.0.0.1 --token %s cluster backup save --force state",
                                  must_succeed(user_command_run(N1, "token create -q")));
    daemon_signal(N2, SIGKILL); /* it would free some of its reserve */
    world->machines[N2].disk_full = true;
    const struct user_command *refused = wherry(N2, "%s", save);
    expect(refused->status != 0 && lines(refused->output, "No space left"));
    succeeds(N2, "cluster backup inspect state");
    world->machines[N2].disk_full = false;
    succeeds(N2, "%s", save);
}

STAGED_RUN(disks_that_are_full_let_a_daemon_start_from_its_reserve)
{
    begin_with(1);
    deploy("shop.db", "data:/named");
    daemon_signal(N1, SIGTERM); /* which frees the open files of the log */
    within(30, !daemons_are_stopping());
    world->machines[N1].disk_full = true;
    machine_start(N1);
    pass_time(5000);
    expect(size_of(DATA_DIR "/reserve") < RESERVE_BYTES - RESERVE_STEP_BYTES);
    succeeds(N1, "stop app.db");
    within(30, running("shop.db") == 0);
    expect(!lines(transcript(), " error raft: "));
    world->machines[N1].disk_full = false;
    within(30, wherry(N1, "start app.db")->status == 0);
    expect(home() == N1);
}

STAGED_RUN(a_failed_start_after_an_import_does_not_complete_the_task_at_a_reboot)
{
    begin_with(1);
    deploy("db", "data:/data");
    succeeds(N1, "volume backup app_data data.tar");
    const struct box *box = next_running("db", NULL);
    world->machines[N1].sync_ms = 20;
    struct user_command *import = wherry_start(N1, "volume import --force app_data data.tar");
    while (box->status == CONTAINER_RUNNING)
        pass_time(5);
    world->failing_permille = 1000;
    within(10, lines(succeeds(N1, "ps --format {message} app"), "^start: "));
    pass_time(2000);
    world->failing_permille = 0;
    cut_all_power();
    wherry_await(import);
    within(60, serving("db") == 1);
}
