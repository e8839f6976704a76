/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/network.h"

#include "base/base.h"
#include "runtime/net/egress/egress_filter.h"
#include "runtime/net/fastpath/fastpath.h"
#include "runtime/net/fastpath/tc_hooks.h"
#include "runtime/net/firewall/conntrack.h"
#include "runtime/net/firewall/iptables_legacy.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/firewall/other_firewalls.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/firewall/ruleset_egress.h"
#include "runtime/net/forwarding.h"
#include "runtime/net/listeners.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netplan.h"
#include "runtime/net/netport.h"
#include "runtime/net/netroute.h"
#include "runtime/net/netrule.h"
#include "runtime/net/netwatch.h"
#include "runtime/net/sysctl.h"
#include "runtime/net/wireguard/wireguard.h"

#include <arpa/inet.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    MTU_DEFAULT = 1500, /* of machines whose link is not known */
    MTU_MIN = 576 + NETWORK_VXLAN_OVERHEAD,
    SCANS_MAX = 4,                       /* of other firewalls in one go */
    HALF_CLOSED_S = CLAIM_HALF_CLOSED_S, /* that a half-closed connection may be silent */
};

struct network_memory {
    struct ruleset_memory rules;
    struct ruleset_result last;
    struct conntrack_ways ways;
    struct egress_filter *egress;
    struct fastpath *fast;
    /* Kept open: closing it waits some 10 ms for the kernel to free old rules. */
    struct netlink *filter;
    uint32_t mtu;
    bool no_conntrack_zones;    /* the kernel has rejected them */
    bool unpruned;              /* connections that were to be forgotten could not be */
    bool none_finishing;        /* no connection to a former backend is left (conntrack.h) */
    bool looked;                /* at rules of others … */
    uint32_t looked_generation; /* … when this was the last change to any … */
    bool looked_six;            /* … and there were networks of IPv6, or not */
    uint16_t looked_mesh_port;  /* … and this was WireGuard's port */
    char mesh[FOREIGN_TEXT];    /* what lets packets from its device in; "": nothing is needed */
    char warning[FOREIGN_TEXT]; /* what they do; "" : nothing */
    char port[FOREIGN_TEXT];    /* what lets other members connect; "": nothing is needed */
    bool zones;                 /* they refuse what comes by plain routes */
    struct legacy_table legacy[2];
    struct iptables_report reports[2], legacy_reports[2]; /* for IPv4 and IPv6 */
    struct net_neighbor *machines; /* of our link, also those that the kernel forgot since */
    size_t machines_n;
};

/* One application in progress. Steps go on after an error; the first is kept. */
struct apply {
    struct netplan plan;
    struct netlink *route, *filter;
    struct netdevs devs;
    int watch_fd; /* readable once the kernel has changed since @devs was read; negative: none */
    struct netaddresses addresses;
    uint32_t mtu;    /* of containers and of the tunnel device */
    bool *connected; /* by endpoint */
    bool *one_veth;  /* by endpoint */
    struct network_memory *memory;
    bool lost;          /* a route to a container */
    struct err problem; /* code 0: none */
};

static void note(struct apply *apply, const struct err *err)
{
    if (!apply->problem.code)
        apply->problem = *err;
}

/* With hundreds of containers, reading the links is most of a pass, and few passes change any. */
static int read_devs(struct apply *apply, struct err *err)
{
    struct pollfd watch = {.fd = apply->watch_fd, .events = POLLIN};
    if (apply->devs.n > 0 && watch.fd >= 0 && poll(&watch, 1, 0) == 0)
        return 0;
    if (apply->devs.n > 0 && watch.fd >= 0)
        netwatch_read(watch.fd);
    netdevs_release(&apply->devs);
    return netdevs_read(apply->route, &apply->devs, err);
}

/* A client that has closed its half of a connection may wait for the answer. What is translated is
 * forgotten a minute later by default, and then the answer goes nowhere. */
static int keep_half_closed(struct err *err)
{
    const char name[] = "netfilter/nf_conntrack_tcp_timeout_close_wait";
    const long seconds = sysctl_get("%s", name);
    return seconds < 0 || seconds >= HALF_CLOSED_S ? 0 : sysctl_set(name, HALF_CLOSED_S, err);
}

