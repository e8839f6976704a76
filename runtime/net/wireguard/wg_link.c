/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/wireguard/wg_link.h"

#include "base/base.h"
#include "runtime/net/fastpath/tc_hooks.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netroute.h"

#include <libmnl/libmnl.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>

int wg_link_create(struct netlink *nl, struct err *err)
{
    const struct ifinfomsg info = {.ifi_family = AF_UNSPEC};
    struct nlmsghdr *msg = netlink_request(nl, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &info,
                                           sizeof(info), "create link " NETNAME_MESH);
    mnl_attr_put_strz(msg, IFLA_IFNAME, NETNAME_MESH);
    struct nlattr *link = mnl_attr_nest_start(msg, IFLA_LINKINFO);
    mnl_attr_put_strz(msg, IFLA_INFO_KIND, "wireguard");
    mnl_attr_nest_end(msg, link);
    return netlink_flush(nl, err);
}

static bool has_address(const struct netaddresses *present, uint32_t index,
                        const struct in6_addr *address)
{
    for (size_t i = 0; i < present->n; i++)
        if (present->list[i].index == index && netip_equal(&present->list[i].address, address))
            return true;
    return false;
}

static bool wants_address(const struct wireguard_config *config, const struct in6_addr *address)
{
    for (size_t i = 0; i < config->addresses_n; i++)
        if (config->addresses[i].s_addr == netip_to4(address).s_addr)
            return true;
    return false;
}

/* With link scope they are never taken for an address by which others reach this machine. */
static int sync_addresses(struct netlink *nl, const struct netdev *dev,
                          const struct wireguard_config *config, struct err *err)
{
    cleanup_netaddresses struct netaddresses present = {0};
    int rc = netaddresses_read(nl, &present, err);
    if (rc < 0)
        return rc;
    if (!dev->up) {
        netdev_no_ipv6(nl, NETNAME_MESH);
        tc_hooks_prepare(nl, dev); /* later it would lose packets */
        netlink_optional(nl);
    }
    if (!dev->up || dev->mtu != config->mtu)
        netdev_up(nl, NETNAME_MESH, config->mtu);
    for (size_t i = 0; i < config->addresses_n; i++) {
        const struct in6_addr address = netip_from4(config->addresses[i]);
        if (!has_address(&present, dev->index, &address))
            netdev_add_address(nl, dev->index, &address, RT_SCOPE_LINK);
    }
    for (size_t i = 0; i < present.n; i++) {
        const struct netaddress *a = &present.list[i];
        if (a->index == dev->index && netip_is4(&a->address) && !wants_address(config, &a->address))
            netdev_delete_address(nl, dev->index, a);
    }
    return netlink_flush(nl, err);
}

/* Without these routes, packets for a peer would follow the default route in plain text as soon as
 * the device is gone, as when wireguard-go dies. */
static struct net_route unreachable_route(struct in_addr first)
{
    return (struct net_route){
        .table = NETNAME_TABLE_MAIN,
        .prefix = {.address = netip_from4(first), .length = NETIP_4_BITS + NETNAME_MESH_BITS},
        .type = RTN_UNREACHABLE};
}

static struct net_route to_peer(const struct wireguard_route *route)
{
    const struct in6_addr address = netip_from4(route->address);
    return (struct net_route){.table = NETNAME_TABLE_MAIN,
                              .prefix = netprefix_of(&address),
                              .type = RTN_UNICAST,
                              .dev = NETNAME_MESH,
                              .source =
                                  route->source.s_addr ? netip_from4(route->source) : in6addr_any,
                              .mtu = route->mtu};
}

int wg_link_sync(struct netlink *nl, const struct netdevs *devs,
                 const struct wireguard_config *config, struct err *err)
{
    const struct netdev *dev = netdevs_by_name(devs, NETNAME_MESH);
    cleanup_free struct net_route *routes = NULL;
    size_t routes_n = 0;
    LIST_ADD(routes) = unreachable_route(netname_mesh_address(0));
    LIST_ADD(routes) = unreachable_route(netname_relay_address(0));
    for (size_t i = 0; dev && i < config->peers_n; i++)
        for (size_t k = 0; k < config->peers[i].routes_n; k++)
            LIST_ADD(routes) = to_peer(&config->peers[i].routes[k]);
    const int rc = dev ? sync_addresses(nl, dev, config, err) : 0;
    return rc < 0 ? rc : netroute_sync_mesh(nl, devs, routes, routes_n, err);
}
