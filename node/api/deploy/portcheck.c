/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/portcheck.h"

#include "base/base.h"
#include "base/list.h"
#include "base/net/hostport.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/plan/port_allocation.h"
#include "node/security/auth/rights.h"
#include "runtime/net/claims.h"
#include "runtime/net/listeners.h"
#include "scheduler/placement/filter.h"
#include "store/replication/replication.h"

#include <netinet/in.h>

enum {
    WAIT_MS = 2000,
    ROUNDS_MAX = 8, /* of picking other numbers */
    VXLAN_PORT = CLAIM_VXLAN_PORT,
    TOLD_MAX = 3, /* of the ports that are held */
};

/* --- here ------------------------------------------------------------------------------------- */

/* A member's own ports are looked at by a job: all processes are. */
struct look {
    struct api_call *call;
    struct network_ports_request request;
    struct network_ports_reply reply;
    struct err err;
};

static void look(void *arg)
{
    struct look *w = arg;
    struct listener *list = NULL;
    size_t n = 0;
    if (listeners_read(&list, &n, &w->err) < 0)
        return;
    w->reply.held = mem_alloc(w->request.ports_n, sizeof(*w->reply.held));
    w->reply.addresses = mem_alloc(w->request.ports_n, sizeof(char *));
    for (size_t i = 0; i < w->request.ports_n; i++) {
        const struct network_port *p = &w->request.ports[i];
        struct in6_addr address = {0};
        if (*str_or_empty(p->address) && netip_parse(p->address, &address) &&
            listeners_may_use(&address))
            w->reply.addresses[w->reply.addresses_n++] = str_copy(p->address);
        const struct listener *found = listeners_find_at(
            list, n, p->udp ? IPPROTO_UDP : IPPROTO_TCP, (uint16_t)p->port, &address);
        char holder[LISTENERS_HOLDER];
        if (!found)
            continue;
        listener_holder(found, holder);
        w->reply.held[w->reply.held_n++] =
            (struct network_port){.port = p->port, .udp = p->udp, .holder = str_copy(holder)};
    }
    free(list);
}

static void on_look(void *arg)
{
    struct look *w = arg;
    if (w->err.code != 0)
        api_fail(w->call, &w->err);
    else
        api_reply(w->call, &w->reply);
    record_release(&network_ports_request_type, &w->request);
    record_release(&network_ports_reply_type, &w->reply);
    free(w);
}

void api_network_ports(struct api_call *c, const void *request)
{
    if (!c->daemon->runtime) {
        api_fail_with(c, ERR_UNSUPPORTED, "%s is a witness and publishes no ports",
                      c->daemon->name);
        return;
    }
    struct look *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    record_copy(&network_ports_request_type, request, &w->request);
    daemon_job(c->daemon, POOL_GENERAL, look, on_look, w);
}

/* --- everywhere ------------------------------------------------------------------------------- */

struct check {
    struct daemon *daemon;
    struct service *services; /* as they are deployed */
    size_t services_n;
    struct network_ports_request request; /* the ports that are new */
    bool *present;                        /* for each of its ports: a member has the address */
    struct deploy_request *deploy;
    /* The cluster's own ports, with their purpose as a static holder. Then those that were picked,
     * and found to be held. */
    struct network_port *avoided;
    size_t avoided_n;
    int round;
    bool again;
    size_t waiting;
    size_t held;
    struct buf told;
    void (*cb)(void *arg, const struct err *err, const char *warning);
    void *arg;
    struct look here; /* without a call */
};

/* One member's question. */
struct question {
    struct check *check;
    char *node;
};

/* True when @port, which is one of @spec, may be opened on @node, or anywhere if that is NULL. */
static bool may_open(const struct spec *spec, const struct port_spec *port, const struct node *node)
{
    return port->published &&
           (port->mode != PORT_HOST || !node || node_fit_constraints(spec, node));
}

static bool is_published(const struct service *services, size_t n, const char *stack,
                         const struct port_spec *port, const struct node *node)
{
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < services[i].spec.ports_n; k++) {
            const struct port_spec *p = &services[i].spec.ports[k];
            if (p->published == port->published && p->protocol == port->protocol &&
                p->mode == port->mode && str_equal(services[i].stack, stack) &&
                str_equal(str_or_empty(p->host_ip), str_or_empty(port->host_ip)) &&
                may_open(&services[i].spec, p, node))
                return true;
        }
    return false;
}

