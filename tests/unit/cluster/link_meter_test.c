/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/bus/link_meter.h"

static bool sample(struct link_meter *meter, int64_t min_ms, int64_t smoothed_ms)
{
    return link_meter_sample(meter,
                             &(struct link_sample){.min_ms = min_ms, .smoothed_ms = smoothed_ms});
}

static void a_lan_has_no_slack_and_needs_no_pings(void **state)
{
    (void)state;
    struct link_meter meter = {0};
    assert_false(sample(&meter, 0, 48)); /* delayed acknowledgements */
    assert_int_equal(meter.link.slack_ms, 0);
    assert_false(sample(&meter, LINK_LAN_MS - 1, 48));
    assert_int_equal(meter.link.slack_ms, 0);
}

static void slack_covers_three_retransmissions_and_has_a_limit(void **state)
{
    (void)state;
    struct link_meter meter = {0};
    assert_false(sample(&meter, 300, 300));
    assert_int_equal(meter.link.rtt_ms, 300);
    assert_int_equal(meter.link.slack_ms, 300 + 500 + 500 + 1000);
    link_meter_sample(
        &meter, &(struct link_sample){.min_ms = 300, .smoothed_ms = 400, .variation_ms = 100});
    assert_int_equal(meter.link.rtt_ms, 300);
    assert_int_equal(meter.link.slack_ms, 400 + 4 * 800);
    sample(&meter, 300, 60000);
    assert_int_equal(meter.link.slack_ms, LINK_SLACK_MAX_MS);
}

static void pings_find_a_link_that_became_slow(void **state)
{
    (void)state;
    struct link_meter meter = {0};
    assert_true(sample(&meter, 0, 70));
    assert_int_equal(meter.link.slack_ms, 0);
    link_meter_pong(&meter, 300);
    assert_true(sample(&meter, 0, 100));
    assert_int_equal(meter.link.rtt_ms, 300);
    assert_true(meter.link.slack_ms >= 2300);
}

static void one_quick_ping_ends_the_slack_of_a_busy_lan(void **state)
{
    (void)state;
    struct link_meter meter = {0};
    for (int i = 0; i < 10; i++)
        link_meter_pong(&meter, 200);
    sample(&meter, 0, 150);
    assert_true(meter.link.slack_ms > 0);
    assert_false(link_meter_pong(&meter, 30));
    assert_true(link_meter_pong(&meter, 200));
    sample(&meter, 0, 150);
    assert_int_equal(meter.link.slack_ms, 0);
}

static void old_pings_do_not_count_in_the_next_doubt(void **state)
{
    (void)state;
    struct link_meter meter = {0};
    link_meter_pong(&meter, 200);
    assert_false(sample(&meter, 0, 20));
    assert_true(sample(&meter, 0, 150));
    assert_int_equal(meter.link.slack_ms, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lan_has_no_slack_and_needs_no_pings),
        cmocka_unit_test(slack_covers_three_retransmissions_and_has_a_limit),
        cmocka_unit_test(pings_find_a_link_that_became_slow),
        cmocka_unit_test(one_quick_ping_ends_the_slack_of_a_busy_lan),
        cmocka_unit_test(old_pings_do_not_count_in_the_next_doubt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
