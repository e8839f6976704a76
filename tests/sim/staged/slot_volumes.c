/* SPDX-License-Identifier: Apache-2.0 */
/* Anonymous volumes through drains, moves and recoveries. The guarantees check the rows of shop.db
 * at each of its starts, and that it has one writer. */
#include "stage.h"

#include "base/fs/file.h"

#include <glob.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define PINNED_VOLUME "volumes: [/pinned], x-wherry: {failover: never}"
#define PLAIN_VOLUME  "volumes: [/anonymous]"

static const char *deploy_output;

static int db_machine(void)
{
    expect(running("shop.db") == 1);
    return next_running("shop.db", NULL)->machine;
}

static void deploy_db(int via, const char *keys)
{
    compose("shop", "services: {db: {image: db, environment: {SERVICE: shop.db}, %s}}", keys);
    deploy_output = succeeds(via, "deploy -f shop/compose.yaml");
    pass_time(3000);
}

/* Returns the machine of the task. */
static int begin_with_db(const char *keys)
{
    form_cluster_of(3);
    deploy_db(N1, keys);
    return db_machine();
}

static void isolate(int machine, bool cut)
{
    data_permit_failovers();
    wires_cut_off(machine, cut);
}

STAGED_RUN(slot_volumes_with_failover_never_outlast_a_drain_of_their_lost_node)
{
    const int home = begin_with_db(PINNED_VOLUME), via = (home + 1) % 3;
    isolate(home, true);
    pass_time(15000);
    expect(lines(succeeds(via, "node drain --dry-run n%d", home + 1), "wait .*shop.db.1"));
    expect(lines(exits(12, via, "node drain n%d", home + 1), "volume abandon shop.db.1"));
    succeeds(via, "node drain -d --yes n%d", home + 1);
    pass_time(15000);
    expect(db_machine() == home);
    isolate(home, false);
    within(40, serving("shop.db") == 1 && db_machine() != home);
}

STAGED_RUN(slot_volumes_with_failover_never_are_awaited_on_a_drained_node_until_renewed)
{
    const int home = begin_with_db(PINNED_VOLUME), via = (home + 1) % 3;
    succeeds(via, "stop shop.db");
    succeeds(via, "node drain n%d", home + 1);
    machine_cut_power(home);
    pass_time(15000);
    succeeds(via, "start -d shop.db");
    pass_time(10000);
    expect(running("shop.db") == 0);
    data_give_up_all();
    succeeds(via, "volume abandon shop.db.1");
    within(20, serving("shop.db") == 1);
}

STAGED_RUN(slot_volumes_are_left_behind_by_a_drain_only_after_asking)
{
    const int home = begin_with_db(PLAIN_VOLUME ", x-wherry: {failover: 1h}"), via = (home + 1) % 3;
    data_permit_failovers();
    machine_cut_power(home);
    pass_time(15000);
    expect(lines(exits(12, via, "node drain -d n%d", home + 1), "shop.db.1 .*without its data"));
    expect(lines(succeeds(via, "node drain --dry-run n%d", home + 1), "move .*without its data"));
    succeeds(via, "node drain -d --yes n%d", home + 1);
    within(20, serving("shop.db") == 1);
}

STAGED_RUN(slot_volumes_get_a_warning_only_if_a_task_may_start_without_them)
{
    begin_with_db(PINNED_VOLUME);
    expect(!lines(deploy_output, "starts empty"));
    compose("app", "services: {cache: {image: db, volumes: [/data]}}");
    expect(lines(succeeds(N1, "deploy -f app/compose.yaml"), "starts empty"));
}

STAGED_RUN(slot_volumes_are_not_recovered_beside_a_task_that_may_still_run)
{
    const int old = begin_with_db(PINNED_VOLUME), next = (old + 1) % 3;
    data_give_up_all();
    succeeds(old, "volume renew shop.db.1");
    pass_time(5000);
    succeeds(old, "move shop.db.1 n%d", next + 1);
    isolate(next, true);
    succeeds(old, "volume recover shop.db.1");
    pass_time(20000);
    expect(db_machine() == next);
    isolate(next, false);
    within(40, serving("shop.db") == 1 && db_machine() == old);
}

