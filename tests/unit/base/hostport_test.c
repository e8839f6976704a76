/* SPDX-License-Identifier: Apache-2.0 */
/* Hosts with ports, of both address families. */
#include "base/net/hostport.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

static void host_and_port_are_told_apart(void **state)
{
    static const struct {
        const char *text, *host;
        int port;
    } cases[] = {
        {"10.0.0.1", "10.0.0.1", 0},
        {"10.0.0.1:7400", "10.0.0.1", 7400},
        {"box.lan:22", "box.lan", 22},
        {"fd00::1", "fd00::1", 0},
        {"fd00::1:7400", "fd00::1:7400", 0},
        {"[fd00::1]", "fd00::1", 0},
        {"[fd00::1]:65535", "fd00::1", 65535},
        {"[fd00::1]:65536", "fd00::1", -1},
        {"[fd00::1]7400", "fd00::1", -1},
        {"[fd00::1", "[fd00::1", -1},
        {"http://10.0.0.1:7400", "http://10.0.0.1:7400", -1},
        {"box:", "box", -1},
        {"box:0", "box", -1},
        {"box:+1", "box", -1},
        {"box:99999999999999999999999", "box", -1},
        {NULL, "", 0},
    };
    char host[HOSTPORT_HOST_MAX];
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_string_equal(hostport_host(cases[i].text, host), cases[i].host);
        assert_int_equal(hostport_port(cases[i].text), cases[i].port);
    }
    cleanup_free char *huge = str_printf("%01000d:1", 0);
    assert_int_equal(strlen(hostport_host(huge, host)), HOSTPORT_HOST_MAX - 1);
}

static void only_ipv6_gets_brackets(void **state)
{
    struct in6_addr ip;
    struct network_prefix range;
    int port;
    (void)state;
    assert_true(hostport_parse("[FD00:0::1]:80", &ip, &port));
    cleanup_free char *six = hostport_format(&ip, port + 1);
    cleanup_free char *four = hostport_with_port("10.0.0.1:1", 2);
    cleanup_free char *bare = hostport_with_port("fd00::1", 2);
    assert_string_equal(six, "[fd00::1]:81");
    assert_string_equal(four, "10.0.0.1:2");
    assert_string_equal(bare, "[fd00::1]:2");
    assert_false(hostport_parse("box.lan:80", &ip, NULL));
    assert_true(netprefix_parse("fd00::/64", &range));
    assert_true(hostport_is_in(six, &range));
    assert_false(hostport_is_in(four, &range));
    assert_false(hostport_is_in(NULL, &range));
}

static void an_option_has_one_choice_for_each_family(void **state)
{
    static const char *const invalid[] = {
        "",        "10.0.0.1,", "10.0.0.1,10.0.0.2", "ipv6,fd00::1",   "0.0.0.0", "::",
        "fe80::1", "ff02::1",   "::ffff:10.0.0.1",   "10.0.0.1:65535", "box.lan",
    };
    struct hostport_choice four, six;
    struct err err;
    (void)state;
    assert_int_equal(hostport_parse_choices("-a", "[fd00::1]:7500,10.0.0.1", &four, &six, &err), 0);
    assert_true(four.wanted && netip_is4(&four.ip) && four.port == 0);
    assert_true(six.wanted && six.ip.s6_addr[0] == 0xfd && six.port == 7500);
    assert_int_equal(hostport_parse_choices("-a", "ipv6", &four, &six, &err), 0);
    assert_true(!four.wanted && six.wanted && netip_is_none(&six.ip));
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
        assert_int_equal(hostport_parse_choices("-a", invalid[i], &four, &six, &err), ERR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(host_and_port_are_told_apart),
        cmocka_unit_test(only_ipv6_gets_brackets),
        cmocka_unit_test(an_option_has_one_choice_for_each_family),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
