/* SPDX-License-Identifier: Apache-2.0 */
/* The controller. Like the daemon's other loops it is level-triggered: events only wake step(). */
#include "node/network/mesh/mesh_internal.h"

#include "base/base.h"
#include "base/list.h"
#include "base/log.h"
#include "cluster/bus/bus.h"
#include "cluster/pki/identity.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/network/mesh/routing.h"

enum {
    POLL_FAST_MS = 250, /* while a handshake is expected at any moment */
    FAST_FOR_MS = 7000, /* WireGuard repeats a handshake after 5 s */
    POLL_MS = 1000,     /* while it is overdue, or the device has failed */
    POLL_FOR_MS = 30000,
    POLL_IDLE_MS = 10000,
    ADMIT_MS = 10000,     /* that we wait for a connection before we use our key anyway */
    ROTATE_GAP_MS = 1000, /* between two nodes' new keys */
    DRAIN_MS = 3000,      /* that an unused tunnel stays, for the packets that are still in it */
    /* Between links, leave room for PPPoE and a relay: IPv6's minimum, plus VXLAN. */
    WAN_MTU = 1280 + 50,
};

void mesh_wake(struct mesh *m)
{
    if (m)
        controller_wake(m->controller);
}

void mesh_check(struct mesh *m)
{
    if (!m)
        return;
    if (m->active)
        m->poll_ms = clock_boot_ms();
    mesh_wake(m);
}

bool mesh_has_session(const struct mesh_peer *peer)
{
    return peer->status.handshake_ms != 0 &&
           clock_wall_ms() - peer->status.handshake_ms < MESH_SESSION_MS;
}

bool mesh_admits(const struct mesh *m, const struct mesh_peer *peer)
{
    return !*str_or_empty(m->firewall) || peer->route.needed;
}

/* --- pairs ------------------------------------------------------------------------------------ */

static const struct pair_report *report_of(const struct mesh_peer *peer)
{
    return peer->reported ? &peer->report : NULL;
}

static void keep_pair(struct mesh_file *file, const struct pair_state *pair)
{
    for (size_t i = 0; i < file->pairs_n; i++)
        if (file->pairs[i].peer == pair->peer) {
            file->pairs[i] = *pair;
            return;
        }
    if (pair->stage != PAIR_PLAIN || pair->exempt)
        LIST_ADD(file->pairs) = *pair;
}

/* True for DRAIN_MS after both nodes have stopped sending container traffic through the tunnel. */
static bool is_draining(struct mesh_peer *peer, bool in_use)
{
    const int64_t now_ms = clock_boot_ms();
    if (peer->live != PAIR_PLAIN) {
        peer->drained_ms = INT64_MAX;
    } else if (peer->drained_ms == INT64_MAX) {
        if (!in_use && peer->reported && peer->report.stage == PAIR_PLAIN)
            peer->drained_ms = now_ms + DRAIN_MS;
    } else if (peer->drained_ms <= now_ms) {
        peer->drained_ms = 0;
    }
    return peer->drained_ms != 0;
}

static void step_pair(struct mesh *m, struct mesh_peer *peer)
{
    const bool possible = m->support != TUNNEL_NONE && peer->card.public_key.len > 0 &&
                          peer->card.support != TUNNEL_NONE;
    const enum pair_stage before = peer->pair.stage;
    peer->facts.kernels = m->support == TUNNEL_KERNEL && peer->card.support == TUNNEL_KERNEL;
    peer->facts.needed = peer->route.needed;
    peer->facts.handshake = mesh_has_session(peer) && mesh_admits(m, peer);
    /* One stage at a time: within one application the rules change before the routes. */
    if (before != PAIR_ENCRYPTED ||
        (peer->live == before && m->applied_generation == m->generation))
        peer_pair_step(&peer->pair, &peer->facts, report_of(peer));
    keep_pair(&m->file, &peer->pair);
    if (peer_pair_awaits_answer(&peer->pair, &peer->facts, report_of(peer)))
        mesh_knock(m, peer);
    else
        mesh_knock_forget(peer);
    /* A pair that is sealed at once cannot wait for the disk: its routes are about to be added. */
    if (peer->live == PAIR_PLAIN && peer->pair.stage != PAIR_PLAIN &&
        peer_pair_seals_at_once(&peer->pair, &peer->facts)) {
        peer->live = peer->pair.stage;
        m->generation++;
    }
    /* The tunnel goes only after the container network has stopped using it. */
    const bool in_use = peer->pair.stage != PAIR_PLAIN || peer->live != PAIR_PLAIN ||
                        (peer->listed && m->applied_generation != m->generation);
    const bool draining = is_draining(peer, in_use);
    const bool listed =
        peer->card.public_key.len > 0 &&
        (in_use || draining ||
         (possible && (peer->route.listed || peer->route.needed ||
                       peer_pair_uses_tunnel(&peer->pair, &peer->facts, report_of(peer)))));
    if (listed && !peer->listed)
        peer->listed_ms = m->changed_ms = clock_boot_ms();
    peer->listed = listed;
}

