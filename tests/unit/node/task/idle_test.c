/* SPDX-License-Identifier: Apache-2.0 */
/* When a task may sleep, and which tasks may wake when memory is short. */
#include "node/task/sleep/idle.h"

#include "node/task/sleep/wake_order.h"
#include "runtime/net/tcp_connections.h"
#include "runtime/net/traffic_watch.h"
#include "runtime/swap/swap_out.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MIB (INT64_C(1) << 20)

static struct idle_verdict judge(struct tcp_connection c, int64_t cpu_ms)
{
    const struct traffic_filter filter = {.ignored = {9090}, .ignored_n = 1};
    c.port = c.port ? c.port : 80;
    c.segments_in = c.segments_out = 3;
    return idle_judge(&(struct idle_sample){.connections = &c,
                                            .connections_n = 1,
                                            .filter = &filter,
                                            .idle_ms = 10000,
                                            .cpu_ns = cpu_ms * 1000000,
                                            .window_ms = 1000});
}

#define CONNECTION(received, sent, ...)                                                            \
    ((struct tcp_connection){.received_ago_ms = (received), .sent_ago_ms = (sent), __VA_ARGS__})

static void an_idle_pooled_connection_lets_it_sleep(void **state)
{
    (void)state;
    const struct idle_verdict verdict = judge(CONNECTION(10020, 10010), 0);
    assert_true(verdict.idle);
    assert_true(verdict.has_peers);
}

static void an_open_connection_gets_rechecks_until_its_client_closes_it(void **state)
{
    (void)state;
    assert_int_equal(judge(CONNECTION(10020, 10010), 0).recheck_ms, 15000);
    assert_int_equal(judge(CONNECTION(700000, 600000), 0).recheck_ms, 600000);
    assert_int_equal(judge(CONNECTION(700000, 600000, .peer_closed = true), 0).recheck_ms, 0);
    assert_int_equal(judge(CONNECTION(700000, 600000, .loopback = true), 0).recheck_ms, 0);
    assert_int_equal(judge(CONNECTION(700000, 600000, .outgoing = true), 0).recheck_ms, 0);
}

static void a_response_that_is_still_being_sent_is_traffic(void **state)
{
    (void)state;
    const struct idle_verdict verdict = judge(CONNECTION(900000, 4000), 0);
    assert_false(verdict.idle);
    assert_int_equal(verdict.cause, AWAKE_TRAFFIC);
    assert_int_equal(verdict.traffic_ago_ms, 4000);
}

static void a_waiting_client_keeps_it_awake_and_later_gets_rechecks(void **state)
{
    (void)state;
    assert_int_equal(judge(CONNECTION(20000, 25000), 0).cause, AWAKE_REQUEST);
    assert_int_equal(judge(CONNECTION(25000, 20000, .unacked_bytes = 1), 0).cause, AWAKE_REQUEST);
    const struct idle_verdict verdict = judge(CONNECTION(600000, 700000), 0);
    assert_true(verdict.idle);
    assert_int_equal(verdict.recheck_ms, 150000);
}

static void its_own_connections_only_delay_it_for_a_moment(void **state)
{
    (void)state;
    assert_int_equal(judge(CONNECTION(50, 60, .outgoing = true), 0).cause, AWAKE_BUSY);
    assert_true(judge(CONNECTION(500, 600, .outgoing = true), 0).idle);
    assert_true(judge(CONNECTION(600, 500, .loopback = true), 0).idle);
    assert_false(judge(CONNECTION(600, 500, .loopback = true), 0).has_peers);
    assert_true(judge(CONNECTION(600, 500, .outgoing = true), 0).has_peers);
    assert_false(judge(CONNECTION(600, 500, .outgoing = true, .loopback = true), 0).has_peers);
    assert_false(judge(CONNECTION(600, 500, .outgoing = true, .peer_closed = true), 0).has_peers);
    assert_true(judge(CONNECTION(0, 5, .port = 9090), 0).idle);
}

