/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/netsync.h"

#include "base/base.h"
#include "base/log.h"
#include "cluster/api/api.h"
#include "node/cluster/member/pool_watch.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/network/mesh/mesh.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netpath.h"
#include "node/task/network/netpaths.h"
#include "node/task/network/netstate.h"
#include "node/task/network/offload.h"
#include "node/task/reconcile.h"
#include "runtime/net/fastpath/fastpath.h"
#include "runtime/net/netwatch.h"
#include "runtime/net/network.h"

#include <linux/netlink.h>
#include <unistd.h>

static const uint64_t RELEVANT = TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_NETWORK) |
                                 TABLE_BIT(TABLE_NODE) | TABLE_BIT(TABLE_TASK) |
                                 TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_OFFSITE_RESTORE);
/* These decide which egress policy applies. */
static const uint64_t EGRESS_RELEVANT = TABLE_BIT(TABLE_STACK) | TABLE_BIT(TABLE_GIT_STACK);

enum {
    GATHER_MS = 5,
    LONG_TURN_MS = 2,
    BURST_MAX = 20,   /* changes of services alone that get a job at once, */
    BURST_MS = 2000,  /* within this time; */
    PUT_OFF_MS = 200, /* further ones share one so much later */
    RETRY_MS = 1000,
    HEARD_MS = 100, /* after a change by others: they come in numbers */
    TASKS_PER_PERIOD = 25,
    PERIODS_MAX = 12,
    PERIODS_UNUSED = 3,
};

/* What the kernel tells of others' changes. */
struct net_ear {
    struct netsync *netsync;
    int fd; /* -1: none */
};

struct netsync {
    struct daemon *daemon;
    void (*on_applied)(struct daemon *d);
    struct controller *controller;
    struct net_ear ears[2];
    bool running;
    bool dirty;
    bool requested;      /* by netsync_request(), for a reason that the state may not show */
    uint64_t routine_at; /* by then the kernel is looked at again, even if nothing has changed */
    bool put_off;        /* a change of services waits for the next job */
    uint64_t burst_at;   /* since when changes of services alone are counted */
    unsigned burst;
    bool disturbed;     /* others changed something since the last job began */
    int64_t generation; /* asked for */
    int64_t changes;
    int64_t applied_index;
    struct network_memory *memory; /* of the job that runs */
    struct netpaths *paths;        /* NULL before the first time that all was in place */
    struct net_job *kept;          /* the last one, if all of its state is in place */
    struct offload *offload;       /* NULL while there is no fast path */
    char slow[240];                /* as fastpath_problem */
    char error[240];
    char held[600]; /* as in the last job, or what rules of others do */
    char port[600]; /* as network_port_advice */
};

/* One application of the state. */
struct net_job {
    struct netsync *netsync;
    int64_t generation;
    int64_t index; /* of the state that it was made from */
    int64_t mesh_generation;
    bool routine;    /* nobody asked for it */
    bool is_skipped; /* the kernel has this state already */
    struct netstate net;
    struct err err;
};

static void work(void *arg)
{
    struct net_job *job = arg;
    netstate_leave_held_ports(&job->net);
    netstate_leave_held_gateways(&job->net);
    network_apply_each(job->netsync->memory, &job->net.state, job->net.connected, &job->err);
}

static void free_job(struct net_job *job)
{
    if (job)
        netstate_release(&job->net);
    free(job);
}

/* NULL: the state has not arrived yet. An idle node reads it once more after the last change, and
 * from then on applies the same. */
static struct net_job *next_job(struct netsync *n)
{
    struct daemon *d = n->daemon;
    struct net_job *last = steal(&n->kept);
    bool routine = !n->dirty && !n->disturbed && !n->put_off;
    if (last && last->routine && routine && last->index == store_index(d->store) &&
        last->net.state.underlay.s_addr == d->ip.s_addr && last->net.ipv6 == network_has_ipv6())
        return last;
    struct net_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct net_job){.netsync = n,
                            .generation = n->generation,
                            .index = store_index(d->store),
                            .mesh_generation = mesh_generation(d->mesh),
                            .routine = routine};
    if (!netstate_init(&job->net, d, n->paths))
        free(steal(&job));
    else if (last && !routine && !n->requested && !n->disturbed && uv_now(&d->loop) < n->routine_at)
        job->is_skipped = netstate_equal(&job->net, &last->net);
    for (size_t i = 0; job && job->is_skipped && i < job->net.state.endpoints_n; i++)
        job->net.connected[i] = last->net.connected[i];
    free_job(last);
    return job;
}

static void note_error(struct netsync *n, const struct err *err)
{
    if (err->code == 0 && n->error[0])
        log_info("network", "working again");
    else if (err->code != 0 && strcmp(n->error, err->msg) != 0)
        log_warn("network", "%s", err->msg);
    str_fill(n->error, sizeof(n->error), err->code ? err->msg : "");
}

