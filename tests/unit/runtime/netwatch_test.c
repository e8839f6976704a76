/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/err.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"
#include "runtime/net/netwatch.h"
#include "tests/unit/obstacle.h"

#include <libmnl/libmnl.h>
#include <linux/fib_rules.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sched.h>
#include <stdlib.h>
#include <unistd.h>

static int watch;

static void shell(const char *command)
{
    assert_int_equal(system(command), 0);
}

/* A rule as ours are, by this process. */
static void own_rule(uint16_t type)
{
    const struct fib_rule_hdr info = {.family = AF_INET, .action = FR_ACT_TO_TBL};
    struct netlink *nl;
    struct err err;
    assert_int_equal(netlink_open(NETLINK_ROUTE, &nl, &err), 0);
    struct nlmsghdr *msg = netlink_request(nl, type, type == RTM_NEWRULE ? NLM_F_CREATE : 0, &info,
                                           sizeof(info), "rule");
    mnl_attr_put_u32(msg, FRA_PRIORITY, NETNAME_RULE_PRIORITY);
    mnl_attr_put_u32(msg, FRA_TABLE, NETNAME_MARK);
    assert_int_equal(netlink_flush(nl, &err), 0);
    netlink_close(nl);
}

static void test_what_we_do_is_no_disturbance(void **state)
{
    (void)state;
    own_rule(RTM_NEWRULE);
    own_rule(RTM_DELRULE);
    assert_false(netwatch_read(watch));
}

static void test_a_rule_taken_away_is_heard_of(void **state)
{
    (void)state;
    own_rule(RTM_NEWRULE);
    assert_false(netwatch_read(watch));
    shell("ip rule del pref 8700");
    assert_int_equal(netwatch_read(watch), NETWATCH_REPAIR);
    assert_false(netwatch_read(watch)); /* once */
}

static void test_only_our_routes_count(void **state)
{
    (void)state;
    shell("ip route add 10.192.0.1 dev lo proto 87 && ip route add 10.192.0.2 dev lo");
    assert_int_equal(netwatch_read(watch), NETWATCH_ROUTES);
    shell("ip route del 10.192.0.2");
    assert_int_equal(netwatch_read(watch), NETWATCH_ROUTES);
    shell("ip route flush proto 87");
    assert_int_equal(netwatch_read(watch), NETWATCH_REPAIR);
}

static void test_a_link_that_was_down_is_heard_of(void **state)
{
    (void)state;
    shell("ip link set lo down");
    netwatch_read(watch);
    shell("ip link set lo up");
    assert_int_equal(netwatch_read(watch), NETWATCH_REPAIR);
}

static void test_other_rules_of_a_firewall_are_heard_of(void **state)
{
    struct err err;
    int tables = netwatch_open(NETLINK_NETFILTER, &err);
    (void)state;
    assert_true(tables >= 0);
    shell("nft add table inet other");
    assert_int_equal(netwatch_read(tables), NETWATCH_REPAIR);
    assert_false(netwatch_read(tables));
    shell("nft flush ruleset");
    assert_int_equal(netwatch_read(tables), NETWATCH_REPAIR);
    close(tables);
}

static void test_rules_and_settings_of_others_are_reported(void **state)
{
    (void)state;
    netwatch_read(watch);
    shell("ip link add one type veth peer name two");
    assert_int_equal(netwatch_read(watch), NETWATCH_NONE);
    shell("ip rule add pref 5270 lookup 52");
    assert_int_equal(netwatch_read(watch), NETWATCH_REPAIR);
    shell("echo 0 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv4/ip_forward");
    assert_int_equal(netwatch_read(watch), NETWATCH_REPAIR);
}

static int begin(void **state)
{
    struct err err;
    (void)state;
    if (unshare(CLONE_NEWNET) < 0)
        return -1;
    shell("ip link set lo up");
    watch = netwatch_open(NETLINK_ROUTE, &err);
    return watch < 0 ? -1 : 0;
}

int main(void)
{
    if (obstacle_reported())
        return 0;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_we_do_is_no_disturbance),
        cmocka_unit_test(test_a_rule_taken_away_is_heard_of),
        cmocka_unit_test(test_only_our_routes_count),
        cmocka_unit_test(test_a_link_that_was_down_is_heard_of),
        cmocka_unit_test(test_other_rules_of_a_firewall_are_heard_of),
        cmocka_unit_test(test_rules_and_settings_of_others_are_reported),
    };
    return cmocka_run_group_tests(tests, begin, NULL);
}
