/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/netstate.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "node/common/daemon.h"
#include "node/network/mesh/mesh.h"
#include "node/network/mesh/routing.h"
#include "node/task/agent/shared_network.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/restore_gate.h"
#include "node/task/health/port_check.h"
#include "node/task/network/netpath.h"
#include "node/task/network/netpaths.h"
#include "node/task/network/netstate_egress.h"
#include "node/task/network/netstate_identities.h"
#include "node/task/network/own_site.h"
#include "node/task/network/task_specs.h"
#include "node/task/reconcile.h"
#include "runtime/container/oci/oci.h"
#include "runtime/net/claims.h"
#include "runtime/net/listeners.h"
#include "runtime/net/netdev.h"
#include "store/network/network_gateway.h"
#include "store/network/service_names.h"
#include "store/network/task_network.h"
#include "store/network/ui_site.h"
#include "store/offsite/data_operation.h"
#include "store/spec/companion.h"
#include "store/task/task_serving.h"

#include <arpa/inet.h>

enum {
    VXLAN_PORT = CLAIM_VXLAN_PORT,
    HTTP_PORT = 80,
    HTTPS_PORT = 443,
};

/* Where the state has @node; false: nowhere that we could send to. */
static bool read_underlay(const struct node *node, struct in_addr *ret)
{
    struct in6_addr ip;
    if (!hostport_parse(node->address, &ip, NULL) || !netip_is4(&ip))
        return false;
    *ret = netip_to4(&ip);
    return true;
}

/* Routing such a range would cut the nodes off from each other, and then nobody could remove it. */
static bool skip_if_node_inside(struct netstate *net, const struct network *row, bool six,
                                const struct node *nodes, size_t nodes_n)
{
    struct network_prefix *range = &net->skipped[net->skipped_n];
    const char *prefix = str_or_empty(six ? row->prefix6 : row->prefix);
    if (!(six ? row->own_range6 : row->own_range) || !netprefix_parse(prefix, range))
        return false;
    const struct in6_addr own = netip_from4(net->state.underlay);
    for (size_t i = 0; i < nodes_n; i++) {
        /* A node with both families does not depend on its IPv6 address. */
        if (nodes[i].id == net->state.node_id && !six ? !netprefix_contains(range, &own)
                                                      : !hostport_is_in(nodes[i].address, range))
            continue;
        if (net->skipped_n++ == 0)
            snprintf(net->conflict, sizeof(net->conflict),
                     "%snetwork %.45s is disabled: its subnet %.30s contains the address of node "
                     "%.40s; remove it, or its stack, and choose another subnet",
                     six ? "IPv6 in " : "", row->name, prefix, nodes[i].name);
        return true;
    }
    return false;
}

/* A range of @row, of either family; one that is none is left out. */
static void add_range(struct netstate *net, const struct network *row, const char *prefix)
{
    size_t k = net->state.networks_n;
    if (!netprefix_parse(str_or_empty(prefix), &net->networks[k]))
        return;
    net->network_ids[k] = row->id;
    net->internal[k] = row->internal;
    if (row->internal)
        net->internals[net->state.internals_n++] = net->networks[k];
    if (network_gateway(row, !netprefix_is4(&net->networks[k]),
                        &net->gateways[net->state.gateways_n]))
        net->state.gateways_n++;
    net->state.networks_n++;
}

/* A network on the machines' own link is no range of ours. */
static void add_lan(struct netstate *net, const struct network *row)
{
    struct netstate_lan *lan = &net->lans[net->lans_n];
    *lan = (struct netstate_lan){.id = row->id};
    if (!netprefix_parse(str_or_empty(row->prefix), &lan->of.prefix))
        return;
    str_fill(lan->of.parent, sizeof(lan->of.parent), str_or_empty(row->lan.parent));
    if (!netip_parse(str_or_empty(row->lan.gateway), &lan->of.gateway))
        lan->of.gateway = (struct in6_addr){0};
    net->lans_n++;
}

static const struct network_lan *lan_of(const struct netstate *net, int64_t network_id)
{
    for (size_t i = 0; i < net->lans_n; i++)
        if (net->lans[i].id == network_id)
            return &net->lans[i].of;
    return NULL;
}

static void add_networks(struct netstate *net, struct store *store)
{
    struct node *nodes;
    size_t n, nodes_n;
    const struct network *rows = store_borrow(store, TABLE_NETWORK, &n);
    store_list(store, TABLE_NODE, BY_NONE, 0, &nodes, &nodes_n);
    net->skipped = mem_alloc(2 * n, sizeof(*net->skipped));
    net->networks = mem_alloc(2 * n, sizeof(*net->networks));
    net->network_ids = mem_alloc(2 * n, sizeof(*net->network_ids));
    net->internals = mem_alloc(2 * n, sizeof(*net->internals));
    net->internal = mem_alloc(2 * n, sizeof(*net->internal));
    net->used = mem_alloc(2 * n, sizeof(*net->used));
    net->gateways = mem_alloc(2 * n, sizeof(*net->gateways));
    net->lans = mem_alloc(n, sizeof(*net->lans));
    for (size_t i = 0; i < n; i++) {
        if (rows[i].lan.on) {
            add_lan(net, &rows[i]);
            continue;
        }
        if (!skip_if_node_inside(net, &rows[i], false, nodes, nodes_n))
            add_range(net, &rows[i], rows[i].prefix);
        if (net->ipv6 && !skip_if_node_inside(net, &rows[i], true, nodes, nodes_n))
            add_range(net, &rows[i], rows[i].prefix6);
    }
    net->state.networks = net->networks;
    net->state.internals = net->internals;
    net->state.gateways = net->gateways;
    store_return(rows);
    record_free_list(&node_type, nodes, nodes_n);
}

