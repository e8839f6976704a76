/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/cluster/member/nearness.h"

static int64_t now_ms = 1;

/* Asks every second, for @seconds at most. Returns the heir, or 0. */
static int64_t judge_for(struct nearness *nearness, int seconds, int64_t own_ms, int64_t second_ms,
                         int64_t third_ms)
{
    const struct contender others[] = {{.id = 2, .distance_ms = second_ms},
                                       {.id = 3, .distance_ms = third_ms}};
    int64_t heir = 0;
    for (int i = 0; i < seconds && heir == 0; i++)
        heir = nearness_judge(nearness, own_ms, others, 2, now_ms += 1000);
    return heir;
}

static void a_small_gain_is_not_worth_a_handover(void **state)
{
    (void)state;
    struct nearness nearness = {0};
    assert_int_equal(judge_for(&nearness, 100, 0, 0, 0), 0);
    assert_int_equal(judge_for(&nearness, 100, 14, 0, 0), 0);
    assert_int_equal(judge_for(&nearness, 100, 300, 210, 300), 0);
    assert_int_equal(judge_for(&nearness, 100, 300, 150, 0), 3);
}

static void the_gain_must_last(void **state)
{
    (void)state;
    struct nearness nearness = {0};
    for (int i = 0; i < 10; i++) {
        assert_int_equal(judge_for(&nearness, 29, 300, 0, 0), 0);
        assert_int_equal(judge_for(&nearness, 1, 0, 0, 0), 0);
    }
    assert_int_equal(judge_for(&nearness, 31, 300, 0, 0), 2);
}

static void two_equals_do_not_restart_the_wait(void **state)
{
    (void)state;
    struct nearness nearness = {0};
    assert_int_equal(judge_for(&nearness, 16, 300, 20, 21), 0);
    assert_int_equal(judge_for(&nearness, 16, 300, 21, 20), 2);
}

static void handovers_that_keep_coming_get_rarer(void **state)
{
    (void)state;
    struct nearness nearness = {0};
    int handovers = 0;
    for (int64_t end_ms = now_ms + 3600000; now_ms < end_ms;)
        handovers += judge_for(&nearness, 1, 300, 0, 0) != 0;
    assert_int_equal(handovers, 6);
    judge_for(&nearness, 3 * 3600, 0, 0, 0);
    assert_int_equal(judge_for(&nearness, 31, 300, 0, 0), 2);
    assert_int_equal(judge_for(&nearness, 61, 300, 0, 0), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_small_gain_is_not_worth_a_handover),
        cmocka_unit_test(the_gain_must_last),
        cmocka_unit_test(two_equals_do_not_restart_the_wait),
        cmocka_unit_test(handovers_that_keep_coming_get_rarer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
