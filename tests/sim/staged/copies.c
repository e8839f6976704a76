/* SPDX-License-Identifier: Apache-2.0 */
/* A volume with two copies, when a disk goes back to a snapshot or a copy is damaged. */
#include "base/fs/file.h"
#include "stage.h"
#include "tests/sim/system/shutdown.h"

#include <signal.h>

#define DAY_MS INT64_C(86400000)

static int primary, second, third; /* the machines, as they were at first */

static bool copies_are(const char *state)
{
    return lines(wherry(third, "volume ls")->output, "^shop_db .*home.* n[1-3] %s", state);
}

static bool status_has(const char *pattern)
{
    return lines(wherry(third, "status --format {findings}")->output, "%s", pattern);
}

static int events_with(const char *pattern)
{
    return lines(succeeds(third, "events"), "%s", pattern);
}

static bool serves_on(int machine)
{
    return serving("shop.db") == 1 && next_running("shop.db", NULL)->machine == machine;
}

static struct copy *used_copy(void)
{
    return mirror_below(next_running("shop.db", NULL));
}

/* What the database has written, a line for each write. */
static const char *read_rows(void)
{
    const struct box *box = next_running("shop.db", NULL);
    cleanup_free char *directory = machine_path(box->machine, box->mount.source);
    cleanup_free char *path = str_printf("%s/rows", directory);
    struct buf rows = BUF_INIT;
    expect(file_read(path, ROWS_MAX, &rows, NULL) == 0);
    return rows.data;
}

static void write_shop(const char *service_keys, const char *volume_keys)
{
    compose("shop",
            "services: {db: {image: db, environment: {SERVICE: shop.db}, volumes: ['db:/named'],\n"
            "  x-wherry: {%s}}}\n"
            "volumes: {db: {x-wherry: {copies: 2, %s}}}",
            service_keys, volume_keys);
}

static void deploy_shop(const char *service_keys)
{
    form_cluster_of(3);
    write_shop(service_keys, "");
    succeeds(N1, "deploy -f shop/compose.yaml");
    within(30, copies_are("current"));
    primary = used_copy()->machine;
    second = used_copy()->session->machine;
    third = N1 + N2 + N3 - primary - second;
    pass_time(3000);
}

/* Nothing reaches the Raft log in the few seconds after a stamp. */
static void await_stamp(int machine)
{
    const struct copy *copy = machine == primary ? used_copy() : used_copy()->session;
    cleanup_free char *name =
        str_printf(DATA_DIR "/volumes/.copies/shop_db.%lld/stamp", (long long)copy->drbd.id);
    cleanup_free char *path = machine_path(machine, name);
    cleanup_buf struct buf old = BUF_INIT, now = BUF_INIT;
    expect(file_read(path, 64, &old, NULL) == 0);
    within(20, (buf_reset(&now), file_read(path, 64, &now, NULL), !str_equal(old.data, now.data)));
    pass_time(500);
}

/* Leaves @machine off, with its disk as it was @ms ago. Returns the acknowledged rows. */
static const char *go_back(int machine, int64_t ms)
{
    await_stamp(machine);
    const char *before = read_rows();
    machine_save_disk(machine);
    pass_time(ms);
    const char *rows = read_rows();
    expect(!str_equal(before, rows));
    machine_cut_power(machine);
    machine_roll_back_disk(machine);
    return rows;
}

static void fails_over_with_all_rows(int from, int to)
{
    within(60, copies_are("current") && serves_on(from));
    const char *rows = read_rows();
    machine_cut_power(from);
    within(60, serves_on(to));
    expect(str_starts(read_rows(), rows));
}

static void second_goes_back(int64_t ms, const char *event)
{
    deploy_shop("");
    go_back(second, ms);
    within(20, copies_are("behind"));
    machine_start(second);
    fails_over_with_all_rows(primary, second);
    expect(events_with(event) == 1);
}

STAGED_RUN(copies_rebuild_a_second_copy_from_an_old_snapshot)
{
    second_goes_back(25000, "is not used, because that disk went back");
}

STAGED_RUN(copies_repair_a_second_copy_whose_snapshot_has_the_last_stamp)
{
    second_goes_back(5000, "was repaired from the primary");
}

/* The node is back before it counts as down. */
static void primary_goes_back(const char *service_keys, int64_t ms)
{
    deploy_shop(service_keys);
    const char *rows = go_back(primary, ms);
    machine_cut_power(third);
    machine_start(primary);
    pass_time(5000);
    machine_start(third);
    within(60, serving("shop.db") == 1);
    expect(serves_on(second) && str_starts(read_rows(), rows));
    within(60, copies_are("current"));
    succeeds(third, "volume move shop_db n%d", primary + 1);
    within(30, serves_on(primary));
    expect(str_starts(read_rows(), rows));
}

