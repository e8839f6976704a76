/* SPDX-License-Identifier: Apache-2.0 */
/* What the rest of the daemon asks about paths. */
#include "node/network/mesh/routing_internal.h"

#include "base/base.h"
#include "base/net/hostport.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"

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
