/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/host_routes.h"

#include "base/base.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"

#include <ifaddrs.h>
#include <linux/rtnetlink.h>

static struct in_addr address_of(const struct sockaddr *address)
{
    return ((const struct sockaddr_in *)(const void *)address)->sin_addr;
}

char *host_routes_lan(struct in_addr address)
{
    struct ifaddrs *all;
    char *lan = NULL;
    if (getifaddrs(&all) < 0)
        return NULL;
    for (const struct ifaddrs *i = all; i && !lan; i = i->ifa_next) {
        if (!i->ifa_addr || !i->ifa_netmask || i->ifa_addr->sa_family != AF_INET ||
            address_of(i->ifa_addr).s_addr != address.s_addr)
            continue;
        char text[INET6_ADDRSTRLEN];
        const in_addr_t mask = address_of(i->ifa_netmask).s_addr;
        const struct in6_addr first = netip_from4((struct in_addr){address.s_addr & mask});
        lan = str_printf("%s/%d", netip_text(&first, text), __builtin_popcount(mask));
    }
    freeifaddrs(all);
    return lan;
}

uint32_t host_routes_mtu(const struct in6_addr *address)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    cleanup_netaddresses struct netaddresses addresses = {0};
    struct err err;
    if (netlink_open(NETLINK_ROUTE, &nl, &err) < 0 || netaddresses_read(nl, &addresses, &err) < 0 ||
        netdevs_read(nl, &devs, &err) < 0)
        return 0;
    for (size_t i = 0; i < addresses.n; i++) {
        const struct netdev *dev = netdevs_by_index(&devs, addresses.list[i].index);
        if (dev && netip_equal(&addresses.list[i].address, address))
            return dev->mtu;
    }
    return 0;
}