STAGED_RUN(copies_replace_a_primary_from_an_old_snapshot)
{
    primary_goes_back("failover: never", 25000);
}

STAGED_RUN(copies_replace_a_primary_whose_snapshot_has_the_last_stamp)
{
    primary_goes_back("", 5000);
}

STAGED_RUN(copies_keep_a_crashed_primary_that_must_not_fail_over)
{
    deploy_shop("failover: never");
    machine_cut_power(primary);
    machine_start(primary);
    within(60, serves_on(primary) && copies_are("current"));
    expect(events_with("failed over") == 0 && events_with("matches the primary") == 1);
}

static const char *lose_power_with_old_primary(void)
{
    deploy_shop("");
    const char *rows = go_back(primary, 25000);
    machine_cut_power(second);
    machine_start(primary);
    machine_start(second);
    within(30, status_has("went back in time.*volume promote.*choose the newer one"));
    pass_time(20000);
    expect(running("shop.db") == 0);
    return rows;
}

STAGED_RUN(copies_wait_for_a_user_if_the_primary_is_old_and_the_second_has_crashed)
{
    const char *rows = lose_power_with_old_primary();
    expect(lines(exits(5, third, "volume abandon shop_db"), "volume promote shop_db"));
    succeeds(third, "volume promote --accept-loss shop_db n%d", second + 1);
    within(60, serves_on(second));
    expect(str_starts(read_rows(), rows));
}

STAGED_RUN(copies_let_a_user_choose_the_snapshot)
{
    lose_power_with_old_primary();
    expect(wherry(third, "volume promote shop_db n%d", primary + 1)->status != 0);
    data_give_up_all();
    succeeds(third, "volume promote --accept-loss shop_db n%d", primary + 1);
    within(60, serves_on(primary) && copies_are("current"));
}

STAGED_RUN(copies_are_not_compared_after_a_clean_shutdown)
{
    deploy_shop("");
    machine_begin_shutdown(second);
    within(10, !used_copy()->session);
    machine_finish_shutdown(second);
    within(20, copies_are("behind"));
    machine_start(second);
    within(30, copies_are("current"));
    expect(events_with("the primary") == 0);
}

static void set_clocks(int days)
{
    for (int machine = N1; machine <= N3; machine++)
        world->machines[machine].skew_ms = days * DAY_MS;
}

STAGED_RUN(copies_are_compared_after_a_week_and_repaired)
{
    deploy_shop("");
    mirrors_damage(second);
    set_clocks(6);
    pass_time(30000);
    expect(events_with("differs") == 0);
    set_clocks(7);
    within(60, status_has("differed, and were made equal"));
    fails_over_with_all_rows(primary, second);
}

STAGED_RUN(copies_stay_current_during_the_weekly_comparison)
{
    form_cluster_of(3);
    compose("shop", "services: {db: {image: db, volumes: ['db:/data']}}\n"
                    "volumes: {db: {x-wherry: {copies: 2}, driver_opts: {size: 512m}}}");
    succeeds(N1, "deploy -f shop/compose.yaml");
    within(30, copies_are("current"));
    set_clocks(7);
    pass_time(40000);
    expect(events_with("matches the primary") == 0);
    pass_time(120000);
    expect(events_with("matches the primary") == 1 && events_with("is behind") == 0);
}

STAGED_RUN(copies_that_do_not_mount_fail_the_move_and_are_broken)
{
    deploy_shop("");
    mirrors_damage(second);
    const struct user_command *move = wherry(third, "volume move shop_db n%d", second + 1);
    expect(move->status != 0 && lines(move->output, "cannot mount") &&
           !lines(move->output, "is now on"));
    const char *status = wherry(third, "status")->output;
    expect(lines(status, "^Broken") && !lines(status, "starting|^Needs attention"));
    expect(status_has("its volume shop_db cannot be used") && status_has("volume promote"));
}

STAGED_RUN(copies_that_are_incomplete_are_not_offered)
{
    deploy_shop("");
    const struct copy *copy = used_copy()->session;
    machine_cut_power(second);
    within(20, copies_are("behind"));
    machine_start(second);
    within(30, copy->device.inconsistent);
    machine_cut_power(primary);
    pass_time(15000);
    expect(status_has("not complete") && !status_has("volume promote"));
}