size_t netstate_find_range(const struct netstate *net, int64_t network_id)
{
    size_t low = 0, high = net->state.networks_n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (net->network_ids[middle] < network_id)
            low = middle + 1;
        else
            high = middle;
    }
    return low < net->state.networks_n && net->network_ids[low] == network_id
               ? low
               : net->state.networks_n;
}

static const struct network_prefix *network_of(const struct netstate *net, int64_t id,
                                               const struct in6_addr *address)
{
    for (size_t i = netstate_find_range(net, id);
         i < net->state.networks_n && net->network_ids[i] == id; i++)
        if (netprefix_is4(&net->networks[i]) == netip_is4(address))
            return &net->networks[i];
    return NULL;
}

/* One of an address' two texts, where this machine can have it. */
static bool read_address(const struct netstate *net, const struct task_address *from, bool six,
                         struct in6_addr *ret)
{
    if ((six && !net->ipv6) ||
        !netip_parse(str_or_empty(six ? from->address6 : from->address), ret))
        return false;
    for (size_t i = 0; i < net->skipped_n; i++)
        if (netprefix_contains(&net->skipped[i], ret))
            return false;
    return true;
}

static bool is_internal(const struct netstate *net, int64_t id)
{
    const size_t i = netstate_find_range(net, id);
    return i < net->state.networks_n && net->internal[i];
}

/* A task without networks has a namespace of its own and nothing in it. */
static bool is_endpoint(const struct agent_view *agents, const struct agent_view *a)
{
    return a->task.addresses_n > 0 && shared_network_is_up(agents, a);
}

/* Of tasks here with one address, which its service asks for by number, the one that is to run has
 * it; of several the newest. */
static bool gives_way(const struct agent_view *agents, const struct agent_view *a,
                      const char *address)
{
    for (const struct agent_view *other = agents; other; other = other->next) {
        if (other == a || other->task.service_id != a->task.service_id ||
            !is_endpoint(agents, other))
            continue;
        for (size_t i = 0; i < other->task.addresses_n; i++)
            if ((str_equal(other->task.addresses[i].address, address) ||
                 str_equal(other->task.addresses[i].address6, address)) &&
                other->task.desired != DESIRED_READY &&
                (a->task.desired == DESIRED_READY || other->task_id > a->task_id))
                return true;
    }
    return false;
}

static bool asks_for_name(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->networks_n; i++)
        if (str_equal(spec->networks[i].interface, name))
            return true;
    return false;
}

/* Name the interface for address number @i of @a. Internal networks come last, because scripts
 * expect the default route on eth0. */
static void name_interface(const struct netstate *net, const struct agent_view *a, size_t i,
                           bool eth_lans, char out[NETWORK_LINK_NAME])
{
    const char *given = i < a->spec.networks_n ? a->spec.networks[i].interface : NULL;
    const int64_t id = a->task.addresses[i].network_id;
    unsigned number = 0;
    for (size_t k = 0; k < a->task.addresses_n; k++) {
        const int64_t other = a->task.addresses[k].network_id;
        if (k == i || (!eth_lans && lan_of(net, other)) ||
            (k < a->spec.networks_n &&
             task_network_is_interface_name(a->spec.networks[k].interface)))
            continue;
        number += is_internal(net, other) == is_internal(net, id) ? k < i : is_internal(net, id);
    }
    if (task_network_is_interface_name(given)) {
        str_fill(out, NETWORK_LINK_NAME, given);
    } else if (eth_lans || !lan_of(net, id)) {
        for (unsigned n = 0; n <= number; n++) {
            snprintf(out, NETWORK_LINK_NAME, "eth%u", n);
            number += asks_for_name(&a->spec, out);
        }
    }
}

static void add_interface(const struct netstate *net, const struct agent_view *a, size_t i,
                          const struct network_prefix *prefix, bool eth_lans,
                          struct network_endpoint *e)
{
    struct network_interface *interface = &e->interfaces[e->interfaces_n++];
    name_interface(net, a, i, eth_lans, interface->name);
    if (i < a->spec.networks_n)
        mac_address_parse(a->spec.networks[i].mac, interface->mac);
    for (size_t k = 0; k < net->state.gateways_n && netip_is_none(&interface->gateway); k++)
        if (netprefix_contains(prefix, &net->gateways[k]))
            interface->gateway = net->gateways[k];
}

/* Those in networks that lead nowhere else come last: the first is what it is outside. */
static void add_addresses(struct netstate *net, const struct agent_view *agents,
                          const struct agent_view *a, bool internal, bool eth_lans,
                          struct network_endpoint *e)
{
    const struct task_address *last = NULL;
    for (size_t i = 0; i < 2 * a->task.addresses_n; i++) {
        const struct task_address *from = &a->task.addresses[i / 2];
        const bool six = i % 2;
        struct in6_addr ip;
        if (e->addresses_n == NETWORK_ENDPOINT_ADDRESSES ||
            is_internal(net, from->network_id) != internal || !read_address(net, from, six, &ip) ||
            gives_way(agents, a, six ? from->address6 : from->address))
            continue;
        const struct network_prefix *prefix = network_of(net, from->network_id, &ip);
        if (!prefix)
            continue;
        if (from != last)
            add_interface(net, a, i / 2, prefix, eth_lans, e);
        last = from;
        net->used[prefix - net->networks] = true;
        e->addresses[e->addresses_n++] =
            (struct network_address){ip, *prefix, (uint8_t)(e->interfaces_n - 1)};
    }
}

