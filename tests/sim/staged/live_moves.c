/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks that move with their memory. The guarantees check that no memory runs on two nodes, and
 * that shop.db loses no rows. */
#include "stage.h"

#include <signal.h>

static const struct box *db(void)
{
    expect(running("shop.db") == 1);
    return next_running("shop.db", NULL);
}

static const char *db_volume = "/anonymous";

/* Play @run again, with a named volume in place of the anonymous one. */
#define ALSO_WITH_NAMED_VOLUME(run)                                                                \
    STAGED_RUN(run##_with_a_named_volume)                                                          \
    {                                                                                              \
        db_volume = "'data:/named'";                                                               \
        run();                                                                                     \
    }

/* Returns the machine of the task. */
static int begin_with(const char *traits, const char *keys)
{
    form_cluster_of(3);
    compose("shop",
            "services: {db: {image: db, volumes: [%s], environment: {SERVICE: shop.db, "
            "DOES: '%s'}, %s}}\nvolumes: {data: {}}",
            db_volume, traits, keys);
    succeeds(N1, "deploy -f shop/compose.yaml");
    pass_time(3000);
    return db()->machine;
}

static bool has_settled(void)
{
    return running("shop.db") == 1 && !db()->paused && db()->serves;
}

static bool is_paused_on(int machine)
{
    for (const struct box *b = NULL; (b = next_running("shop.db", b));)
        if (b->machine == machine && b->paused)
            return true;
    return false;
}

STAGED_RUN(live_moves_keep_the_memory_and_the_volumes_there_and_back)
{
    const int home = begin_with("", ""), other = (home + 1) % 3;
    const int64_t memory = db()->memory;
    succeeds(N1, "service move --live shop.db.1 n%d", other + 1);
    within(5, has_settled());
    expect(db()->machine == other && db()->memory == memory);
    expect(!lines(succeeds(N1, "node drain --live n%d", other + 1), "without its memory"));
    within(5, has_settled());
    expect(db()->machine != other && db()->memory == memory);
    succeeds(N1, "restart shop.db");
    within(5, has_settled());
    expect(db()->memory != memory);
}

static void expect_failed_move(const char *trait, const char *message)
{
    const int home = begin_with(trait, "");
    const int64_t memory = db()->memory;
    expect(lines(exits(5, N1, "service move --live shop.db.1"), "stays on n%d: %s", home + 1,
                 message));
    within(5, has_settled());
    expect(lines(exits(5, N1, "node drain --live n%d", home + 1), "stays on n.: %s", message));
    within(5, has_settled());
    expect(db()->machine == home && db()->memory == memory);
    succeeds(N1, "restart shop.db");
    succeeds(N1, "service move shop.db.1");
}

STAGED_RUN(live_moves_whose_checkpoint_fails_leave_the_task_running)
{
    expect_failed_move("nodump", "the checkpoint failed on n.: .*cannot dump");
}

STAGED_RUN(live_moves_whose_restore_fails_leave_the_task_running)
{
    expect_failed_move("norestore", "the restore failed on n.: .*cannot restore");
}

STAGED_RUN(live_moves_take_a_named_volume_there_and_back)
{
    db_volume = "'data:/named'";
    const int home = begin_with("", ""), other = (home + 1) % 3;
    const int64_t memory = db()->memory;
    expect(lines(exits(2, N1, "service move --live shop.db.1"), "name the node"));
    expect(lines(exits(12, N1, "node drain --live n%d", home + 1), "service move --live TASK"));
    for (int round = 0; round < 3; round++) {
        const int to = round % 2 ? home : other;
        succeeds(N1, "service move --live shop.db.1 n%d", to + 1);
        within(5, has_settled());
        expect(db()->machine == to && db()->memory == memory);
        pass_time(2000);
    }
    succeeds(N1, "restart shop.db");
    within(5, has_settled());
    expect(db()->machine == other);
}

static void expect_named_volume_stays(const char *trait, const char *keys, const char *message)
{
    db_volume = "'data:/named'";
    const int home = begin_with(trait, keys), to = (home + 1) % 3;
    const int64_t memory = db()->memory;
    for (int round = 0; round < 2; round++) {
        expect(lines(exits(5, N1, "service move --live shop.db.1 n%d", to + 1), "stays on n%d: %s",
                     home + 1, message));
        within(5, has_settled());
        pass_time(2000);
    }
    expect(db()->machine == home && db()->memory == memory);
    succeeds(N1, "restart shop.db");
    within(5, has_settled());
    expect(db()->machine == home);
}

STAGED_RUN(live_moves_whose_checkpoint_fails_leave_a_named_volume)
{
    expect_named_volume_stays("nodump", "", "the checkpoint failed");
}

STAGED_RUN(live_moves_whose_restore_fails_leave_a_named_volume)
{
    expect_named_volume_stays("norestore", "", "the restore failed");
}

STAGED_RUN(live_moves_to_a_node_that_does_not_fit_leave_a_named_volume)
{
    expect_named_volume_stays("", "deploy: {placement: {constraints: [node.hostname == n1]}}",
                              "n2");
}

STAGED_RUN(live_moves_do_not_take_a_volume_from_other_tasks)
{
    db_volume = "'data:/named'";
    const int home = begin_with("", "}, reader: {image: web, volumes: ['data:/data:ro']");
    expect(lines(wherry(N1, "service move --live shop.db.1 n%d", (home + 1) % 3 + 1)->output,
                 "shop_data is also used by other tasks"));
}

/* Returns when the move has been under way for @ms. */
static void begin_move(int from, int to, int64_t ms)
{
    succeeds(N1, "service move -d --live shop.db.1 n%d", to + 1);
    for (const int64_t end_ms = world->now_ms + 10000; !is_paused_on(from); pass_time(5))
        expect(world->now_ms < end_ms);
    pass_time(ms);
}

STAGED_RUN(live_moves_end_when_another_task_starts_on_their_volume)
{
    db_volume = "'data:/named'";
    const int home = begin_with("", "}, reader: {image: web, volumes: ['data:/data:ro']");
    const int64_t memory = db()->memory;
    succeeds(N1, "stop shop.reader");
    begin_move(home, (home + 1) % 3, 0);
    succeeds(N1, "start shop.reader");
    pass_time(10000);
    expect(has_settled() && db()->machine == home && db()->memory == memory);
}

STAGED_RUN(live_moves_say_that_their_service_was_stopped)
{
    const int home = begin_with("", "");
    struct user_command *move = wherry_start(N1, "service move --live shop.db.1");
    for (const int64_t end_ms = world->now_ms + 10000; !is_paused_on(home); pass_time(1))
        expect(world->now_ms < end_ms);
    succeeds(N1, "stop shop.db");
    expect(lines(wherry_await(move)->output, "was stopped or removed during the move"));
}

/* @command comes at ever later moments of a move. */
static void interrupt_moves(const char *command, bool keeps_memory)
{
    begin_with("", "");
    for (int round = 0; round < 12; round++) {
        const int64_t memory = db()->memory;
        succeeds(N1, "service move -d --live shop.db.1 n%d", (db()->machine + 1) % 3 + 1);
        pass_time(round * INT64_C(150) + world_below(150));
        wherry(N1, "%s", command);
        pass_time(10000);
        expect(has_settled() && (db()->memory == memory) == keeps_memory);
    }
}

STAGED_RUN(live_moves_end_when_the_move_of_their_volume_is_canceled)
{
    db_volume = "'data:/named'";
    interrupt_moves("volume cancel shop_data", true);
}

STAGED_RUN(live_moves_give_way_to_a_restart)
{
    interrupt_moves("restart shop.db", false);
}

ALSO_WITH_NAMED_VOLUME(live_moves_give_way_to_a_restart)

STAGED_RUN(live_moves_are_refused_or_asked_about_if_memory_cannot_go_along)
{
    const int home = begin_with("", "tty: true");
    expect(lines(wherry(N1, "service move --live shop.db.1")->output, "because it has a terminal"));
    expect(lines(exits(12, N1, "node drain --live n%d", home + 1), "shop.db.1 would restart"));
    expect(db()->machine == home);
    expect(lines(succeeds(N1, "node drain --live --yes n%d", home + 1), "without its memory"));
    within(10, has_settled() && db()->machine != home);
}

STAGED_RUN(live_moves_keep_the_memory_whenever_a_daemon_is_killed)
{
    begin_with("", "");
    const int64_t memory = db()->memory;
    for (int round = 0; round < 16; round++) {
        const int from = db()->machine, to = (from + 1) % 3, victim = round % 2 ? from : to;
        begin_move(from, to, round / 2 * INT64_C(100) + world_below(100));
        daemon_signal(victim, SIGKILL);
        pass_time(200);
        daemon_start(victim);
        pass_time(15000);
        expect(has_settled() && db()->memory == memory);
    }
}

ALSO_WITH_NAMED_VOLUME(live_moves_keep_the_memory_whenever_a_daemon_is_killed)

STAGED_RUN(live_moves_never_run_on_both_sides_of_a_partition)
{
    begin_with("", "x-wherry: {failover: never}");
    data_permit_failovers();
    for (int round = 0; round < 16; round++) {
        const int from = db()->machine, to = (from + 1) % 3, victim = round % 2 ? from : to;
        begin_move(from, to, round / 2 * INT64_C(100) + world_below(100));
        wires_cut_off(victim, true);
        pass_time(20000);
        wires_cut_off(victim, false);
        pass_time(20000);
        within(30, has_settled());
    }
}

ALSO_WITH_NAMED_VOLUME(live_moves_never_run_on_both_sides_of_a_partition)

/* Returns the old task's box at the moment when its copy runs, before anybody has been told. */
static const struct box *begin_until_restored(int to)
{
    const struct box *old = db();
    data_permit_failovers();
    begin_move(old->machine, to, 0);
    for (const int64_t end_ms = world->now_ms + 10000; !old->was_copied; pass_time(1))
        expect(world->now_ms < end_ms);
    return old;
}

STAGED_RUN(live_moves_kill_the_old_task_if_the_new_node_is_lost_in_the_restore)
{
    const int home = begin_with("", ""), to = (home + 1) % 3;
    const int64_t memory = begin_until_restored(to)->memory;
    wires_cut_off(to, true);
    pass_time(30000);
    wires_cut_off(to, false);
    pass_time(10000);
    within(30, has_settled());
    /* It may have written to a named volume, which must not lose that. */
    expect(db()->machine == (strstr(db_volume, "named") ? to : home) && db()->memory != memory);
}

ALSO_WITH_NAMED_VOLUME(live_moves_kill_the_old_task_if_the_new_node_is_lost_in_the_restore)

STAGED_RUN(live_moves_are_not_undone_by_a_daemon_that_starts_from_an_old_state)
{
    const int home = begin_with("", ""), to = (home + 1) % 3;
    const int64_t memory = begin_until_restored(to)->memory;
    wires_cut_off(home, true);
    daemon_signal(home, SIGKILL);
    pass_time(200);
    daemon_start(home);
    pass_time(30000);
    wires_cut_off(home, false);
    within(30, has_settled());
    expect(db()->machine == to && db()->memory == memory);
}

ALSO_WITH_NAMED_VOLUME(live_moves_are_not_undone_by_a_daemon_that_starts_from_an_old_state)

STAGED_RUN(live_moves_that_lose_the_memory_with_the_old_node_say_so)
{
    const int home = begin_with("", ""), to = (home + 1) % 3;
    data_permit_failovers();
    struct user_command *move = wherry_start(to, "service move --live shop.db.1 n%d", to + 1);
    for (const int64_t end_ms = world->now_ms + 10000; !is_paused_on(home); pass_time(1))
        expect(world->now_ms < end_ms);
    machine_cut_power(home);
    const struct user_command *ended = wherry_await(move);
    expect(ended->status != 0 && lines(ended->output, "may have lost its memory"));
}

STAGED_RUN(live_moves_get_a_part_of_the_memory_quota_on_the_new_node)
{
    const int home = begin_with("", "mem_reservation: 3g");
    const int64_t memory = db()->memory;
    succeeds(N1, "cluster quota set shop memory=4g");
    pass_time(5000);
    succeeds(N1, "service move --live --timeout 60s shop.db.1");
    within(5, has_settled());
    expect(db()->machine != home && db()->memory == memory);
}