/* Add the ports that the deploy may newly open on @node, or at all if that is NULL. */
static void find_ports(const struct check *check, const struct node *node,
                       struct network_ports_request *ret)
{
    const struct deploy_request *r = check->deploy;
    for (size_t i = 0; i < r->services_n; i++)
        for (size_t k = 0; k < r->services[i].spec.ports_n; k++) {
            const struct port_spec *p = &r->services[i].spec.ports[k];
            if (may_open(&r->services[i].spec, p, node) &&
                !is_published(check->services, check->services_n, r->name, p, node))
                LIST_ADD(ret->ports) = (struct network_port){.port = p->published,
                                                             .udp = p->protocol == PROTOCOL_UDP,
                                                             .address = str_copy(p->host_ip)};
        }
}

static bool was_picked(const struct deploy_request *r, const struct network_port *port)
{
    for (size_t i = 0; i < r->services_n; i++)
        for (size_t k = 0; k < r->services[i].spec.ports_n; k++)
            if (r->services[i].spec.ports[k].pick_from &&
                r->services[i].spec.ports[k].published == port->port)
                return true;
    return false;
}

static bool is_freed(const struct check *check, const char *node, const struct network_port *port)
{
    const struct deploy_import *import = &check->deploy->import;
    cleanup_free char *text = str_printf("%" PRId64 "/%s", port->port, port->udp ? "udp" : "tcp");
    for (size_t i = 0; i < import->freed_ports_n; i++)
        if (str_equal(import->freed_ports[i], text))
            return import->on_any_node || str_equal(node, check->daemon->name);
    return false;
}

static void add_held(struct check *check, const char *node, const struct network_ports_reply *reply)
{
    for (size_t i = 0; i < check->request.ports_n; i++)
        for (size_t k = 0; k < reply->addresses_n && !check->present[i]; k++)
            check->present[i] = str_equal(check->request.ports[i].address, reply->addresses[k]);
    for (size_t i = 0; i < reply->held_n; i++) {
        const struct network_port *p = &reply->held[i];
        if (is_freed(check, node, p))
            continue;
        if (check->round < ROUNDS_MAX && was_picked(check->deploy, p)) {
            LIST_ADD(check->avoided) = (struct network_port){.port = p->port, .udp = p->udp};
            check->again = true;
            continue;
        }
        if (check->held++ < TOLD_MAX)
            buf_printf(&check->told, "%sport %lld/%s is in use by %s on %s",
                       check->told.len ? "; " : "", (long long)p->port, p->udp ? "udp" : "tcp",
                       str_or_empty(p->holder), node);
    }
}

static void finish(struct check *check, const struct err *err)
{
    cleanup_free char *warning = NULL;
    for (size_t i = 0; i < check->request.ports_n && !warning; i++) {
        const struct network_port *p = &check->request.ports[i];
        if (*str_or_empty(p->address) && !check->present[i])
            warning =
                str_printf("no node has the address %.64s: port %lld stays closed until one does",
                           p->address, (long long)p->port);
    }
    check->cb(check->arg, err, warning);
    buf_release(&check->told);
    record_release(&network_ports_request_type, &check->request);
    record_free_list(&service_type, check->services, check->services_n);
    free(check->present);
    free(check->avoided);
    free(check);
}

static void ask_all(struct check *check);

static void answered(struct check *check)
{
    struct err err = {0};
    if (--check->waiting > 0)
        return;
    if (check->held)
        err_set_reason(&err, ERR_CONFLICT, REASON_PORT_IN_USE, NULL,
                       "%s%s: publish different ports, or stop what is using them",
                       check->told.len ? check->told.data : "",
                       check->held > TOLD_MAX ? "; and more" : "");
    if (check->again && !check->held)
        ask_all(check);
    else
        finish(check, &err);
}

static void on_here(void *arg)
{
    struct check *check = arg;
    if (check->here.err.code == 0)
        add_held(check, check->daemon->name, &check->here.reply);
    record_release(&network_ports_request_type, &check->here.request);
    record_release(&network_ports_reply_type, &check->here.reply);
    answered(check);
}

static void look_here(void *arg)
{
    struct check *check = arg;
    look(&check->here);
}

static void on_reply(void *arg, const struct err *err, const struct reply *reply)
{
    struct question *q = arg;
    struct network_ports_reply ports = {0};
    struct err remote = {0};
    /* A member that does not answer, or is older, does not hold up a deploy. */
    if (err->code == 0 && reply_get_err(reply, &remote) == 0 &&
        record_decode(&network_ports_reply_type, reply->body.data, reply->body.len, false, &ports,
                      &remote) == 0)
        add_held(q->check, q->node, &ports);
    record_release(&network_ports_reply_type, &ports);
    answered(q->check);
    free(q->node);
    free(q);
}