/* A fixed address, and its MAC, are the predecessor's until the task is released. A link that came
 * up before would not announce itself again, and switches would keep the old machine's port. */
static bool awaits_address(const struct agent_view *a, const char *address)
{
    for (size_t i = 0; i < a->spec.networks_n && a->task.desired == DESIRED_READY; i++)
        if (str_equal(a->spec.networks[i].address, address))
            return true;
    return false;
}

static bool is_stopped(const struct agent_view *a)
{
    return spec_is_standalone(&a->spec) && a->spec.solo.run == 0;
}

/* A link takes each MAC once. A stopped container leaves it to one that runs, or is newer. */
static bool yields_mac(const struct agent_view *agents, const struct agent_view *a, const char *mac)
{
    if (!*str_or_empty(mac) || !is_stopped(a))
        return false;
    for (const struct agent_view *other = agents; other; other = other->next)
        for (size_t i = 0; i < other->spec.networks_n && is_endpoint(agents, other); i++)
            if (str_equal(other->spec.networks[i].mac, mac) &&
                (!is_stopped(other) || other->task_id > a->task_id))
                return true;
    return false;
}

/* What it has on the machine's own links. */
static void add_lans(const struct netstate *net, const struct agent_view *agents,
                     const struct agent_view *a, bool eth_lans, struct network_endpoint *e)
{
    for (size_t i = 0; i < a->task.addresses_n; i++) {
        const struct task_address *from = &a->task.addresses[i];
        const struct network_lan *lan = lan_of(net, from->network_id);
        const char *mac = i < a->spec.networks_n ? a->spec.networks[i].mac : NULL;
        struct in6_addr ip;
        if (!lan || e->lans_n == NETWORK_ENDPOINT_LANS || !read_address(net, from, false, &ip) ||
            gives_way(agents, a, from->address) || awaits_address(a, from->address) ||
            yields_mac(agents, a, mac))
            continue;
        e->lans[e->lans_n] = *lan;
        mac_address_parse(mac, e->lans[e->lans_n].mac);
        name_interface(net, a, i, eth_lans, e->lans[e->lans_n].name);
        e->lans[e->lans_n++].address = ip;
    }
}

/* If all networks but macvlan ones share one interface, it has the first MAC that is asked for. */
static void add_mac(const struct netstate *net, const struct agent_view *a,
                    struct network_endpoint *e)
{
    for (size_t i = 0; i < a->task.addresses_n && i < a->spec.networks_n; i++)
        if (!lan_of(net, a->task.addresses[i].network_id) &&
            mac_address_parse(a->spec.networks[i].mac, e->mac))
            return;
}

static bool has_eth_lans(const struct netstate *net, struct store *store,
                         const struct agent_view *a)
{
    cleanup_of(service) struct service service = {0};
    for (size_t i = 0; i < a->task.addresses_n; i++)
        if (lan_of(net, a->task.addresses[i].network_id))
            return store_get(store, TABLE_SERVICE, a->task.service_id, &service) == 0 &&
                   service.eth_names && !task_network_mentions_lan0(&a->spec);
    return false;
}

/* Any container that shares a network namespace can set up its firewall. */
static void add_net_admins(struct netstate *net, const struct agent_view *agents)
{
    for (const struct agent_view *a = agents; a; a = a->next)
        for (size_t i = 0; i < net->state.endpoints_n && port_check_may_forward(&a->spec); i++)
            net->endpoints[i].has_net_admin |= str_equal(net->endpoints[i].netns, a->netns);
}

static void add_endpoints(struct netstate *net, const struct daemon *d,
                          const struct agent_view *agents)
{
    size_t n = 0;
    for (const struct agent_view *a = agents; a; a = a->next)
        n += is_endpoint(agents, a);
    net->connected = mem_alloc(n, sizeof(*net->connected));
    net->endpoints = mem_alloc(n, sizeof(*net->endpoints));
    net->waiting = mem_alloc(n, sizeof(*net->waiting));
    for (const struct agent_view *a = agents; a; a = a->next) {
        struct network_endpoint *e = &net->endpoints[net->state.endpoints_n];
        net->state.has_router |= a->spec.options.network_host && port_check_may_forward(&a->spec);
        if (!is_endpoint(agents, a))
            continue;
        const bool eth_lans = has_eth_lans(net, d->store, a);
        *e = (struct network_endpoint){0};
        add_addresses(net, agents, a, false, eth_lans, e);
        add_addresses(net, agents, a, true, eth_lans, e);
        add_lans(net, agents, a, eth_lans, e);
        if (!task_network_is_like_docker(&a->spec, runtime_oci_version(d->runtime)))
            e->interfaces_n = 0;
        add_mac(net, a, e);
        if (e->addresses_n == 0) {
            str_fill(net->waiting[net->waiting_n++], sizeof(*net->waiting), a->id);
            continue;
        }
        e->id = str_copy(a->id);
        e->netns = str_copy(a->netns);
        net->state.endpoints_n++;
    }
    add_net_admins(net, agents);
    net->state.endpoints = net->endpoints;
}

/* Which of two nodes with one address do we find there? Not one behind another router. And a
 * machine that is lost may leave its address to a new one, long before its row is removed. */
static bool displaces(const struct mesh *mesh, const struct node *a, const struct node *b)
{
    if (routing_is_hidden(mesh, a->id) != routing_is_hidden(mesh, b->id))
        return routing_is_hidden(mesh, b->id);
    if ((a->status == NODE_UP) != (b->status == NODE_UP))
        return a->status == NODE_UP;
    return a->id > b->id;
}

