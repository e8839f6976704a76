/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/mesh/routing.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/list.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "base/net/netip.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/portcheck.h"
#include "node/common/daemon.h"
#include "node/network/mesh/mesh_internal.h"
#include "node/network/mesh/path.h"
#include "node/network/mesh/punch.h"
#include "runtime/net/host_routes.h"
#include "runtime/net/netname.h"

#include <unistd.h>

struct probe_socket;

struct routing {
    struct mesh *mesh;
    struct paths paths;
    struct buf told;   /* the hints as last sent */
    int64_t retell_ms; /* when they are sent again, while they ask for the address book */
    int64_t hold_ms;   /* after a restart: until when they wait for the device to be read */
    bool listens;      /* the bus does, at the mesh address */
    struct probe_socket *sockets[2]; /* IPv4 and IPv6; NULL while nothing is probed */
    uint64_t nonces[2];              /* of the last two rounds of probes */
    int64_t round_ms;                /* when the last one began */
    int64_t warn_ms;                 /* the next complaint at the earliest */
};

static struct path *routing_path(struct routing *r, int64_t id);
static void routing_warn(struct routing *r, const char *what, const struct err *err);

enum {
    RETELL_MS = 3000
};

/* --- can the node be dialed? ------------------------------------------------------------------ */

struct dial_check {
    struct daemon *daemon;
    int64_t id;
};

static void on_checked(void *arg, const char *const *closed, size_t n)
{
    cleanup_free struct dial_check *dial = arg;
    struct mesh *m = dial->daemon->stopping ? NULL : dial->daemon->mesh;
    struct path *path = m ? paths_find(&m->routing->paths, dial->id) : NULL;
    (void)closed;
    if (!path || path->check != PATH_CHECK_RUNNING)
        return;
    path->check = n > 0 ? PATH_CHECK_CLOSED : PATH_CHECK_OPEN;
    mesh_wake(m);
}

static void start_check(struct daemon *d, struct path *path)
{
    const struct wireguard_endpoint *announced = path_ipv4(path);
    cleanup_free char *address = hostport_format(&announced->address, announced->port);
    struct dial_check *dial = mem_alloc(1, sizeof(*dial));
    *dial = (struct dial_check){.daemon = d, .id = path->id};
    path->check = PATH_CHECK_RUNNING;
    portcheck_run(d, &(struct node){.name = address, .address = address}, 1, on_checked, dial);
}

static void read_connection(struct routing *r, struct path *path)
{
    const struct in6_addr inside = netip_from4(netname_mesh_address((uint32_t)path->id));
    struct in6_addr source = {0};
    enum path_bus bus = PATH_BUS_NONE;
    if (hostport_parse(bus_remote(r->mesh->daemon->bus, path->id), &source, NULL))
        bus = netip_equal(&source, &inside) ? PATH_BUS_MESH : PATH_BUS_OUTSIDE;
    path_set_bus(&r->paths, path, bus, &source);
}

/* Note how the bus is connected, and try to dial nodes that may be behind NAT. */
static void routing_read_bus(struct routing *r)
{
    for (size_t i = 0; i < r->paths.n; i++) {
        struct path *path = &r->paths.all[i];
        read_connection(r, path);
        if (path->check == PATH_CHECK_DUE)
            start_check(r->mesh->daemon, path);
    }
}

void routing_on_peer(struct routing *r, int64_t id, bool up)
{
    struct path *path = paths_find(&r->paths, id);
    if (path && !up)
        path_set_bus(&r->paths, path, PATH_BUS_NONE, NULL);
    if (path)
        path->told = false;
}

/* --- hints ------------------------------------------------------------------------------------ */

static bool is_own_address(const char *text)
{
    struct in6_addr address;
    if (!netip_parse(str_or_empty(text), &address) || !netip_is4(&address))
        return false;
    cleanup_free char *lan = host_routes_lan(netip_to4(&address));
    return lan;
}

