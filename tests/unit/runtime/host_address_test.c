/* SPDX-License-Identifier: Apache-2.0 */
/* Which IPv6 address a node chooses. */
#include "runtime/net/host_address.h"

#include "base/base.h"

#include <linux/rtnetlink.h>
#include <setjmp.h>

#include <cmocka.h>

enum {
    LOOPBACK = 1,
    LAN,
    VPN,
    DOCKER,
    MESH,
    DOWN
};

static struct netdev links[] = {
    {.index = LOOPBACK, .name = "lo", .up = true},
    {.index = LAN, .name = "eth0", .up = true},
    {.index = VPN, .name = "tailscale0", .kind = "tun", .up = true},
    {.index = DOCKER, .name = "docker0", .kind = "bridge", .up = true},
    {.index = MESH, .name = NETNAME_MESH, .kind = "wireguard", .up = true},
    {.index = DOWN, .name = "eth1"},
};

static struct netaddress list[16];
static struct netaddresses addresses;
static struct host_address_hints hints;

static int reset(void **state)
{
    (void)state;
    addresses = (struct netaddresses){.list = list};
    hints = (struct host_address_hints){0};
    return 0;
}

static struct netaddress *add(uint32_t link, const char *text, uint8_t flags)
{
    struct netaddress *a = &list[addresses.n++];
    *a = (struct netaddress){.index = link, .length = 64, .flags = flags};
    assert_true(netip_parse(text, &a->address));
    return a;
}

static const char *chosen(void)
{
    static char text[INET6_ADDRSTRLEN];
    const struct netdevs devs = {.list = links, .n = ARRAY_SIZE(links)};
    const struct in6_addr ip = host_address_choose6(&devs, &addresses, &hints);
    return netip_text(&ip, text);
}

static void unstable_and_inner_addresses_are_never_chosen(void **state)
{
    (void)state;
    hints.routed = add(LAN, "2001:db8::1", IFA_F_TEMPORARY)->address;
    add(LAN, "2001:db8::2", IFA_F_TENTATIVE);
    add(LAN, "2001:db8::3", IFA_F_DADFAILED);
    add(LAN, "2001:db8::4", IFA_F_DEPRECATED);
    add(LAN, "fe80::1", 0)->scope = RT_SCOPE_LINK;
    add(LAN, "10.0.0.1", 0);
    add(LOOPBACK, "fd57::1", 0);
    add(DOCKER, "2001:db8:1::1", 0);
    add(MESH, "2001:db8:2::1", 0);
    add(DOWN, "2001:db8:3::1", 0);
    assert_string_equal(chosen(), "::");
    add(LAN, "fd00::9", 0);
    assert_string_equal(chosen(), "fd00::9");
}

static void global_beats_local_and_static_beats_leased(void **state)
{
    (void)state;
    hints.current = add(LAN, "fd00::1", IFA_F_PERMANENT)->address;
    add(LAN, "2001:db8::3", 0);
    add(LAN, "2001:db8::2", 0);
    assert_string_equal(chosen(), "2001:db8::2");
    add(LAN, "2001:db8::4", IFA_F_PERMANENT);
    assert_string_equal(chosen(), "2001:db8::4");
}

static void the_current_address_stays_until_it_is_deprecated(void **state)
{
    (void)state;
    struct netaddress *old = add(LAN, "2001:db8:9::1", IFA_F_DEPRECATED);
    hints.current = old->address;
    assert_string_equal(chosen(), "2001:db8:9::1");
    add(LAN, "2001:db8:1::1", IFA_F_PERMANENT);
    assert_string_equal(chosen(), "2001:db8:1::1");
    old->flags = 0;
    assert_string_equal(chosen(), "2001:db8:9::1");
}

static void the_link_of_the_default_route_comes_first(void **state)
{
    (void)state;
    add(VPN, "2001:db8:1::1", IFA_F_PERMANENT);
    hints.routed = add(LAN, "2001:db8:2::1", 0)->address;
    assert_string_equal(chosen(), "2001:db8:2::1");
}

static void a_node_with_ipv4_takes_no_address_of_an_unrelated_link(void **state)
{
    (void)state;
    add(VPN, "fd7a::1", 0);
    assert_string_equal(chosen(), "fd7a::1");
    hints.beside = netip_to4(&add(LAN, "10.0.0.1", 0)->address);
    assert_string_equal(chosen(), "::");
    add(LAN, "fd80::1", 0);
    assert_string_equal(chosen(), "fd80::1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(unstable_and_inner_addresses_are_never_chosen, reset),
        cmocka_unit_test_setup(global_beats_local_and_static_beats_leased, reset),
        cmocka_unit_test_setup(the_current_address_stays_until_it_is_deprecated, reset),
        cmocka_unit_test_setup(the_link_of_the_default_route_comes_first, reset),
        cmocka_unit_test_setup(a_node_with_ipv4_takes_no_address_of_an_unrelated_link, reset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
