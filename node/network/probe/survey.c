/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/probe/survey.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "node/common/daemon.h"
#include "node/network/acme/sites.h"
#include "node/network/ingress/ingress.h"
#include "node/network/ingress/routes.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/restore_gate.h"
#include "node/task/health/port_check.h"
#include "node/task/network/netsync.h"
#include "node/task/reconcile.h"
#include "runtime/container/oci/oci.h"
#include "store/level.h"
#include "store/network/task_network.h"
#include "store/offsite/data_operation.h"
#include "store/task/task_serving.h"

enum {
    REPLY_MS = 250,
    PORTS_PER_SERVICE = 8,
    PATHS_PER_KIND = 128,
    PORT_DISCARD = 9,
};

/* A task that takes requests. */
struct surveyed_task {
    const struct task *task;
    const struct service *service;
    bool is_here;
    bool answers;  /* its node is reached, and a kernel answers for it even while it is frozen */
    bool is_plain; /* it also has no firewall or routes of its own, and has @address */
    struct in6_addr address;
    int64_t network_id;
    bool has_ipv6;
};

struct surveyor {
    struct daemon *daemon;
    struct survey *survey;
    struct task *rows;
    size_t rows_n;
    struct service services[SURVEY_SERVICES];
    size_t services_n;
    struct surveyed_task *tasks;
    size_t tasks_n;
    int reply_ms;
};

struct survey_path *survey_find(const struct survey *survey, const struct survey_path *path)
{
    for (size_t i = 0; i < survey->paths_n; i++) {
        struct survey_path *p = &survey->paths[i];
        if (p->probe.kind == path->probe.kind && p->probe.port == path->probe.port &&
            p->probe.six == path->probe.six &&
            netip_equal(&p->probe.address, &path->probe.address) &&
            str_equal(p->title, path->title))
            return p;
    }
    return NULL;
}

static void release_path(struct survey_path *path)
{
    free(path->title);
    free(path->netns);
    free(path->host);
}

/* Takes what @path owns. */
static void add_path(struct surveyor *s, struct survey_path path)
{
    struct survey_path *known = survey_find(s->survey, &path);
    size_t of_kind = 0;
    for (size_t i = 0; i < s->survey->paths_n; i++)
        of_kind += s->survey->paths[i].probe.kind == path.probe.kind;
    path.probe.reply_ms = s->reply_ms;
    path.probe.netns = path.netns;
    if (known)
        known->is_optional &= path.is_optional;
    if (known || of_kind >= PATHS_PER_KIND)
        release_path(&path);
    else
        LIST_ADD(s->survey->paths) = path;
}

static struct path_probe probe_to(enum path_probe_kind kind, struct in6_addr address, int64_t port)
{
    return (struct path_probe){.kind = kind, .address = address, .port = (uint16_t)port};
}

/* --- nodes ------------------------------------------------------------------------------------ */

static void add_node(struct surveyor *s, const struct node *node, const char *own_lan)
{
    struct daemon *d = s->daemon;
    const struct netpath *path = netsync_path(d->task->netsync, node->id);
    struct path_peer peer = {(uint32_t)node->id, netip_from4(netname_peer_hop((uint32_t)node->id))};
    struct in6_addr address;
    if (!path || !path->up || path->ways[NETPROBE_TUNNEL].lost > 1 || node->status != NODE_UP)
        return;
    const int reply_ms = REPLY_MS + (int)bus_link(d->bus, node->id).slack_ms;
    s->reply_ms = reply_ms > s->reply_ms ? reply_ms : s->reply_ms;
    const bool has_address = hostport_parse(node->address, &address, NULL) && netip_is4(&address) &&
                             netip_to4(&address).s_addr != d->ip.s_addr;
    if (has_address)
        peer.address = address;
    LIST_ADD(s->survey->node.peers) = peer;
    /* The tunnel adapts to a link that loses large packets, but clients on that link do not. */
    if (has_address && path->mtu && *own_lan && str_equal(node->lan, own_lan))
        add_path(s, (struct survey_path){
                        .probe = probe_to(PATH_NODE, peer.address, hostport_port(node->address)),
                        .title = str_printf("it cannot reach %s on the same link", node->name),
                        .is_link = true});
}

