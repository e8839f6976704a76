/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/raft/sync_meter.h"

static void hiccups_are_not_a_slow_disk(void **state)
{
    (void)state;
    struct sync_meter meter = {0};
    sync_meter_add(&meter, 1, 9000, 10000);
    sync_meter_add(&meter, 1, 400, 20000);
    assert_false(sync_meter_stays_slow(&meter));
    sync_meter_add(&meter, 1, 2, 21000);
    for (int64_t now_ms = 22000; now_ms < 24000; now_ms += 300)
        sync_meter_add(&meter, 1, 300, now_ms);
    assert_false(sync_meter_stays_slow(&meter));
}

static void a_disk_is_slow_until_a_fast_sync_or_a_long_pause(void **state)
{
    (void)state;
    struct sync_meter meter = {0};
    for (int64_t now_ms = 1000; now_ms <= 4000; now_ms += 1000)
        sync_meter_add(&meter, 3, 900, now_ms);
    assert_true(sync_meter_stays_slow(&meter));
    assert_int_equal(sync_meter_slow_ms(&meter, 60000), 300);
    assert_int_equal(sync_meter_slow_ms(&meter, 3600000), 0);
    sync_meter_add(&meter, 1, 20, 61000);
    assert_int_equal(sync_meter_slow_ms(&meter, 61000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hiccups_are_not_a_slow_disk),
        cmocka_unit_test(a_disk_is_slow_until_a_fast_sync_or_a_long_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
