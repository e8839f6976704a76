/* SPDX-License-Identifier: Apache-2.0 */
/* How the percentages of services become the weights of their tasks. */
#include "node/network/ingress/routes.h"

#include "base/base.h"
#include "node/network/ingress/haproxy_relay.h"

#include <setjmp.h>

#include <cmocka.h>

/* The percentage of requests that the second of two services gets; -1: neither gets any. */
static int second_gets(int64_t weight, size_t tasks, int64_t second_weight, size_t second_tasks)
{
    struct route_task all[2][50] = {0};
    struct route_share shares[] = {
        {.weight = weight, .tasks = all[0], .tasks_n = tasks},
        {.weight = second_weight, .tasks = all[1], .tasks_n = second_tasks}};
    int sums[2] = {0};
    route_weigh(&(struct route){.shares = shares, .shares_n = 2});
    for (size_t i = 0; i < 2; i++)
        for (size_t k = 0; k < shares[i].tasks_n; k++) {
            assert_in_range(all[i][k].weight, 0, ROUTES_WEIGHT_MAX);
            sums[i] += all[i][k].weight;
        }
    int sum = sums[0] + sums[1];
    return sum ? (100 * sums[1] + sum / 2) / sum : -1;
}

static void a_share_holds_for_any_number_of_tasks(void **state)
{
    (void)state;
    for (int percent = 1; percent <= 100; percent++)
        for (size_t tasks = 1; tasks <= 50; tasks += 7)
            for (size_t canaries = 1; canaries <= 50; canaries += 7)
                assert_int_equal(second_gets(0, tasks, percent, canaries), percent);
}

static void others_stand_in_unless_their_weight_is_zero(void **state)
{
    (void)state;
    assert_int_equal(second_gets(0, 0, 5, 1), 100);
    assert_int_equal(second_gets(0, 1, 5, 0), 0);
    assert_int_equal(second_gets(0, 0, -1, 1), -1);
}

static void weights_need_not_add_up(void **state)
{
    (void)state;
    assert_int_equal(second_gets(3, 1, 1, 1), 25);
    assert_int_equal(second_gets(-1, 1, -1, 1), 50);
}

static void tasks_of_a_silent_node_get_requests_only_if_no_other_would(void **state)
{
    (void)state;
    for (int64_t canary = -1; canary <= 5; canary += 6) {
        struct route_task tasks[] = {{.silent = true}, {0}};
        struct route_share shares[] = {{.tasks = &tasks[0], .tasks_n = 1},
                                       {.weight = canary, .tasks = &tasks[1], .tasks_n = 1}};
        route_weigh(&(struct route){.shares = shares, .shares_n = 2});
        assert_int_equal(shares[0].tasks_n, canary < 0);
        assert_int_equal(tasks[1].weight > 0, canary > 0);
    }
}

static void unhealthy_services_get_requests_only_if_no_other_would(void **state)
{
    (void)state;
    for (int both = 0; both <= 1; both++) {
        struct route_task tasks[2] = {0};
        struct route_share shares[] = {
            {.tasks = &tasks[0], .tasks_n = 1, .is_unhealthy = both},
            {.weight = 5, .tasks = &tasks[1], .tasks_n = 1, .is_unhealthy = true}};
        route_weigh(&(struct route){.shares = shares, .shares_n = 2});
        assert_true(tasks[0].weight > 0);
        assert_int_equal(tasks[1].weight > 0, both);
    }
}

static void turns_follow_the_weights_and_are_spread_out(void **state)
{
    (void)state;
    const struct haproxy_server servers[] = {
        {"a", .weight = 256}, {"b", .weight = 256}, {"c", .weight = 57}};
    cleanup_buf struct buf even = BUF_INIT, map = BUF_INIT;
    char order[101] = "";
    int canary = 0;
    haproxy_relay_put_turns(servers, 2, 7, &even);
    assert_string_equal(even.data, "r7 2\n0:r7 a\n1:r7 b\n");
    haproxy_relay_put_turns(servers, 3, 7, &map);
    char *rest = map.data;
    assert_string_equal(strsep(&rest, "\n"), "r7 100");
    while (*rest) {
        const char *line = strsep(&rest, "\n");
        order[atoi(line)] = line[strlen(line) - 1];
        canary += line[strlen(line) - 1] == 'c';
    }
    assert_int_equal(strlen(order), 100);
    assert_int_equal(canary, 10);
    assert_null(strstr(order, "cc"));
}

static void users_are_read_from_utf16_and_with_any_line_end(void **state)
{
    (void)state;
#define HASH ":$2y$05$c4WoMPo3SXsafkva.HHa6uXQZWr7oboPiC2bT/r7q1BB8I2s0BRqC"
    static const char text[] = "ann" HASH "\rbob" HASH "\r\n";
    char wide[2 * sizeof(text)] = "\xff\xfe";
    cleanup_buf struct buf plain = BUF_INIT, decoded = BUF_INIT;
    struct err err;
    for (size_t i = 0; text[i]; i++)
        wide[2 + 2 * i] = text[i];
    assert_int_equal(route_read_users(text, strlen(text), &plain, &err), 0);
    assert_string_equal(plain.data, "ann" HASH "\nbob" HASH "\n");
    assert_int_equal(route_read_users(wide, sizeof(wide), &decoded, &err), 0);
    assert_string_equal(decoded.data, plain.data);
}

static void near_tasks_take_the_whole_share_of_their_service(void **state)
{
    struct route_task stable[] = {{0}, {.near = true}, {0}}, canary[] = {{0}};
    struct route_share shares[] = {{.tasks = stable, .tasks_n = 3},
                                   {.weight = 20, .tasks = canary, .tasks_n = 1}};
    (void)state;
    route_weigh(&(struct route){.shares = shares, .shares_n = 2});
    assert_int_equal(stable[1].weight, 4 * canary[0].weight);
    assert_int_equal(stable[0].weight + stable[2].weight, 0);
    assert_true(stable[0].backup && stable[2].backup && !canary[0].backup);

    stable[1].silent = true;
    route_weigh(&(struct route){.shares = shares, .shares_n = 2});
    assert_int_equal(shares[0].tasks_n, 2);
    assert_true(stable[0].weight > 0 && !stable[0].backup);
}

static void backups_have_no_turns(void **state)
{
    const struct haproxy_server servers[] = {{"far", .weight = 1, .backup = true},
                                             {"near", .weight = 256}};
    cleanup_buf struct buf map = BUF_INIT;
    (void)state;
    haproxy_relay_put_turns(servers, 2, 7, &map);
    assert_string_equal(map.data, "r7 1\n0:r7 near\nt7 1\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_share_holds_for_any_number_of_tasks),
        cmocka_unit_test(others_stand_in_unless_their_weight_is_zero),
        cmocka_unit_test(tasks_of_a_silent_node_get_requests_only_if_no_other_would),
        cmocka_unit_test(turns_follow_the_weights_and_are_spread_out),
        cmocka_unit_test(weights_need_not_add_up),
        cmocka_unit_test(unhealthy_services_get_requests_only_if_no_other_would),
        cmocka_unit_test(users_are_read_from_utf16_and_with_any_line_end),
        cmocka_unit_test(near_tasks_take_the_whole_share_of_their_service),
        cmocka_unit_test(backups_have_no_turns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