static void add_nodes(struct surveyor *s)
{
    cleanup_of(node) struct node own = {0};
    struct node *nodes;
    size_t n;
    store_get(s->daemon->store, TABLE_NODE, s->daemon->id, &own);
    s->survey->node.addresses[0] = netip_from4(s->daemon->ip);
    s->survey->node.addresses[1] = s->daemon->ip6;
    s->survey->node.name = str_printf("%s.node", str_or_empty(own.name));
    store_list(s->daemon->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        add_node(s, &nodes[i], str_or_empty(own.lan));
    record_free_list(&node_type, nodes, n);
}

static bool is_node_reached(const struct surveyor *s, int64_t id)
{
    for (size_t i = 0; i < s->survey->node.peers_n; i++)
        if (s->survey->node.peers[i].id == id)
            return true;
    return id == s->daemon->id;
}

/* --- tasks ------------------------------------------------------------------------------------ */

static bool uses_node_kernel(const struct surveyor *s, const struct spec *spec)
{
    return task_network_is_native(spec, runtime_oci_version(s->daemon->runtime));
}

/* Another task that shares its network may have set up the firewall. */
static bool may_have_firewall(const struct surveyor *s, const struct surveyed_task *t)
{
    bool found = port_check_may_forward(&t->service->spec);
    for (size_t i = 0; i < s->rows_n && !found; i++) {
        if (s->rows[i].network_task != t->task->id)
            continue;
        cleanup_of(service) struct service guest = {0};
        found = store_get(s->daemon->store, TABLE_SERVICE, s->rows[i].service_id, &guest) < 0 ||
                port_check_may_forward(&guest.spec);
    }
    return found;
}

static bool find_task_address(const struct surveyor *s, struct surveyed_task *t)
{
    for (size_t i = 0; i < t->task->addresses_n; i++) {
        const struct task_address *a = &t->task->addresses[i];
        cleanup_of(network) struct network network = {0};
        t->network_id = a->network_id;
        t->has_ipv6 = *str_or_empty(a->address6);
        if (store_get(s->daemon->store, TABLE_NETWORK, a->network_id, &network) == 0 &&
            !network.lan.on)
            return netip_parse(str_or_empty(a->address), &t->address);
    }
    return false;
}

static void add_surveyed_task(struct surveyor *s, const struct service *service,
                              const struct task *task)
{
    struct surveyed_task t = {
        .task = task, .service = service, .is_here = task->node_id == s->daemon->id};
    t.answers = is_node_reached(s, task->node_id) && !task->move_is_live && !service->removed &&
                uses_node_kernel(s, &service->spec) &&
                !restore_waits_is_loader(restore_gate_waits(s->daemon), task, &service->spec);
    t.is_plain = t.answers && !may_have_firewall(s, &t) && find_task_address(s, &t);
    LIST_ADD(s->tasks) = t;
}

static int compare_by_service(const void *a, const void *b)
{
    const struct task *x = a, *y = b;
    const int64_t order =
        x->service_id != y->service_id ? x->service_id - y->service_id : x->id - y->id;
    return (order > 0) - (order < 0);
}

static void read_tasks(struct surveyor *s, int64_t first_service)
{
    const struct service *service = NULL;
    store_list(s->daemon->store, TABLE_TASK, BY_NONE, 0, &s->rows, &s->rows_n);
    qsort(s->rows, s->rows_n, sizeof(*s->rows), compare_by_service);
    for (size_t i = 0; i < s->rows_n; i++) {
        const struct task *task = &s->rows[i];
        if (task->service_id < first_service || !task_serving_takes_requests(task) ||
            !task_is_healthy(task))
            continue;
        if (!service || service->id != task->service_id) {
            if (s->services_n == SURVEY_SERVICES) {
                s->survey->next_service = task->service_id;
                return;
            }
            if (store_get(s->daemon->store, TABLE_SERVICE, task->service_id,
                          &s->services[s->services_n]) < 0)
                continue;
            service = &s->services[s->services_n++];
        }
        add_surveyed_task(s, service, task);
    }
}

/* Such as "shop.web.1", with " on n2" unless it runs here. */
static char *title_of_task(const struct surveyor *s, const struct surveyed_task *t)
{
    cleanup_of(node) struct node node = {0};
    if (!t->is_here)
        store_get(s->daemon->store, TABLE_NODE, t->task->node_id, &node);
    return str_printf("%s.%s.%" PRId64 "%s%s", t->task->stack, t->task->service, t->task->slot,
                      node.name ? " on " : "", str_or_empty(node.name));
}

/* Returns a port to which other nodes pass clients on, or 0. */
static int64_t served_port(const struct spec *spec)
{
    for (size_t i = 0; i < spec->routes_n; i++)
        if (spec->routes[i].port)
            return spec->routes[i].port;
    for (size_t i = 0; i < spec->ports_n; i++)
        if (spec->ports[i].protocol == PROTOCOL_TCP && spec->ports[i].mode != PORT_HOST)
            return spec->ports[i].target;
    return 0;
}

/* --- paths ------------------------------------------------------------------------------------ */

static void add_tunnel_path(struct surveyor *s, const struct surveyed_task *t)
{
    const int64_t port = served_port(&t->service->spec);
    if (!t->is_here || !t->is_plain || port == 0 || t->task->revision != t->service->revision ||
        s->survey->node.peers_n == 0)
        return;
    cleanup_free char *name = title_of_task(s, t);
    add_path(s, (struct survey_path){
                    .probe = probe_to(PATH_TUNNEL, t->address, port),
                    .title = str_printf("clients of other nodes cannot connect to %s", name)});
}

/* Many owners leave IPv6 closed on a node that has IPv4. */
static void add_outside_path(struct surveyor *s, struct path_probe probe, const char *title,
                             bool is_optional, bool has_ipv6)
{
    if (probe.kind != PATH_NODE && netip_is_none(&probe.address))
        add_path(s,
                 (struct survey_path){.probe = {.kind = PATH_OUTWARD, .six = !s->daemon->ip.s_addr},
                                      .title = str_copy("clients on the internet cannot connect"),
                                      .is_optional = true});
    for (int six = 0; six <= has_ipv6; six++) {
        probe.six = six;
        add_path(s,
                 (struct survey_path){.probe = probe,
                                      .title = str_copy(title),
                                      .is_optional = is_optional || (six && s->daemon->ip.s_addr)});
    }
}

/* The port may lead to any of them. */
static bool has_plain_backends(const struct surveyor *s, const struct service *service,
                               const struct port_spec *port, bool six)
{
    bool any = false;
    for (size_t i = 0; i < s->tasks_n; i++) {
        const struct surveyed_task *t = &s->tasks[i];
        if (t->service != service || (port->mode == PORT_HOST && !t->is_here) ||
            (port->slot && port->slot != t->task->slot))
            continue;
        if (!t->is_plain)
            return false;
        any |= task_serving_is_possible(t->task) && (!six || t->has_ipv6);
    }
    return any;
}

static void add_port_paths(struct surveyor *s, const struct service *service)
{
    for (size_t i = 0, n = 0; i < service->spec.ports_n && n < PORTS_PER_SERVICE; i++) {
        const struct port_spec *port = &service->spec.ports[i];
        struct in6_addr address = {0};
        if (port->protocol != PROTOCOL_TCP || !has_plain_backends(s, service, port, false) ||
            (*str_or_empty(port->host_ip) && !netip_parse(port->host_ip, &address)))
            continue;
        const bool is_local = str_starts(str_or_empty(port->host_ip), "127.");
        cleanup_free char *title =
            str_printf("clients cannot connect to %s.%s through port %" PRId64, service->stack,
                       service->name, port->published);
        add_outside_path(s, probe_to(is_local ? PATH_NODE : PATH_PORT, address, port->published),
                         title, false,
                         !netip_is4(&address) && has_plain_backends(s, service, port, true));
        n++;
    }
}

static void add_ingress_path(struct surveyor *s, int port, bool is_optional)
{
    cleanup_free char *title = str_printf("clients cannot connect to the ingress at port %d", port);
    add_outside_path(s, probe_to(PATH_INGRESS, in6addr_any, port), title, is_optional, true);
}

static void add_backend_paths(struct surveyor *s, const struct service *service,
                              const struct route_spec *route)
{
    struct route_share share = {.service = service, .spec = route};
    route_find_tasks(s->daemon, &share);
    for (size_t i = 0; i < share.tasks_n; i++) {
        struct in6_addr address;
        size_t k = 0;
        while (k < s->tasks_n && s->tasks[k].task->id != share.tasks[i].id)
            k++;
        if (k == s->tasks_n || !s->tasks[k].answers ||
            !netip_parse(share.tasks[i].address, &address))
            continue;
        cleanup_free char *name = title_of_task(s, &s->tasks[k]);
        add_path(
            s, (struct survey_path){.probe = probe_to(PATH_NODE, address, share.tasks[i].port),
                                    .title = str_printf("the ingress cannot connect to %s", name)});
    }
    free(share.tasks);
}

/* If the stored certificate is not valid, a finding about that says more. */
static void add_certificate_path(struct surveyor *s, const struct route_spec *route)
{
    cleanup_of(certificate) struct certificate row = {0};
    cleanup_of(cluster) struct cluster cluster = {0};
    store_get(s->daemon->store, TABLE_CLUSTER, 1, &cluster);
    sites_served(s->daemon, route, &row);
    for (size_t i = 0; i < cluster.ingress.proxy_protocol_n; i++)
        if (str_starts(cluster.ingress.proxy_protocol[i], "127.") ||
            str_ends(cluster.ingress.proxy_protocol[i], "/0"))
            return;
    if (*str_or_empty(row.chain) && sites_is_valid_now(s->daemon, &row))
        add_path(
            s, (struct survey_path){.probe.kind = PATH_INGRESS,
                                    .title = str_printf("browsers reject https://%s", route->host),
                                    .host = str_copy(route->host)});
}

static void add_site_paths(struct surveyor *s, const struct service *service)
{
    if (!ingress_serves(s->daemon->ingress) || *ingress_problem(s->daemon->ingress) ||
        service->removed)
        return;
    for (size_t i = 0; i < service->spec.routes_n; i++) {
        const struct route_spec *route = &service->spec.routes[i];
        add_ingress_path(s, 80, route->tls != ROUTE_TLS_NONE);
        if (route->tls != ROUTE_TLS_NONE) {
            add_ingress_path(s, 443, false);
            add_certificate_path(s, route);
        }
        if (!*str_or_empty(route->redirect))
            add_backend_paths(s, service, route);
    }
}

/* Another task of its network, on another node if there is one. */
static const struct surveyed_task *find_neighbor_task(const struct surveyor *s,
                                                      const struct surveyed_task *from)
{
    const struct surveyed_task *found = NULL;
    for (size_t i = 1; i < s->tasks_n && (!found || found->is_here); i++) {
        const struct surveyed_task *t = &s->tasks[((size_t)(from - s->tasks) + i) % s->tasks_n];
        if (t->is_plain && t->network_id == from->network_id)
            found = t;
    }
    return found;
}

static void add_container_paths(struct surveyor *s, const struct surveyed_task *t)
{
    const struct agent_view *a = reconcile_agents(s->daemon->task->reconcile);
    if (!t->is_here || !t->is_plain)
        return;
    while (a && a->task_id != t->task->id)
        a = a->next;
    /* A reply would wake a task that sleeps. */
    if (!a || !a->has_netns || a->phase != AGENT_RUN || a->spec.sleep.after_ms ||
        t->service->spec.sleep.after_ms || *str_or_empty(a->spec.partner))
        return;
    cleanup_free char *name = title_of_task(s, t);
    add_path(s, (struct survey_path){.probe = probe_to(PATH_LOOKUP, t->address, 0),
                                     .title = str_printf("%s cannot look up names", name),
                                     .netns = str_copy(a->netns)});
    const struct surveyed_task *to = find_neighbor_task(s, t);
    if (!to)
        return;
    cleanup_free char *other = title_of_task(s, to);
    add_path(
        s, (struct survey_path){.probe = probe_to(PATH_CONTAINER, to->address,
                                                  served_port(&to->service->spec) ?: PORT_DISCARD),
                                .title = str_printf("%s cannot connect to %s", name, other),
                                .netns = str_copy(a->netns)});
}

void survey_init(struct survey *survey, struct daemon *d, int64_t first_service)
{
    *survey = (struct survey){0};
    if (store_count(d->store, TABLE_TASK) == 0 || store_level(d->store) < SURVEY_LEVEL ||
        d->removed || d->is_copy || !netsync_is_sound(d->task->netsync))
        return;
    cleanup_free struct surveyor *s = mem_alloc(1, sizeof(*s));
    s->daemon = d;
    s->survey = survey;
    s->reply_ms = REPLY_MS;
    add_nodes(s);
    read_tasks(s, first_service);
    for (size_t i = 0; i < s->tasks_n; i++)
        add_tunnel_path(s, &s->tasks[i]);
    for (size_t i = 0; i < s->services_n; i++) {
        add_port_paths(s, &s->services[i]);
        add_site_paths(s, &s->services[i]);
    }
    for (size_t i = 0; i < s->tasks_n; i++)
        add_container_paths(s, &s->tasks[i]);
    for (size_t i = 0; i < s->services_n; i++)
        record_release(&service_type, &s->services[i]);
    record_free_list(&task_type, s->rows, s->rows_n);
    free(s->tasks);
}

void survey_release(struct survey *survey)
{
    for (size_t i = 0; i < survey->paths_n; i++)
        release_path(&survey->paths[i]);
    free(survey->paths);
    free(survey->node.name);
    free(survey->node.peers);
    *survey = (struct survey){0};
}