bool network_has_ipv6(void)
{
    return access("/proc/sys/net/ipv6/conf", F_OK) == 0;
}

/* Find the link that has our address. */
static const struct netdev *find_link(const struct apply *apply, const struct network_state *state,
                                      struct net_link *ret)
{
    for (size_t i = 0; i < apply->addresses.n; i++) {
        const struct netaddress *a = &apply->addresses.list[i];
        const struct netdev *dev = netdevs_by_index(&apply->devs, a->index);
        struct in6_addr underlay = netip_from4(state->underlay);
        if (!netip_equal(&a->address, &underlay) || !dev)
            continue;
        ret->prefix = netprefix_around(&underlay, a->length);
        str_fill(ret->dev, sizeof(ret->dev), dev->name);
        return dev;
    }
    return NULL;
}

/* The MTU for containers is that of the link, less what the tunnel takes. */
static int find_mtu(struct apply *apply, const struct netdev *link, struct err *err)
{
    const struct network_state *state = apply->plan.state;
    uint32_t mtu = link && apply->plan.tunnelled ? link->mtu : MTU_DEFAULT;
    apply->mtu = (mtu < MTU_MIN ? MTU_MIN : mtu) - NETWORK_VXLAN_OVERHEAD;
    apply->memory->mtu = apply->mtu;
    if (link || !apply->plan.tunnelled || state->underlay.s_addr == 0)
        return 0;
    char text[INET_ADDRSTRLEN];
    inet_ntop(AF_INET, &state->underlay, text, sizeof(text));
    return err_set(
        err, ERR_NOTFOUND,
        "no interface on this node has its configured address %s; specify its current address",
        text);
}

/* Ask for @address on link @name. */
static void ensure_address(struct apply *apply, const char *name, const struct in6_addr *address,
                           uint8_t scope)
{
    const struct netdev *dev = netdevs_by_name(&apply->devs, name);
    if (!dev)
        return;
    for (size_t i = 0; i < apply->addresses.n; i++) {
        const struct netaddress *a = &apply->addresses.list[i];
        if (a->index == dev->index && netip_equal(&a->address, address) && a->length == NETIP_BITS)
            return;
    }
    netdev_add_address(apply->route, dev->index, address, scope);
}

/* Ask for hops of IPv6 to be deleted but @keep, which may be NULL: this machine may have been
 * another member. */
static void delete_hops6(struct netlink *nl, const struct netaddresses *addresses, uint32_t lo,
                         const struct in6_addr *keep)
{
    const struct network_prefix hops = {netname_peer_hop6(0), NETIP_BITS - 16};
    for (size_t i = 0; i < addresses->n; i++) {
        const struct netaddress *a = &addresses->list[i];
        if (a->index == lo && netprefix_contains(&hops, &a->address) &&
            !(keep && netip_equal(&a->address, keep)))
            netdev_delete_address(nl, lo, a);
    }
}

static const struct netaddress *find_old_hop(const struct apply *apply, uint32_t node_id)
{
    const struct netdev *tunnel = netdevs_by_name(&apply->devs, NETNAME_TUNNEL);
    const struct in6_addr hop = netip_from4(netname_old_hop(node_id & UINT16_MAX));
    for (size_t i = 0; tunnel && i < apply->addresses.n; i++) {
        const struct netaddress *a = &apply->addresses.list[i];
        if (a->index == tunnel->index && netip_equal(&a->address, &hop))
            return a;
    }
    return NULL;
}

static void sync_old_hop(struct apply *apply)
{
    const uint32_t node_id = apply->plan.state->node_id;
    const struct in6_addr hop = netip_from4(netname_old_hop(node_id));
    const struct netaddress *present = find_old_hop(apply, node_id);
    if (apply->plan.old_hops)
        ensure_address(apply, NETNAME_TUNNEL, &hop, RT_SCOPE_LINK);
    else if (present)
        netdev_delete_address(apply->route, present->index, present);
}

/* The gateway on the loopback device, and there our hop of IPv6; and on the tunnel device our hop,
 * without which the kernel takes no packet there from sources that it would reach by other links.
 * Their scopes keep them from being chosen as sources. */
