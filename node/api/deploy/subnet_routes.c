/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/deploy/subnet_routes.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "cluster/rpc/server.h"
#include "node/api/api.h"
#include "node/cluster/member/pool_watch.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/security/auth/address_rights.h"
#include "runtime/net/host_survey.h"
#include "store/network/outside_use.h"

enum {
    WAIT_MS = 10000,
    ADMIN_WAIT_MS = 3000,
};

/* --- this node -------------------------------------------------------------------------------- */

struct lookup {
    struct network_routes_request request;
    struct network_routes_reply reply;
    struct err err;
    void (*cb)(void *arg, const struct err *err, const struct network_routes_reply *reply);
    void *arg;
};

static void judge_subnet(const struct host_survey *survey, const char *subnet,
                         const struct network_prefix *range, struct network_routes_reply *reply)
{
    bool is_routed = false;
    for (size_t i = 0; i < survey->uses_n; i++) {
        const struct address_use *use = &survey->uses[i];
        if (!use_kind_is_connection(use->kind))
            is_routed |= netprefix_contains(range, &use->range.address) ||
                         netprefix_contains(&use->range, &range->address);
        /* The store refuses a subnet that overlaps another network. */
        if (!reply->cutting && !use->is_blocked && use_kind_is_vital(use->kind) &&
            address_use_is_cut(use, range, NULL)) {
            reply->cutting = str_copy(subnet);
            reply->cut = outside_use_of(use);
        }
    }
    if (is_routed)
        LIST_ADD(reply->routed) = str_copy(subnet);
}

static void work_lookup(void *arg)
{
    struct lookup *l = arg;
    const size_t n = l->request.subnets_n;
    cleanup_free struct network_prefix *ranges = mem_alloc(n, sizeof(*ranges));
    cleanup_host_survey struct host_survey survey = {0};
    for (size_t i = 0; i < n; i++) {
        const char *subnet = str_or_empty(l->request.subnets[i]);
        if (!netprefix_parse(subnet, &ranges[i]) || !netprefix_valid(&ranges[i])) {
            err_set(&l->err, ERR_INVALID, "invalid subnet '%.60s'", subnet);
            return;
        }
    }
    if (host_survey_init(&survey, ranges, n, &l->err) < 0)
        return;
    for (size_t i = 0; i < n; i++)
        judge_subnet(&survey, l->request.subnets[i], &ranges[i], &l->reply);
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
    bool for_deployer;
    size_t waiting;
    struct err err;
    route_check_cb cb;
    void *arg;
};

struct question {
    struct check *check;
    char node[64];
};

static void count_answer(void *arg)
{
    struct check *check = arg;
    if (--check->waiting > 0)
        return;
    check->cb(check->arg, &check->err);
    free(check);
}

/* A deployer is not told who is connected. */
static void refuse_cut(const struct question *q, const char *subnet, const struct address_use *cut)
{
    cleanup_free char *text = address_use_text(cut);
    err_set_reason(&q->check->err, ERR_INVALID, REASON_SUBNET_OVERLAP, NULL,
                   "subnet %.43s would cut node %s off from its %s; choose another subnet", subnet,
                   q->node, q->check->for_deployer ? use_kind_noun(cut->kind) : text);
}

static void on_answer(void *arg, const struct err *err, const struct network_routes_reply *reply)
{
    cleanup_free struct question *q = arg;
    struct err *result = &q->check->err;
    struct address_use cut;
    if (err->code == 0 && reply->routed_n > 0 && q->check->for_deployer)
        err_set_reason(result, ERR_DENIED, REASON_SUBNET_OVERLAP, NULL,
                       "node %s has a route or a name server in subnet %.43s: using it requires "
                       "the admin role; choose another subnet",
                       q->node, str_or_empty(reply->routed[0]));
    else if (err->code == 0 && outside_use_parse(&reply->cut, &cut))
        refuse_cut(q, str_or_empty(reply->cutting), &cut);
    else if (q->check->for_deployer && err->code != 0 && err->code != ERR_UNSUPPORTED &&
             result->code == 0)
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
    forward_call(d->reach->forward, node->id, &call, check->for_deployer ? WAIT_MS : ADMIN_WAIT_MS,
                 on_reply, q);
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
                         const struct deploy_network *networks, size_t n, bool takes_block,
                         route_check_cb cb, void *arg)
{
    struct daemon *d = c->daemon;
    cleanup_of(network_routes_request) struct network_routes_request request = {0};
    struct node *nodes = NULL;
    size_t nodes_n = 0;
    struct check *check = mem_alloc(1, sizeof(*check));
    *check = (struct check){
        .for_deployer = caller_is_deployer(&c->caller), .waiting = 1, .cb = cb, .arg = arg};
    const bool may_create =
        check->for_deployer || c->caller.trusted || c->caller.token.role == TOKEN_ADMIN;
    if (takes_block) {
        check->waiting++;
        pool_watch_protect(d, c->server ? server_source(c->server) : c->http_source, count_answer,
                           check);
    }
    for (size_t i = 0; i < n && may_create; i++)
        add_new_subnets(d->store, stack, &networks[i], &request);
    if (request.subnets_n > 0)
        store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &nodes_n);
    for (size_t i = 0; i < nodes_n; i++)
        if (nodes[i].status == NODE_UP && !nodes[i].witness)
            ask(d, check, &nodes[i], &request);
    record_free_list(&node_type, nodes, nodes_n);
    count_answer(check);
}