/* Tell the container network what is on disk by now. */
static void update_views(struct mesh *m, bool stored)
{
    bool active = false;
    for (size_t i = 0; i < m->peers_n; i++) {
        struct mesh_peer *peer = &m->peers[i];
        const enum pair_stage stage = stored ? peer->pair.stage : peer->live;
        const uint16_t mtu = peer->facts.same_link || m->mtu < WAN_MTU ? m->mtu : WAN_MTU;
        if ((stage == PAIR_PLAIN) != (peer->live == PAIR_PLAIN))
            log_info("network", "container traffic to %s is %s", peer->name,
                     stage == PAIR_PLAIN ? "no longer encrypted" : "encrypted");
        m->generation += stage != peer->live || (stage != PAIR_PLAIN && mtu != peer->live_mtu);
        peer->live = stage;
        peer->live_mtu = mtu;
        active |= peer->listed || stage != PAIR_PLAIN;
    }
    m->generation += active != m->active;
    m->active = active;
    if (!m->on_change)
        m->applied_generation = m->generation;
    else if (m->generation != m->announced_generation)
        m->on_change(m->daemon);
    m->announced_generation = m->generation;
}

/* --- the key ---------------------------------------------------------------------------------- */

/* Nodes take turns. While one changes its key, WireGuard holds back the pair's packets until the
 * next handshake; if both did at once, those would be dropped with the old peer. Returns how long
 * to wait for our turn, or 0. */
static int64_t rotate_key(struct mesh *m)
{
    if (m->key_generation <= m->file.key_generation)
        return 0;
    if (m->file.key_generation > 0) { /* else the key was made before the state arrived */
        for (size_t i = 0; i < m->peers_n && m->peers[i].id < m->daemon->id; i++)
            if (m->peers[i].listed && m->peers[i].card.key_generation < m->key_generation &&
                bus_is_connected(m->daemon->bus, m->peers[i].id))
                return ROTATE_GAP_MS;
        /* If two handshakes cross, the pair waits 5 s for the next one. */
        for (size_t i = 0; i < m->peers_n; i++)
            if (m->peers[i].listed && !mesh_has_session(&m->peers[i]) &&
                clock_boot_ms() - m->peers[i].listed_ms < FAST_FOR_MS)
                return ROTATE_GAP_MS;
        const int64_t wait_ms = m->changed_ms + ROTATE_GAP_MS - clock_boot_ms();
        if (wait_ms > 0)
            return wait_ms;
        mesh_file_renew_key(&m->file);
        m->changed_ms = clock_boot_ms();
        log_info("network", "this node has a new WireGuard key");
    }
    m->file.key_generation = m->key_generation;
    return 0;
}

static void load_file(struct mesh *m)
{
    const struct daemon *d = m->daemon;
    struct err err;
    int rv = mesh_file_load(d->data_dir, &m->stored, &err);
    if (rv == 0 && m->stored.node_id == d->id &&
        str_equal(m->stored.cluster, identity_cluster(d->identity))) {
        record_copy(&mesh_file_type, &m->stored, &m->file);
        return;
    }
    if (rv < 0 && rv != ERR_NOTFOUND)
        log_warn("network", "creating a new WireGuard key: %s", err.msg);
    m->damaged = rv < 0 && rv != ERR_NOTFOUND;
    m->file =
        (struct mesh_file){.cluster = str_copy(identity_cluster(d->identity)), .node_id = d->id};
    mesh_file_renew_key(&m->file);
}

/* --- the step --------------------------------------------------------------------------------- */

static int64_t sooner(int64_t a, int64_t b)
{
    return a == 0 || (b != 0 && b < a) ? b : a;
}

/* The time between two reads of the device; 0: there is none to read. */
static int64_t poll_interval(const struct mesh *m, int64_t now_ms)
{
    const int64_t quiet_ms = now_ms - m->changed_ms;
    bool waiting = false;
    for (size_t i = 0; i < m->peers_n; i++) {
        const struct mesh_peer *peer = &m->peers[i];
        waiting |= (peer->listed && !mesh_has_session(peer)) ||
                   peer_pair_awaits_answer(&peer->pair, &peer->facts, report_of(peer));
    }
    if (waiting && quiet_ms < FAST_FOR_MS && !m->error[0])
        return POLL_FAST_MS;
    if ((waiting || m->error[0]) && quiet_ms < POLL_FOR_MS)
        return POLL_MS;
    return m->active || m->error[0] ? POLL_IDLE_MS : 0;
}

static void schedule(struct mesh *m, int64_t routing_ms, int64_t wait_ms)
{
    const int64_t now_ms = clock_boot_ms();
    const int64_t interval_ms = sooner(poll_interval(m, now_ms), routing_ms);
    if (interval_ms) /* on the loop's ticks, so that an idle node wakes up no more often */
        m->poll_ms = sooner(m->poll_ms,
                            now_ms + interval_ms - (int64_t)uv_now(&m->daemon->loop) % interval_ms);
    int64_t due_ms = m->poll_ms;
    for (size_t i = 0; i < m->peers_n; i++)
        if (m->peers[i].drained_ms != INT64_MAX)
            due_ms = sooner(due_ms, m->peers[i].drained_ms);
    if (due_ms)
        wait_ms = sooner(wait_ms, due_ms > now_ms ? due_ms - now_ms : 1);
    if (wait_ms)
        controller_wake_in(m->controller, wait_ms);
}

