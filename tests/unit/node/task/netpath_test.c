/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/task/network/netpath.h"

/* A way as the network has it. */
struct world {
    bool tunnel, plain;
    uint16_t mtu; /* the largest packet that gets through */
};

/* A round: what gets through is answered after a millisecond. Returns whether routes are to change.
 */
static bool run(struct netpath *path, const struct world *world)
{
    static int64_t now_ms = 1;
    bool changed = netpath_round(path, now_ms += 1000);
    for (int kind = 0; kind < NETPROBE_KINDS; kind++) {
        uint16_t size = kind == NETPROBE_SIZE    ? netpath_size_due(path)
                        : kind == NETPROBE_PLAIN ? netpath_plain_size(path)
                                                 : 0;
        if ((kind == NETPROBE_SIZE && !size) ||
            (kind == NETPROBE_TUNNEL && !netpath_tunnel_due(path)))
            continue;
        uint16_t number = netpath_sent(path, (enum netprobe_kind)kind, now_ms * 1000000);
        const struct netprobe_answer answer = {path->peer, (enum netprobe_kind)kind, number};
        /* A plain route has the room that the tunnel's headers take. */
        bool through = kind == NETPROBE_PLAIN ? world->plain && size <= world->mtu + 50
                                              : world->tunnel && size <= world->mtu;
        if (through)
            changed |= netpath_answered(path, &answer, now_ms * 1000000 + 1000000, now_ms);
    }
    return changed;
}

static unsigned run_for(struct netpath *path, const struct world *world, int rounds)
{
    unsigned changes = 0;
    for (int i = 0; i < rounds; i++)
        changes += run(path, world);
    return changes;
}

static void begin(struct netpath *path)
{
    netpath_init(path, 2);
    netpath_set_full(path, 1450);
}

static bool is_silent_after(struct netpath *path, const struct world *world, int rounds,
                            bool connected)
{
    run_for(path, world, rounds);
    netpath_judge_silence(path, connected);
    return path->silent;
}

static void a_peer_is_silent_while_neither_way_works(void **state)
{
    (void)state;
    const struct world fine = {true, true, 1450}, plain = {false, true, 1450}, dead = {0};
    struct netpath path;
    begin(&path);
    assert_false(is_silent_after(&path, &fine, 10, true));
    assert_false(is_silent_after(&path, &fine, 10, false)); /* its daemon restarts */
    assert_false(is_silent_after(&path, &dead, 2, false));
    assert_false(is_silent_after(&path, &plain, 10, false));
    assert_true(is_silent_after(&path, &dead, 3, true));
    assert_false(is_silent_after(&path, &fine, 1, false));
}

static void a_peer_that_never_answered_is_silent_unless_its_daemon_is_connected(void **state)
{
    (void)state;
    const struct world dead = {0};
    struct netpath path;
    begin(&path);
    assert_false(is_silent_after(&path, &dead, 1, false)); /* the first ping is under way */
    assert_true(is_silent_after(&path, &dead, 1, false));
    assert_false(is_silent_after(&path, &dead, 10, true));
}

static void plain_routes_are_taken_when_they_are_sure(void **state)
{
    (void)state;
    const struct world fine = {true, true, 1450}, filtered = {true, false, 1450};
    struct netpath path;
    begin(&path);
    assert_int_equal(run_for(&path, &fine, NETPATH_PLAIN_AFTER - 1), 0);
    assert_false(path.plain);
    assert_true(run(&path, &fine));
    assert_true(path.plain);
    assert_true(path.up);
    /* One lost is no reason; more are. */
    run(&path, &filtered);
    run(&path, &fine);
    assert_true(path.plain);
    assert_int_equal(run_for(&path, &filtered, NETPATH_PLAIN_UNTIL + 1), 1);
    assert_false(path.plain);
    assert_true(path.up);
}

/* Whichever round of the spared ones it is in. */
static void a_spare_tunnel_is_asked_seldom_and_losses_are_seen(void **state)
{
    (void)state;
    const struct world fine = {true, true, 1450}, lost = {0}, no_tunnel = {false, true, 1450};
    for (int phase = 0; phase < NETPATH_SPARE_EVERY; phase++) {
        struct netpath path;
        begin(&path);
        run_for(&path, &fine, 10 + phase);
        uint16_t before = path.ways[NETPROBE_TUNNEL].number;
        run_for(&path, &fine, 4 * NETPATH_SPARE_EVERY);
        assert_int_equal(path.ways[NETPROBE_TUNNEL].number - before, 4);
        struct netpath other = path;
        run_for(&path, &lost, NETPATH_DOWN_AFTER);
        assert_true(path.up);
        run(&path, &lost);
        assert_false(path.up || path.plain);
        run_for(&other, &no_tunnel, NETPATH_SPARE_EVERY + NETPATH_DOWN_AFTER);
        assert_false(other.up);
        assert_true(other.plain);
    }
}