void routing_on_message(struct mesh *m, int64_t from, const void *data, size_t len)
{
    struct hints hints;
    struct err err;
    if (!m || controller_is_stopped(m->controller))
        return;
    struct routing *r = m->routing;
    if (hints_decode(data, len, &hints, &err) < 0) {
        routing_warn(r, "ignoring an invalid list of WireGuard endpoints from another node", &err);
        return;
    }
    /* A record that came before its node was in the table was dropped. */
    if (hints.lacks_keys)
        addresses_on_up(m->daemon->reach->addresses, from);
    const struct hint *self = hints_find(&hints, m->daemon->id);
    struct path *path = routing_path(r, from);
    /* It may have dropped ours, because it did not know this node yet. */
    path->told &= path->hints_current;
    read_connection(r, path);
    path_take_hints(&r->paths, path, &hints, self && is_own_address(self->bus_source));
    mesh_wake(m);
}

/* Returns whether they must be sent again later. */
static bool send_hints(struct routing *r, int64_t now_ms)
{
    cleanup_of(hints) struct hints hints = {0};
    cleanup_buf struct buf message = BUF_INIT;
    bool again = false;
    /* Empty hints would make others abandon this node as their relay. */
    if (now_ms < r->hold_ms || !paths_describe(&r->paths, &hints))
        return false;
    record_encode(&hints_type, &hints, &message);
    bool news = message.len != r->told.len || memcmp(message.data, r->told.data, message.len) != 0;
    if (news || (hints.lacks_keys && now_ms >= r->retell_ms)) {
        for (size_t i = 0; i < r->paths.n; i++)
            r->paths.all[i].told = false;
        buf_reset(&r->told);
        buf_append(&r->told, message.data, message.len);
        r->retell_ms = now_ms + RETELL_MS;
    }
    for (size_t i = 0; i < r->paths.n; i++) {
        struct path *path = &r->paths.all[i];
        if (path->told || !path->known || path->bus == PATH_BUS_NONE)
            continue;
        path->told = bus_send(r->mesh->daemon->bus, path->id, BUS_ENDPOINTS, false, message.data,
                              message.len) == 0;
        again |= !path->told;
    }
    return again || hints.lacks_keys;
}

/* --- the bus inside the mesh ------------------------------------------------------------------ */

static char *mesh_address(int64_t id, int port)
{
    const struct in6_addr address = netip_from4(netname_mesh_address((uint32_t)id));
    return hostport_format(&address, port);
}

static void listen_inside(struct routing *r)
{
    const struct daemon *d = r->mesh->daemon;
    cleanup_free char *address = mesh_address(d->id, d->port);
    struct err err;
    r->listens = bus_listen(d->bus, address, &err) == 0;
    if (!r->listens)
        routing_warn(r, "nodes behind NAT cannot connect through the tunnel", &err);
}

/* Set the bus's detours and send our hints. True if that must be done again
 * soon, even if nothing happens. */
static bool routing_write_bus(struct routing *r, int64_t now_ms)
{
    for (size_t i = 0; i < r->paths.n; i++) {
        const struct path *path = &r->paths.all[i];
        const enum path_detour detour = path_detour(&r->paths, path, now_ms);
        cleanup_free char *address =
            detour == PATH_DETOUR_NONE ? NULL : mesh_address(path->id, path_inner_port(path));
        if (!r->listens && path_may_detour(&r->paths, path))
            listen_inside(r);
        bus_set_detour(r->mesh->daemon->bus, path->id, address, detour == PATH_DETOUR_ONLY);
    }
    return send_hints(r, now_ms);
}

/* --- hole punching ---------------------------------------------------------------------------- */

enum {
    ROUND_MIN_MS = 700, /* the mesh steps more often than once a round */
    READ_MAX = 64,      /* packets in one turn of the loop */
};

struct probe_socket {
    struct routing *routing;
    int fd;
    uv_poll_t poll;
};

