/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/netpaths.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/api/api.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/unreachable.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/network/mesh/mesh.h"
#include "node/task/network/netpath.h"
#include "runtime/net/network.h"
#include "store/level.h"

enum {
    ROUND_MS = NETPATH_ROUND_MS,
};

struct netpaths {
    struct daemon *daemon;
    struct netprobe *probe;
    struct netpath *list;
    size_t n;
    int64_t read_index; /* of the state that the list is from */
    bool has_tasks;     /* the cluster, in that state */
    unsigned round;
    uint32_t mtu;
    struct controller *controller;
    void (*on_change)(void *arg);
    void *arg;
};

static struct netpath *find(const struct netpaths *paths, uint32_t peer)
{
    for (size_t i = 0; i < paths->n; i++)
        if (paths->list[i].peer == peer)
            return &paths->list[i];
    return NULL;
}

const struct netpath *netpaths_find(const struct netpaths *paths, uint32_t peer)
{
    return paths ? find(paths, peer) : NULL;
}

/* The members that are there now. */
static void read_members(struct netpaths *paths)
{
    struct node *rows;
    size_t rows_n, n = 0;
    if (paths->read_index == store_index(paths->daemon->store))
        return;
    paths->read_index = store_index(paths->daemon->store);
    paths->has_tasks = store_count(paths->daemon->store, TABLE_TASK) > 0;
    store_list(paths->daemon->store, TABLE_NODE, BY_NONE, 0, &rows, &rows_n);
    const bool has_old_nodes = store_level(paths->daemon->store) < NETWORK_HOPS_LEVEL;
    struct netpath *list = mem_alloc(rows_n, sizeof(*list));
    for (size_t i = 0; i < rows_n; i++) {
        if (rows[i].id == paths->daemon->id || rows[i].witness)
            continue;
        const struct netpath *known = find(paths, (uint32_t)rows[i].id);
        if (known)
            list[n] = *known;
        else
            netpath_init(&list[n], (uint32_t)rows[i].id);
        list[n].is_old = has_old_nodes && rows[i].level < NETWORK_HOPS_LEVEL;
        list[n++].is_down = rows[i].status == NODE_DOWN;
    }
    record_free_list(&node_type, rows, rows_n);
    free(paths->list);
    paths->list = list;
    paths->n = n;
}

/* Say what has become of a way that was @before. */
static void tell(const struct netpaths *paths, const struct netpath *before,
                 const struct netpath *now)
{
    struct node node;
    const char *name = "a node";
    if (before->up == now->up && before->plain == now->plain && before->mtu == now->mtu)
        return;
    bool known = store_get(paths->daemon->store, TABLE_NODE, now->peer, &node) == 0;
    if (known)
        name = node.name;
    if (before->up != now->up)
        log_info("network", "%s %s through the tunnel", name,
                 now->up ? "is reachable" : "is not responding");
    if (before->plain != now->plain)
        log_info("network", "container traffic to %s uses %s", name,
                 now->plain ? "direct routes" : "the tunnel: direct routes do not work");
    if (before->mtu != now->mtu)
        log_info("network", "tunnel MTU to %s is %u bytes", name, now->mtu ? now->mtu : now->full);
    if (known)
        record_release(&node_type, &node);
}

static void ask(struct netpaths *paths, struct netpath *path, enum netprobe_kind kind, size_t size)
{
    unsigned copies = netpath_copies(path, kind);
    uint16_t number = netpath_sent(path, kind, clock_mono_ns());
    path->late = (unsigned)(bus_link(paths->daemon->bus, path->peer).slack_ms / ROUND_MS);
    if (netprobe_send(paths->probe, path->peer, path->is_old, kind, number, size) < 0)
        netpath_not_sent(path, kind);
    while (path->ways[kind].waiting && --copies > 0)
        netprobe_send(paths->probe, path->peer, path->is_old, kind, number, size);
}

static void step(void *self)
{
    struct netpaths *paths = self;
    bool changed = false, new_loss = false;
    controller_tick(paths->controller, ROUND_MS);
    for (size_t i = 0; i < paths->n; i++) {
        const struct netpath before = paths->list[i];
        changed |= netpath_round(&paths->list[i], clock_wall_ms());
        changed |= before.up != paths->list[i].up;
        new_loss |= netpath_is_steady(&before) && !netpath_is_steady(&paths->list[i]);
        if (before.ways[NETPROBE_TUNNEL].lost == 0 && paths->list[i].ways[NETPROBE_TUNNEL].lost > 0)
            mesh_check(paths->daemon->mesh);
        changed |= netpath_judge_silence(&paths->list[i],
                                         bus_is_connected(paths->daemon->bus, before.peer));
        tell(paths, &before, &paths->list[i]);
    }
    read_members(paths);
    /* After a loss all are asked, because it may be our own link that has failed. */
    const unsigned every = new_loss ? 1 : netpath_steady_every(paths->n, paths->has_tasks);
    paths->round++;
    for (size_t i = 0; i < paths->n; i++) {
        struct netpath *path = &paths->list[i];
        const struct mesh_view view = mesh_view(paths->daemon->mesh, path->peer);
        netpath_set_full(path, view.encrypted ? (uint16_t)(view.mtu - NETWORK_VXLAN_OVERHEAD)
                                              : (uint16_t)paths->mtu);
        if (view.encrypted)
            netpath_forget_plain(path);
        if ((paths->round + i) % every != 0 && netpath_is_steady(path) &&
            bus_is_connected(paths->daemon->bus, path->peer)) {
            netpath_skip(path);
            continue;
        }
        if (netpath_tunnel_due(path))
            ask(paths, path, NETPROBE_TUNNEL, 0);
        if (!view.encrypted)
            ask(paths, path, NETPROBE_PLAIN, netpath_plain_size(path));
        uint16_t size = netpath_size_due(path);
        if (size)
            ask(paths, path, NETPROBE_SIZE, size);
    }
    if (changed)
        paths->on_change(paths->arg);
}