static int ensure_addresses(struct apply *apply, struct err *err)
{
    const struct netdev *lo = netdevs_by_name(&apply->devs, "lo");
    if (lo && !lo->up)
        netdev_up(apply->route, "lo", lo->mtu);
    const struct in6_addr gateway = netip_from4(netname_gateway());
    const struct in6_addr hop = netip_from4(netname_peer_hop(apply->plan.state->node_id));
    ensure_address(apply, "lo", &gateway, RT_SCOPE_HOST);
    ensure_address(apply, NETNAME_TUNNEL, &hop, RT_SCOPE_LINK);
    sync_old_hop(apply);
    if (lo)
        delete_hops6(apply->route, &apply->addresses, lo->index,
                     apply->plan.six ? &apply->plan.source6 : NULL);
    if (apply->plan.six)
        ensure_address(apply, "lo", &apply->plan.source6, RT_SCOPE_HOST);
    return netlink_flush(apply->route, err);
}

/* A process may hold the tunnel's port: then that is the reason. */
static void name_holder(uint16_t port, struct err *err)
{
    struct listener *list = NULL;
    size_t n = 0;
    char holder[LISTENERS_HOLDER];
    struct err ignored;
    if (listeners_read(&list, &n, &ignored) < 0)
        return;
    const struct listener *held = listeners_find(list, n, IPPROTO_UDP, port, false);
    if (held) {
        listener_holder(held, holder);
        err_set(
            err, ERR_BUSY,
            "port %u/udp is in use by %s, so there is no tunnel to other nodes; stop that process",
            port, holder);
    }
    free(list);
}

static int ensure_tunnel(struct apply *apply, struct err *err)
{
    const bool strict = sysctl_get("ipv4/conf/all/rp_filter") > 0;
    int rc =
        netdev_ensure_tunnel(apply->route, &apply->devs, &apply->plan, apply->mtu, strict, err);
    /* The link is made even then, and stays down. */
    const struct netdev *tunnel = netdevs_by_name(&apply->devs, NETNAME_TUNNEL);
    if (rc < 0 && (!tunnel || !tunnel->up))
        name_holder(apply->plan.state->vxlan_port, err);
    if (rc == 0 && apply->plan.six && apply->plan.tunnelled)
        rc = netdev_allow_ipv6(NETNAME_TUNNEL, err);
    if (rc == 0)
        rc = read_devs(apply, err);
    return rc;
}

/* An open connection cannot change its conntrack zone, so a container that has run without zones
 * stays without them. */
static void find_old_ports(struct apply *apply)
{
    for (size_t i = 0; i < apply->plan.ports_n; i++) {
        struct net_port *port = &apply->plan.ports[i];
        const struct netdev *dev = netdevs_by_name(&apply->devs, port->name);
        port->predates_zones = dev && dev->group != NETNAME_PORT_GROUP;
    }
}

static int sync_rules(struct apply *apply, struct err *err)
{
    struct network_memory *memory = apply->memory;
    find_old_ports(apply);
    apply->plan.no_conntrack_zones = memory->no_conntrack_zones;
    int rc = ruleset_sync(apply->filter, &apply->plan, &memory->rules, &memory->last, err);
    if (rc == ERR_UNSUPPORTED && !memory->no_conntrack_zones) {
        apply->plan.no_conntrack_zones = true;
        rc = ruleset_sync(apply->filter, &apply->plan, &memory->rules, &memory->last, err);
        memory->no_conntrack_zones = rc == 0;
    }
    return rc < 0 ? err_wrap(err, "nftables table " RULESET_TABLE) : 0;
}

static void warn(struct network_memory *memory, const struct err *err)
{
    str_fill(memory->warning, sizeof(memory->warning), err->msg);
    memory->looked = false; /* again the next time */
}

static bool refuses_plain_routes(const struct network_memory *memory)
{
    return memory->zones || memory->reports[0].guards_link || memory->legacy_reports[0].guards_link;
}

/* Rules of others were changed, perhaps, since we looked. What cannot be opened is told, and holds
 * up nothing. */
