/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/filter_table.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define DOCKER_28                                                                                  \
    "-P FORWARD DROP\n-N DOCKER\n-N DOCKER-BRIDGE\n-N DOCKER-FORWARD\n-N DOCKER-USER\n"            \
    "-A FORWARD -j DOCKER-USER\n-A FORWARD -j DOCKER-FORWARD\n"                                    \
    "-A DOCKER ! -i docker0 -o docker0 -j DROP\n-A DOCKER-BRIDGE -o docker0 -j DOCKER\n"           \
    "-A DOCKER-FORWARD -j DOCKER-BRIDGE\n-A DOCKER-FORWARD -i docker0 -j ACCEPT\n"
#define UFW                                                                                        \
    "-A FORWARD -j ufw6-before-forward\n-A FORWARD -j ufw6-after-forward\n"                        \
    "-A FORWARD -j ufw6-reject-forward\n-A FORWARD -j ufw6-track-forward\n"
#define PRIVATE_ONLY                                                                               \
    "-N deny\n-A deny -j DROP\n-A DOCKER-USER -s 10.0.0.0/8 -j RETURN\n"                           \
    "-A DOCKER-USER -d 10.0.0.0/8 -p tcp -m tcp --tcp-flags FIN,SYN,RST,ACK SYN -j deny\n"
#define BAN "-A FORWARD -s 192.0.2.7/32 -j DROP\n"

static size_t place(const char *listing)
{
    cleanup_filter_table struct filter_table table = {0};
    filter_table_init(&table, listing);
    return filter_table_place(&table, "FORWARD");
}

static bool guards(const char *listing)
{
    cleanup_filter_table struct filter_table table = {0};
    filter_table_init(&table, listing);
    return filter_table_guards_link(&table, "eth0");
}

static void assert_dropped_in(const char *chain, const char *source, const char *listing)
{
    cleanup_filter_table struct filter_table table = {0};
    struct filter_packet packet = {.in = "wherry0", .out = "wv1"};
    assert_true(netip_parse(source, &packet.source));
    assert_true(netip_parse("10.192.0.2", &packet.destination));
    filter_table_init(&table, listing);
    const struct filter_rule *rule = filter_table_find_drop(&table, &packet);
    assert_string_equal(rule ? rule->chain : "", chain);
}

static void our_rules_go_behind_all_but_the_default(void **state)
{
    (void)state;
    assert_int_equal(place(DOCKER_28), 2);
    assert_int_equal(place(DOCKER_28 "-A FORWARD -m comment --comment wherry -j ACCEPT\n" BAN), 3);
    assert_int_equal(place(BAN "-A FORWARD -m comment --comment \"a \\\" -s b\" -j DROP\n" BAN), 1);
    assert_int_equal(place("-A FORWARD -j DROP\n" DOCKER_28), 3);
}

static void they_pass_the_default_of_ufw_only_for_a_rule_that_may_drop(void **state)
{
    (void)state;
    assert_int_equal(place(UFW "-A FORWARD -i wg0 -j ACCEPT\n"), 1);
    assert_int_equal(place(UFW "-A FORWARD -i br0 -o br0 -j DROP\n"), 1);
    assert_int_equal(place(UFW BAN), 5);
    assert_int_equal(place(UFW BAN "-A ufw6-reject-forward -j REJECT\n"), 1);
}

static void rules_about_the_link_rule_out_plain_routes(void **state)
{
    (void)state;
    assert_false(guards(DOCKER_28 PRIVATE_ONLY BAN));
    assert_false(guards(DOCKER_28 "-A DOCKER-USER -i eth1 -j DROP\n"));
    assert_false(guards("-A FORWARD -i wherry0 -j ACCEPT\n-A FORWARD -j DROP\n"));
    assert_true(guards(DOCKER_28 "-A DOCKER-USER ! -s 192.0.2.1/32 -i eth+ -j DROP\n"));
    assert_true(guards(DOCKER_28 "-N wan\n-A DOCKER-USER -i eth0 -j wan\n-A wan -j REJECT\n"));
    assert_true(guards(DOCKER_28 "-A DOCKER-USER -i wherry0 -j RETURN\n-A DOCKER-USER -j DROP\n"));
}

static void the_rule_that_drops_a_packet_is_found(void **state)
{
    (void)state;
    assert_dropped_in("", "10.192.0.3", DOCKER_28 PRIVATE_ONLY BAN);
    assert_dropped_in("DOCKER-USER", "192.0.2.7", DOCKER_28 PRIVATE_ONLY);
    assert_dropped_in("FORWARD", "192.0.2.7", DOCKER_28 BAN);
    assert_dropped_in("", "192.0.2.7", DOCKER_28 "-A DOCKER-USER -j RETURN\n" PRIVATE_ONLY);
    assert_dropped_in("", "192.0.2.7", "-A FORWARD -m set --match-set bad src -j DROP\n");
    assert_dropped_in("", "192.0.2.7", "-A FORWARD -m conntrack --ctstate INVALID -j DROP\n");
}

static void loops_and_cut_lines_do_no_harm(void **state)
{
    const char *listing = "-N a\n-A \n-A a !\n-A a -i\n-A FORWARD -j a\n-A a -j a\n-A a \"\\";
    (void)state;
    assert_false(guards(listing));
    assert_dropped_in("", "192.0.2.7", listing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(our_rules_go_behind_all_but_the_default),
        cmocka_unit_test(they_pass_the_default_of_ufw_only_for_a_rule_that_may_drop),
        cmocka_unit_test(rules_about_the_link_rule_out_plain_routes),
        cmocka_unit_test(the_rule_that_drops_a_packet_is_found),
        cmocka_unit_test(loops_and_cut_lines_do_no_harm),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
