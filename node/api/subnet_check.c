/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/subnet_check.h"

#include "base/base.h"
#include "base/netip.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/common/daemon.h"
#include "store/store.h"

#include <errno.h>
#include <ifaddrs.h>

#define REMEDY "choose another subnet, or use the macvlan driver to put tasks on the LAN"

static int check_nodes(struct store *store, const struct network_prefix *range, const char *network,
                       const char *subnet, struct err *err)
{
    struct node *nodes;
    size_t n;
    int rv = 0;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        char host[INET6_ADDRSTRLEN];
        struct in6_addr address;
        str_fill(host, sizeof(host), str_or_empty(nodes[i].address));
        host[strcspn(host, ":")] = '\0';
        if (netip_parse(host, &address) && netprefix_contains(range, &address))
            rv = err_set_reason(err, ERR_INVALID, REASON_SUBNET_OVERLAP, network,
                                "subnet %s contains the address of node %s; " REMEDY, subnet,
                                nodes[i].name);
    }
    record_free_list(&node_type, nodes, n);
    return rv;
}

static struct in_addr address_of(const struct sockaddr *address)
{
    return ((const struct sockaddr_in *)(const void *)address)->sin_addr;
}

/* Other interfaces do not count: Docker's bridges keep their subnets while a project is imported.
 */
static int check_lan(const struct daemon *d, const struct network_prefix *range,
                     const char *network, const char *subnet, struct err *err)
{
    struct ifaddrs *all;
    int rv = 0;
    if (getifaddrs(&all) < 0)
        return err_errno(err, errno, "list this node's addresses");
    for (const struct ifaddrs *i = all; i && rv == 0; i = i->ifa_next) {
        if (!i->ifa_addr || !i->ifa_netmask || i->ifa_addr->sa_family != AF_INET ||
            address_of(i->ifa_addr).s_addr != d->ip.s_addr)
            continue;
        const struct in6_addr own = netip_from4(d->ip);
        const int bits = __builtin_popcount(address_of(i->ifa_netmask).s_addr);
        const struct network_prefix lan = netprefix_around(&own, (uint8_t)(NETIP_4_BITS + bits));
        if (netprefix_contains(&lan, &range->address) || netprefix_contains(range, &lan.address))
            rv = err_set_reason(err, ERR_INVALID, REASON_SUBNET_OVERLAP, network,
                                "subnet %s overlaps the LAN of node %s (%s); " REMEDY, subnet,
                                d->name, i->ifa_name);
    }
    freeifaddrs(all);
    return rv;
}

int subnet_check(struct daemon *d, const char *network, const char *subnet, struct err *err)
{
    cleanup_of(network) struct network row = {0};
    struct network_prefix range;
    if (!netprefix_parse(str_or_empty(subnet), &range) || !netprefix_valid(&range))
        return 0;
    const bool exists = store_find(d->store, TABLE_NETWORK, str_or_empty(network), &row) == 0 &&
                        str_equal(row.prefix, subnet);
    if (check_nodes(d->store, &range, network, subnet, err) < 0 ||
        (!exists && check_lan(d, &range, network, subnet, err) < 0))
        return err_wrap(err, "network %.60s", str_or_empty(network));
    return 0;
}

int subnet_check_deploy(struct daemon *d, const struct deploy_request *request, struct err *err)
{
    for (size_t i = 0; i < request->own_networks_n; i++) {
        const struct deploy_network *network = &request->own_networks[i];
        const char *given = str_or_empty(network->name);
        cleanup_free char *name = network->full
                                      ? str_copy(given)
                                      : str_printf("%s_%s", str_or_empty(request->name), given);
        if (!network->lan.on && subnet_check(d, name, network->prefix, err) < 0)
            return err->code;
    }
    return 0;
}
