/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/entrance.h"

#include "base/base.h"
#include "runtime/net/probe/fib.h"

#include <linux/rtnetlink.h>
#include <net/if_arp.h>

enum entrance_rank {
    RANK_GATEWAY,
    RANK_OWN,
    RANK_OTHER,
    RANK_NONE,
};

struct in6_addr entrance_stranger(bool six)
{
    struct in6_addr address;
    check(netip_parse(six ? CLAIM_PROBE_CLIENT6 : CLAIM_PROBE_CLIENT, &address));
    return address;
}

struct in6_addr entrance_internet(bool six)
{
    struct in6_addr address;
    check(netip_parse(six ? "2000::87" : "87.87.87.87", &address));
    return address;
}

bool entrance_is_inward(const struct netdev *link)
{
    return link && (str_equal(link->name, NETNAME_TUNNEL) || netname_is_port_name(link->name));
}

static enum entrance_rank rank_entrance(struct netlink *nl, const struct entrance_search *search,
                                        const struct netdev *link, const struct netaddress *address)
{
    const struct fib_query outward = {.to = entrance_internet(search->six), .out = link->index};
    if (!link->up || (link->type != ARPHRD_ETHER && link->type != ARPHRD_NONE) ||
        netip_is4(&address->address) == search->six || address->scope != RT_SCOPE_UNIVERSE ||
        address->flags & IFA_F_TENTATIVE ||
        (!netip_is_none(&search->only) && !netip_equal(&address->address, &search->only)))
        return RANK_NONE;
    const struct fib_route route = fib_lookup(nl, outward);
    if (!netip_is_none(&route.gateway))
        return RANK_GATEWAY;
    if (netip_equal(&address->address, &search->own))
        return RANK_OWN;
    return str_equal(link->kind, "bridge") ? RANK_NONE : RANK_OTHER;
}

/* Add @client if the node's packets to it leave by the link of @e, or with @anywhere by any link.
 */
static bool add_client(struct netlink *nl, struct entrance *e, struct in6_addr client,
                       bool anywhere)
{
    const struct fib_route back = fib_lookup(nl, (struct fib_query){.to = client});
    if (netip_is_none(&client) || !back.is_unicast || (!anywhere && back.out != e->link->index))
        return false;
    e->clients[e->clients_n++] = client;
    return true;
}

static struct entrance make_entrance(struct netlink *nl, const struct netdev *link,
                                     const struct netaddress *address)
{
    const bool six = !netip_is4(&address->address);
    const struct network_prefix subnet = netprefix_around(&address->address, address->length);
    struct entrance e = {.link = link, .address = address->address};
    e.is_public = add_client(nl, &e, entrance_stranger(six), false);
    add_client(nl, &e, fib_address_in(&subnet), true);
    if (e.clients_n == 0) /* a VPN's link may have no subnet, but routes to its peers */
        add_client(nl, &e, fib_find_destination(nl, link->index, six), false);
    if (e.clients_n > 0 && !e.is_public)
        add_client(nl, &e, entrance_stranger(six), true);
    return e;
}

size_t entrances_find(struct netlink *nl, const struct entrance_search *search,
                      struct entrance out[ENTRANCES_MAX])
{
    size_t n = 0;
    for (enum entrance_rank rank = RANK_GATEWAY; rank < RANK_NONE; rank++) {
        for (size_t i = 0; i < search->addresses->n && n < ENTRANCES_MAX; i++) {
            const struct netaddress *address = &search->addresses->list[i];
            const struct netdev *link = netdevs_by_index(search->devs, address->index);
            bool is_known = false;
            for (size_t k = 0; k < n; k++)
                is_known |= out[k].link == link;
            if (is_known || !link || rank_entrance(nl, search, link, address) != rank)
                continue;
            out[n] = make_entrance(nl, link, address);
            n += out[n].clients_n > 0;
        }
    }
    return n;
}
