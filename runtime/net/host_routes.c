/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/host_routes.h"

#include "base/base.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netname.h"

#include <ifaddrs.h>
#include <libmnl/libmnl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

enum {
    ROUTE_BITS_MIN = 7, /* VPNs replace the default route with shorter ones, such as 0.0.0.0/1 */
};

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

struct search {
    const struct network_prefix *ranges;
    size_t n;
    bool *overlaps;
    uint32_t mesh_index; /* of the WireGuard device, whose addresses have routes of the kernel's */
};

static void on_route(const struct nlmsghdr *msg, void *arg)
{
    const struct search *search = arg;
    if (!msg || msg->nlmsg_type != RTM_NEWROUTE ||
        mnl_nlmsg_get_payload_len(msg) < sizeof(struct rtmsg))
        return;
    const struct rtmsg *info = mnl_nlmsg_get_payload(msg);
    if ((info->rtm_family != AF_INET && info->rtm_family != AF_INET6) ||
        (info->rtm_type != RTN_UNICAST && info->rtm_type != RTN_LOCAL) ||
        info->rtm_protocol == NETNAME_PROTOCOL || info->rtm_protocol == NETNAME_MESH_PROTOCOL ||
        info->rtm_dst_len < ROUTE_BITS_MIN)
        return;
    const struct nlattr *attrs[RTA_OIF + 1];
    struct network_prefix route = netprefix_all(info->rtm_family == AF_INET6);
    route.length += info->rtm_dst_len;
    netlink_attributes(msg, sizeof(*info), attrs, RTA_OIF);
    if (search->mesh_index && netlink_u32(attrs[RTA_OIF]) == search->mesh_index)
        return;
    netlink_address(attrs[RTA_DST], &route.address);
    for (size_t i = 0; i < search->n; i++)
        search->overlaps[i] |= netprefix_contains(&route, &search->ranges[i].address) ||
                               netprefix_contains(&search->ranges[i], &route.address);
}

int host_routes_overlap(const struct network_prefix *ranges, size_t n, bool *ret_overlaps,
                        struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    const struct rtmsg all_families = {.rtm_family = AF_UNSPEC};
    if (netlink_open(NETLINK_ROUTE, &nl, err) < 0)
        return err->code;
    memset(ret_overlaps, 0, n * sizeof(*ret_overlaps));
    netlink_dump(nl, RTM_GETROUTE, &all_families, sizeof(all_families));
    struct search search = {.ranges = ranges,
                            .n = n,
                            .overlaps = ret_overlaps,
                            .mesh_index = if_nametoindex(NETNAME_MESH)};
    return netlink_dump_run(nl, on_route, &search, err);
}