/* The task fails over, and its node joins again. Returns that machine. */
static int lose_and_rejoin(bool keeps_volumes)
{
    const int old = begin_with_db(PLAIN_VOLUME), via = (old + 1) % 3;
    data_permit_failovers();
    machine_cut_power(old);
    within(30, serving("shop.db") == 1);
    succeeds(via, "node rm --yes n%d", old + 1);
    expect(file_remove_tree(machine_path(old, DATA_DIR "/identity"), NULL) == 0);
    expect(file_remove_tree(machine_path(old, DATA_DIR "/raft"), NULL) == 0);
    if (!keeps_volumes)
        machine_wipe(old);
    start_and_join(old, via);
    pass_time(5000);
    return old;
}

STAGED_RUN(slot_volumes_are_not_recovered_from_a_new_machine_of_the_same_name)
{
    const int old = lose_and_rejoin(false);
    const struct box *box = next_running("shop.db", NULL);
    const int64_t started_ms = box->started_ms;
    expect(lines(wherry(N1, "status")->output, "earlier machine named n%d", old + 1));
    for (int via = N1; via <= N3; via++) {
        const struct user_command *recover = wherry(via, "volume old restore shop.db");
        expect(recover->status != 0 && lines(recover->output, "earlier machine"));
    }
    pass_time(5000);
    expect(next_running("shop.db", NULL) == box && box->started_ms == started_ms);
}

STAGED_RUN(slot_volumes_are_recovered_from_an_old_disk_that_has_joined_again)
{
    const int old = lose_and_rejoin(true);
    succeeds((old + 1) % 3, "volume old restore shop.db");
    within(20, serving("shop.db") == 1 && db_machine() == old);
    pass_time(3000);
    expect(!lines(wherry(N1, "status")->output, "without its data"));
}

/* The paths on @machine that match @pattern below its volumes. */
static glob_t find_in_volumes(int machine, const char *pattern)
{
    glob_t found = {0};
    glob(machine_path(machine, str_printf(DATA_DIR "/volumes/%s", pattern)), 0, NULL, &found);
    return found;
}

static const char *db_volume_path(int machine)
{
    const glob_t found = find_in_volumes(machine, "_shop*");
    expect(found.gl_pathc == 1);
    return found.gl_pathv[0];
}

static void add_large_file(int home, int bytes)
{
    FILE *file = fopen(str_printf("%s/large", db_volume_path(home)), "we");
    expect(file && fprintf(file, "%*d", bytes, 1) > 0 && fclose(file) == 0);
}

static bool has_no_copy(int machine)
{
    return find_in_volumes(machine, "_shop*").gl_pathc == 0 &&
           find_in_volumes(machine, ".moves/*").gl_pathc == 0;
}

static int db_starts;

static void count_db_starts(struct box *box)
{
    db_starts += str_equal(box->does.service, "shop.db");
}

/* Give the task more data than the other machines have room for. */
static void outgrow_other_disks(int home)
{
    add_large_file(home, 200000);
    for (int other = N1; other <= N3; other++)
        expect(other == home || mount("tmpfs", machine_path(other, DATA_DIR "/volumes"), "tmpfs", 0,
                                      "size=64k") == 0);
}

static void fail_to_copy(const char *keys)
{
    const int home = begin_with_db(keys);
    outgrow_other_disks(home);
    programs_on_start = count_db_starts;
    expect(lines(exits(5, N1, "move --timeout 60s shop.db.1"), "stays on n%d: .*space", home + 1));
    const struct user_command *drain = wherry(N1, "node drain --timeout 60s n%d", home + 1);
    expect(drain->status != 0 && lines(drain->output, "was canceled"));
    expect(lines(succeeds(N1, "events"), "drain canceled: shop.db.1: .*space"));
    pass_time(10000);
    expect(db_starts == 0 && serving("shop.db") == 1 && db_machine() == home);
    expect(has_no_copy((home + 1) % 3) && has_no_copy((home + 2) % 3));
    succeeds(N1, "status");
}

