/* SPDX-License-Identifier: Apache-2.0 */
/* Compares two network states field by field, because their padding may differ. */
#include "node/task/network/netstate.h"

#include "base/base.h"

/* These compare a member of @a and @b: one without padding, and a list. */
#define SAME(member) (memcmp(&a->member, &b->member, sizeof(a->member)) == 0)
#define SAME_LIST(list, same)                                                                      \
    ({                                                                                             \
        bool is_same = a->list##_n == b->list##_n;                                                 \
        for (size_t i = 0; is_same && i < a->list##_n; i++)                                        \
            is_same = same(&a->list[i], &b->list[i]);                                              \
        is_same;                                                                                   \
    })

static bool same_prefix(const struct network_prefix *a, const struct network_prefix *b)
{
    return SAME(address) && SAME(length);
}

static bool same_address(const struct network_address *a, const struct network_address *b)
{
    return SAME(address) && same_prefix(&a->network, &b->network) && SAME(interface);
}

static bool same_lan(const struct network_lan *a, const struct network_lan *b)
{
    return str_equal(a->parent, b->parent) && SAME(address) &&
           same_prefix(&a->prefix, &b->prefix) && SAME(gateway) && SAME(mac) &&
           str_equal(a->name, b->name);
}

static bool same_interface(const struct network_interface *a, const struct network_interface *b)
{
    return str_equal(a->name, b->name) && SAME(mac) && SAME(gateway);
}

static bool same_endpoint(const struct network_endpoint *a, const struct network_endpoint *b)
{
    return str_equal(a->id, b->id) && str_equal(a->netns, b->netns) &&
           SAME_LIST(addresses, same_address) && SAME_LIST(lans, same_lan) &&
           SAME_LIST(interfaces, same_interface) && SAME(mac) && SAME(has_net_admin);
}

static bool same_peer(const struct network_peer *a, const struct network_peer *b)
{
    return SAME(id) && SAME(underlay) && SAME(encrypted) && SAME(sealed) && SAME(twin) &&
           SAME(plain) && SAME(mtu);
}

static bool same_remote(const struct network_remote *a, const struct network_remote *b)
{
    return SAME(address) && SAME(peer);
}

static bool same_backend(const struct network_backend *a, const struct network_backend *b)
{
    return SAME(address) && SAME(port);
}

static bool same_publish(const struct network_publish *a, const struct network_publish *b)
{
    return SAME(protocol) && SAME(port) && SAME(has6) && SAME_LIST(backends, same_backend) &&
           SAME(address);
}

static bool same_port(const struct network_service_port *a, const struct network_service_port *b)
{
    return SAME(protocol) && SAME(port) && SAME(target);
}

static bool same_service(const struct network_service *a, const struct network_service *b)
{
    return SAME(address) && SAME_LIST(backends, netip_equal) && SAME_LIST(ports, same_port) &&
           SAME_LIST(splits, same_publish);
}

static bool same_identity(const struct network_identity *a, const struct network_identity *b)
{
    return SAME(task) && SAME(service);
}

static bool same_string(char *const *a, char *const *b)
{
    return str_equal(*a, *b);
}

static bool same_egress_service(const struct egress_service *a, const struct egress_service *b)
{
    for (size_t layer = 0; layer < EGRESS_LAYERS; layer++)
        if (!SAME(rules[layer].restricts) ||
            !str_equal(str_or_empty(a->rules[layer].text), str_or_empty(b->rules[layer].text)))
            return false;
    return SAME(id) && SAME_LIST(containers, same_string);
}

static bool same_egress(const struct egress_state *a, const struct egress_state *b)
{
    if (!a || !b)
        return a == b;
    return SAME_LIST(services, same_egress_service) && SAME_LIST(nodes, same_prefix) &&
           SAME(has_ingress);
}

static bool same_state(const struct network_state *a, const struct network_state *b)
{
    return SAME(node_id) && SAME(underlay) && same_prefix(&a->pool, &b->pool) && SAME(vxlan_port) &&
           SAME(mesh_port) && SAME(vxlan_id) && SAME_LIST(networks, same_prefix) &&
           SAME_LIST(endpoints, same_endpoint) && SAME_LIST(peers, same_peer) &&
           SAME_LIST(remotes, same_remote) && SAME_LIST(publishes, same_publish) &&
           SAME_LIST(services, same_service) && SAME_LIST(identities, same_identity) &&
           SAME_LIST(internals, same_prefix) && same_egress(a->egress, b->egress) &&
           SAME_LIST(gateways, netip_equal) && SAME(has_old_nodes) && SAME(has_router);
}

bool netstate_equal(const struct netstate *a, const struct netstate *b)
{
    return same_state(&a->state, &b->state);
}
