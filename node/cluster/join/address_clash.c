/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/join/address_clash.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "node/common/daemon.h"
#include "node/network/mesh/routing.h"
#include "runtime/net/host_routes.h"

static bool is_translated(const struct daemon *d, const char *address, const char *source)
{
    struct in6_addr announced, seen;
    struct network_prefix lan;
    if (!hostport_parse(address, &announced, NULL) || !hostport_parse(source, &seen, NULL) ||
        !netip_is4(&announced) || netip_equal(&announced, &seen))
        return false;
    cleanup_free char *text = host_routes_lan(d->ip);
    return !netprefix_parse(str_or_empty(text), &lan) || !netprefix_contains(&lan, &announced) ||
           !netprefix_contains(&lan, &seen);
}

/* The state has better answers for a machine that asks again, and for a name that is taken. */
static bool is_same_node(const struct node *a, const struct node *b)
{
    return str_equal(a->name, b->name) ||
           (a->public_key.len == b->public_key.len &&
            memcmp(a->public_key.data, b->public_key.data, a->public_key.len) == 0);
}

int address_clash_check(struct daemon *d, const struct node *joiner, const char *source,
                        struct err *err)
{
    struct node *nodes;
    size_t n;
    int rv = 0;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n && rv == 0; i++)
        if (nodes[i].status == NODE_UP && str_equal(nodes[i].address, joiner->address) &&
            !is_same_node(&nodes[i], joiner) && !routing_is_hidden(d->mesh, nodes[i].id) &&
            !is_translated(d, joiner->address, source))
            rv = err_set(err, ERR_EXISTS,
                         "node %s already has the address %s; start this node with another "
                         "--address, or run 'wherry node rm' if that node is gone",
                         nodes[i].name, joiner->address);
    record_free_list(&node_type, nodes, n);
    return rv;
}