/* True if we find another node at @underlay, the address of @row. Ours is with us. */
static bool has_left(const struct netstate *net, const struct mesh *mesh, const struct node *rows,
                     size_t n, const struct node *row, struct in_addr underlay)
{
    struct in_addr other;
    if (underlay.s_addr == net->state.underlay.s_addr)
        return true;
    for (size_t i = 0; i < n; i++)
        if (&rows[i] != row && read_underlay(&rows[i], &other) && other.s_addr == underlay.s_addr &&
            displaces(mesh, &rows[i], row))
            return true;
    return false;
}

static void add_peers(struct netstate *net, const struct daemon *d, const struct netpaths *paths)
{
    struct store *store = d->store;
    struct node *rows;
    size_t n;
    store_list(store, TABLE_NODE, BY_NONE, 0, &rows, &n);
    net->peers = mem_alloc(n, sizeof(*net->peers));
    net->reached = mem_alloc(n, sizeof(*net->reached));
    /* A new node replays the past, in which the cluster may not have been encrypted yet. */
    bool joined = net->state.endpoints_n > 0;
    for (size_t i = 0; i < n; i++)
        joined |= rows[i].id == d->id;
    for (size_t i = 0; i < n && joined; i++) {
        struct network_peer *p = &net->peers[net->state.peers_n];
        const struct mesh_view view = mesh_view(d->mesh, rows[i].id);
        const bool direct = net->state.underlay.s_addr != 0 &&
                            read_underlay(&rows[i], &p->underlay) &&
                            !has_left(net, d->mesh, rows, n, &rows[i], p->underlay);
        if (rows[i].id == net->state.node_id || (!direct && !view.encrypted))
            continue;
        if (!direct)
            p->underlay = (struct in_addr){0};
        p->encrypted = view.encrypted;
        p->sealed = view.sealed || rows[i].witness;
        p->twin = view.twin;
        p->id = (uint32_t)rows[i].id;
        const struct netpath *path = netpaths_find(paths, p->id);
        p->plain = path && path->plain;
        p->mtu = path ? path->mtu : 0;
        if (view.encrypted && (p->mtu == 0 || p->mtu > view.mtu - NETWORK_VXLAN_OVERHEAD))
            p->mtu = (uint16_t)(view.mtu - NETWORK_VXLAN_OVERHEAD);
        net->reached[net->state.peers_n++] = netpath_reaches(path, &rows[i]);
    }
    net->state.peers = net->peers;
    record_free_list(&node_type, rows, n);
}

static bool is_peer(const struct netstate *net, int64_t id)
{
    for (size_t i = 0; i < net->state.peers_n; i++)
        if (net->peers[i].id == id)
            return true;
    return false;
}

/* True when connections to what runs on node @id are answered. */
static bool is_reached(const struct netstate *net, int64_t id)
{
    for (size_t i = 0; i < net->state.peers_n; i++)
        if (net->peers[i].id == id)
            return net->reached[i];
    return id == net->state.node_id;
}

/* Its machine is lost, and it was given up: it ends there if that returns. Connections to it are
 * ended, so that clients make others; those to a task that is to go on may go on, too. */
bool netstate_is_given_up(const struct netstate *net, const struct task *task)
{
    return task->desired == DESIRED_END && !is_reached(net, task->node_id);
}

static void add_remotes(struct netstate *net, const struct task *tasks, size_t n)
{
    size_t max = 0;
    for (size_t i = 0; i < n; i++)
        max += 2 * tasks[i].addresses_n;
    net->remotes = mem_alloc(max, sizeof(*net->remotes));
    for (size_t i = 0; i < n; i++) {
        if (!companion_network_lasts(&tasks[i], tasks, n) || !is_peer(net, tasks[i].node_id) ||
            netstate_is_given_up(net, &tasks[i]))
            continue;
        for (size_t k = 0; k < 2 * tasks[i].addresses_n; k++) {
            struct network_remote *r = &net->remotes[net->state.remotes_n];
            if (lan_of(net, tasks[i].addresses[k / 2].network_id) ||
                !read_address(net, &tasks[i].addresses[k / 2], k % 2, &r->address))
                continue;
            r->peer = (uint32_t)tasks[i].node_id;
            net->state.remotes_n++;
        }
    }
    net->state.remotes = net->remotes;
}

/* Tasks that run, by service; the healthy ones first. */
struct serving {
    const struct task **tasks;
    size_t n;
    const struct task *all; /* also those that do not serve */
    size_t all_n;
    const struct netpaths *paths;
    struct own_site site;
    const struct restore_waits *restores;
    struct store *store;
    struct task_specs *specs;
};

static const struct spec *spec_of(const struct serving *serving, const struct service *service,
                                  const struct task *task)
{
    return task_specs_earlier(serving->specs, serving->store, service->revision, task)
               ?: &service->spec;
}

static int compare_serving(const void *a, const void *b)
{
    const struct task *const *x = a, *const *y = b;
    if ((*x)->service_id != (*y)->service_id)
        return (*x)->service_id < (*y)->service_id ? -1 : 1;
    const int by_rank = (int)task_traffic_rank(*x, false) - (int)task_traffic_rank(*y, false);
    if (by_rank != 0)
        return by_rank;
    return (*x)->id < (*y)->id ? -1 : (*x)->id > (*y)->id;
}

static struct serving find_serving(const struct netstate *net, const struct netpaths *paths,
                                   const struct task *tasks, size_t n)
{
    struct serving serving = {
        .tasks = mem_alloc(n, sizeof(*serving.tasks)), .all = tasks, .all_n = n, .paths = paths};
    for (size_t i = 0; i < n; i++)
        if (task_serving_takes_requests(&tasks[i]) && tasks[i].addresses_n > 0 &&
            is_reached(net, tasks[i].node_id))
            serving.tasks[serving.n++] = &tasks[i];
    qsort(serving.tasks, serving.n, sizeof(*serving.tasks), compare_serving);
    return serving;
}