STAGED_RUN(slot_volumes_that_cannot_be_copied_keep_their_task_running)
{
    fail_to_copy(PLAIN_VOLUME);
}

STAGED_RUN(slot_volumes_that_cannot_be_copied_keep_their_stateful_replica_running)
{
    fail_to_copy(PLAIN_VOLUME ", x-wherry: {stateful: true}");
}

STAGED_RUN(slot_volumes_that_cannot_be_copied_after_a_stop_get_their_task_back)
{
    const int home = begin_with_db(PLAIN_VOLUME);
    outgrow_other_disks(home);
    succeeds(N1, "stop shop.db");
    succeeds(N1, "node drain n%d", home + 1);
    succeeds(N1, "start -d shop.db");
    within(60, serving("shop.db") == 1 && db_machine() == home);
    expect(lines(succeeds(N1, "events"), "drain canceled: shop.db.1: .*space"));
}

enum {
    LARGE_BYTES = 8 << 20,
};

static int64_t copied_bytes(int machine)
{
    const glob_t found = find_in_volumes(machine, ".moves/*/0/large");
    struct stat st;
    return found.gl_pathc == 1 && stat(found.gl_pathv[0], &st) == 0 ? st.st_blocks * 512 : 0;
}

static void cut_between(int a, int b, bool cut)
{
    wire_cut(a, b, cut);
    wire_cut(b, a, cut);
}

/* Returns the leader, which takes no tasks. So the task can move only to *@ret_to. */
static int begin_beside_leader(int *ret_to)
{
    form_cluster_of(3);
    const int leader = leading_machine(N1);
    succeeds(N1, "node drain n%d", leader + 1);
    deploy_db(leader, PLAIN_VOLUME);
    *ret_to = N1 + N2 + N3 - leader - db_machine();
    return leader;
}

/* Drain the task's node, and cut it off from the new one in the middle of the copy. */
static struct user_command *stall_drain(int *ret_to)
{
    const int leader = begin_beside_leader(ret_to), home = db_machine();
    add_large_file(home, LARGE_BYTES);
    programs_on_start = count_db_starts;
    struct user_command *drain = wherry_start(leader, "node drain n%d", home + 1);
    for (int ms = 0; ms < 10000 && copied_bytes(*ret_to) == 0; ms++)
        pass_time(1);
    expect(copied_bytes(*ret_to) > 0);
    cut_between(home, *ret_to, true);
    return drain;
}

STAGED_RUN(slot_volumes_are_copied_while_their_task_runs)
{
    int to;
    struct user_command *drain = stall_drain(&to);
    const int home = db_machine();
    const char *copying = str_printf("copying its data from n%d, [1-9][0-9]?%%", home + 1);
    within(5, lines(succeeds(to, "ps shop"), "%s", copying));
    expect(lines(wherry(to, "why shop.db")->output, "%s", copying));
    expect(lines(wherry(to, "status")->output, "shop.db.1 is moving to n%d: %s", to + 1, copying));
    expect(serving("shop.db") == 1 && db_starts == 0);
    cut_between(home, to, false);
    while (running("shop.db") == 1 && db_machine() == home && drain->process)
        pass_time(1);
    expect(copied_bytes(to) >= LARGE_BYTES);
    const struct user_command *ended = wherry_await(drain);
    expect(ended->status == 0 && lines(ended->output, "shop.db.1 on n%d: %s", to + 1, copying));
    within(10, serving("shop.db") == 1 && db_machine() == to);
    expect(file_exists(str_printf("%s/large", db_volume_path(to))));
    within(5, find_in_volumes(to, ".moves/*").gl_pathc == 0);
}

STAGED_RUN(slot_volumes_leave_no_partial_copy_when_their_move_is_abandoned)
{
    int to;
    stall_drain(&to);
    succeeds(to, "stop shop.db");
    within(5, has_no_copy(to));
}

