/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/os/seed_network.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "cli/os/seed_file.h"

bool seed_network_has(const struct seed_file *seed, const char *address)
{
    cleanup_free char *items = str_copy(seed->values[SEED_ADDRESS]);
    struct network_prefix own;
    struct in6_addr ip;
    if (!hostport_parse(address, &ip, NULL))
        return false;
    for (char *rest = items; rest;)
        if (netprefix_parse(strsep(&rest, "\n"), &own) && netip_equal(&own.address, &ip))
            return true;
    return false;
}

static bool has_ipv4(const struct seed_file *seed)
{
    cleanup_free char *items = str_copy(seed->values[SEED_ADDRESS]);
    for (char *rest = items; rest;)
        if (!strchr(strsep(&rest, "\n"), ':'))
            return true;
    return false;
}

static int check_address(const char *text, struct err *err)
{
    struct network_prefix own;
    /* Every address of a /31 or /32 is usable. */
    if (!netprefix_parse(text, &own) || !netprefix_is4(&own) || netprefix_bits(&own) > 30)
        return 0;
    const struct network_prefix network = netprefix_around(&own.address, own.length);
    const struct in6_addr last = netprefix_last(&network);
    if (netip_equal(&own.address, &network.address) || netip_equal(&own.address, &last))
        return err_set(
            err, ERR_INVALID,
            "%s is a network or broadcast address: set --address to the machine's own address",
            text);
    return 0;
}

static int check_gateway(const struct seed_file *seed, const char *text, struct err *err)
{
    if (seed_network_has(seed, text))
        return err_set(
            err, ERR_INVALID,
            "the gateway %s is the machine's own address: set --gateway to the router's address",
            text);
    /* Router advertisements can supply an IPv6 address, but DHCP is off. */
    if (!strchr(text, ':') && !has_ipv4(seed))
        return err_set(err, ERR_INVALID, "the gateway %s requires an IPv4 --address", text);
    return 0;
}

static int check_join(const char *text, struct err *err)
{
    char host[HOSTPORT_HOST_MAX];
    struct in6_addr ip;
    const bool is_ip = netip_parse(hostport_host(text, host), &ip);
    if (!is_ip && !host[strspn(host, "0123456789.")])
        return err_set(err, ERR_INVALID, "--join %.60s is not a valid IP address", text);
    if (str_equal(host, "localhost") ||
        (is_ip && (str_starts(host, "127.") || IN6_IS_ADDR_LOOPBACK(&ip))))
        return err_set(err, ERR_INVALID,
                       "cannot join %.60s, which would be the new machine itself: set --join to "
                       "the network address of an existing node",
                       text);
    return 0;
}

int seed_network_check(const struct seed_file *seed, struct err *err)
{
    cleanup_free char *addresses = str_copy(seed->values[SEED_ADDRESS]);
    cleanup_free char *gateways = str_copy(seed->values[SEED_GATEWAY]);
    cleanup_free char *nodes = str_copy(seed->values[SEED_JOIN]);
    int rv = 0;
    for (char *rest = addresses; rest && rv == 0;)
        rv = check_address(strsep(&rest, "\n"), err);
    for (char *rest = gateways; rest && rv == 0;)
        rv = check_gateway(seed, strsep(&rest, "\n"), err);
    for (char *rest = nodes; rest && rv == 0;)
        rv = check_join(strsep(&rest, "\n"), err);
    return rv;
}