static int look_at_foreign(struct apply *apply, struct err *err)
{
    struct network_memory *memory = apply->memory;
    struct foreign foreign;
    struct err why;
    const uint16_t mesh_port = apply->plan.state->mesh_port;
    uint32_t generation;
    int rc = nft_generation(apply->filter, &generation, err);
    if (rc < 0)
        return rc;
    bool due = !memory->looked || memory->reports[0].unfinished ||
               memory->looked_generation != generation || memory->looked_six != apply->plan.six ||
               memory->looked_mesh_port != mesh_port;
    /* Our own changes cannot be told from those that others make meanwhile, so scan again until
     * there are none. */
    for (int scans = 0; due && scans < SCANS_MAX; scans++) {
        memory->looked = false;
        if ((rc = other_firewalls_scan(apply->filter, apply->plan.six, &foreign, err)) < 0)
            return rc;
        other_firewalls_advice(&foreign, memory->warning);
        other_firewalls_port_advice(&foreign, memory->port);
        memory->zones = foreign.firewalld;
        memory->looked = true;
        memory->looked_six = apply->plan.six;
        if (other_firewalls_open(&foreign, &apply->plan, memory->reports, &why) < 0)
            warn(memory, &why);
        other_firewalls_set_mesh(&foreign, mesh_port, memory->mesh);
        memory->looked_mesh_port = mesh_port;
        if ((rc = nft_generation(apply->filter, &memory->looked_generation, err)) < 0)
            return rc;
        due = memory->looked_generation != generation;
        generation = memory->looked_generation;
    }
    /* These tables have no generation. */
    if (iptables_legacy_open(memory->legacy, &apply->plan, memory->legacy_reports, &why) < 0)
        warn(memory, &why);
    if (!memory->port[0] && iptables_legacy_guards_port())
        str_fill(memory->port, sizeof(memory->port),
                 "iptables-legacy -I INPUT -p tcp --dport 7400 -j ACCEPT");
    if (!apply->plan.linked || apply->plan.link.refuses == refuses_plain_routes(memory))
        return 0;
    /* The second synchronization must not hide that the first one replaced the table. */
    memory->unpruned |= memory->last.replaced;
    apply->plan.link.refuses = refuses_plain_routes(memory);
    return sync_rules(apply, err);
}

/* Connections can lead the wrong way only after certain changes. To look
 * costs more than all else here: the kernel walks its whole table, however empty. */
static int prune_connections(struct apply *apply, struct err *err)
{
    struct network_memory *memory = apply->memory;
    const struct conntrack_change change = conntrack_ways_update(&memory->ways, &apply->plan);
    const bool unknown = memory->last.replaced || memory->unpruned;
    int rc = 0;
    if (unknown || change.gone || (apply->lost && !memory->none_finishing)) {
        bool finishing = true;
        rc = conntrack_prune(apply->filter, &apply->plan, &finishing, err);
        memory->none_finishing = !finishing;
    }
    if (rc >= 0 && (unknown || change.identity_gone) && apply->plan.ports_n > 0)
        rc = conntrack_prune_identities(apply->filter, &apply->plan, err);
    if (rc >= 0 && (unknown || change.new_udp))
        rc = conntrack_prune_untranslated(apply->filter, &apply->plan, &apply->addresses, err);
    memory->unpruned = rc < 0;
    return rc < 0 ? err_wrap(err, "close connections to removed backends") : 0;
}

static int compare_port_name(const void *key, const void *port)
{
    return strcmp(key, ((const struct net_port *)port)->name);
}

static bool is_port(const struct netdev *dev)
{
    return netname_is_port_name(dev->name) && strcmp(dev->kind, "veth") == 0;
}

/* Delete the veths of containers that are gone. */
static int delete_ports(struct netlink *nl, const struct netdevs *devs, const struct netplan *plan,
                        struct err *err)
{
    for (size_t i = 0; i < devs->n; i++) {
        const struct netdev *dev = &devs->list[i];
        if (!is_port(dev))
            continue;
        if (!plan || !plan->ports_n ||
            !bsearch(dev->name, plan->ports, plan->ports_n, sizeof(*plan->ports),
                     compare_port_name))
            netdev_delete(nl, dev);
    }
    return netlink_flush(nl, err);
}