static void end_daemon_during_copy(int signal)
{
    int to;
    stall_drain(&to);
    const int home = db_machine();
    daemon_signal(to, signal);
    within(10, !world->processes[to].pid);
    cut_between(home, to, false);
    machine_start(to);
    within(60, serving("shop.db") == 1 && db_machine() == to);
    within(5, find_in_volumes(to, ".moves/*").gl_pathc == 0);
    expect(db_starts == 1 && file_exists(str_printf("%s/large", db_volume_path(to))));
}

STAGED_RUN(slot_volumes_leave_no_partial_copy_when_the_new_node_crashes)
{
    end_daemon_during_copy(SIGKILL);
}

STAGED_RUN(slot_volumes_leave_no_partial_copy_when_the_new_node_restarts_its_daemon)
{
    end_daemon_during_copy(SIGTERM);
}

/* The task writes more rows while it stops, and the last pass of the first copy then fails. */
STAGED_RUN(slot_volumes_are_copied_again_when_the_old_node_crashes_before_the_last_pass)
{
    form_cluster_of(3);
    const int leader = leading_machine(N1);
    succeeds(N1, "node drain n%d", leader + 1);
    compose("shop", "services: {db: {image: db, stop_grace_period: 10s, " PLAIN_VOLUME
                    ", environment: {SERVICE: shop.db, DOES: deaf}}}");
    succeeds(leader, "deploy -f shop/compose.yaml");
    const int home = db_machine();
    succeeds(leader, "node drain -d n%d", home + 1);
    within(10, lines(succeeds(leader, "ps shop"), "n%d +stopping", home + 1));
    pass_time(2000);
    expect(db_machine() == home);
    daemon_signal(home, SIGKILL);
    within(10, !world->processes[home].pid);
    machine_start(home);
    within(60, serving("shop.db") == 1 && db_machine() != home);
    pass_time(3000);
}

STAGED_RUN(slot_volumes_that_take_long_to_copy_fail_neither_a_rollout_nor_a_drain)
{
    int to;
    const int leader = begin_beside_leader(&to), home = db_machine();
    add_large_file(home, 16 * LARGE_BYTES);
    world->registry_away = true;
    compose("shop", "services: {db: {image: 'db:2', environment: {SERVICE: shop.db}, " PLAIN_VOLUME
                    ", deploy: {update_config: {failure_action: rollback}}}}");
    succeeds(leader, "deploy -d -f shop/compose.yaml");
    struct user_command *drain = wherry_start(leader, "node drain n%d", home + 1);
    const int64_t began_ms = world->now_ms;
    drain->dies_ms = NEVER;
    pass_time(500);
    world->registry_away = false;
    while (world->now_ms - began_ms < 330000) {
        const int64_t bytes = copied_bytes(to);
        for (int ms = 0; ms < 10000 && copied_bytes(to) == bytes; ms++)
            pass_time(1);
        cut_between(home, to, true);
        pass_time(7000);
        cut_between(home, to, false);
        expect(db_machine() == home);
    }
    expect(wherry_await(drain)->status == 0);
    within(20, serving("shop.db") == 1 && db_machine() == to);
    expect(!lines(succeeds(leader, "events"), "roll(ing|ed) back"));
}

/* --- missing data ----------------------------------------------------------------------------- */

/* Back the task's volume up, stop the task, and return the volume's path. */
static const char *back_up_and_stop(const char *keys, const char *volumes)
{
    form_cluster_of(3);
    compose("app", "services: {db: {image: db, environment: {SERVICE: db}, %s}}\nvolumes: {%s}",
            keys, volumes);
    succeeds(N1, "deploy -f app/compose.yaml");
    const int home = next_running("db", NULL)->machine;
    const glob_t found = find_in_volumes(home, "_app*");
    const char *path = found.gl_pathv[0];
    expect(file_write_fast(str_printf("%s/rows", path), "saved", 5, 0644, NULL) == 0);
    pass_time(3000);
    succeeds(home, "volume backup %s /server/data.tar", strrchr(path, '/') + 1);
    succeeds(N1, "stop app.db");
    return path;
}

static int machine_of(const char *path)
{
    int machine = N1;
    while (!str_starts(path, machine_path(machine, DATA_DIR)))
        machine++;
    return machine;
}

