/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/entrance.h"

#include "base/base.h"
#include "runtime/net/probe/fib.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <net/if_arp.h>

enum {
    NEIGHBOR_BITS_MAX = 29,
};

enum entrance_rank {
    RANK_GATEWAY,
    RANK_OWN,
    RANK_OTHER,
    RANK_NONE,
};

struct in_addr entrance_stranger(void)
{
    return (struct in_addr){inet_addr(CLAIM_PROBE_CLIENT)};
}

bool entrance_is_inward(const struct netdev *link)
{
    return link && (str_equal(link->name, NETNAME_TUNNEL) || netname_is_port_name(link->name));
}

static enum entrance_rank rank_entrance(struct netlink *nl, const struct netdev *link,
                                        const struct netaddress *address, struct in_addr own)
{
    if (!link || !link->up || !netip_is4(&address->address) ||
        address->scope != RT_SCOPE_UNIVERSE ||
        (link->type != ARPHRD_ETHER && link->type != ARPHRD_NONE))
        return RANK_NONE;
    if (fib_lookup(nl, (struct fib_query){.to = entrance_stranger(), .out = link->index})
            .has_gateway)
        return RANK_GATEWAY;
    if (netip_to4(&address->address).s_addr == own.s_addr)
        return RANK_OWN;
    return str_equal(link->kind, "bridge") ? RANK_NONE : RANK_OTHER;
}

/* An address near the end of the subnet, but not the last one, which is often the router's. */
static void add_neighbor_client(struct netlink *nl, const struct netaddress *address,
                                struct entrance *e)
{
    const struct network_prefix subnet = netprefix_around(&address->address, address->length);
    const struct in6_addr last = netprefix_last(&subnet);
    for (uint32_t back = 2; back < 5 && netprefix_bits(&subnet) <= NEIGHBOR_BITS_MAX; back++) {
        const struct in_addr client = {htonl(ntohl(netip_to4(&last).s_addr) - back)};
        if (fib_lookup(nl, (struct fib_query){.to = client}).is_unicast) {
            e->clients[e->clients_n++] = client;
            return;
        }
    }
}

static struct entrance make_entrance(struct netlink *nl, const struct netdev *link,
                                     const struct netaddress *address)
{
    const struct fib_route back = fib_lookup(nl, (struct fib_query){.to = entrance_stranger()});
    struct entrance e = {.link = link, .address = netip_to4(&address->address)};
    if (back.is_unicast && back.out == link->index)
        e.clients[e.clients_n++] = entrance_stranger();
    add_neighbor_client(nl, address, &e);
    if (e.clients_n == 0) { /* a VPN's link may have no subnet, but routes to its peers */
        e.clients[0] = fib_find_destination(nl, link->index);
        e.clients_n = fib_lookup(nl, (struct fib_query){.to = e.clients[0]}).out == link->index;
    }
    if (e.clients_n > 0 && back.is_unicast && back.out != link->index)
        e.clients[e.clients_n++] = entrance_stranger();
    return e;
}

size_t entrances_find(struct netlink *nl, const struct netdevs *devs,
                      const struct netaddresses *addresses, struct in_addr own, struct in_addr only,
                      struct entrance out[ENTRANCES_MAX])
{
    size_t n = 0;
    for (enum entrance_rank rank = RANK_GATEWAY; rank < RANK_NONE; rank++) {
        for (size_t i = 0; i < addresses->n && n < ENTRANCES_MAX; i++) {
            const struct netaddress *address = &addresses->list[i];
            const struct netdev *link = netdevs_by_index(devs, address->index);
            const struct in6_addr wanted = netip_from4(only);
            bool skip = only.s_addr && !netip_equal(&address->address, &wanted);
            for (size_t k = 0; k < n; k++)
                skip |= out[k].link == link;
            if (skip || !link || rank_entrance(nl, link, address, own) != rank)
                continue;
            out[n] = make_entrance(nl, link, address);
            n += out[n].clients_n > 0;
        }
    }
    return n;
}