STAGED_RUN(copies_have_their_min_size)
{
    form_cluster_of(3);
    write_shop("", "");
    expect(lines(wherry(N1, "plan -f shop/compose.yaml")->output, "min-size"));
    write_shop("", "min-size: 5g");
    succeeds(N1, "deploy -f shop/compose.yaml");
    expect(used_copy()->device.status.bytes == INT64_C(5) << 30);
    write_shop("", "min-size: 7g");
    succeeds(N1, "deploy -f shop/compose.yaml");
    within(30, used_copy()->device.status.bytes == INT64_C(7) << 30);
    write_shop("", "min-size: 100000g");
    expect(lines(wherry(N1, "deploy -f shop/compose.yaml")->output, "smaller min-size"));
    succeeds(N1, "quota set shop disk=15g");
    write_shop("", "min-size: 8g");
    expect(lines(wherry(N1, "deploy -f shop/compose.yaml")->output, "exceeds the disk quota"));
}

STAGED_RUN(a_volume_that_went_back_to_one_copy_is_missed_before_any_task_has_used_it)
{
    deploy_shop("");
    succeeds(third, "stop shop.db");
    compose("shop",
            "services: {db: {image: db, environment: {SERVICE: shop.db}, volumes: ['db:/named']}}\n"
            "volumes: {db: {x-wherry: {copies: 1}}}");
    succeeds(N1, "deploy --yes -f shop/compose.yaml");
    pass_time(5000);
    machine_cut_power(primary);
    cleanup_free char *volume = machine_path(primary, DATA_DIR "/volumes/shop_db");
    cleanup_free char *away = machine_path(primary, DATA_DIR "/away");
    expect(rename(volume, away) == 0);
    machine_start(primary);
    pass_time(10000);
    wherry(third, "start --timeout 20s shop.db");
    expect(serving("shop.db") == 0);
    expect(rename(away, volume) == 0);
    within(120, serves_on(primary));
}

/* --- moves ------------------------------------------------------------------------------------ */

static void expect_canceled(const struct user_command *move, int64_t began_ms)
{
    expect(move->status != 0 && world->now_ms - began_ms < 120000);
    expect(lines(move->output, "stays on n%d, because n%d was", primary + 1, second + 1));
    within(60, serves_on(primary));
}

STAGED_RUN(copies_stay_if_their_target_is_lost_and_the_command_says_so)
{
    deploy_shop("");
    const int64_t began_ms = world->now_ms;
    struct user_command *move = wherry_start(third, "volume move shop_db n%d", second + 1);
    move->dies_ms = began_ms + 600000;
    while (running("shop.db") == 1) {
        expect(move->process);
        pass_time(1);
    }
    machine_cut_power(second);
    expect_canceled(wherry_await(move), began_ms);
}

/* Kills each daemon once at every step that it logs, and starts it again within ten seconds. */
static void kill_at_steps(const struct user_command *command)
{
    cleanup_buf struct buf killed = BUF_INIT;
    int64_t starts_ms[N3 + 1] = {0};
    for (size_t read_n = strlen(transcript()); command->process;) {
        pass_time(10 + world_below(200));
        const char *text = transcript(), *line = text + read_n;
        read_n = strlen(text);
        for (; (line = strstr(line, " info volume: ")); line++) {
            const int machine = line[-1] - '1';
            cleanup_free char *step = str_printf("%.*s", (int)strcspn(line, "\n") + 2, line - 1);
            if (strstr(str_or_empty(killed.data), step))
                continue;
            buf_puts(&killed, step);
            daemon_signal(machine, SIGKILL);
            starts_ms[machine] = world->now_ms + 500 + world_below(9000);
        }
        for (int machine = N1; machine <= N3; machine++)
            if (world->now_ms >= starts_ms[machine])
                machine_start(machine);
    }
    expect(killed.data);
    pass_time(100);
    for (int machine = N1; machine <= N3; machine++)
        machine_start(machine);
}

STAGED_RUN(copies_move_or_stay_as_the_command_says_if_the_daemons_are_killed_at_each_step)
{
    deploy_shop("");
    const char *rows = read_rows();
    const int64_t began_ms = world->now_ms;
    struct user_command *move = wherry_start(third, "volume move shop_db n%d", second + 1);
    move->dies_ms = began_ms + 600000;
    kill_at_steps(move);
    if (move->status != 0)
        expect_canceled(move, began_ms);
    within(60, copies_are("current") && serves_on(move->status == 0 ? second : primary));
    expect(str_starts(read_rows(), rows));
}
