/* SPDX-License-Identifier: Apache-2.0 */
/* Handles nodes that cannot dial each other directly. It covers an extra address inside a tunnel,
 * and two nodes behind different routers that have the same address. */
#include "cluster/bus/bus_internal.h"

#include "base/base.h"

const char *bus_remote(const struct bus *bus, int64_t id)
{
    const struct peer *p = peer_find(bus, id);
    const struct conn *c = p ? p->channels[CHANNEL_CONTROL].conn : NULL;
    return c ? c->remote : NULL;
}

void bus_set_detour(struct bus *bus, int64_t id, const char *address, bool only)
{
    struct peer *p = peer_find(bus, id);
    struct address split;
    struct err err;
    if (!p || (str_equal(str_or_empty(p->detour.address), str_or_empty(address)) &&
               p->detour_only == only))
        return;
    free(steal(&p->detour.address));
    p->detour_only = only;
    if (!address || address_split(address, NULL, &split, &err) < 0 ||
        address_numeric(&split, &p->detour.numeric, &err) < 0)
        return;
    p->detour.address = str_copy(address);
    /* A dial to an address behind NAT would only end by its timeout. */
    for (size_t i = 0; i < CHANNEL_MAX; i++) {
        struct channel *ch = &p->channels[i];
        if (only && ch->dialling && ch->dialling->state == CONN_CONNECT)
            conn_close(ch->dialling, "peer address changed");
        ch->took_detour = false;
        ch->backoff_ms = BACKOFF_MIN_MS;
        ch->retry_at_ms = bus_now(bus) + (bus->self_id > id ? YIELD_MS : 0);
    }
    bus_schedule(bus);
}

const struct target *detour_next_target(struct peer *p, struct channel *ch)
{
    ch->took_detour =
        p->detour.address && (p->detour_only || p->targets_n == 0 || !ch->took_detour);
    return ch->took_detour ? &p->detour : &p->targets[ch->target++ % p->targets_n];
}
