/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/pool.h"

#include "base/err.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct in_addr ip(const char *text)
{
    struct in_addr address;
    assert_int_equal(inet_pton(AF_INET, text, &address), 1);
    return address;
}

static void contains_what_the_prefix_covers(void **state)
{
    (void)state;
    assert_true(pool_contains("10.192.0.0/10", ip("10.192.0.1")));
    assert_true(pool_contains("10.192.0.0/10", ip("10.255.255.255")));
    assert_false(pool_contains("10.192.0.0/10", ip("10.191.255.255")));
    assert_false(pool_contains("10.192.0.0/10", ip("11.0.0.0")));
    assert_true(pool_contains("172.16.0.0/18", ip("172.16.63.255")));
    assert_false(pool_contains("172.16.0.0/18", ip("172.16.64.0")));
}

static void refuses_what_is_no_range(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "",
        "/",
        "/10",
        "10.192.0.0",
        "10.192.0.0/",
        "10.192.0.0/x",
        "10.192.0.0/10x",
        "10.192.0.0/10 ",
        " 10.192.0.0/10",
        "10.192.0.0/+10",
        "10.192.0.0/-1",
        "10.192.0.0/010",
        "10.192.0.0/7",
        "10.192.0.0/19",
        "10.192.0.0/4294967306",
        "10.192.0.1/10", /* bits behind the prefix */
        "10.192.0/10",
        "10.192.0.0.0.0.0.0.0/10",
        "fd00::/10",
    };
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        struct err err = {0};
        const char *pool;
        assert_int_equal(pool_choose(bad[i], &(struct host_survey){0}, &pool, &err),
                         *bad[i] ? ERR_INVALID : 0);
        assert_false(pool_contains(bad[i], ip("10.192.0.1")));
    }
}

static void chooses_a_pool_with_room(void **state)
{
    (void)state;
    static const struct {
        enum use_kind kind;
        const char *range, *wanted, *chosen;
    } cases[] = {
        {USE_LAN, "10.200.0.0/16", "", "10.192.0.0/10"},
        {USE_ROUTE, "10.0.0.0/8", "", "10.192.0.0/10"},
        {USE_ROUTE, "10.192.0.0/10", "", "10.64.0.0/10"},
        {USE_LAN, "10.224.0.0/11", "", "10.64.0.0/10"},
        {USE_LAN, "10.0.0.0/8", "", "172.24.0.0/14"},
        {USE_LAN, "10.224.0.0/11", "10.192.0.0/10", "10.192.0.0/10"},
        {USE_LAN, "10.0.0.0/8", "10.192.0.0/10", "none"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct address_use use = {.kind = cases[i].kind};
        const struct host_survey survey = {.uses = &use, .uses_n = 1};
        const char *pool = "none";
        struct err err;
        assert_true(netprefix_parse(cases[i].range, &use.range));
        pool_choose(cases[i].wanted, &survey, &pool, &err);
        assert_string_equal(pool, cases[i].chosen);
    }
}

static void refuses_the_networks_of_this_machine(void **state)
{
    (void)state;
    cleanup_host_survey struct host_survey survey = {0};
    struct err err = {0};
    const char *pool;
    assert_int_equal(pool_survey("", &survey, &err), 0);
    /* Loopback is everywhere. */
    assert_int_equal(pool_choose("127.0.0.0/8", &survey, &pool, &err), ERR_CONFLICT);
    assert_int_equal(pool_choose("127.0.0.0/16", &survey, &pool, &err), ERR_CONFLICT);
    assert_int_equal(pool_choose("198.18.0.0/15", &survey, &pool, &err), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(contains_what_the_prefix_covers),
        cmocka_unit_test(refuses_what_is_no_range),
        cmocka_unit_test(chooses_a_pool_with_room),
        cmocka_unit_test(refuses_the_networks_of_this_machine),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
