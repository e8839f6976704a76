/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/netplan.h"

#include "base/base.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <stdarg.h>

enum {
    NODE_ID_MAX = 65535,
    VXLAN_ID_MAX = 0xffffff,
    PREFIX_MIN = 8, /* bits of a network outside the pool */
    PREFIX6_MAX = 126,
};

/* Order of two numbers. */
static int order(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

static int compare_prefixes(const void *a, const void *b)
{
    const struct network_prefix *x = a, *y = b;
    int by_address = netip_compare(&x->address, &y->address);
    return by_address ? by_address : order(x->length, y->length);
}

int netplan_compare_routes(const void *a, const void *b)
{
    const struct net_route *x = a, *y = b;
    int by_table = order(x->table, y->table);
    return by_table ? by_table : compare_prefixes(&x->prefix, &y->prefix);
}

int netplan_compare_neighbors(const void *a, const void *b)
{
    const struct net_neighbor *x = a, *y = b;
    int by_dev = strcmp(x->dev, y->dev);
    return by_dev ? by_dev : netip_compare(&x->address, &y->address);
}

int netplan_compare_tunnels(const void *a, const void *b)
{
    const struct net_tunnel *x = a, *y = b;
    return memcmp(x->mac, y->mac, NETNAME_MAC);
}

int netplan_compare_rules(const void *a, const void *b)
{
    const struct net_rule *x = a, *y = b;
    if (x->six != y->six)
        return order(x->six, y->six);
    if (x->kind != y->kind)
        return order(x->kind, y->kind);
    if (x->kind == NET_RULE_RANGE)
        return compare_prefixes(&x->to, &y->to);
    return x->mark != y->mark ? order(x->mark, y->mark)
                              : memcmp(&x->from, &y->from, sizeof(x->from));
}

static int compare_ports(const void *a, const void *b)
{
    const struct net_port *x = a, *y = b;
    return strcmp(x->name, y->name);
}

static int compare_peers(const void *a, const void *b)
{
    const struct network_peer *const *x = a, *const *y = b;
    return order((*x)->id, (*y)->id);
}

static int compare_publishes(const void *a, const void *b)
{
    const struct network_publish *const *x = a, *const *y = b;
    int by_protocol = order((*x)->protocol, (*y)->protocol);
    int by_port = by_protocol ? by_protocol : order((*x)->port, (*y)->port);
    return by_port ? by_port : netip_compare(&(*x)->address, &(*y)->address);
}

/* Remember the first row that is left out. */
static void problem(struct netplan *plan, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void problem(struct netplan *plan, const char *fmt, ...)
{
    if (plan->problem.code)
        return;
    char text[200];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    err_set(&plan->problem, ERR_INVALID, "%s", text);
}

/* NULL, or why @p cannot be the range of a network. */
static const char *network_fault(const struct network_prefix *pool, const struct network_prefix *p)
{
    unsigned bits = netprefix_bits(p);
    if (!netprefix_valid(p))
        return "invalid prefix";
    if (!netprefix_is4(p))
        return bits < PREFIX_MIN || bits > PREFIX6_MAX ? "prefix length must be 8 to 126 bits"
                                                       : NULL;
    bool inside = netprefix_contains(pool, &p->address);
    if (bits < (inside ? netprefix_bits(pool) : PREFIX_MIN) ||
        (!inside && netprefix_contains(p, &pool->address)))
        return "prefix must be entirely inside or entirely outside the address pool";
    return NULL;
}

static void plan_networks(struct netplan *plan)
{
    const struct network_state *state = plan->state;
    struct network_prefix *sorted = mem_alloc(state->networks_n + 1, sizeof(*sorted));
    if (state->networks_n)
        memcpy(sorted, state->networks, state->networks_n * sizeof(*sorted));
    qsort(sorted, state->networks_n, sizeof(*sorted), compare_prefixes);
    for (size_t i = 0; i < state->networks_n; i++) {
        const struct network_prefix *p = &sorted[i];
        const struct network_prefix *before =
            plan->networks_n ? &sorted[plan->networks_n - 1] : NULL;
        const char *fault = network_fault(&state->pool, p);
        char text[INET6_ADDRSTRLEN];
        if (!fault && before && netprefix_contains(before, &p->address))
            fault = "overlaps another network";
        if (fault)
            problem(plan, "network %s/%u: %s", netip_text(&p->address, text), netprefix_bits(p),
                    fault);
        else
            sorted[plan->networks_n++] = *p;
        plan->six |= !fault && !netprefix_is4(p);
    }
    plan->networks = sorted;
}

bool netplan_is_ours(const struct netplan *plan, const struct in6_addr *address)
{
    /* The last range that begins before it: they do not overlap. */
    size_t low = 0, high = plan->networks_n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (netip_compare(&plan->networks[middle].address, address) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 && netprefix_contains(&plan->networks[low - 1], address);
}

/* The pool, and what lies outside of it, by address. */
static void plan_ranges(struct netplan *plan)
{
    const struct network_prefix *pool = &plan->state->pool;
    plan->ranges = mem_alloc(plan->networks_n + 1, sizeof(*plan->ranges));
    plan->ranges[plan->ranges_n++] = *pool;
    for (size_t i = 0; i < plan->networks_n; i++)
        if (!netprefix_contains(pool, &plan->networks[i].address))
            plan->ranges[plan->ranges_n++] = plan->networks[i];
    qsort(plan->ranges, plan->ranges_n, sizeof(*plan->ranges), compare_prefixes);
}

static const struct network_peer *find_peer(const struct netplan *plan, uint32_t id)
{
    const struct network_peer key = {.id = id}, *key_p = &key;
    const struct network_peer **found =
        bsearch(&key_p, plan->peers, plan->peers_n, sizeof(*plan->peers), compare_peers);
    return found ? *found : NULL;
}

static void plan_peers(struct netplan *plan)
{
    const struct network_state *state = plan->state;
    plan->peers = mem_alloc(state->peers_n + 1, sizeof(*plan->peers));
    for (size_t i = 0; i < state->peers_n; i++) {
        const struct network_peer *peer = &state->peers[i];
        if (peer->id == 0 || peer->id > NODE_ID_MAX || peer->id == state->node_id ||
            (peer->encrypted ? state->mesh_port == 0 : peer->underlay.s_addr == 0))
            problem(plan, "peer %u: requires a unique ID from 1 to %d and an address", peer->id,
                    NODE_ID_MAX);
        else
            plan->peers[plan->peers_n++] = peer;
    }
    qsort(plan->peers, plan->peers_n, sizeof(*plan->peers), compare_peers);
    size_t kept = 0;
    for (size_t i = 0; i < plan->peers_n; i++) {
        const struct network_peer *peer = plan->peers[i];
        const in_addr_t underlay = peer->underlay.s_addr;
        bool known = underlay != 0 && underlay == state->underlay.s_addr;
        for (size_t j = 0; j < kept; j++)
            known |= plan->peers[j]->id == peer->id ||
                     (underlay != 0 && plan->peers[j]->underlay.s_addr == underlay);
        if (known)
            problem(plan, "peer %u: another node has the same ID or address", peer->id);
        else
            plan->peers[kept++] = peer;
    }
    plan->peers_n = kept;
    if (kept && !plan->tunnelled) {
        problem(plan, "%zu peers, but this node has no address to reach them from", kept);
        plan->peers_n = 0;
    }
    for (size_t i = 0; i < plan->peers_n; i++)
        plan->by_hop |= plan->peers[i]->twin || state->underlay.s_addr == 0;
    /* Where the old hop was the node's address, connections and containers may still use it. */
    plan->old_hops = (state->has_old_nodes && plan->peers_n > 0) ||
                     (plan->link.has_old_hop && (plan->by_hop || state->underlay.s_addr == 0));
    if (plan->by_hop)
        plan->source = (state->has_old_nodes ? netname_old_hop : netname_peer_hop)(state->node_id);
}

/* Why @endpoint cannot be connected, or NULL. */
static const char *endpoint_fault(const struct netplan *plan,
                                  const struct network_endpoint *endpoint)
{
    if (!endpoint->id || !endpoint->id[0] || !endpoint->netns || !endpoint->netns[0])
        return "requires an ID and a network namespace";
    if (endpoint->addresses_n == 0 || endpoint->addresses_n > NETWORK_ENDPOINT_ADDRESSES)
        return "needs 1 to 32 addresses";
    for (size_t i = 0; i < endpoint->addresses_n; i++) {
        const struct network_address *a = &endpoint->addresses[i];
        if (!netprefix_valid(&a->network) || !netprefix_contains(&a->network, &a->address))
            return "an address is outside its network";
        if (!netplan_is_ours(plan, &a->address))
            return "an address is outside the cluster's ranges";
        for (size_t j = 0; j < i; j++)
            if (netip_equal(&endpoint->addresses[j].address, &a->address))
                return "duplicate address";
    }
    return NULL;
}

/* An address and which port has it. */
struct owner {
    struct in6_addr address;
    size_t port;
};

static int compare_owners(const void *a, const void *b)
{
    const struct owner *x = a, *y = b;
    int by_address = netip_compare(&x->address, &y->address);
    return by_address ? by_address : order(x->port, y->port);
}

/* Leave out the endpoints with an address that another has. Each has one port so far. */
static void unique_port_addresses(struct netplan *plan)
{
    struct owner *owners =
        mem_alloc(plan->ports_n * NETWORK_ENDPOINT_ADDRESSES + 1, sizeof(*owners));
    size_t n = 0, kept = 0;
    for (size_t i = 0; i < plan->ports_n; i++)
        for (size_t j = 0; j < plan->ports[i].endpoint->addresses_n; j++)
            owners[n++] = (struct owner){plan->ports[i].endpoint->addresses[j].address, i};
    qsort(owners, n, sizeof(*owners), compare_owners);
    for (size_t i = 1; i < n; i++) {
        if (!netip_equal(&owners[i].address, &owners[i - 1].address))
            continue;
        struct net_port *port = &plan->ports[owners[i].port];
        if (port->endpoint)
            problem(plan, "container %s: another container has the same address",
                    port->endpoint->id);
        port->endpoint = NULL;
    }
    for (size_t i = 0; i < plan->ports_n; i++)
        if (plan->ports[i].endpoint)
            plan->ports[kept++] = plan->ports[i];
    plan->ports_n = kept;
    free(owners);
}

void netplan_port_name(const struct network_endpoint *endpoint,
                       const struct network_interface *interface, char out[NETNAME_NAME])
{
    cleanup_buf struct buf key = BUF_INIT;
    char text[INET6_ADDRSTRLEN];
    buf_puts(&key, str_or_empty(endpoint->id));
    if (interface)
        buf_printf(&key, " %s", mac_address_text(interface->mac, text));
    for (size_t i = 0; interface && i < endpoint->addresses_n; i++) {
        const struct network_address *a = &endpoint->addresses[i];
        if (&endpoint->interfaces[a->interface] == interface && netip_is4(&a->address))
            buf_printf(&key, " %s", netip_text(&a->address, text));
    }
    netname_port_name(key.data, out);
}

bool netplan_port_has(const struct net_port *port, const struct network_address *address)
{
    return !port->interface || port->interface == &port->endpoint->interfaces[address->interface];
}

static struct net_port port_of(const struct network_endpoint *endpoint,
                               const struct network_interface *interface)
{
    struct net_port port = {.endpoint = endpoint, .interface = interface};
    const uint8_t *mac = interface ? interface->mac : endpoint->mac;
    netplan_port_name(endpoint, interface, port.name);
    if (mac_address_is_set(mac))
        memcpy(port.mac, mac, NETNAME_MAC);
    else
        netname_inner_mac(endpoint->id, port.mac);
    return port;
}

static void unique_port_names(struct netplan *plan)
{
    size_t kept = 0;
    qsort(plan->ports, plan->ports_n, sizeof(*plan->ports), compare_ports);
    for (size_t i = 0; i < plan->ports_n; i++) {
        if (kept && compare_ports(&plan->ports[kept - 1], &plan->ports[i]) == 0)
            problem(plan, "container %s: another container has the same device name %s",
                    plan->ports[i].endpoint->id, plan->ports[i].name);
        else
            plan->ports[kept++] = plan->ports[i];
    }
    plan->ports_n = kept;
}

static void plan_ports(struct netplan *plan)
{
    const struct network_state *state = plan->state;
    size_t most = 1;
    for (size_t i = 0; i < state->endpoints_n; i++)
        most += 1 + state->endpoints[i].interfaces_n;
    plan->ports = mem_alloc(most, sizeof(*plan->ports));
    for (size_t i = 0; i < state->endpoints_n; i++) {
        const struct network_endpoint *endpoint = &state->endpoints[i];
        const char *fault = endpoint_fault(plan, endpoint);
        const bool one =
            endpoint->interfaces_n == 0 || (plan->link.one_veth && plan->link.one_veth[i]);
        if (fault)
            problem(plan, "container %s: %s", str_or_empty(endpoint->id), fault);
        else
            plan->ports[plan->ports_n++] = port_of(endpoint, one ? NULL : endpoint->interfaces);
    }
    unique_port_names(plan);
    unique_port_addresses(plan);
    for (size_t i = 0, n = plan->ports_n; i < n; i++) {
        const struct network_endpoint *endpoint = plan->ports[i].endpoint;
        for (size_t k = 1; plan->ports[i].interface && k < endpoint->interfaces_n; k++)
            plan->ports[plan->ports_n++] = port_of(endpoint, &endpoint->interfaces[k]);
    }
    unique_port_names(plan);
}

/* Add a route. A later one outranks those before it. */
static void add_route(struct netplan *plan, const struct net_route *route)
{
    plan->routes[plan->routes_n] = *route;
    plan->routes[plan->routes_n].rank = (uint32_t)plan->routes_n;
    plan->routes_n++;
}

static void add_neighbor(struct netplan *plan, const char *dev, const struct in6_addr *address,
                         const uint8_t mac[NETNAME_MAC])
{
    struct net_neighbor *neighbor = &plan->neighbors[plan->neighbors_n++];
    str_fill(neighbor->dev, sizeof(neighbor->dev), dev);
    neighbor->address = *address;
    memcpy(neighbor->mac, mac, NETNAME_MAC);
}

/* This machine's address as what is at @address sees it. */
static struct in6_addr source_for(const struct netplan *plan, const struct in6_addr *address)
{
    return netip_is4(address) ? netip_from4(plan->source) : plan->source6;
}

static void plan_port_routes(struct netplan *plan, const struct net_port *port)
{
    for (size_t i = 0; i < port->endpoint->addresses_n; i++) {
        if (!netplan_port_has(port, &port->endpoint->addresses[i]))
            continue;
        struct net_route route = {.table = NETNAME_TABLE_MAIN, .type = RTN_UNICAST};
        route.prefix = netprefix_of(&port->endpoint->addresses[i].address);
        route.source = source_for(plan, &route.prefix.address);
        str_fill(route.dev, sizeof(route.dev), port->name);
        add_route(plan, &route);
        add_neighbor(plan, port->name, &route.prefix.address, port->mac);
    }
}

static bool is_linked(const struct netplan *plan, const struct network_peer *peer)
{
    struct in6_addr underlay = netip_from4(peer->underlay);
    return plan->link.dev[0] && netprefix_contains(&plan->link.prefix, &underlay);
}

const uint8_t *netplan_peer_mac(const struct netplan *plan, const struct network_peer *peer)
{
    const struct net_link *link = &plan->link;
    struct net_neighbor key = {.address = netip_from4(peer->underlay)};
    memcpy(key.dev, link->dev, sizeof(key.dev));
    const struct net_neighbor *found = link->machines_n && is_linked(plan, peer)
                                           ? bsearch(&key, link->machines, link->machines_n,
                                                     sizeof(key), netplan_compare_neighbors)
                                           : NULL;
    return found ? found->mac : NULL;
}

/* Its hop by a plain route, for probes: where there is none it must not be the tunnel that answers.
 */
static void plan_plain_hop(struct netplan *plan, const struct network_peer *peer,
                           struct in_addr address)
{
    struct net_route route = {.table = NETNAME_MARK_PLAIN, .type = RTN_UNREACHABLE};
    struct in6_addr hop = netip_from4(address);
    route.prefix = netprefix_of(&hop);
    plan->linked |= is_linked(plan, peer);
    if (is_linked(plan, peer) && !peer->encrypted) {
        route.type = RTN_UNICAST;
        str_fill(route.dev, sizeof(route.dev), plan->link.dev);
        route.via = netip_from4(peer->underlay);
    }
    add_route(plan, &route);
}

/* The address that stands for @peer as a next hop, of one family. */
static struct in6_addr hop_of(uint32_t id, bool six)
{
    return six ? netname_peer_hop6(id) : netip_from4(netname_peer_hop(id));
}

/* Packets of IPv6 of fewer bytes than every link takes are none. */
static uint32_t mtu_of(const struct network_peer *peer, bool six)
{
    return six && peer->mtu && peer->mtu < NETWORK_MTU6_MIN ? NETWORK_MTU6_MIN : peer->mtu;
}

static void plan_hop(struct netplan *plan, struct in6_addr hop, struct in6_addr own,
                     const uint8_t mac[NETNAME_MAC])
{
    add_neighbor(plan, NETNAME_TUNNEL, &hop, mac);
    add_route(plan, &(struct net_route){.table = NETNAME_TABLE_MAIN,
                                        .prefix = netprefix_of(&hop),
                                        .type = RTN_UNICAST,
                                        .dev = NETNAME_TUNNEL,
                                        .source = own});
}

/* Of one family: what its mark leads to, and its hop itself, for probes and as what its containers
 * see of it. */
static void plan_peer_family(struct netplan *plan, const struct network_peer *peer,
                             const uint8_t mac[NETNAME_MAC], bool six)
{
    uint32_t mark = NETNAME_MARK | peer->id;
    struct in6_addr hop = hop_of(peer->id, six);
    LIST_ADD(plan->rules) = (struct net_rule){.mark = mark, .six = six};
    struct net_route all = {.table = mark, .type = RTN_UNICAST, .dev = NETNAME_TUNNEL};
    all.prefix = netprefix_all(six);
    all.via = hop;
    all.mtu = mtu_of(peer, six);
    add_route(plan, &all);
    plan_hop(plan, hop, hop_of(plan->state->node_id, six), mac);
}

static void plan_peer_routes(struct netplan *plan, const struct network_peer *peer)
{
    struct net_tunnel *tunnel = &plan->tunnels[plan->tunnels_n++];
    netname_peer_mac(peer->id, tunnel->mac);
    tunnel->underlay = peer->encrypted ? netname_mesh_address(peer->id) : peer->underlay;
    plan_peer_family(plan, peer, tunnel->mac, false);
    if (plan->six)
        plan_peer_family(plan, peer, tunnel->mac, true);
    plan_plain_hop(plan, peer, netname_peer_hop(peer->id));
    if (!plan->old_hops)
        return;
    plan_hop(plan, netip_from4(netname_old_hop(peer->id)),
             netip_from4(netname_old_hop(plan->state->node_id)), tunnel->mac);
    plan_plain_hop(plan, peer, netname_old_hop(peer->id));
}

static void plan_remote_route(struct netplan *plan, const struct network_remote *remote)
{
    char text[INET6_ADDRSTRLEN];
    const struct network_peer *peer = find_peer(plan, remote->peer);
    bool six = !netip_is4(&remote->address);
    if (!peer || !netplan_is_ours(plan, &remote->address)) {
        problem(plan,
                "remote address %s: node %u is not a peer, or the address is outside the cluster's "
                "ranges",
                netip_text(&remote->address, text), remote->peer);
        return;
    }
    struct net_route route = {
        .table = NETNAME_TABLE_MAIN, .type = RTN_UNICAST, .dev = NETNAME_TUNNEL};
    route.prefix = netprefix_of(&remote->address);
    route.via = hop_of(remote->peer, six);
    route.source = source_for(plan, &remote->address);
    route.mtu = mtu_of(peer, six);
    route.peer = peer->id;
    add_route(plan, &route);
}

/* Of what goes to peers by IPv4: plain routes beside it where they work. When it is known which of
 * several routes to an address counts. */
static void plan_plain_routes(struct netplan *plan)
{
    size_t n = plan->routes_n;
    for (size_t i = 0; i < n; i++) {
        const struct network_peer *peer =
            plan->routes[i].peer ? find_peer(plan, plan->routes[i].peer) : NULL;
        if (!peer || !peer->plain || peer->encrypted || !is_linked(plan, peer) ||
            !netprefix_is4(&plan->routes[i].prefix))
            continue;
        struct net_route plain = {.table = NETNAME_MARK_PLAIN, .type = RTN_UNICAST};
        plain.prefix = plan->routes[i].prefix;
        str_fill(plain.dev, sizeof(plain.dev), plan->link.dev);
        plain.via = netip_from4(peer->underlay);
        add_route(plan, &plain);
    }
    qsort(plan->routes, plan->routes_n, sizeof(*plan->routes), netplan_compare_routes);
}

/* The address of a service is this machine's own as far as routing goes: what leads to a backend is
 * translated before that, the rest ends here. */
static void plan_service_routes(struct netplan *plan)
{
    for (size_t i = 0; i < plan->services_n; i++) {
        struct net_route route = {.table = NETNAME_TABLE_LOCAL, .type = RTN_LOCAL, .dev = "lo"};
        route.prefix = netprefix_of(&plan->services[i]->address);
        route.source = source_for(plan, &route.prefix.address);
        add_route(plan, &route);
    }
}

static int compare_ranked(const void *a, const void *b)
{
    const struct net_route *x = a, *y = b;
    int by_key = netplan_compare_routes(x, y);
    return by_key ? by_key : order(y->rank, x->rank);
}

/* One route per destination, that of the highest rank. That there are several is no fault: an
 * address may be given to a successor a moment before the other machine lets go. */
static void unique_routes(struct netplan *plan)
{
    size_t n = 0;
    qsort(plan->routes, plan->routes_n, sizeof(*plan->routes), compare_ranked);
    for (size_t i = 0; i < plan->routes_n; i++)
        if (n == 0 || netplan_compare_routes(&plan->routes[n - 1], &plan->routes[i]) != 0)
            plan->routes[n++] = plan->routes[i];
    plan->routes_n = n;
}

static int compare_addresses(const void *a, const void *b)
{
    return netip_compare(a, b);
}

/* A container or a service that was given such an address keeps it. The routes are sorted before,
 * and not afterwards. */
static void plan_gateways(struct netplan *plan)
{
    const struct network_state *state = plan->state;
    plan->gateways = mem_alloc(state->gateways_n + 1, sizeof(*plan->gateways));
    for (size_t i = 0; i < state->gateways_n; i++) {
        const struct in6_addr *gateway = &state->gateways[i];
        if (netplan_is_ours(plan, gateway) && !netplan_has_address(plan, gateway) &&
            !netplan_find_service(plan, gateway))
            plan->gateways[plan->gateways_n++] = *gateway;
    }
    qsort(plan->gateways, plan->gateways_n, sizeof(*plan->gateways), compare_addresses);
    for (size_t i = 0; i < plan->gateways_n; i++) {
        struct net_route route = {.table = NETNAME_TABLE_LOCAL, .type = RTN_LOCAL, .dev = "lo"};
        route.prefix = netprefix_of(&plan->gateways[i]);
        route.source = source_for(plan, &route.prefix.address);
        add_route(plan, &route);
    }
}

static void add_range_rule(struct netplan *plan, struct network_prefix range)
{
    LIST_ADD(plan->rules) =
        (struct net_rule){.kind = NET_RULE_RANGE, .six = !netprefix_is4(&range), .to = range};
}

/* Those that belong to no single peer, in the order in which they are safe to add. */
static void plan_rules(struct netplan *plan)
{
    if (plan->peers_n > 0) {
        LIST_ADD(plan->rules) = (struct net_rule){.kind = NET_RULE_TUNNEL};
        LIST_ADD(plan->rules) = (struct net_rule){.mark = NETNAME_MARK_PLAIN};
        add_range_rule(plan, netname_range(CLAIM_HOPS));
    }
    if (plan->peers_n > 0 && plan->six) {
        LIST_ADD(plan->rules) = (struct net_rule){.kind = NET_RULE_TUNNEL, .six = true};
        add_range_rule(plan, netname_range(CLAIM_HOPS6));
    }
    if (plan->state->mesh_port != 0) {
        add_range_rule(plan, netname_range(CLAIM_MESH));
        add_range_rule(plan, netname_range(CLAIM_RELAYS));
    }
    for (size_t i = 0; i < plan->ranges_n && plan->networks_n > 0; i++)
        add_range_rule(plan, plan->ranges[i]);
}

static void plan_routes(struct netplan *plan)
{
    const struct network_state *state = plan->state;
    size_t local = 0, peers = plan->peers_n;
    size_t ways = plan->link.dev[0] ? 2 : 1; /* to what is on a peer */
    for (size_t i = 0; i < plan->ports_n; i++)
        local += plan->ports[i].endpoint->addresses_n;
    plan->routes = mem_alloc(local + 7 * peers + ways * state->remotes_n + plan->networks_n +
                                 plan->services_n + state->gateways_n + 2,
                             sizeof(*plan->routes));
    plan->neighbors = mem_alloc(local + 3 * peers + 1, sizeof(*plan->neighbors));
    plan->tunnels = mem_alloc(peers + 1, sizeof(*plan->tunnels));
    plan_rules(plan);
    /* What has no container must not leave by the default route. */
    struct net_route unreachable = {.table = NETNAME_TABLE_MAIN, .type = RTN_UNREACHABLE};
    for (size_t i = 0; i < plan->networks_n; i++) {
        unreachable.prefix = plan->networks[i];
        add_route(plan, &unreachable);
    }
    unreachable.prefix = netname_range(CLAIM_HOPS);
    if (peers)
        add_route(plan, &unreachable);
    plan_service_routes(plan);
    for (size_t i = 0; i < peers; i++)
        plan_peer_routes(plan, plan->peers[i]);
    for (size_t i = 0; i < state->remotes_n; i++)
        plan_remote_route(plan, &state->remotes[i]);
    for (size_t i = 0; i < plan->ports_n; i++)
        plan_port_routes(plan, &plan->ports[i]);
    unique_routes(plan);
    plan_gateways(plan);
    plan_plain_routes(plan);
}

static const char *publish_fault(const struct netplan *plan, const struct network_publish *publish)
{
    if (publish->protocol != IPPROTO_TCP && publish->protocol != IPPROTO_UDP)
        return "the protocol must be TCP or UDP";
    if (publish->port == 0)
        return "the port must not be 0";
    if (publish->protocol == IPPROTO_UDP &&
        (publish->port == plan->state->vxlan_port || publish->port == plan->state->mesh_port))
        return "the port is used by the tunnel between nodes";
    for (size_t i = 0; i < publish->backends_n; i++)
        if (publish->backends[i].port == 0 || !netplan_is_ours(plan, &publish->backends[i].address))
            return "a backend has no port or is outside the cluster's ranges";
    return NULL;
}

static void plan_publishes(struct netplan *plan)
{
    const struct network_state *state = plan->state;
    plan->publishes = mem_alloc(state->publishes_n + 1, sizeof(*plan->publishes));
    for (size_t i = 0; i < state->publishes_n; i++) {
        const char *fault = publish_fault(plan, &state->publishes[i]);
        if (fault)
            problem(plan, "published port %u: %s", state->publishes[i].port, fault);
        else
            plan->publishes[plan->publishes_n++] = &state->publishes[i];
    }
    qsort(plan->publishes, plan->publishes_n, sizeof(*plan->publishes), compare_publishes);
    size_t kept = 0;
    for (size_t i = 0; i < plan->publishes_n; i++) {
        if (kept && compare_publishes(&plan->publishes[kept - 1], &plan->publishes[i]) == 0)
            problem(plan, "published port %u: duplicate entry", plan->publishes[i]->port);
        else
            plan->publishes[kept++] = plan->publishes[i];
    }
    plan->publishes_n = kept;
    for (size_t i = 0; i < kept; i++)
        plan->bound |= !netip_is_none(&plan->publishes[i]->address);
}

static int compare_services(const void *a, const void *b)
{
    const struct network_service *const *x = a, *const *y = b;
    return netip_compare(&(*x)->address, &(*y)->address);
}

/* NULL, or why @service cannot be there. */
static const char *service_fault(const struct netplan *plan, const struct network_service *service)
{
    if (!netplan_is_ours(plan, &service->address))
        return "outside the cluster's ranges";
    for (size_t i = 0; i < service->backends_n; i++)
        if (!netplan_is_ours(plan, &service->backends[i]) ||
            netip_is4(&service->backends[i]) != netip_is4(&service->address))
            return "a backend is outside the cluster's ranges or has a different address family";
    return NULL;
}

static void plan_services(struct netplan *plan)
{
    const struct network_state *state = plan->state;
    char text[INET6_ADDRSTRLEN];
    plan->services = mem_alloc(state->services_n + 1, sizeof(*plan->services));
    for (size_t i = 0; i < state->services_n; i++) {
        const char *fault = service_fault(plan, &state->services[i]);
        if (fault)
            problem(plan, "service address %s: %s", netip_text(&state->services[i].address, text),
                    fault);
        else
            plan->services[plan->services_n++] = &state->services[i];
    }
    qsort(plan->services, plan->services_n, sizeof(*plan->services), compare_services);
    size_t kept = 0;
    for (size_t i = 0; i < plan->services_n; i++) {
        if (kept && compare_services(&plan->services[kept - 1], &plan->services[i]) == 0)
            problem(plan, "service address %s: duplicate entry",
                    netip_text(&plan->services[i]->address, text));
        else
            plan->services[kept++] = plan->services[i];
    }
    plan->services_n = kept;
    for (size_t i = 0; i < kept; i++)
        for (size_t k = 0; k < plan->services[i]->splits_n; k++)
            LIST_ADD(plan->splits) = &plan->services[i]->splits[k];
}

const struct network_service *netplan_find_service(const struct netplan *plan,
                                                   const struct in6_addr *address)
{
    const struct network_service key = {.address = *address}, *key_p = &key;
    const struct network_service **found = plan->services_n
                                               ? bsearch(&key_p, plan->services, plan->services_n,
                                                         sizeof(*plan->services), compare_services)
                                               : NULL;
    return found ? *found : NULL;
}

const struct network_publish *netplan_find_publish(const struct netplan *plan, uint8_t protocol,
                                                   const struct in6_addr *address, uint16_t port)
{
    const struct network_publish keys[] = {
        {.protocol = protocol, .port = port},
        {.protocol = protocol, .port = port, .address = *address}};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        const struct network_publish *key = &keys[i];
        const struct network_publish **found = bsearch(&key, plan->publishes, plan->publishes_n,
                                                       sizeof(*plan->publishes), compare_publishes);
        if (found)
            return *found;
    }
    return NULL;
}

bool netplan_has_address(const struct netplan *plan, const struct in6_addr *address)
{
    const struct net_route key = {.table = NETNAME_TABLE_MAIN, .prefix = netprefix_of(address)};
    const struct net_route *found =
        bsearch(&key, plan->routes, plan->routes_n, sizeof(key), netplan_compare_routes);
    return found && found->type == RTN_UNICAST;
}

int netplan_init(struct netplan *plan, const struct network_state *state,
                 const struct net_link *link, struct err *err)
{
    if (state->node_id == 0 || state->node_id > NODE_ID_MAX)
        return err_set(err, ERR_INVALID, "network: node ID %u is out of range: expected 1 to %d",
                       state->node_id, NODE_ID_MAX);
    if (!netprefix_valid(&state->pool) || !netprefix_is4(&state->pool) ||
        netprefix_bits(&state->pool) < 4 || netprefix_bits(&state->pool) > 30)
        return err_set(err, ERR_INVALID,
                       "network: the address pool must have a prefix length of 4 to 30 bits");
    if (state->vxlan_port == 0 || state->vxlan_id == 0 || state->vxlan_id > VXLAN_ID_MAX)
        return err_set(err, ERR_INVALID, "network: invalid VXLAN port %u or ID %u",
                       state->vxlan_port, state->vxlan_id);
    *plan = (struct netplan){.state = state,
                             .source = state->underlay,
                             .source6 = netname_peer_hop6(state->node_id),
                             .tunnelled = true};
    if (link)
        plan->link = *link;
    if (state->underlay.s_addr == 0 || (ntohl(state->underlay.s_addr) >> 24) == 127) {
        plan->source = netname_gateway();
        plan->tunnelled = state->underlay.s_addr == 0 && state->mesh_port != 0;
    }
    plan_networks(plan);
    plan_ranges(plan);
    plan_peers(plan);
    plan_ports(plan);
    plan_services(plan);
    plan_routes(plan);
    plan_publishes(plan);
    return 0;
}

void netplan_release(struct netplan *plan)
{
    free(plan->networks);
    free(plan->ports);
    free(plan->routes);
    free(plan->neighbors);
    free(plan->tunnels);
    free(plan->rules);
    free(plan->peers);
    free(plan->publishes);
    free(plan->services);
    free(plan->splits);
    free(plan->ranges);
    free(plan->gateways);
    *plan = (struct netplan){0};
}
