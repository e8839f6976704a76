/* SPDX-License-Identifier: Apache-2.0 */
/* The API method network.check: this node measures its path to another one, on a worker thread. */
#include "base/base.h"
#include "base/reason.h"
#include "cluster/bus/bus.h"
#include "node/api/api.h"
#include "node/api/network/link_advice.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/peers/node_label.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/network/mesh/mesh.h"
#include "node/network/mesh/routing.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netsync.h"
#include "runtime/net/netcheck.h"

struct check_job {
    struct api_call *call;
    struct netcheck_options options;
    struct netcheck measured;
    struct network_check reply;
    int wireguard_port;
    struct err err;
};

static void measure(void *arg)
{
    struct check_job *job = arg;
    netcheck_run(&job->options, &job->measured, &job->err);
}

static void on_measured(void *arg)
{
    struct check_job *job = arg;
    struct network_check *reply = &job->reply;
    job->call->daemon->task->checks_network = false;
    reply->rtt_us = job->measured.rtt_us;
    reply->rtt_max_us = job->measured.rtt_max_us;
    reply->sent = job->measured.sent;
    reply->lost = job->measured.sent - job->measured.answered;
    reply->bits_per_second = job->measured.bits_per_s;
    reply->mtu = job->measured.mtu;
    reply->mtu_expected = job->options.mtu;
    if (job->err.code != 0) {
        api_fail(job->call, &job->err);
    } else {
        link_advice_write(reply, job->wireguard_port);
        api_reply(job->call, reply);
    }
    record_release(&network_check_type, reply);
    free(job);
}

/* Such a pair has no other path, even if its tunnel has not had a handshake yet. */
static bool needs_wireguard(const struct daemon *d, int64_t peer)
{
    size_t n;
    cleanup_free struct routing_tunnel *tunnels = routing_tunnels(d->mesh, &n);
    for (size_t i = 0; i < n; i++)
        if (tunnels[i].id == peer)
            return true;
    return false;
}

static void name_path(struct daemon *d, const struct netpath *path, struct network_check *reply)
{
    bool encrypted = mesh_view(d->mesh, path->peer).encrypted || needs_wireguard(d, path->peer);
    int64_t relay = encrypted ? mesh_relay_of(d->mesh, path->peer) : 0;
    reply->path = str_copy(relay         ? "relayed"
                           : encrypted   ? "encrypted"
                           : path->plain ? "plain"
                                         : "tunnel");
    if (relay)
        reply->relay = str_copy(node_label(d, relay).text);
}

static int find_path(struct daemon *d, const char *to, const struct netpath **ret_path,
                     struct err *err)
{
    cleanup_of(node) struct node node = {0};
    if (store_find(d->store, TABLE_NODE, str_or_empty(to), &node) < 0)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_NODE, to,
                              "no such node: %.80s (see 'wherry node ls')", str_or_empty(to));
    if (node.id == d->id)
        return err_set(err, ERR_INVALID,
                       "a check needs two different nodes to test the network between them");
    if (!d->task->netsync || node.witness)
        return err_set(
            err, ERR_INVALID,
            "cannot check the network: %s is a witness and has no network for containers",
            node.witness ? node.name : d->name);
    *ret_path = netsync_path(d->task->netsync, node.id);
    if (!*ret_path || (*ret_path)->full == 0)
        return err_set(err, ERR_UNAVAILABLE,
                       "cannot run the check: %s has not set up its network to %s yet (see 'wherry "
                       "network status')",
                       d->name, node.name);
    return 0;
}

void api_network_check(struct api_call *c, const void *request)
{
    const struct network_check_request *r = request;
    struct daemon *d = c->daemon;
    const struct netpath *path = NULL;
    struct err err = {0};
    if (call_elsewhere(c, r->node, request, NETCHECK_MAX_MS))
        return;
    if (d->stopping)
        err_set(&err, ERR_CANCELED, "this node is shutting down");
    else if (d->task->checks_network)
        err_set(&err, ERR_BUSY, "another network check is running on %s: try again later", d->name);
    else
        find_path(d, r->to, &path, &err);
    if (err.code != 0 || !path) {
        api_fail(c, &err);
        return;
    }
    struct check_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct check_job){.call = c,
                              .options = {.self = (uint32_t)d->id,
                                          .peer = path->peer,
                                          .peer_is_old = path->is_old,
                                          .plain = path->plain,
                                          .mtu = path->full,
                                          .bytes = r->quick ? 0 : NETWORK_CHECK_BYTES,
                                          .stop = &d->giving_up},
                              .reply = {.from = str_copy(d->name), .to = str_copy(r->to)},
                              .wireguard_port = bus_port(d->bus)};
    name_path(d, path, &job->reply);
    d->task->checks_network = true;
    daemon_job(d, POOL_CALLS, measure, on_measured, job);
}