static void replace_with_empty_directory(const char *keys, const char *volumes)
{
    const char *path = back_up_and_stop(keys, volumes), *name = strrchr(path, '/') + 1;
    expect(rename(path, machine_path(machine_of(path), DATA_DIR "/aside")) == 0);
    expect(mkdir(path, 0755) == 0);
    succeeds(N1, "start -d app.db");
    within(10, lines(succeeds(N1, "ps app"), "the task's data is gone"));
    pass_time(10000);
    expect(running("db") == 0);
    succeeds(machine_of(path), "volume restore %s /server/data.tar", name);
    within(20, serving("db") == 1);
    expect(file_exists(str_printf("%s/rows", path)));
}

STAGED_RUN(slot_volumes_are_not_replaced_by_an_empty_directory)
{
    replace_with_empty_directory("volumes: [/data]", "");
}

STAGED_RUN(slot_volumes_of_a_replica_are_not_replaced_by_an_empty_directory)
{
    replace_with_empty_directory("volumes: ['data:/data'], x-wherry: {stateful: true}",
                                 "data: {x-wherry: {per-replica: true}}");
}

STAGED_RUN(slot_volumes_stay_missing_after_a_failed_restore_until_they_are_renewed)
{
    const char *path = back_up_and_stop("volumes: [/data]", "");
    const int home = machine_of(path);
    expect(file_remove_tree(path, NULL) == 0);
    expect(truncate(machine_path(home, "/server/data.tar"), ROWS_MAX + 1) == 0); /* unreadable */
    succeeds(N1, "start -d app.db");
    within(10, lines(succeeds(N1, "ps app"), "the task's data is gone"));
    expect(wherry(home, "volume restore %s /server/data.tar", strrchr(path, '/') + 1)->status != 0);
    pass_time(10000);
    expect(file_exists(path) && running("db") == 0);
    succeeds(N1, "volume abandon app.db.1");
    within(20, serving("db") == 1);
}

STAGED_RUN(slot_volumes_of_a_stopped_task_are_restored_before_the_command_returns)
{
    const char *path = back_up_and_stop("volumes: [/data]", "");
    const char *rows = str_printf("%s/rows", path);
    expect(unlink(rows) == 0);
    succeeds(machine_of(path), "volume restore %s /server/data.tar", strrchr(path, '/') + 1);
    expect(file_exists(rows));
}

static void deploy_start_first(const char *tag)
{
    compose("app",
            "services: {web: {image: 'web:%s', environment: {SERVICE: web},"
            " deploy: {update_config: {order: start-first}}}}",
            tag);
    succeeds(N1, "deploy --timeout 60s -f app/compose.yaml");
    within(10, running("web") == 1);
}

/* The scheduler cannot know of that volume, so it waits for the new task to serve. */
STAGED_RUN(a_start_first_update_ends_although_its_image_adds_a_volume)
{
    form_cluster_of(3);
    deploy_start_first("1");
    deploy_start_first("2" WITH_VOLUME);
    expect(lines(succeeds(N1, "volume ls"), "_app.web.1.cache"));
    deploy_start_first("3" WITH_VOLUME);
    deploy_start_first("4");
    deploy_start_first("5" WITH_VOLUME);
}

STAGED_RUN(a_replica_does_not_write_before_the_cluster_knows_of_its_volume)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    compose("app",
            "services: {db: {image: db, volumes: [/anonymous], environment: {SERVICE: shop.db}}}");
    succeeds(N1, "deploy --yes -f app/compose.yaml --detach");
    world->registry_away = true;
    pass_time(1000);
    expect(!running("shop.db"));
    wires_cut_off(N2, true);
    world->registry_away = false;
    pass_time(20000);
    expect(!running("shop.db"));
    succeeds(N1, "node activate n1");
    within(30, serving("shop.db") == 1);
    wires_cut_off(N2, false);
    pass_time(20000);
    expect(serving("shop.db") == 1 && next_running("shop.db", NULL)->machine == N1);
    expect(!lines(wherry(N1, "status --json")->output, "started_without_data"));
}
