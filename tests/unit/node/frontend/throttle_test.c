/* SPDX-License-Identifier: Apache-2.0 */
/* How many requests without a login the published web UI takes. */
#include "node/frontend/web/throttle.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static int admitted(struct throttle *throttle, const char *prefix, int n, int64_t now_ms)
{
    int count = 0;
    for (int i = 0; i < n; i++) {
        char address[SOURCE_TEXT];
        snprintf(address, sizeof(address), "%s%x::1", prefix, i);
        count += throttle_admit(throttle, address, now_ms);
    }
    return count;
}

static void test_one_source_leaves_room_for_others(void **state)
{
    static struct throttle throttle;
    int count = 0;
    (void)state;
    for (int i = 0; i < 10 * THROTTLE_ALL_BURST; i++)
        count += throttle_admit(&throttle, "192.0.2.1", 1000);
    assert_int_equal(count, THROTTLE_SOURCE_BURST);
    assert_true(throttle_admit(&throttle, "192.0.2.2", 1000));
    assert_true(throttle_admit(&throttle, "192.0.2.1", 2000));
}

static void test_an_ipv6_network_is_one_source(void **state)
{
    static struct throttle throttle;
    (void)state;
    assert_int_equal(admitted(&throttle, "2001:db8:0:1:", 500, 1000), THROTTLE_SOURCE_BURST);
}

static void test_many_sources_share_a_limit(void **state)
{
    static struct throttle throttle;
    (void)state;
    assert_int_equal(admitted(&throttle, "2001:db8:", 5000, 1000), THROTTLE_ALL_BURST);
    assert_int_equal(admitted(&throttle, "2001:db8:", 5000, 2000), THROTTLE_ALL_PER_SECOND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_source_leaves_room_for_others),
        cmocka_unit_test(test_an_ipv6_network_is_one_source),
        cmocka_unit_test(test_many_sources_share_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