/* A new array of the @n @tasks without those of silent nodes; of all, if that would leave none. */
static const struct task **without_silent(const struct serving *serving, const struct task **tasks,
                                          size_t n, size_t *ret_n)
{
    const struct task **kept = mem_copy(tasks, n * sizeof(*tasks));
    size_t kept_n = 0;
    for (size_t i = 0; i < n; i++) {
        const struct netpath *path = netpaths_find(serving->paths, (uint32_t)tasks[i]->node_id);
        if (!path || !path->silent)
            kept[kept_n++] = tasks[i];
    }
    *ret_n = kept_n > 0 ? kept_n : n;
    return kept;
}

/* A new array of the best tasks of one service (enum traffic_rank). */
static const struct task **serving_of(const struct serving *serving, const struct service *service,
                                      size_t *ret_n)
{
    const int64_t service_id = service->id;
    size_t low = 0, high = serving->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (serving->tasks[middle]->service_id < service_id)
            low = middle + 1;
        else
            high = middle;
    }
    const bool requires_readiness = spec_requires_readiness(&service->spec);
    enum traffic_rank best = TRAFFIC_UNHEALTHY;
    for (high = low; high < serving->n && serving->tasks[high]->service_id == service_id &&
                     task_traffic_rank(serving->tasks[high], requires_readiness) <= best;
         high++)
        best = task_traffic_rank(serving->tasks[high], requires_readiness);
    const struct task **tasks = without_silent(serving, serving->tasks + low, high - low, ret_n);
    if (service->spec.prefer_site)
        *ret_n = own_site_prefer(&serving->site, tasks, *ret_n);
    return tasks;
}

/* A new array of the tasks in @slot of @service that get traffic. With @unready it also has those
 * that are starting or stopping. */
static const struct task **serving_in_slot(const struct netstate *net,
                                           const struct serving *serving,
                                           const struct service *service, int64_t slot,
                                           bool unready, size_t *ret_n)
{
    const struct task **tasks = NULL;
    *ret_n = 0;
    for (size_t i = 0; i < serving->all_n; i++) {
        const struct task *task = &serving->all[i];
        if (task->service_id == service->id && task->slot == slot &&
            is_reached(net, task->node_id) &&
            (unready ? task->desired != DESIRED_READY && !task_is_terminal(task->state)
                     : task_serving_takes_requests(task) &&
                           task_traffic_rank(task, spec_requires_readiness(&service->spec)) !=
                               TRAFFIC_NEVER))
            ARRAY_ADD(tasks, *ret_n) = task;
    }
    return tasks;
}

/* What a published port leads to: its first address of a family that is ours. */
static bool backend_address(const struct netstate *net, const struct task *task, bool six,
                            struct in6_addr *ret)
{
    for (size_t i = 0; i < task->addresses_n; i++)
        if (!lan_of(net, task->addresses[i].network_id) &&
            read_address(net, &task->addresses[i], six, ret))
            return true;
    return false;
}

/* True when it is in a network that has IPv6. */
static bool has_ipv6(const struct service *service)
{
    for (size_t i = 0; i < service->addresses_n; i++)
        if (*str_or_empty(service->addresses[i].address6))
            return true;
    return false;
}

/* A task that was placed just as another service got its host port may be on the same node. */
static bool is_published_here(const struct netstate *net, const struct network_publish *p)
{
    for (size_t i = 0; i < net->state.publishes_n; i++)
        if (net->publishes[i].port == p->port && net->publishes[i].protocol == p->protocol &&
            netip_equal(&net->publishes[i].address, &p->address))
            return true;
    return false;
}

static uint8_t protocol_number(enum protocol protocol)
{
    return protocol == PROTOCOL_UDP ? IPPROTO_UDP : IPPROTO_TCP;
}

/* The entry of @spec for the number of @port, if possible on the same address; or NULL. */
static const struct port_spec *find_published(const struct spec *spec, const struct port_spec *port)
{
    const struct port_spec *found = NULL;
    for (const struct port_spec *p = spec->ports; p && p < spec->ports + spec->ports_n; p++)
        if (p->protocol == port->protocol && p->published == port->published &&
            (!found || str_equal(str_or_empty(p->host_ip), str_or_empty(port->host_ip))))
            found = p;
    return found;
}

/* Where a task of @spec answers the published @port; 0: its spec does not say. */
static int64_t published_target(const struct spec *spec, const struct port_spec *port)
{
    const struct port_spec *own = find_published(spec, port);
    for (size_t i = 0; i < spec->ports_n && !own; i++)
        if (spec->ports[i].protocol == port->protocol && spec->ports[i].target == port->target)
            return port->target;
    return own ? own->target : 0;
}

/* Backends without a port are left out. If that would leave none, all get @fallback instead.
 * Returns how many remain. */
static size_t settle_backends(struct network_backend *backends, size_t n, int64_t fallback)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++)
        if (backends[i].port != 0)
            backends[kept++] = backends[i];
    for (size_t i = 0; i < n && kept == 0; i++)
        backends[i].port = (uint16_t)fallback;
    return kept > 0 ? kept : n;
}

/* With @is_dropped, @port is of an earlier revision, and leads only to tasks that still have it.
 * The caller frees the backends. */