static void ask(struct check *check, const struct node *node)
{
    cleanup_of(network_ports_request) struct network_ports_request request = {0};
    find_ports(check, node, &request);
    if (request.ports_n == 0)
        return;
    check->waiting++;
    if (node->id == check->daemon->id) {
        record_copy(&network_ports_request_type, &request, &check->here.request);
        daemon_job(check->daemon, POOL_GENERAL, look_here, on_here, check);
        return;
    }
    cleanup_buf struct buf body = BUF_INIT;
    cleanup_free char *verb = str_copy("network.ports");
    struct question *q = mem_alloc(1, sizeof(*q));
    *q = (struct question){check, str_copy(node->name)};
    record_encode(&network_ports_request_type, &request, &body);
    struct call call = {.verb = verb, .body = {(unsigned char *)body.data, body.len}};
    forward_call(check->daemon->reach->forward, node->id, &call, WAIT_MS, on_reply, q);
}

static void reserve(struct check *check, int64_t port, bool udp, const char *purpose)
{
    LIST_ADD(check->avoided) =
        (struct network_port){.port = port, .udp = udp, .holder = (char *)(uintptr_t)purpose};
}

static void reserve_for_node(struct check *check, int64_t bus_port, int64_t call_port)
{
    reserve(check, bus_port, false, "the connections between nodes");
    reserve(check, bus_port, true, "the encrypted traffic between nodes");
    reserve(check, call_port, false, "the API");
}

static void reserve_for_row(void *arg, const void *row)
{
    const struct node *node = row;
    reserve_for_node(arg, hostport_port(str_or_empty(node->address)), node->call_port);
}

/* They are kept free also while nothing listens on them, as during a restart of the daemon. */
static void reserve_own_ports(struct check *check)
{
    reserve_for_node(check, check->daemon->port, check->daemon->port + 1);
    store_each(check->daemon->store, TABLE_NODE, reserve_for_row, check);
    reserve(check, VXLAN_PORT, true, "the traffic between containers");
    for (int minor = 0; minor < REPLICATION_VOLUMES_MAX; minor++)
        reserve(check, REPLICATION_PORT_BASE + minor, false, "volumes with two copies");
}

/* Whoever publishes them gets the requests for everybody's sites. */
static void reserve_web_ports(struct check *check)
{
    static const int64_t ports[] = {80, 443};
    for (size_t i = 0; i < 2 * ARRAY_SIZE(ports); i++)
        reserve(check, ports[i / 2], i % 2, "the sites of all stacks (see x-wherry.ingress)");
}

static int check_reserved(const struct check *check, struct err *err)
{
    for (size_t i = 0; i < check->request.ports_n; i++)
        for (size_t k = 0; k < check->avoided_n; k++) {
            const struct network_port *p = &check->request.ports[i], *own = &check->avoided[k];
            if (own->holder && own->port == p->port && own->udp == p->udp)
                return err_set_reason(err, ERR_CONFLICT, REASON_PORT_IN_USE, NULL,
                                      "port %lld/%s is reserved for %s: publish a different port",
                                      (long long)p->port, p->udp ? "udp" : "tcp", own->holder);
        }
    return 0;
}

static void ask_all(struct check *check)
{
    struct daemon *d = check->daemon;
    struct err err;
    if (port_allocation(d->store, check->deploy, check->avoided, check->avoided_n, &err) < 0) {
        finish(check, &err);
        return;
    }
    check->round++;
    check->again = false;
    check->waiting = 1;
    check->here = (struct look){0};
    record_release(&network_ports_request_type, &check->request);
    find_ports(check, NULL, &check->request);
    free(check->present);
    check->present = mem_alloc(check->request.ports_n, sizeof(bool));
    if (check_reserved(check, &err) < 0) {
        finish(check, &err);
        return;
    }
    struct node *nodes;
    size_t n;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id == d->id ? d->runtime != NULL
                                 : !nodes[i].witness && nodes[i].status == NODE_UP)
            ask(check, &nodes[i]);
    record_free_list(&node_type, nodes, n);
    answered(check);
}

void portcheck(struct daemon *d, const struct caller *caller, struct deploy_request *request,
               void (*cb)(void *arg, const struct err *err, const char *warning), void *arg)
{
    struct check *check = mem_alloc(1, sizeof(*check));
    *check = (struct check){.daemon = d, .deploy = request, .cb = cb, .arg = arg};
    store_list(d->store, TABLE_SERVICE, BY_NONE, 0, &check->services, &check->services_n);
    reserve_own_ports(check);
    if (caller_is_limited(caller))
        reserve_web_ports(check);
    ask_all(check);
}
