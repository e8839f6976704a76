/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/subnet_route_check.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/dns/resolvers.h"
#include "node/security/auth/address_rights.h"
#include "runtime/net/host_routes.h"

enum {
    WAIT_MS = 10000,
    RESOLVERS_MAX = 8,
};

/* --- this node -------------------------------------------------------------------------------- */

struct lookup {
    struct network_routes_request request;
    struct network_routes_reply reply;
    struct sockaddr_storage resolvers[RESOLVERS_MAX];
    size_t resolvers_n;
    struct err err;
    void (*cb)(void *arg, const struct err *err, const struct network_routes_reply *reply);
    void *arg;
};

static bool has_resolver(const struct lookup *l, const struct network_prefix *range)
{
    for (size_t i = 0; i < l->resolvers_n; i++) {
        const void *server = &l->resolvers[i];
        const struct in6_addr address =
            l->resolvers[i].ss_family == AF_INET
                ? netip_from4(((const struct sockaddr_in *)server)->sin_addr)
                : ((const struct sockaddr_in6 *)server)->sin6_addr;
        if (netprefix_contains(range, &address))
            return true;
    }
    return false;
}

static void work_lookup(void *arg)
{
    struct lookup *l = arg;
    const size_t n = l->request.subnets_n;
    cleanup_free struct network_prefix *ranges = mem_alloc(n, sizeof(*ranges));
    cleanup_free bool *overlaps = mem_alloc(n, sizeof(*overlaps));
    for (size_t i = 0; i < n; i++) {
        const char *subnet = str_or_empty(l->request.subnets[i]);
        if (!netprefix_parse(subnet, &ranges[i]) || !netprefix_valid(&ranges[i])) {
            err_set(&l->err, ERR_INVALID, "invalid subnet '%.60s'", subnet);
            return;
        }
    }
    if (host_routes_overlap(ranges, n, overlaps, &l->err) < 0)
        return;
    for (size_t i = 0; i < n; i++)
        if (overlaps[i] || has_resolver(l, &ranges[i]))
            LIST_ADD(l->reply.routed) = str_copy(l->request.subnets[i]);
}

static void done_lookup(void *arg)
{
    struct lookup *l = arg;
    l->cb(l->arg, &l->err, &l->reply);
    record_release(&network_routes_request_type, &l->request);
    record_release(&network_routes_reply_type, &l->reply);
    free(l);
}

static void look_up(struct daemon *d, const struct network_routes_request *request,
                    void (*cb)(void *, const struct err *, const struct network_routes_reply *),
                    void *arg)
{
    struct lookup *l = mem_alloc(1, sizeof(*l));
    record_copy(&network_routes_request_type, request, &l->request);
    l->resolvers_n = resolvers_for(d, (struct in_addr){0}, l->resolvers, RESOLVERS_MAX);
    l->cb = cb;
    l->arg = arg;
    daemon_job(d, POOL_CALLS, work_lookup, done_lookup, l);
}

static void answer_call(void *arg, const struct err *err, const struct network_routes_reply *reply)
{
    if (err->code != 0)
        api_fail(arg, err);
    else
        api_reply(arg, reply);
}

void api_network_routes(struct api_call *c, const void *request)
{
    look_up(c->daemon, request, answer_call, c);
}

/* --- all nodes -------------------------------------------------------------------------------- */

struct check {
    size_t waiting;
    struct err err;
    route_check_cb cb;
    void *arg;
};

struct question {
    struct check *check;
    char node[64];
};

static void count_answer(struct check *check)
{
    if (--check->waiting > 0)
        return;
    check->cb(check->arg, &check->err);
    free(check);
}

static void on_answer(void *arg, const struct err *err, const struct network_routes_reply *reply)
{
    cleanup_free struct question *q = arg;
    struct err *result = &q->check->err;
    if (err->code == 0 && reply->routed_n > 0)
        err_set_reason(result, ERR_DENIED, REASON_SUBNET_OVERLAP, NULL,
                       "node %s has a route or a name server in subnet %.43s: using it requires "
                       "the admin role; choose another subnet",
                       q->node, str_or_empty(reply->routed[0]));
    else if (err->code != 0 && err->code != ERR_UNSUPPORTED && result->code == 0)
        err_set(result, ERR_UNAVAILABLE,
                "cannot check the new subnet against the routes of node %s: %.100s; try again",
                q->node, err->msg);
    count_answer(q->check);
}

static void on_reply(void *arg, const struct err *failed, const struct reply *reply)
{
    cleanup_of(network_routes_reply) struct network_routes_reply routes = {0};
    struct err err = *failed;
    if (err.code == 0 && reply_get_err(reply, &err) == 0)
        record_decode(&network_routes_reply_type, reply->body.data, reply->body.len, false, &routes,
                      &err);
    on_answer(arg, &err, &routes);
}

static void ask(struct daemon *d, struct check *check, const struct node *node,
                const struct network_routes_request *request)
{
    cleanup_buf struct buf body = BUF_INIT;
    struct question *q = mem_alloc(1, sizeof(*q));
    q->check = check;
    str_fill(q->node, sizeof(q->node), node->name);
    check->waiting++;
    if (node->id == d->id) {
        look_up(d, request, on_answer, q);
        return;
    }
    record_encode(&network_routes_request_type, request, &body);
    const struct call call = {.verb = (char *)(uintptr_t) "network.routes",
                              .body = {(unsigned char *)body.data, body.len}};
    forward_call(d->reach->forward, node->id, &call, WAIT_MS, on_reply, q);
}

static void add_new_subnets(struct store *store, const char *stack,
                            const struct deploy_network *network,
                            struct network_routes_request *request)
{
    cleanup_free char *name = address_rights_network_name(stack, network);
    const char *const subnets[] = {network->prefix, network->prefix6};
    struct network_prefix range;
    for (size_t i = 0; i < ARRAY_SIZE(subnets) && !network->lan.on; i++)
        if (address_rights_is_new_subnet(store, name, subnets[i], &range))
            LIST_ADD(request->subnets) = str_copy(subnets[i]);
}

void subnet_routes_check(struct api_call *c, const char *stack,
                         const struct deploy_network *networks, size_t n, route_check_cb cb,
                         void *arg)
{
    struct daemon *d = c->daemon;
    cleanup_of(network_routes_request) struct network_routes_request request = {0};
    struct node *nodes = NULL;
    size_t nodes_n = 0;
    struct check *check = mem_alloc(1, sizeof(*check));
    *check = (struct check){.waiting = 1, .cb = cb, .arg = arg};
    for (size_t i = 0; i < n && caller_is_deployer(&c->caller); i++)
        add_new_subnets(d->store, stack, &networks[i], &request);
    if (request.subnets_n > 0)
        store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &nodes_n);
    for (size_t i = 0; i < nodes_n; i++)
        if (nodes[i].status == NODE_UP && !nodes[i].witness)
            ask(d, check, &nodes[i], &request);
    record_free_list(&node_type, nodes, nodes_n);
    count_answer(check);
}
