/* SPDX-License-Identifier: Apache-2.0 */
/* What the daemon keeps for the web page: tickets of links, and rings of samples. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "node/frontend/ui/login_links.h"
#include "node/frontend/ui/read_usage_counters.h"
#include "node/frontend/ui/usage_history.h"

static void a_ticket_is_good_once_and_not_for_long(void **state)
{
    char ticket[LINK_TICKET], other[LINK_TICKET];
    struct login_links *links = login_links_new();
    (void)state;
    login_links_add(links, "one", 0, ticket);
    login_links_add(links, "two", 0, other);
    assert_null(login_links_take(links, "", 1));
    assert_null(login_links_take(links, "00000000000000000000000000000000", 1));
    cleanup_free char *token = login_links_take(links, ticket, LINK_MS - 1);
    assert_string_equal(token, "one");
    assert_null(login_links_take(links, ticket, LINK_MS - 1));
    assert_null(login_links_take(links, other, LINK_MS));

    login_links_add(links, "oldest", 0, ticket);
    for (int i = 0; i < LINKS_MAX; i++)
        login_links_add(links, "newer", 0, other);
    assert_null(login_links_take(links, ticket, 1));
    login_links_free(links);
}

static int64_t memory_at(const struct samples *samples, bool coarse, int64_t at_ms)
{
    struct usage_point sum = {.at_ms = at_ms};
    return usage_samples_sum(samples, coarse, &sum) ? sum.memory_bytes : -1;
}

static void rings_average_leave_gaps_and_wrap(void **state)
{
    cleanup_free struct samples *samples = mem_alloc(1, sizeof(*samples));
    const int64_t begin = 1800000000000, hour = 3600000;
    (void)state;
    usage_samples_add(samples, &(struct usage_point){.at_ms = begin + 500, .memory_bytes = 100});
    usage_samples_add(samples, &(struct usage_point){.at_ms = begin + 20500, .memory_bytes = 300});
    assert_int_equal(memory_at(samples, false, begin), 100);
    assert_int_equal(memory_at(samples, false, begin + 10000), -1);
    assert_int_equal(memory_at(samples, false, begin + hour), -1);

    usage_samples_add(samples, &(struct usage_point){.at_ms = begin + hour, .memory_bytes = 7});
    assert_int_equal(memory_at(samples, false, begin + hour), 7);
    assert_int_equal(memory_at(samples, false, begin), -1);
    assert_int_equal(memory_at(samples, true, begin), 200);
}

static void rates_are_taken_within_one_run(void **state)
{
    struct counters before = {.time_ns = 1000000000, .run = 1, .rx_bytes = 100, .tx_bytes = 900};
    struct counters now = {
        .time_ns = 3000000000, .run = 1, .cpu_ns = 500000000, .memory_bytes = 5, .rx_bytes = 700};
    struct usage_point sum = {0};
    (void)state;
    counters_sum(&before, &now, &sum);
    now.run++;
    counters_sum(&before, &now, &sum);
    assert_int_equal(sum.cpu_micro, 250000);
    assert_int_equal(sum.rx_bytes, 300);
    assert_int_equal(sum.tx_bytes, 0);
    assert_int_equal(sum.memory_bytes, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_ticket_is_good_once_and_not_for_long),
        cmocka_unit_test(rings_average_leave_gaps_and_wrap),
        cmocka_unit_test(rates_are_taken_within_one_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