/* A new container gets packets that fit every encrypted tunnel, so that it never has to learn that
 * from a lost one. A running one keeps its MTU if it can: a change would drop what is under way. */
static uint32_t port_mtu(const struct apply *apply, const struct net_port *port)
{
    const struct netdev *dev = netdevs_by_name(&apply->devs, port->name);
    uint32_t mtu = apply->mtu;
    if (dev && apply->plan.state->mesh_port && dev->mtu <= mtu)
        return dev->mtu;
    for (size_t i = 0; i < apply->plan.peers_n; i++) {
        const struct network_peer *peer = apply->plan.peers[i];
        const uint32_t fits = peer->mtu < NETWORK_MTU6_MIN ? NETWORK_MTU6_MIN : peer->mtu;
        if (peer->encrypted && peer->mtu && fits < mtu)
            mtu = fits;
    }
    return mtu;
}

static void connect_ports(struct apply *apply, const char *link)
{
    const struct netplan *plan = &apply->plan;
    struct err err;
    for (size_t i = 0; i < plan->ports_n; i++) {
        const struct net_port *port = &plan->ports[i];
        if (port->interface && port->interface != port->endpoint->interfaces)
            continue; /* it is connected together with the first */
        if (netport_connect(apply->route, &apply->devs, netdevs_by_name(&apply->devs, link), plan,
                            port, port_mtu(apply, port), &err) < 0)
            note(apply, &err);
        else
            apply->connected[port->endpoint - plan->state->endpoints] = true;
    }
}

static void sync_routes(struct apply *apply)
{
    struct netplan *plan = &apply->plan;
    struct err err;
    if (read_devs(apply, &err) < 0) {
        note(apply, &err);
        return;
    }
    if (netroute_sync_neighbors(apply->route, &apply->devs, plan->neighbors, plan->neighbors_n,
                                &err) < 0)
        note(apply, &err);
    if (netroute_sync_tunnels(apply->route, &apply->devs, plan->tunnels, plan->tunnels_n, &err) < 0)
        note(apply, &err);
    if (netroute_sync(apply->route, &apply->devs, plan->routes, plan->routes_n, &apply->lost,
                      &err) < 0)
        note(apply, &err);
}

static const struct net_neighbor *find_machine(const struct network_memory *memory, const char *dev,
                                               const struct in6_addr *address)
{
    for (size_t i = 0; i < memory->machines_n; i++)
        if (netip_equal(&memory->machines[i].address, address) &&
            strcmp(memory->machines[i].dev, dev) == 0)
            return &memory->machines[i];
    return NULL;
}

/* The MACs of members that are on our link. One that the kernel forgot for a moment stays. */
static int find_machines(struct apply *apply, const struct network_state *state,
                         struct net_link *link, struct err *err)
{
    struct network_memory *memory = apply->memory;
    struct net_neighbor *now, *kept = mem_alloc(state->peers_n + 1, sizeof(*kept));
    size_t n, kept_n = 0;
    int rc = netroute_read_machines(apply->route, &apply->devs, link->dev, &now, &n, err);
    for (size_t i = 0; i < state->peers_n; i++) {
        struct net_neighbor key = {.address = netip_from4(state->peers[i].underlay)};
        str_fill(key.dev, sizeof(key.dev), link->dev);
        const struct net_neighbor *found =
            n ? bsearch(&key, now, n, sizeof(key), netplan_compare_neighbors) : NULL;
        if (!found)
            found = find_machine(memory, link->dev, &key.address);
        if (found)
            kept[kept_n++] = *found;
    }
    free(now);
    free(memory->machines);
    if (kept_n)
        qsort(kept, kept_n, sizeof(*kept), netplan_compare_neighbors);
    memory->machines = kept;
    link->machines = kept;
    link->machines_n = memory->machines_n = kept_n;
    return rc;
}