static void work_keeps_it_awake(void **state)
{
    (void)state;
    assert_true(judge(CONNECTION(10020, 10010), 50).idle);
    assert_int_equal(judge(CONNECTION(10020, 10010), 51).cause, AWAKE_BUSY);
    const struct idle_sample starved = {.idle_ms = 10000, .window_ms = 1000, .has_work = true};
    assert_int_equal(idle_judge(&starved).cause, AWAKE_BUSY);
}

static void only_listening_sockets_in_the_mount_count(void **state)
{
    (void)state;
    static const char table[] =
        "Num       RefCount Protocol Flags    Type St Inode Path\n"
        "0000000000000000: 00000002 00000000 00010000 0001 01 2345 /var/run/pg/.s.PGSQL.5432\n"
        "0000000000000000: 00000003 00000000 00000000 0001 03 2346 /data/client.sock\n"
        "0000000000000000: 00000002 00000000 00010000 0001 01 2347 @/tmp/abstract\n"
        "0000000000000000: 00000002 00000000 00010000 0001 01 2348 /sockets/php.sock\n";
    assert_true(idle_has_socket_in(table, "/run/pg"));
    assert_true(idle_has_socket_in(table, "/var/run/pg"));
    assert_true(idle_has_socket_in(table, "/sockets"));
    assert_false(idle_has_socket_in(table, "/socket"));
    assert_false(idle_has_socket_in(table, "/data"));
    assert_false(idle_has_socket_in(table, "/tmp"));
    assert_false(idle_has_socket_in("", "/sockets"));
}

/* Of 100 MiB each, asked for in the order of their index. Returns a bit for each admitted one. */
static unsigned admit(int64_t available_mib, int64_t swap_mib, bool may_force, int64_t needed)
{
    const struct memory_room room = {2000 * MIB, available_mib * MIB, swap_mib * MIB};
    struct wake_request requests[4];
    unsigned admitted = 0;
    for (int64_t i = 0; i < 4; i++)
        requests[3 - i] =
            (struct wake_request){.since_ms = i, .bytes = 100 * MIB, .is_needed = i == needed};
    assert_int_equal(wake_order_admit(requests, 4, &room, may_force), available_mib < 600);
    for (size_t i = 0; i < 4; i++)
        admitted |= (unsigned)requests[i].admitted << requests[i].since_ms;
    return admitted;
}

static void a_crowd_wakes_as_far_as_memory_lasts(void **state)
{
    (void)state;
    assert_int_equal(admit(600, 0, true, -1), 0xf);
    assert_int_equal(admit(500, 0, true, -1), 0xf);
    assert_int_equal(admit(300, 0, true, -1), 0x3);
    assert_int_equal(admit(199, 0, true, -1), 0);
}

static void with_swap_one_more_wakes_at_a_time(void **state)
{
    (void)state;
    assert_int_equal(admit(300, 8000, true, -1), 0x7);
    assert_int_equal(admit(300, 8000, false, -1), 0x3);
    assert_int_equal(admit(0, 8000, true, -1), 0x1);
    assert_int_equal(admit(0, 50, true, -1), 0);
}

static void what_an_awake_task_waits_for_goes_first(void **state)
{
    (void)state;
    assert_int_equal(admit(300, 0, true, 3), 0x9);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_idle_pooled_connection_lets_it_sleep),
        cmocka_unit_test(an_open_connection_gets_rechecks_until_its_client_closes_it),
        cmocka_unit_test(a_response_that_is_still_being_sent_is_traffic),
        cmocka_unit_test(a_waiting_client_keeps_it_awake_and_later_gets_rechecks),
        cmocka_unit_test(its_own_connections_only_delay_it_for_a_moment),
        cmocka_unit_test(work_keeps_it_awake),
        cmocka_unit_test(only_listening_sockets_in_the_mount_count),
        cmocka_unit_test(a_crowd_wakes_as_far_as_memory_lasts),
        cmocka_unit_test(with_swap_one_more_wakes_at_a_time),
        cmocka_unit_test(what_an_awake_task_waits_for_goes_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