static struct network_publish publish_of(const struct netstate *net, const struct service *service,
                                         const struct port_spec *port, bool is_dropped,
                                         const struct serving *serving)
{
    size_t n;
    cleanup_free const struct task **tasks =
        port->slot ? serving_in_slot(net, serving, service, port->slot, false, &n)
                   : serving_of(serving, service, &n);
    struct network_backend *backends = mem_alloc(2 * n, sizeof(*backends));
    struct network_publish p = {.protocol = protocol_number(port->protocol),
                                .port = (uint16_t)port->published,
                                .has6 = net->ipv6 && has_ipv6(service),
                                .backends = backends};
    if (*str_or_empty(port->host_ip))
        check(netip_parse(port->host_ip, &p.address)); /* checked when it was applied */
    for (size_t i = 0; i < 2 * n; i++) {
        struct network_backend *b = &backends[p.backends_n];
        const struct task *task = tasks[i / 2];
        if ((port->mode == PORT_HOST && task->node_id != net->state.node_id) ||
            restore_waits_is_loader(serving->restores, task, &service->spec) ||
            !backend_address(net, task, i % 2, &b->address))
            continue;
        const struct spec *spec = spec_of(serving, service, task);
        if (is_dropped && !find_published(spec, port))
            continue;
        b->port = (uint16_t)(spec == &service->spec ? port->target : published_target(spec, port));
        p.has6 |= i % 2;
        p.backends_n++;
    }
    p.backends_n = settle_backends(backends, p.backends_n, port->target);
    return p;
}

static void add_publish(struct netstate *net, const struct service *service,
                        const struct port_spec *port, const struct serving *serving)
{
    const struct network_publish p = publish_of(net, service, port, false, serving);
    /* Where no task is, a port of its machine alone is the machine's. */
    if (port->mode == PORT_HOST && (p.backends_n == 0 || is_published_here(net, &p)))
        free((void *)(uintptr_t)p.backends);
    else
        net->publishes[net->state.publishes_n++] = p;
}

/* Those that differ from their targets. The spec may list one under several names. */
static void add_service_ports(const struct service_port *list, size_t list_n,
                              struct network_service *s)
{
    struct network_service_port *ports = NULL;
    size_t n = 0;
    for (size_t i = 0; i < list_n; i++) {
        const struct service_port *p = &list[i];
        const uint8_t protocol = protocol_number(p->protocol);
        bool wanted = p->port != p->target;
        for (size_t k = 0; k < n && wanted; k++)
            wanted = ports[k].protocol != protocol || ports[k].port != p->port;
        if (wanted)
            ARRAY_ADD(ports, n) =
                (struct network_service_port){protocol, (uint16_t)p->port, (uint16_t)p->target};
    }
    s->ports = ports;
    s->ports_n = n;
}

/* A task behind the address of a service, and the ports that its own revision translates. */
struct translator {
    const struct service_port *ports;
    size_t ports_n;
};

/* Where @task answers @port of its service's address; 0: its revision does not say. */
static int64_t service_target(const struct translator *task, const struct service_port *port)
{
    int64_t target = task->ports_n == 0 ? port->port : 0;
    for (size_t i = 0; i < task->ports_n; i++) {
        const struct service_port *own = &task->ports[i];
        if (own->protocol == port->protocol && own->port == port->port)
            return own->target;
        if (own->protocol == port->protocol &&
            (own->target == port->target || (own->target == port->port && target == 0)))
            target = own->target;
    }
    return target;
}

/* Give @port backends of its own, unless it has them or all of @tasks answer it where s->ports
 * says. @tasks is in step with s->backends. */
static void add_split(struct network_service *s, const struct translator *tasks,
                      const struct service_port *port)
{
    struct network_publish split = {.protocol = protocol_number(port->protocol),
                                    .port = (uint16_t)port->port,
                                    .has6 = true,
                                    .address = s->address};
    uint16_t usual = split.port;
    bool differs = false;
    for (size_t i = 0; i < s->splits_n; i++)
        if (s->splits[i].protocol == split.protocol && s->splits[i].port == split.port)
            return;
    for (size_t i = 0; i < s->ports_n; i++)
        if (s->ports[i].protocol == split.protocol && s->ports[i].port == split.port)
            usual = s->ports[i].target;
    for (size_t i = 0; i < s->backends_n; i++)
        differs |= service_target(&tasks[i], port) != usual;
    if (!differs)
        return;
    struct network_backend *backends = mem_alloc(s->backends_n, sizeof(*backends));
    struct network_publish *splits = (void *)(uintptr_t)s->splits;
    for (size_t i = 0; i < s->backends_n; i++)
        backends[i] =
            (struct network_backend){s->backends[i], (uint16_t)service_target(&tasks[i], port)};
    split.backends = backends;
    split.backends_n = settle_backends(backends, s->backends_n, usual);
    ARRAY_ADD(splits, s->splits_n) = split;
    s->splits = splits;
}

static void add_splits(struct network_service *s, const struct translator *tasks,
                       const struct translator *newest)
{
    const struct translator *last = newest;
    for (size_t i = 0; i < s->backends_n; i++) {
        if (tasks[i].ports == newest->ports || tasks[i].ports == last->ports)
            continue;
        last = &tasks[i];
        for (size_t k = 0; k < newest->ports_n; k++)
            add_split(s, tasks, &newest->ports[k]);
        for (size_t k = 0; k < last->ports_n; k++)
            add_split(s, tasks, &last->ports[k]);
    }
}

/* The address of a service in one network stands for its tasks' there. Many become healthy only
 * once they are reached: their check names the service, or they form a quorum with others.
 * @name is set if the address is that name's own. */