static void step(void *self)
{
    struct mesh *m = self;
    const int64_t now_ms = clock_boot_ms();
    int64_t routing_ms = 0, wait_ms = 0;
    controller_rest(m->controller);
    mesh_peers_refresh(m);
    if (!m->running)
        routing_ms = routing_update(m->routing);
    for (size_t i = 0; i < m->peers_n; i++)
        step_pair(m, &m->peers[i]);
    m->admitted |= now_ms - m->started_ms >= ADMIT_MS;
    if (!m->running) {
        const bool poll = m->poll_ms != 0 && m->poll_ms <= now_ms + 1;
        wait_ms = rotate_key(m);
        if (poll)
            m->poll_ms = 0;
        mesh_device_sync(m, poll);
    }
    update_views(m, !m->running);
    if (m->running)
        return;
    if (now_ms >= m->publish_ms)
        mesh_publish_card(m);
    else
        wait_ms = sooner(wait_ms, m->publish_ms - now_ms);
    mesh_send_reports(m);
    schedule(m, routing_ms, wait_ms);
}

/* --- events ----------------------------------------------------------------------------------- */

static void on_book(void *arg)
{
    struct mesh *m = arg;
    m->stale = true;
    mesh_wake(m);
}

void mesh_on_peer(struct mesh *m, int64_t id, bool up)
{
    struct mesh_peer *peer = mesh_find(m, id);
    if (peer) {
        peer->has_told = false;
        /* It may have restarted, and will say so if it is still ready. The rest of its report
         * stays, because it keeps the tunnel and the seal in place. */
        peer->report.ready = false;
    }
    if (!m)
        return;
    m->admitted |= up;
    routing_on_peer(m->routing, id, up);
    mesh_wake(m);
}

bool mesh_is_active(const struct mesh *m)
{
    return m && m->active;
}

struct mesh_view mesh_view(const struct mesh *m, int64_t id)
{
    const struct mesh_peer *peer = mesh_find(m, id);
    if (!peer || peer->live == PAIR_PLAIN)
        return (struct mesh_view){0};
    return (struct mesh_view){.encrypted = true,
                              .sealed = peer->live == PAIR_SEALED,
                              .twin = peer->twin,
                              .mtu = peer->live_mtu};
}

int64_t mesh_generation(const struct mesh *m)
{
    return m ? m->generation : 0;
}

void mesh_on_applied(struct mesh *m, int64_t generation)
{
    if (!m || m->applied_generation == generation)
        return;
    m->applied_generation = generation;
    mesh_wake(m);
}

void mesh_on_firewall(struct mesh *m, const char *command)
{
    if (!m || str_equal(str_or_empty(m->firewall), command))
        return;
    free(m->firewall);
    m->firewall = str_copy(command);
    mesh_wake(m);
}

int64_t mesh_relay_of(const struct mesh *m, int64_t id)
{
    const struct mesh_peer *peer = m ? mesh_find(m, id) : NULL;
    return peer ? peer->route.relay : 0;
}

static bool is_relayed(struct daemon *d, int64_t id)
{
    return mesh_relay_of(d->mesh, id) != 0;
}

/* --- life ------------------------------------------------------------------------------------- */

/* At once: netsync is about to add routes to a new node. */
static void on_nodes(void *self, uint64_t tables)
{
    struct mesh *m = self;
    (void)tables;
    m->stale = true;
    step(m);
}

static void stop(void *self)
{
    struct mesh *m = self;
    routing_stop(m->routing);
    for (size_t i = 0; i < m->peers_n; i++)
        mesh_knock_forget(&m->peers[i]);
    addresses_watch(m->daemon->reach->addresses, NULL, NULL);
}

static void release(void *self)
{
    struct mesh *m = self;
    routing_free(m->routing);
    mesh_peers_release(m);
    mesh_file_release(&m->file);
    mesh_file_release(&m->stored);
    mesh_file_release(&m->attempted);
    buf_release(&m->applied);
    free(m->firewall);
    free(m);
}

static const struct controller_ops ops = {
    .tables = TABLE_BIT(TABLE_CLUSTER) | TABLE_BIT(TABLE_NODE),
    .step = step,
    .on_change = on_nodes,
    .stop = stop,
    .release = release,
};

struct mesh *mesh_new(struct daemon *d, void (*on_change)(struct daemon *d))
{
    struct mesh *m = mem_alloc(1, sizeof(*m));
    d->member->is_relayed = is_relayed;
    *m = (struct mesh){.daemon = d,
                       .on_change = on_change,
                       .mtu = MESH_LINK_MTU - WIREGUARD_OVERHEAD6,
                       .started_ms = clock_boot_ms(),
                       .stale = true,
                       .probe = true};
    m->controller = controller_new(d, &ops, m);
    load_file(m);
    m->routing = routing_new(m);
    addresses_watch(d->reach->addresses, on_book, m);
    step(m);
    return m;
}
