/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/mesh/routing_internal.h"

#include "base/base.h"
#include "base/list.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"

enum {
    WARN_EVERY_MS = 60000,
    HOLD_MS = 2000,
};

struct path *routing_path(struct routing *r, int64_t id)
{
    struct path *path = paths_find(&r->paths, id);
    if (!path) {
        path = &ARRAY_ADD(r->paths.all, r->paths.n);
        *path = (struct path){.id = id};
    }
    return path;
}

void routing_warn(struct routing *r, const char *what, const struct err *err)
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

/* --- life ------------------------------------------------------------------------------------- */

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