static void a_plain_route_that_loses_large_packets_is_none(void **state)
{
    (void)state;
    const struct world fine = {true, true, 1450}, narrow = {true, true, 1350},
                       wide = {true, true, 1400};
    struct netpath path;
    begin(&path);
    run_for(&path, &narrow, 20);
    assert_false(path.plain);
    run_for(&path, &fine, NETPATH_PLAIN_AFTER + 1);
    assert_true(path.plain);
    run_for(&path, &narrow, 2 * NETPATH_SIZE_EVERY);
    assert_false(path.plain);
    run_for(&path, &wide, NETPATH_PLAIN_AFTER + 1);
    assert_true(path.plain);
}

static void a_broken_tunnel_is_noticed(void **state)
{
    (void)state;
    const struct world fine = {true, false, 1450}, cut = {false, false, 0};
    struct netpath path;
    begin(&path);
    run_for(&path, &fine, 3);
    assert_true(path.up);
    /* Nothing that routes depend on. */
    assert_int_equal(run_for(&path, &cut, NETPATH_DOWN_AFTER + 1), 0);
    assert_false(path.up);
    assert_true(netpath_loss(&path.ways[NETPROBE_TUNNEL]) >= 50);
    run(&path, &fine);
    assert_true(path.up);
    /* Large packets were lost with the small ones: that says nothing of their size. */
    run_for(&path, &cut, 30);
    run_for(&path, &fine, 3);
    assert_int_equal(path.mtu, 0);
}

static void pings_before_the_first_answer_are_not_packet_loss(void **state)
{
    (void)state;
    const struct world fine = {true, true, 1450}, starting = {0};
    struct netpath path;
    begin(&path);
    run_for(&path, &starting, 2);
    assert_int_equal(netpath_loss(&path.ways[NETPROBE_TUNNEL]), 100);
    run_for(&path, &fine, 2);
    assert_int_equal(netpath_loss(&path.ways[NETPROBE_TUNNEL]), 0);
    assert_int_equal(netpath_loss(&path.ways[NETPROBE_PLAIN]), 0);
    run(&path, &starting);
    run(&path, &fine);
    assert_int_equal(netpath_loss(&path.ways[NETPROBE_TUNNEL]), 25);
}

static void the_size_that_gets_through_is_found(void **state)
{
    (void)state;
    const struct world narrow = {true, false, 1399}, narrower = {true, false, 1000},
                       fine = {true, false, 1450};
    struct netpath path;
    begin(&path);
    assert_int_equal(run_for(&path, &narrow, 60), 1);
    assert_int_equal(path.mtu, 1370);
    /* It stays, while the largest is tried now and then. */
    assert_int_equal(run_for(&path, &narrow, 500), 0);
    assert_int_equal(path.mtu, 1370);
    run_for(&path, &narrower, 200);
    assert_int_equal(path.mtu, 1000);
    assert_int_equal(run_for(&path, &fine, 200), 1);
    assert_int_equal(path.mtu, 0);
    /* Another link of our own: all from the start. */
    netpath_set_full(&path, 8950);
    run_for(&path, &fine, 60);
    assert_int_equal(path.mtu, 1450);
}

static void a_late_answer_counts_no_more(void **state)
{
    (void)state;
    struct netpath path;
    begin(&path);
    uint16_t number = netpath_sent(&path, NETPROBE_TUNNEL, 0);
    netpath_round(&path, 1000);
    netpath_sent(&path, NETPROBE_TUNNEL, 1);
    const struct netprobe_answer late = {2, NETPROBE_TUNNEL, number};
    netpath_answered(&path, &late, 2, 1);
    assert_false(path.up);
    assert_int_equal(path.ways[NETPROBE_TUNNEL].answered, 0);
}

