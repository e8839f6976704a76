/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/subnet_check.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "cluster/api/api.h"
#include "node/common/daemon.h"
#include "node/security/auth/address_rights.h"
#include "runtime/net/host_routes.h"
#include "store/store.h"

#define REMEDY "choose another subnet, or use the macvlan driver to put tasks on the LAN"

static int check_nodes(struct store *store, const struct network_prefix *range, const char *network,
                       const char *subnet, struct err *err)
{
    struct node *nodes;
    size_t n;
    int rv = 0;
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && rv == 0; i++) {
        /* Not address6: many hosts give the rest of their own /64 to containers. */
        if (hostport_is_in(nodes[i].address, range))
            rv = err_set_reason(err, ERR_INVALID, REASON_SUBNET_OVERLAP, network,
                                "subnet %s contains the address of node %s; " REMEDY, subnet,
                                nodes[i].name);
    }
    record_free_list(&node_type, nodes, n);
    return rv;
}

static bool overlaps(const char *lan, const struct network_prefix *range)
{
    struct network_prefix other;
    return netprefix_parse(str_or_empty(lan), &other) &&
           (netprefix_contains(&other, &range->address) ||
            netprefix_contains(range, &other.address));
}

/* Other interfaces do not count: Docker's bridges keep their subnets while a project is imported.
 * Below feature level 10 only this node's LAN is known. */
static int check_lans(const struct daemon *d, const struct network_prefix *range,
                      const char *network, const char *subnet, struct err *err)
{
    cleanup_free char *own = host_routes_lan(d->ip);
    struct node *nodes;
    size_t n;
    const char *found = overlaps(own, range) ? d->name : NULL;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && !found; i++)
        if (!nodes[i].witness && overlaps(nodes[i].lan, range))
            found = nodes[i].name;
    int rv = found ? err_set_reason(err, ERR_INVALID, REASON_SUBNET_OVERLAP, network,
                                    "subnet %s overlaps the LAN of node %s; " REMEDY, subnet, found)
                   : 0;
    record_free_list(&node_type, nodes, n);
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
        (!exists && check_lans(d, &range, network, subnet, err) < 0))
        return err_wrap(err, "network %.60s", str_or_empty(network));
    return 0;
}

int subnet_check_deploy(struct daemon *d, const struct deploy_request *request, struct err *err)
{
    for (size_t i = 0; i < request->own_networks_n; i++) {
        const struct deploy_network *network = &request->own_networks[i];
        cleanup_free char *name = address_rights_network_name(request->name, network);
        if (!network->lan.on && (subnet_check(d, name, network->prefix, err) < 0 ||
                                 subnet_check(d, name, network->prefix6, err) < 0))
            return err->code;
    }
    return 0;
}