/* What is there, and what is to be there. */
static int begin(struct apply *apply, const struct network_state *state,
                 const struct netdev **ret_link, struct err *err)
{
    struct net_link link = {0};
    int rc = netlink_open(NETLINK_ROUTE, &apply->route, err);
    if (rc == 0 && !apply->memory->filter)
        rc = netlink_open(NETLINK_NETFILTER, &apply->memory->filter, err);
    apply->filter = apply->memory->filter;
    if (rc == 0)
        rc = read_devs(apply, err);
    if (rc == 0)
        rc = netaddresses_read(apply->route, &apply->addresses, err);
    if (rc < 0)
        return rc;
    *ret_link = find_link(apply, state, &link);
    link.has_old_hop = find_old_hop(apply, state->node_id) != NULL;
    link.refuses = refuses_plain_routes(apply->memory);
    if (*ret_link && (rc = find_machines(apply, state, &link, err)) < 0)
        return rc;
    link.one_veth = apply->one_veth = mem_alloc(state->endpoints_n + 1, sizeof(bool));
    for (size_t i = 0; i < state->endpoints_n; i++)
        apply->one_veth[i] =
            netport_has_one_veth(&apply->devs, &state->endpoints[i], state->has_old_nodes);
    return netplan_init(&apply->plan, state, &link, err);
}

/* The order: what guards comes before what is guarded. */
static void run(struct apply *apply, const struct netdev *link)
{
    struct err err;
    const struct forwarding forwarding[2] = {forwarding_read(false, &apply->devs),
                                             forwarding_read(true, &apply->devs)};
    for (int six = 0; six < 2; six++)
        apply->plan.is_router[six] = forwarding[six].is_shared || apply->plan.state->has_router;
    apply->plan.is_router[1] |= !forwarding[1].is_on && !apply->plan.six; /* we leave it off */
    fastpath_suspend(apply->memory->fast, apply->route);
    if (netrule_sync(apply->route, apply->plan.rules, apply->plan.rules_n, true, &err) < 0)
        note(apply, &err);
    /* A running container may be losing one of its veths, which must not outlive its rule. */
    if (apply->plan.state->egress &&
        delete_ports(apply->route, &apply->devs, &apply->plan, &err) < 0)
        note(apply, &err);
    if (egress_filter_sync(apply->memory->egress, &apply->plan, &apply->addresses, &err) < 0)
        note(apply, &err);
    bool guarded = sync_rules(apply, &err) == 0;
    if (!guarded)
        note(apply, &err);
    if (forwarding_enable(false, forwarding[0], &err) < 0 ||
        (apply->plan.six && forwarding_enable(true, forwarding[1], &err) < 0))
        note(apply, &err);
    if (keep_half_closed(&err) < 0)
        note(apply, &err);
    if (find_mtu(apply, link, &err) < 0)
        note(apply, &err);
    if (ensure_tunnel(apply, &err) < 0)
        note(apply, &err);
    if (ensure_addresses(apply, &err) < 0)
        note(apply, &err);
    if (delete_ports(apply->route, &apply->devs, &apply->plan, &err) < 0)
        note(apply, &err);
    if (guarded)
        connect_ports(apply, apply->plan.link.dev);
    sync_routes(apply);
    if (look_at_foreign(apply, &err) < 0)
        note(apply, &err);
    if (prune_connections(apply, &err) < 0)
        note(apply, &err);
    if (guarded)
        fastpath_resume(apply->memory->fast, apply->route, &apply->plan, &apply->devs);
}

struct network_memory *network_memory_new(void)
{
    struct network_memory *memory = mem_alloc(1, sizeof(*memory));
    memory->fast = fastpath_new();
    memory->egress = egress_filter_new(&memory->rules);
    return memory;
}

void network_memory_free(struct network_memory *memory)
{
    if (!memory)
        return;
    fastpath_free(memory->fast);
    egress_filter_free(memory->egress);
    ruleset_forget(&memory->rules);
    netlink_close(memory->filter);
    free(memory->ways.list);
    free(memory->machines);
    free(memory);
}

struct fastpath *network_fastpath(struct network_memory *memory)
{
    return memory->fast;
}

struct egress_filter *network_egress(struct network_memory *memory)
{
    return memory->egress;
}

const char *network_warning(const struct network_memory *memory)
{
    for (int six = 0; six < 2 && !*memory->warning; six++) {
        if (*memory->reports[six].advice)
            return memory->reports[six].advice;
        if (*memory->legacy_reports[six].advice)
            return memory->legacy_reports[six].advice;
    }
    return memory->warning;
}