static void a_lossy_link_is_not_a_broken_one(void **state)
{
    (void)state;
    struct netpath path;
    uint32_t seed = 1;
    begin(&path);
    run_for(&path, &(struct world){.tunnel = true, .mtu = 1450}, 3);
    for (int round = 0; round < 100000; round++) { /* 4 % of the round trips are lost */
        netpath_round(&path, 1);
        assert_true(path.up);
        bool through = false;
        for (unsigned i = netpath_copies(&path, NETPROBE_TUNNEL); i > 0; i--)
            through |= ((seed = seed * 1664525 + 1013904223) >> 16) % 100 >= 4;
        const struct netprobe_answer answer = {
            .peer = 2, .kind = NETPROBE_TUNNEL, .number = netpath_sent(&path, NETPROBE_TUNNEL, 1)};
        if (through)
            netpath_answered(&path, &answer, 2, 1);
    }
    run_for(&path, &(struct world){0}, NETPATH_DOWN_AFTER + 1);
    assert_false(path.up);
    assert_int_equal(netpath_copies(&path, NETPROBE_TUNNEL), 1);
}

static void on_a_slow_link_a_late_answer_counts(void **state)
{
    (void)state;
    struct netpath path;
    begin(&path);
    path.late = 2;
    for (int round = 0; round < 20; round++) {
        netpath_round(&path, 1);
        uint16_t number = netpath_sent(&path, NETPROBE_TUNNEL, 0);
        const struct netprobe_answer answer = {
            .peer = 2, .kind = NETPROBE_TUNNEL, .number = (uint16_t)(number - 1)};
        netpath_answered(&path, &answer, 200000000, 1);
        assert_true(path.up == (round > 0));
    }
    assert_int_equal(netpath_loss(&path.ways[NETPROBE_TUNNEL]), 0);
    assert_int_equal((int)path.ways[NETPROBE_TUNNEL].rtt_ms, 1200);
}

static void a_path_is_steady_only_while_nothing_is_being_decided(void **state)
{
    (void)state;
    struct world world = {.tunnel = true, .mtu = 1450};
    struct netpath path;
    begin(&path);
    run_for(&path, &world, NETPATH_STEADY_AFTER - 1);
    assert_false(netpath_is_steady(&path));
    run(&path, &world);
    assert_true(netpath_is_steady(&path)); /* although plain routes never work */
    world.plain = true;
    run(&path, &world);
    assert_false(netpath_is_steady(&path));
    run_for(&path, &world, NETPATH_PLAIN_AFTER);
    assert_true(netpath_is_steady(&path));
    for (int i = 1; i < NETPATH_SPARE_EVERY; i++)
        netpath_skip(&path);
    assert_true(netpath_tunnel_due(&path));
    path.is_down = true;
    assert_false(netpath_is_steady(&path));
    path.is_down = false;

    /* One ping is lost, and the next round sends none. */
    run(&path, &(struct world){.mtu = 1450});
    netpath_round(&path, 1);
    assert_false(netpath_is_steady(&path));

    /* Its share of lost pings would be shown for very long. */
    run_for(&path, &world, NETPATH_HISTORY - 1);
    assert_false(netpath_is_steady(&path));
    run_for(&path, &world, NETPATH_HISTORY * NETPATH_SPARE_EVERY);
    assert_true(netpath_is_steady(&path));
}

static void a_node_asks_a_limited_number_of_steady_paths_in_a_round(void **state)
{
    (void)state;
    assert_int_equal(netpath_steady_every(0, true), 1);
    assert_int_equal(netpath_steady_every(NETPATH_PER_ROUND, true), 1);
    assert_int_equal(netpath_steady_every(2, false), NETPATH_UNUSED_EVERY);
    for (size_t n = 1; n < 1000; n++)
        assert_true(n <= (size_t)NETPATH_PER_ROUND * netpath_steady_every(n, n % 2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_is_silent_while_neither_way_works),
        cmocka_unit_test(a_peer_that_never_answered_is_silent_unless_its_daemon_is_connected),
        cmocka_unit_test(plain_routes_are_taken_when_they_are_sure),
        cmocka_unit_test(a_spare_tunnel_is_asked_seldom_and_losses_are_seen),
        cmocka_unit_test(a_plain_route_that_loses_large_packets_is_none),
        cmocka_unit_test(a_broken_tunnel_is_noticed),
        cmocka_unit_test(pings_before_the_first_answer_are_not_packet_loss),
        cmocka_unit_test(the_size_that_gets_through_is_found),
        cmocka_unit_test(a_late_answer_counts_no_more),
        cmocka_unit_test(a_lossy_link_is_not_a_broken_one),
        cmocka_unit_test(on_a_slow_link_a_late_answer_counts),
        cmocka_unit_test(a_path_is_steady_only_while_nothing_is_being_decided),
        cmocka_unit_test(a_node_asks_a_limited_number_of_steady_paths_in_a_round),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