static void add_service(struct netstate *net, const struct service *service,
                        const struct service_name *name, const struct task_address *address,
                        bool six, const struct serving *serving)
{
    size_t n;
    cleanup_free const struct task **tasks =
        name && name->slot ? serving_in_slot(net, serving, service, name->slot,
                                             name->answer == NAME_OF_ALL_TASKS, &n)
                           : serving_of(serving, service, &n);
    struct network_service *s = &net->services[net->state.services_n];
    *s = (struct network_service){0};
    if (!read_address(net, address, six, &s->address))
        return;
    struct in6_addr *backends = mem_alloc(n, sizeof(*backends));
    s->backends = backends;
    cleanup_free struct translator *translators = mem_alloc(n, sizeof(*translators));
    struct translator newest;
    newest.ports = task_specs_service_ports(&service->spec, name, &newest.ports_n);
    add_service_ports(newest.ports, newest.ports_n, s);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < tasks[i]->addresses_n; k++) {
            if (tasks[i]->addresses[k].network_id != address->network_id ||
                !read_address(net, &tasks[i]->addresses[k], six, &backends[s->backends_n]))
                continue;
            struct translator *own = &translators[s->backends_n++];
            own->ports =
                task_specs_service_ports(spec_of(serving, service, tasks[i]), name, &own->ports_n);
        }
    add_splits(s, translators, &newest);
    net->state.services_n++;
}

/* What is gathered of the services, one after the other. */
struct gathering {
    struct netstate *net;
    const struct serving *serving;
    const struct task *tasks;
    size_t tasks_n;
    size_t publishes_cap, services_cap;
    struct network_publish *dropped; /* ports that only tasks of earlier revisions have */
    size_t dropped_n;
    bool has_sites;
};

static void *make_room(void *list, size_t size, size_t needed, size_t *cap)
{
    if (needed <= *cap)
        return list;
    *cap = 2 * needed;
    return mem_resize(list, *cap, size);
}

static void gather_dropped(struct gathering *g, const struct service *service)
{
    const struct task_specs *specs = g->serving->specs;
    const size_t n = g->serving->n;
    for (size_t i = 0; i < n; i++)
        if (g->serving->tasks[i]->service_id == service->id)
            spec_of(g->serving, service, g->serving->tasks[i]);
    for (size_t i = 0; i < specs->n; i++) {
        const struct revision *old = specs->items[i];
        for (size_t k = 0; k < old->spec.ports_n && old->service_id == service->id; k++)
            if (!find_published(&service->spec, &old->spec.ports[k]))
                LIST_ADD(g->dropped) =
                    publish_of(g->net, service, &old->spec.ports[k], true, g->serving);
    }
}

/* Such a port is no longer reserved, so it gives way to other services and to the ingress. */
static void add_dropped(struct gathering *g)
{
    struct netstate *net = g->net;
    const size_t reserved_n = net->state.publishes_n;
    net->publishes = make_room(net->publishes, sizeof(*net->publishes), reserved_n + g->dropped_n,
                               &g->publishes_cap);
    for (const struct network_publish *p = g->dropped; p && p < g->dropped + g->dropped_n; p++) {
        bool is_taken = is_published_here(net, p) ||
                        (g->has_sites && (p->port == HTTP_PORT || p->port == HTTPS_PORT));
        for (size_t i = 0; i < reserved_n; i++)
            is_taken |=
                net->publishes[i].port == p->port && net->publishes[i].protocol == p->protocol;
        if (is_taken || p->backends_n == 0)
            free((void *)(uintptr_t)p->backends);
        else
            net->publishes[net->state.publishes_n++] = *p;
    }
    free(g->dropped);
}

static void gather_service(void *arg, const void *row)
{
    struct gathering *g = arg;
    struct netstate *net = g->net;
    const struct service *service = row;
    net->publishes = make_room(net->publishes, sizeof(*net->publishes),
                               net->state.publishes_n + service->spec.ports_n, &g->publishes_cap);
    net->services =
        make_room(net->services, sizeof(*net->services),
                  net->state.services_n + 2 * (service->addresses_n + service->name_addresses_n),
                  &g->services_cap);
    for (size_t k = 0; k < service->spec.ports_n && !service->removed; k++)
        add_publish(net, service, &service->spec.ports[k], g->serving);
    if (!service->removed && !rollout_is_settled(service->rollout))
        gather_dropped(g, service);
    g->has_sites |= service->spec.routes_n > 0;
    netstate_identities_add(net, service, g->tasks, g->tasks_n);
    for (size_t k = 0; k < 2 * service->addresses_n; k++)
        add_service(net, service, NULL, &service->addresses[k / 2], k % 2, g->serving);
    for (size_t k = 0; k < 2 * service->name_addresses_n; k++) {
        const struct name_address *own = &service->name_addresses[k / 2];
        const struct service_name *name = service_name_with_ports(&service->spec, own->name);
        if (name)
            add_service(net, service, name, &own->address, k % 2, g->serving);
    }
}

static void add_services(struct netstate *net, struct store *store, const struct serving *serving,
                         const struct task *tasks, size_t tasks_n)
{
    struct gathering g = {.net = net, .serving = serving, .tasks = tasks, .tasks_n = tasks_n};
    store_each(store, TABLE_SERVICE, gather_service, &g);
    cleanup_free char *ui = g.dropped_n > 0 ? ui_site_url(store) : NULL;
    g.has_sites |= ui != NULL;
    add_dropped(&g);
    net->state.publishes = net->publishes;
    net->state.services = net->services;
}