const char *network_port_advice(const struct network_memory *memory)
{
    return memory->port;
}

const char *network_mesh_advice(const struct network_memory *memory)
{
    return memory->mesh;
}

uint32_t network_mtu(const struct network_memory *memory)
{
    return memory->mtu;
}

int network_apply_each(struct network_memory *memory, const struct network_state *state,
                       bool *ret_connected, struct err *err)
{
    cleanup_close int watch_fd = netwatch_open(NETLINK_ROUTE, &(struct err){0});
    struct apply apply = {.connected = ret_connected, .memory = memory, .watch_fd = watch_fd};
    const struct netdev *link = NULL;
    memset(ret_connected, 0, state->endpoints_n * sizeof(*ret_connected));
    if (begin(&apply, state, &link, &apply.problem) == 0) {
        apply.problem = apply.plan.problem;
        run(&apply, link);
    }
    netlink_close(apply.route);
    if (apply.problem.code) /* answers may be left in it */
        netlink_close(steal(&memory->filter));
    netdevs_release(&apply.devs);
    netaddresses_release(&apply.addresses);
    netplan_release(&apply.plan);
    free(apply.one_veth);
    return apply.problem.code ? err_set(err, apply.problem.code, "%s", apply.problem.msg) : 0;
}

int network_apply(const struct network_state *state, struct err *err)
{
    cleanup_free bool *connected = mem_alloc(state->endpoints_n + 1, sizeof(*connected));
    struct network_memory *memory = network_memory_new();
    int rc = network_apply_each(memory, state, connected, err);
    network_memory_free(memory);
    return rc;
}

/* Delete the tunnel device and the gateway address. */
static int clear_links(struct netlink *nl, const struct netdevs *devs, struct err *err)
{
    const struct netdev *tunnel = netdevs_by_name(devs, NETNAME_TUNNEL);
    const struct netdev *lo = netdevs_by_name(devs, "lo");
    if (tunnel && strcmp(tunnel->kind, "vxlan") == 0)
        netdev_delete(nl, tunnel);
    const struct netaddress gateway = {
        .address = netip_from4(netname_gateway()), .length = NETIP_BITS, .scope = RT_SCOPE_HOST};
    if (lo)
        netdev_delete_address(nl, lo->index, &gateway);
    int rc = netlink_flush(nl, err);
    cleanup_netaddresses struct netaddresses addresses = {0};
    if (rc == 0 && lo && (rc = netaddresses_read(nl, &addresses, err)) == 0) {
        delete_hops6(nl, &addresses, lo->index, NULL);
        rc = netlink_flush(nl, err);
    }
    return rc;
}

int network_clear(struct err *err)
{
    cleanup_netlink struct netlink *route = NULL;
    cleanup_netlink struct netlink *filter = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    int rc = netlink_open(NETLINK_ROUTE, &route, err);
    if (rc == 0)
        rc = netlink_open(NETLINK_NETFILTER, &filter, err);
    if (rc == 0)
        rc = netdevs_read(route, &devs, err);
    if (rc < 0)
        return rc;
    struct foreign foreign;
    struct err problems[10] = {0};
    tc_hooks_clear(route, false, &problems[8]);
    for (int six = 0; six < 2; six++)
        forwarding_restore(six, forwarding_read(six, &devs), &problems[9]);
    netrule_sync(route, NULL, 0, false, &problems[0]);
    netroute_sync(route, &devs, NULL, 0, NULL, &problems[1]);
    delete_ports(route, &devs, NULL, &problems[2]);
    clear_links(route, &devs, &problems[3]);
    nft_remove(filter, RULESET_TABLE, &problems[4]);
    nft_remove(filter, EGRESS_TABLE, &problems[4]);
    nft_remove(filter, CLAIM_PROBE_TABLE, &problems[4]);
    if (other_firewalls_scan(filter, true, &foreign, &problems[5]) == 0)
        other_firewalls_close(&foreign, &problems[5]);
    iptables_legacy_close(&problems[6]);
    wireguard_remove(NULL, &problems[7]);
    for (size_t i = 0; i < ARRAY_SIZE(problems); i++)
        if (problems[i].code)
            return err_set(err, problems[i].code, "%s", problems[i].msg);
    return 0;
}