static void on_paths(void *arg)
{
    netsync_request(arg);
}

/* Ways are asked for when they are there. */
static void watch_paths(struct netsync *n, const struct err *err)
{
    if (!n->paths && err->code == 0)
        n->paths = netpaths_new(n->daemon, on_paths, n);
    netpaths_set_mtu(n->paths, network_mtu(n->memory));
}

/* One thing at a time: a disabled network, else a port that is held, else what rules of others do.
 */
static void note_held(struct netsync *n, const char *held)
{
    if (strcmp(n->held, held) != 0 && held[0])
        log_warn("network", "%s", held);
    str_fill(n->held, sizeof(n->held), held);
}

static void watch_fast_path(struct netsync *n)
{
    struct fastpath *fast = network_fastpath(n->memory);
    if (!n->offload)
        n->offload = offload_new(n->daemon, fast);
    if (fastpath_problem(fast)[0] && !str_equal(n->slow, fastpath_problem(fast)))
        log_info("network", "the fast path is off: %s", fastpath_problem(fast));
    str_fill(n->slow, sizeof(n->slow), fastpath_problem(fast));
}

/* A routine pass, and the ingress sync that follows it, cost as much as the cluster is large. They
 * only back up the kernel's notifications, so a large cluster has them less often, and so does one
 * without tasks. Nothing else notices that a held port is free again. */
static int64_t routine_ms(const struct net_job *job)
{
    const size_t tasks = job->net.state.endpoints_n + job->net.state.remotes_n;
    const size_t periods = tasks == 0 && job->routine ? PERIODS_UNUSED : tasks / TASKS_PER_PERIOD;
    if (periods == 0 || job->net.held[0] || job->net.conflict[0])
        return NETSYNC_MEND_MS;
    return NETSYNC_MEND_MS * (int64_t)(periods < PERIODS_MAX ? periods : PERIODS_MAX);
}

static void done(void *arg)
{
    struct net_job *job = arg;
    struct netsync *n = job->netsync;
    n->running = false;
    if (!controller_is_stopped(n->controller)) {
        n->applied_index = job->index;
        const bool outdated = job->err.code != 0 && netstate_is_outdated(&job->net, n->daemon);
        if (outdated)
            n->dirty = true;
        else
            note_error(n, &job->err);
        note_held(n, job->net.conflict[0] ? job->net.conflict
                     : job->net.held[0]   ? job->net.held
                                          : network_warning(n->memory));
        str_fill(n->port, sizeof(n->port), network_port_advice(n->memory));
        mesh_on_firewall(n->daemon->mesh, network_mesh_advice(n->memory));
        mesh_on_applied(n->daemon->mesh, job->mesh_generation);
        n->on_applied(n->daemon);
        watch_paths(n, &job->err);
        watch_fast_path(n);
        for (size_t i = 0; i < job->net.state.endpoints_n; i++)
            if (job->net.connected[i] || !outdated)
                reconcile_on_network(n->daemon->task->reconcile, job->net.endpoints[i].id,
                                     job->generation, job->net.connected[i]);
        /* They may get ready all the same. */
        for (size_t i = 0; i < job->net.waiting_n; i++)
            reconcile_on_network(n->daemon->task->reconcile, job->net.waiting[i], job->generation,
                                 true);
        const uint64_t now = uv_now(&n->daemon->loop);
        if (!job->is_skipped)
            n->routine_at = now + (uint64_t)routine_ms(job);
        int64_t next = n->dirty             ? GATHER_MS
                       : n->disturbed       ? HEARD_MS
                       : n->put_off         ? PUT_OFF_MS
                       : job->err.code != 0 ? RETRY_MS
                                            : (int64_t)(n->routine_at - now);
        controller_wake_in(n->controller, next);
    }
    /* A port that is held was taken out of it. */
    if (job->err.code == 0 && !job->net.held[0])
        n->kept = job;
    else
        free_job(job);
}

static void step(void *self)
{
    struct netsync *n = self;
    if (n->running)
        return;
    if (!reconcile_has_read(n->daemon->task->reconcile))
        return; /* containers that run on must not be cut off: it will request when it knows them */
    /* The scheduler's round may just have run, and both read all services: poll in between. */
    if (uv_hrtime() / 1000000 > uv_now(&n->daemon->loop) + LONG_TURN_MS) {
        controller_wake_in(n->controller, 1);
        return;
    }
    if (n->disturbed)
        mesh_check(n->daemon->mesh);
    struct net_job *job = next_job(n);
    n->dirty = n->requested = n->disturbed = n->put_off = false;
    if (!job)
        return; /* a change will wake us */
    n->running = true;
    if (job->is_skipped)
        done(job);
    else
        controller_job(n->controller, POOL_NETWORK, work, done, job);
}

/* --- what others change ---------------------------------------------------------------------- */

