/* SPDX-License-Identifier: Apache-2.0 */
/* Sends and answers the probes of punch.h. */
#include "node/network/mesh/routing_internal.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/net/netip.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/network/mesh/punch.h"
#include "runtime/net/netname.h"

#include <unistd.h>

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
        routing_warn(r, "cannot look for direct paths through NAT", &err);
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

void routing_close_sockets(struct routing *r)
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

void routing_probe(struct routing *r, int64_t now_ms)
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
