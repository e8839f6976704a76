/* SPDX-License-Identifier: Apache-2.0 */
#include "node/mesh/routing.h"

#include "base/base.h"
#include "base/hostport.h"
#include "node/common/daemon.h"
#include "node/mesh/mesh_internal.h"

struct routing {
    struct mesh *mesh;
};

struct routing *routing_new(struct mesh *m)
{
    struct routing *r = mem_alloc(1, sizeof(*r));
    r->mesh = m;
    return r;
}

void routing_free(struct routing *r)
{
    free(r);
}

int64_t routing_update(struct routing *r)
{
    const struct mesh *m = r->mesh;
    const bool has_ipv4 = m->daemon->ip.s_addr != 0;
    for (size_t i = 0; i < m->peers_n; i++) {
        struct mesh_peer *peer = &m->peers[i];
        struct wireguard_endpoint best = {0};
        struct in6_addr ip;
        int port;
        for (size_t k = 0; k < peer->card.endpoints_n && best.port == 0; k++)
            if (hostport_parse(peer->card.endpoints[k], &ip, &port) &&
                (has_ipv4 || !netip_is4(&ip)))
                best = (struct wireguard_endpoint){.address = ip, .port = (uint16_t)port};
        peer->route.needed = best.port != 0 && !netip_is4(&best.address);
        if (!mesh_has_session(peer) && !netip_equal(&peer->status.endpoint.address, &best.address))
            peer->route.endpoint = best;
    }
    return 0;
}

void routing_observe(struct routing *r, const struct wireguard_status *status)
{
    (void)r;
    (void)status;
}