/* The end of a job that runs decides by itself when the next one is due. */
static void wake_in(struct netsync *n, int64_t ms)
{
    if (!n->running)
        controller_wake_in(n->controller, ms);
}

static void on_heard(void *arg)
{
    const struct net_ear *ear = arg;
    struct netsync *n = ear->netsync;
    const enum netwatch_change change = netwatch_read(ear->fd);
    n->changes += change != NETWATCH_NONE;
    if (change != NETWATCH_NONE)
        pool_watch_on_routes(n->daemon);
    if (change != NETWATCH_REPAIR)
        return;
    n->disturbed = true; /* a job that runs may have looked already */
    wake_in(n, HEARD_MS);
}

static void listen_on(struct netsync *n, struct net_ear *ear, int bus)
{
    struct err err;
    ear->fd = netwatch_open(bus, &err);
    if (ear->fd < 0) {
        log_warn("network", "external network changes will take a few seconds to detect: %s",
                 err.msg);
        return;
    }
    ear->netsync = n;
    controller_watch_fd(n->controller, ear->fd, on_heard, ear);
}

/* Count a change of services. Most leave the network as it is, and a job costs as much as a hundred
 * of them. */
static bool is_burst(struct netsync *n)
{
    uint64_t now = uv_now(&n->daemon->loop);
    if (now - n->burst_at > BURST_MS) {
        n->burst_at = now;
        n->burst = 0;
    }
    return ++n->burst > BURST_MAX;
}

static void mark_dirty(struct netsync *n)
{
    n->dirty = true;
    n->generation++;
    wake_in(n, GATHER_MS);
}

static void on_change(void *self, uint64_t tables)
{
    struct netsync *n = self;
    if (tables & TABLE_BIT(TABLE_EGRESS_POLICY) ||
        (tables & EGRESS_RELEVANT && store_count(n->daemon->store, TABLE_EGRESS_POLICY) > 0))
        mark_dirty(n);
    if (!(tables & RELEVANT))
        return;
    if ((tables & RELEVANT) != TABLE_BIT(TABLE_SERVICE) || !is_burst(n)) {
        mark_dirty(n);
        return;
    }
    n->put_off = true;
    wake_in(n, PUT_OFF_MS);
}

static void release(void *self)
{
    struct netsync *n = self;
    for (size_t i = 0; i < ARRAY_SIZE(n->ears); i++)
        if (n->ears[i].fd >= 0)
            close(n->ears[i].fd);
    free_job(n->kept);
    network_memory_free(n->memory);
    free(n);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_YIELDS,
    .tables = RELEVANT | EGRESS_RELEVANT | TABLE_BIT(TABLE_EGRESS_POLICY),
    .step = step,
    .on_change = on_change,
    .release = release,
};

struct netsync *netsync_new(struct daemon *d, void (*on_applied)(struct daemon *d))
{
    struct netsync *n = mem_alloc(1, sizeof(*n));
    n->daemon = d;
    n->on_applied = on_applied;
    n->generation = 1;
    n->memory = network_memory_new();
    n->controller = controller_new(d, &ops, n);
    wake_in(n, GATHER_MS);
    listen_on(n, &n->ears[0], NETLINK_ROUTE);
    listen_on(n, &n->ears[1], NETLINK_NETFILTER);
    return n;
}

int64_t netsync_request(struct netsync *n)
{
    n->requested = true;
    mark_dirty(n);
    return n->generation;
}

const char *netsync_port_advice(const struct netsync *n)
{
    return n->port;
}

void netsync_describe(const struct netsync *n, struct network_status_reply *reply)
{
    reply->problem = str_copy(n->error[0] ? n->error : n->held);
    netpaths_describe(n->paths, reply);
    mesh_describe(n->daemon->mesh, reply);
    reply->fast_path_off = str_copy(n->slow);
    for (size_t i = 0; i < reply->ways_n; i++)
        reply->ways[i].fast_path = n->offload && !n->slow[0];
}

int64_t netsync_applied_index(const struct netsync *n)
{
    return n->applied_index;
}

enum reachability netsync_reachability(const struct netsync *n, const struct node *node)
{
    const struct netpath *path = netpaths_find(n->paths, (uint32_t)node->id);
    if (node->id != n->daemon->id && !netpath_reaches(path, node))
        return PEER_LOST;
    return path && path->silent ? PEER_SILENT : PEER_REACHABLE;
}

const struct netpath *netsync_path(const struct netsync *n, int64_t id)
{
    return netpaths_find(n->paths, (uint32_t)id);
}

struct egress_filter *netsync_egress(struct netsync *n)
{
    return network_egress(n->memory);
}

bool netsync_is_sound(const struct netsync *n)
{
    return n->paths && !n->error[0] && !n->held[0];
}

int64_t netsync_changes(const struct netsync *n)
{
    return n->changes;
}

const char *netsync_error(const struct netsync *n)
{
    return n->error;
}
