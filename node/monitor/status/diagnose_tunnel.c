/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/status/diagnose_tunnel.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose.h"
#include "node/network/mesh/routing.h"

static char *advise(const char *self, const struct routing_tunnel *t)
{
    if (t->self_hidden && t->peer_hidden)
        return str_printf("add a node that both can reach on %d/udp, or forward that port on one "
                          "of their routers",
                          t->self_port);
    if (t->self_hidden || t->peer_hidden)
        return str_printf("open %d/udp on %s, and allow outgoing UDP on the router of %s",
                          t->self_hidden ? t->peer_port : t->self_port,
                          t->self_hidden ? t->name : self, t->self_hidden ? self : t->name);
    return str_printf("open %d/udp on %s and %d/udp on %s", t->self_port, self, t->peer_port,
                      t->name);
}

/* NULL if no port would help, as between an IPv4 node and an IPv6 node. */
static char *advise_direct(const char *self, const struct routing_tunnel *t)
{
    if (t->self_hidden && t->peer_hidden)
        return str_printf("for a direct path, forward %d/udp on one of their routers",
                          t->self_port);
    return t->through_nat ? advise(self, t) : NULL;
}

static void judge_silence(const char *self, const struct routing_tunnel *t, const char *pair,
                          struct health_reply *to)
{
    cleanup_free char *advice = advise(self, t);
    cleanup_buf struct buf seen = BUF_INIT;
    if (t->last_seen[0])
        buf_printf(&seen, "; %s was last seen at %s", t->name, t->last_seen);
    diagnose_add(to, REASON_NO_HANDSHAKE, t->only_bus ? FINDING_WARNING : FINDING_BROKEN, "network",
                 pair, advice, "no WireGuard handshake for %" PRId64 " s, so %s%s",
                 t->silent_ms / 1000,
                 t->only_bus ? "the nodes cannot connect to each other"
                             : "containers on one node cannot reach containers on the other",
                 str_or_empty(seen.data));
}

static void judge_missing(const char *self, const struct routing_tunnel *t, const char *pair,
                          struct health_reply *to)
{
    const char *name = t->self_unable ? self : t->name;
    cleanup_free char *advice =
        str_printf("install wireguard-go on %s, or use a kernel with WireGuard", name);
    diagnose_add(
        to, REASON_WIREGUARD_MISSING, t->only_bus ? FINDING_WARNING : FINDING_BROKEN, "network",
        pair, advice, "the nodes need WireGuard because %s, but %s does not have it",
        t->through_nat ? "NAT is between them" : "they have no IPv4 path to each other", name);
}

bool diagnose_tunnel(const char *self, const struct routing_tunnel *t, struct health_reply *to)
{
    bool first = strcmp(self, t->name) < 0;
    cleanup_free char *pair = str_printf("%s, %s", first ? self : t->name, first ? t->name : self);
    if (t->self_unable || t->peer_unable) {
        /* If only the setting asks for it, the findings about encryption say so. */
        if (t->needed)
            judge_missing(self, t, pair, to);
        return t->needed;
    }
    if (t->silent_ms >= DIAGNOSE_SETTLED_MS) {
        judge_silence(self, t, pair, to);
        return true;
    }
    if (t->relay) {
        cleanup_free char *advice = advise_direct(self, t);
        diagnose_add(to, REASON_TUNNEL_RELAYED, FINDING_NOTE, "network", pair, str_or_empty(advice),
                     "they have no direct path, so %s relays their encrypted traffic", t->relay);
    }
    return false;
}