static void send_probe(const struct routing *r, const struct path *path,
                       const struct wireguard_endpoint *to, bool answer, uint64_t nonce)
{
    const struct daemon *d = r->mesh->daemon;
    const struct probe_socket *s = r->sockets[!netip_is4(&to->address)];
    const struct punch_probe probe = {
        .answer = answer, .from = (uint16_t)d->id, .to = (uint16_t)path->id, .nonce = nonce};
    uint8_t packet[PUNCH_BYTES];
    punch_encode(&probe, &r->mesh->public_key, &path->key, packet);
    if (s)
        punch_send(s->fd, (uint16_t)d->port, to, packet);
}

static void on_packet(struct routing *r, const struct wireguard_endpoint *from,
                      const uint8_t packet[PUNCH_BYTES])
{
    struct punch_probe probe;
    if (!endpoint_is_outside(from) || !punch_decode(packet, &probe) || probe.to != r->paths.self_id)
        return;
    struct path *path = paths_find(&r->paths, probe.from);
    if (!path || !path->known || !punch_verify(packet, &path->key, &r->mesh->public_key))
        return;
    if (!probe.answer) {
        path_on_probe(path, from);
        send_probe(r, path, from, true, probe.nonce);
    } else if (probe.nonce == r->nonces[0] || probe.nonce == r->nonces[1]) {
        path_on_answer(&r->paths, path, from, clock_boot_ms());
        mesh_wake(r->mesh);
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct probe_socket *s = poll->data;
    struct wireguard_endpoint from;
    uint8_t packet[PUNCH_BYTES];
    (void)status;
    (void)events;
    for (int i = 0; i < READ_MAX && punch_receive(s->fd, &from, packet); i++)
        on_packet(s->routing, &from, packet);
}

static void open_socket(struct routing *r, int family, struct probe_socket **slot)
{
    struct daemon *d = r->mesh->daemon;
    struct err err;
    int fd = punch_open(family, (uint16_t)d->port, &err);
    if (fd < 0) {
        routing_warn(r, "cannot look for direct paths through NAT to other nodes", &err);
        return;
    }
    struct probe_socket *s = *slot = mem_alloc(1, sizeof(*s));
    *s = (struct probe_socket){.routing = r, .fd = fd};
    uv_poll_init(&d->loop, &s->poll, fd);
    s->poll.data = s;
    uv_poll_start(&s->poll, UV_READABLE, on_readable);
}

static void on_closed(uv_handle_t *handle)
{
    struct probe_socket *s = handle->data;
    close(s->fd);
    free(s);
}

static void routing_close_sockets(struct routing *r)
{
    for (size_t i = 0; i < ARRAY_SIZE(r->sockets); i++) {
        struct probe_socket *s = steal(&r->sockets[i]);
        if (s)
            uv_close((uv_handle_t *)&s->poll, on_closed);
    }
}

static void probe(struct routing *r, struct path *path, int64_t now_ms)
{
    struct wireguard_endpoint all[PATH_CANDIDATES_MAX];
    size_t n = path_probes_due(&r->paths, path, now_ms) ? path_candidates(&r->paths, path, all) : 0;
    for (size_t i = 0; i < n; i++)
        send_probe(r, path, &all[i], false, r->nonces[0]);
}

/* Send the probes and pings that are due, and close sockets that are idle. */
static void routing_probe(struct routing *r, int64_t now_ms)
{
    bool probing = false;
    if (now_ms - r->round_ms < ROUND_MIN_MS)
        return;
    r->round_ms = now_ms;
    for (size_t i = 0; i < r->paths.n; i++) {
        const struct path *path = &r->paths.all[i];
        probing |= path_is_probing(&r->paths, path);
        if (path_wants_ping(&r->paths, path))
            punch_ping(netname_mesh_address((uint32_t)path->id));
    }
    /* An open raw socket makes the kernel copy every UDP packet. */
    if (!probing) {
        routing_close_sockets(r);
        return;
    }
    if (r->paths.has_ipv4 && !r->sockets[0])
        open_socket(r, AF_INET, &r->sockets[0]);
    if (r->paths.has_ipv6 && !r->sockets[1])
        open_socket(r, AF_INET6, &r->sockets[1]);
    r->nonces[1] = r->nonces[0];
    random_bytes(r->nonces, r->nonces[0] ? sizeof(r->nonces[0]) : sizeof(r->nonces));
    for (size_t i = 0; i < r->paths.n; i++)
        probe(r, &r->paths.all[i], now_ms);
}

/* --- helpers ---------------------------------------------------------------------------------- */

enum {
    WARN_EVERY_MS = 60000,
    HOLD_MS = 2000,
};

/* The path to node @id, which is added if there is none. Other paths may move. */
static struct path *routing_path(struct routing *r, int64_t id)
{
    struct path *path = paths_find(&r->paths, id);
    if (!path) {
        path = &ARRAY_ADD(r->paths.all, r->paths.n);
        *path = (struct path){.id = id};
    }
    return path;
}

/* Log a warning, unless one was logged a moment ago. */
static void routing_warn(struct routing *r, const char *what, const struct err *err)
{
    if (clock_boot_ms() < r->warn_ms)
        return;
    r->warn_ms = clock_boot_ms() + WARN_EVERY_MS;
    log_warn("network", "%s: %s", what, err->msg);
}

static struct wireguard_endpoint parse_endpoint(const char *text)
{
    struct in6_addr ip;
    int port;
    if (!hostport_parse(text, &ip, &port))
        return (struct wireguard_endpoint){0};
    return (struct wireguard_endpoint){.address = ip, .port = (uint16_t)port};
}

/* --- on disk ---------------------------------------------------------------------------------- */

static void restore(struct routing *r, const struct saved_path *saved)
{
    struct path *path = routing_path(r, saved->peer);
    path->indirect = saved->indirect;
    path->apart = saved->apart;
    path->translates = saved->translates;
    path->behind_nat = saved->behind_nat;
    path->asked = saved->asked;
    path->asks = saved->asks;
    path->relay = saved->relay;
    path->last_direct = parse_endpoint(saved->endpoint);
}

static void save(struct routing *r)
{
    struct mesh_file *file = &r->mesh->file;
    record_free_list(&saved_path_type, steal(&file->paths), file->paths_n);
    file->paths_n = 0;
    for (size_t i = 0; i < r->paths.n; i++) {
        const struct path *path = &r->paths.all[i];
        const struct wireguard_endpoint *last = &path->last_direct;
        if (!path->indirect && !path->behind_nat && !path->asked && !path->asks && !path->relay)
            continue;
        LIST_ADD(file->paths) = (struct saved_path){
            .peer = path->id,
            .indirect = path->indirect,
            .apart = path->apart,
            .translates = path->translates,
            .behind_nat = path->behind_nat,
            .asked = path->asked,
            .asks = path->asks,
            .relay = path->relay,
            .endpoint = last->port ? hostport_format(&last->address, last->port) : NULL};
    }
}

/* --- the step --------------------------------------------------------------------------------- */

static void read_card(struct path *path, const struct mesh_peer *peer)
{
    path->witness = peer->is_witness;
    path->announced_n = 0;
    for (size_t i = 0; i < peer->card.endpoints_n && path->announced_n < PATH_ANNOUNCED_MAX; i++) {
        struct wireguard_endpoint endpoint = parse_endpoint(peer->card.endpoints[i]);
        if (endpoint.port)
            path->announced[path->announced_n++] = endpoint;
    }
    path->known = peer->card.public_key.len == WIREGUARD_KEY_BYTES && path->announced_n > 0;
    if (path->known)
        memcpy(path->key.bytes, peer->card.public_key.data, WIREGUARD_KEY_BYTES);
}

static void read_peers(struct routing *r)
{
    const struct mesh *m = r->mesh;
    const struct daemon *d = m->daemon;
    struct paths *paths = &r->paths;
    size_t kept = 0;
    paths->has_ipv4 = d->ip.s_addr != 0;
    paths->has_ipv6 = !netip_is_none(&d->ip6);
    paths->own = (struct wireguard_endpoint){netip_from4(d->ip), (uint16_t)d->port};
    for (size_t i = 0; i < paths->n; i++)
        if (mesh_find(m, paths->all[i].id))
            paths->all[kept++] = paths->all[i];
        else
            record_release(&hints_type, &paths->all[i].hints);
    paths->n = kept;
    for (size_t i = 0; i < m->peers_n; i++)
        read_card(routing_path(r, m->peers[i].id), &m->peers[i]);
}

static void log_change(const struct mesh *m, const struct mesh_peer *peer, const struct path *path)
{
    const struct mesh_peer *relay = mesh_find(m, path->relay);
    if (path->indirect != peer->route.through_nat)
        log_info("network", "the path to %s %s through NAT", peer->name,
                 path->indirect ? "leads" : "no longer leads");
    if (path->relay != peer->route.relay && relay)
        log_info("network", "the tunnel to %s is relayed by %s", peer->name, relay->name);
    else if (path->relay != peer->route.relay)
        log_info("network", "the tunnel to %s is no longer relayed", peer->name);
}

static void write_route(struct routing *r, struct mesh_peer *peer, struct path *path)
{
    struct mesh_route *route = &peer->route;
    log_change(r->mesh, peer, path);
    /* Two homes with the same subnet share no link. */
    peer->facts.same_link &= !path->indirect;
    r->mesh->stale |= route->through_nat && !path->indirect;
    route->through_nat = path->indirect;
    route->listed = path_needs_tunnel(&r->paths, path);
    route->needed = path_needs_encryption(&r->paths, path);
    route->relay = path->relay;
    route->port = path_inner_port(path);
    struct wireguard_endpoint next = path_take_endpoint(path);
    /* WireGuard sends its first handshake when the peer is added, and the next only 5 s later. */
    if (r->mesh->probed && !peer->installed)
        route->endpoint = path_first_endpoint(&r->paths, path);
    else if (next.port || !peer->listed)
        route->endpoint = next;
    free(route->routes);
    route->routes = path_routes(&r->paths, path, &route->routes_n);
}

int64_t routing_update(struct routing *r)
{
    struct mesh *m = r->mesh;
    const int64_t now_ms = clock_boot_ms();
    int64_t poll_ms = 0;
    read_peers(r);
    routing_read_bus(r);
    paths_judge(&r->paths, now_ms);
    paths_step(&r->paths, now_ms);
    for (size_t i = 0; i < m->peers_n; i++) {
        struct path *path = routing_path(r, m->peers[i].id);
        if (!path->known)
            continue;
        write_route(r, &m->peers[i], path);
        const int64_t wanted_ms = path_poll_ms(&r->paths, path);
        if (wanted_ms && (!poll_ms || wanted_ms < poll_ms))
            poll_ms = wanted_ms;
    }
    save(r);
    routing_probe(r, now_ms);
    return routing_write_bus(r, now_ms) ? PATH_ROUND_MS : poll_ms;
}

void routing_observe(struct routing *r)
{
    const struct mesh *m = r->mesh;
    for (size_t i = 0; i < m->peers_n; i++) {
        const struct mesh_peer *peer = &m->peers[i];
        path_observe(routing_path(r, peer->id), peer->installed ? &peer->status : NULL,
                     clock_boot_ms());
    }
    r->hold_ms = 0;
}

/* --- creating and freeing --------------------------------------------------------------------- */

struct routing *routing_new(struct mesh *m)
{
    struct routing *r = mem_alloc(1, sizeof(*r));
    *r = (struct routing){.mesh = m,
                          .paths = {.self_id = m->daemon->id, .witness = m->daemon->witness},
                          .hold_ms = clock_boot_ms() + HOLD_MS};
    for (size_t i = 0; i < m->file.paths_n; i++)
        restore(r, &m->file.paths[i]);
    return r;
}

void routing_stop(struct routing *r)
{
    routing_close_sockets(r);
}

void routing_free(struct routing *r)
{
    for (size_t i = 0; i < r->paths.n; i++)
        record_release(&hints_type, &r->paths.all[i].hints);
    free(r->paths.all);
    buf_release(&r->told);
    free(r);
}

/* --- questions from the rest of the daemon ---------------------------------------------------- */

static const struct path *path_to(const struct mesh *m, int64_t id)
{
    return m ? paths_find(&m->routing->paths, id) : NULL;
}

bool routing_behind_nat(const struct mesh *m)
{
    return m && paths_behind_nat(&m->routing->paths);
}

bool routing_is_hidden(const struct mesh *m, int64_t id)
{
    const struct path *path = path_to(m, id);
    return path && path->indirect && (path->behind_nat || path->apart);
}

bool routing_is_last_relay(const struct mesh *m, int64_t id, int64_t ret_pair[2])
{
    return m && paths_is_last_relay(&m->routing->paths, id, ret_pair);
}

char *routing_join_address(const struct mesh *m)
{
    for (size_t i = 0; routing_behind_nat(m) && i < m->routing->paths.n; i++) {
        const struct path *path = &m->routing->paths.all[i];
        if (path->known && path->translates && !path->behind_nat && path->bus == PATH_BUS_OUTSIDE)
            return hostport_format(&path->announced[0].address, path->announced[0].port);
    }
    return NULL;
}

static void describe(const struct mesh *m, const struct mesh_peer *peer, const struct path *path,
                     struct routing_tunnel *ret)
{
    const struct mesh_peer *relay = mesh_find(m, path->relay);
    const int64_t since_ms = path->heard_ms > peer->listed_ms ? path->heard_ms : peer->listed_ms;
    const struct wireguard_endpoint seen = path_last_seen(&m->routing->paths, path);
    cleanup_free char *text = seen.port ? hostport_format(&seen.address, seen.port) : NULL;
    *ret = (struct routing_tunnel){
        .id = peer->id,
        .name = peer->name,
        .needed = peer->route.listed,
        .through_nat = path->indirect,
        .hides_bus = path->apart && path_seen_by_another(&m->routing->paths, path),
        .only_bus = peer->facts.witness,
        .self_unable = m->probed && m->support == TUNNEL_NONE,
        .peer_unable = peer->card.support == TUNNEL_NONE,
        .self_hidden = routing_behind_nat(m),
        .peer_hidden = path->behind_nat,
        .silent_ms = path->alive || !peer->listed ? 0 : clock_boot_ms() - since_ms,
        .relay = relay && path->alive ? relay->name : NULL,
        .self_port = m->daemon->advertised_port,
        .peer_port = path->announced[0].port};
    str_fill(ret->last_seen, sizeof(ret->last_seen), str_or_empty(text));
}

struct routing_tunnel *routing_tunnels(const struct mesh *m, size_t *ret_n)
{
    struct routing_tunnel *all = mem_alloc(m ? m->peers_n : 0, sizeof(*all));
    size_t n = 0;
    for (size_t i = 0; m && i < m->peers_n; i++) {
        const struct mesh_peer *peer = &m->peers[i];
        const struct path *path = path_to(m, peer->id);
        if (path && path->known &&
            (peer->route.needed || peer->live != PAIR_PLAIN ||
             (path->apart && path->bus != PATH_BUS_OUTSIDE)))
            describe(m, peer, path, &all[n++]);
    }
    *ret_n = n;
    return all;
}