static void on_answers(void *arg)
{
    struct netpaths *paths = arg;
    struct netprobe_answer answer;
    bool changed = false;
    while (netprobe_receive(paths->probe, &answer)) {
        struct netpath *path = find(paths, answer.peer);
        if (!path)
            continue;
        const struct netpath before = *path;
        changed |= netpath_answered(path, &answer, clock_mono_ns(), clock_wall_ms());
        changed |= before.up != path->up;
        changed |= path->silent && netpath_judge_silence(path, true);
        tell(paths, &before, path);
    }
    if (changed)
        paths->on_change(paths->arg);
}

static void report_pings(const void *self, struct ping_report *ret)
{
    const struct netpaths *paths = self;
    ret->pings = paths->n > 0;
    for (size_t i = 0; i < paths->n; i++)
        if (!paths->list[i].up && !paths->list[i].plain)
            LIST_ADD(ret->silent) = (struct silent_peer){paths->list[i].peer};
}

static void release(void *self)
{
    struct netpaths *paths = self;
    netprobe_close(paths->probe);
    free(paths->list);
    free(paths);
}

static const struct controller_ops ops = {
    .step = step,
    .release = release,
};

struct netpaths *netpaths_new(struct daemon *d, void (*on_change)(void *arg), void *arg)
{
    struct netprobe *probe;
    struct err err;
    if (netprobe_open((uint32_t)d->id, &probe, &err) < 0) {
        log_warn("network", "cannot monitor paths to other nodes: %s", err.msg);
        return NULL;
    }
    struct netpaths *paths = mem_alloc(1, sizeof(*paths));
    *paths = (struct netpaths){.daemon = d, .probe = probe, .on_change = on_change, .arg = arg};
    paths->controller = controller_new(d, &ops, paths);
    controller_watch_fd(paths->controller, netprobe_fd(probe), on_answers, paths);
    controller_wake(paths->controller);
    d->member->report_pings = report_pings;
    d->member->pings = paths;
    return paths;
}

void netpaths_set_mtu(struct netpaths *paths, uint32_t mtu)
{
    if (paths)
        paths->mtu = mtu;
}

static bool has_ipv6_network(struct store *store)
{
    struct network *rows;
    size_t n;
    bool found = false;
    store_list(store, TABLE_NETWORK, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++)
        found |= !rows[i].lan.on && *str_or_empty(rows[i].prefix6);
    record_free_list(&network_type, rows, n);
    return found;
}

static void describe(const struct netpaths *paths, const struct netpath *path,
                     struct network_way *out)
{
    const struct netpath_way *tunnel = &path->ways[NETPROBE_TUNNEL];
    const struct netpath_way *plain = &path->ways[NETPROBE_PLAIN];
    struct node node;
    *out = (struct network_way){.from = str_copy(paths->daemon->name),
                                .plain = path->plain,
                                .up = path->up,
                                .lost_percent = netpath_loss(tunnel),
                                .rtt_us = (int64_t)(tunnel->rtt_ms * 1000),
                                .plain_lost_percent = netpath_loss(plain),
                                .plain_rtt_us = (int64_t)(plain->rtt_ms * 1000),
                                .mtu = path->mtu ? path->mtu : path->full,
                                .since_ms = path->since_ms};
    out->blocks_ipv6 =
        path->mtu && path->mtu < NETWORK_MTU6_MIN && has_ipv6_network(paths->daemon->store);
    if (store_get(paths->daemon->store, TABLE_NODE, path->peer, &node) == 0) {
        out->to = str_copy(node.name);
        out->address = str_copy(node.address);
        record_release(&node_type, &node);
    }
}

void netpaths_describe(const struct netpaths *paths, struct network_status_reply *reply)
{
    size_t n = paths ? paths->n : 0;
    reply->ways = mem_alloc(n, sizeof(*reply->ways));
    for (size_t i = 0; i < n; i++)
        describe(paths, &paths->list[i], &reply->ways[reply->ways_n++]);
}