bool netstate_init(struct netstate *net, struct daemon *d, const struct netpaths *paths)
{
    struct cluster cluster;
    size_t tasks_n;
    if (store_get(d->store, TABLE_CLUSTER, 1, &cluster) < 0)
        return false;
    *net = (struct netstate){.ipv6 = network_has_ipv6(),
                             .state = {.node_id = (uint32_t)d->id,
                                       .underlay = d->ip,
                                       .vxlan_port = VXLAN_PORT,
                                       .mesh_port = mesh_is_active(d->mesh) ? (uint16_t)d->port : 0,
                                       .vxlan_id = (uint32_t)cluster.vxlan_id}};
    check(netprefix_parse(cluster.pool, &net->state.pool)); /* checked when it was applied */
    net->state.has_old_nodes = cluster.level < NETWORK_HOPS_LEVEL;
    record_release(&cluster_type, &cluster);
    const struct task *tasks = store_borrow(d->store, TABLE_TASK, &tasks_n);
    add_networks(net, d->store);
    add_endpoints(net, d, reconcile_agents(d->task->reconcile));
    netstate_egress_add(net, d, reconcile_agents(d->task->reconcile));
    add_peers(net, d, paths);
    add_remotes(net, tasks, tasks_n);
    struct serving serving = find_serving(net, paths, tasks, tasks_n);
    own_site_init(&serving.site, d->store, d->id);
    serving.restores = restore_gate_waits(d);
    struct task_specs specs = {0};
    serving.store = d->store;
    serving.specs = &specs;
    add_services(net, d->store, &serving, tasks, tasks_n);
    task_specs_release(&specs);
    own_site_release(&serving.site);
    free(serving.tasks);
    store_return(tasks);
    return true;
}

bool netstate_is_outdated(const struct netstate *net, const struct daemon *d)
{
    for (size_t i = 0; i < net->state.endpoints_n; i++) {
        if (net->connected[i])
            continue;
        const struct agent_view *a = reconcile_agents(d->task->reconcile);
        while (a && !str_equal(a->id, net->endpoints[i].id))
            a = a->next;
        if (!a || !is_endpoint(reconcile_agents(d->task->reconcile), a))
            return true;
    }
    return false;
}

void netstate_release(struct netstate *net)
{
    for (size_t i = 0; i < net->state.endpoints_n; i++) {
        free((void *)(uintptr_t)net->endpoints[i].id);
        free((void *)(uintptr_t)net->endpoints[i].netns);
    }
    for (size_t i = 0; i < net->state.publishes_n; i++)
        free((void *)(uintptr_t)net->publishes[i].backends);
    for (size_t i = 0; i < net->state.services_n; i++) {
        free((void *)(uintptr_t)net->services[i].backends);
        free((void *)(uintptr_t)net->services[i].ports);
        for (size_t k = 0; k < net->services[i].splits_n; k++)
            free((void *)(uintptr_t)net->services[i].splits[k].backends);
        free((void *)(uintptr_t)net->services[i].splits);
    }
    free(net->services);
    free(net->internals);
    free(net->gateways);
    free(net->lans);
    egress_state_release(&net->egress);
    free(net->skipped);
    free(net->internal);
    free(net->used);
    free(net->identities);
    free(net->networks);
    free(net->network_ids);
    free(net->endpoints);
    free(net->peers);
    free(net->reached);
    free(net->remotes);
    free(net->publishes);
    free(net->waiting);
    free(net->connected);
}

/* Say who holds a port, the first of them. */
static void note_held(struct netstate *net, const struct network_publish *p,
                      const struct listener *held, bool six)
{
    char holder[LISTENERS_HOLDER];
    if (net->held[0])
        return;
    listener_holder(held, holder);
    snprintf(net->held, sizeof(net->held),
             "port %u/%s is in use by %s%s: it is not published on this node%s", p->port,
             p->protocol == IPPROTO_UDP ? "udp" : "tcp", holder, six ? " for IPv6" : "",
             six ? " over IPv6" : "");
}

void netstate_leave_held_ports(struct netstate *net)
{
    struct listener *list = NULL;
    size_t n = 0, kept = 0;
    struct err err;
    if (net->state.publishes_n == 0)
        return;
    if (listeners_read(&list, &n, &err) < 0) {
        log_warn("network", "cannot list the ports in use: %s", err.msg);
        return;
    }
    for (size_t i = 0; i < net->state.publishes_n; i++) {
        struct network_publish *p = &net->publishes[i];
        const struct listener *held = listeners_find_at(list, n, p->protocol, p->port, &p->address);
        const struct listener *held6 = p->has6 && netip_is_none(&p->address)
                                           ? listeners_find(list, n, p->protocol, p->port, true)
                                           : NULL;
        if (held || held6)
            note_held(net, p, held ? held : held6, !held);
        if (held) {
            free((void *)(uintptr_t)p->backends);
            continue;
        }
        p->has6 &= !held6;
        net->publishes[kept++] = *p;
    }
    net->state.publishes_n = kept;
    free(list);
}

static bool is_assigned(const struct netaddresses *all, const struct in6_addr *address)
{
    for (size_t i = 0; i < all->n; i++)
        if (netip_equal(&all->list[i].address, address))
            return true;
    return false;
}

void netstate_leave_held_gateways(struct netstate *net)
{
    cleanup_netaddresses struct netaddresses all = {0};
    struct err err;
    size_t kept = 0;
    if (net->state.gateways_n == 0 || netaddresses_query(&all, &err) < 0)
        return;
    for (size_t i = 0; i < net->state.gateways_n; i++)
        if (!is_assigned(&all, &net->gateways[i]))
            net->gateways[kept++] = net->gateways[i];
    net->state.gateways_n = kept;
}
