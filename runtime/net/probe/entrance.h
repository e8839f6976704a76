/* SPDX-License-Identifier: Apache-2.0 */
/*
 * entrance - the links on which clients reach this node, and whom a probe can pretend to be there.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_ENTRANCE_H
#define WHERRY_RUNTIME_NET_PROBE_ENTRANCE_H

#include "runtime/net/netdev.h"

enum {
    ENTRANCES_MAX = 4,
};

struct entrance {
    const struct netdev *link;
    struct in6_addr address;    /* the node's on that link */
    struct in6_addr clients[2]; /* a stranger and a neighbor, the more typical one first */
    size_t clients_n;
    bool is_public; /* the route to strangers leads over it */
};

struct entrance_search {
    const struct netdevs *devs;
    const struct netaddresses *addresses;
    bool six;             /* find those for IPv6 */
    struct in6_addr own;  /* the node's address */
    struct in6_addr only; /* if it is not zero, find only the link that has this address */
};

/* Find the entrances, and return their number. The first is the one with the default route, or else
 * the one with the node's address. Other bridges, such as Docker's, do not count. @out borrows from
 * search->devs. */
size_t entrances_find(struct netlink *nl, const struct entrance_search *search,
                      struct entrance out[ENTRANCES_MAX]);

/* Return CLAIM_PROBE_CLIENT, or with @six CLAIM_PROBE_CLIENT6. */
struct in6_addr entrance_stranger(bool six);

/* Return an address that takes the default route, even where reserved ranges have a null route. It
 * is only for looking up routes. */
struct in6_addr entrance_internet(bool six);

/* Return true if @link, which may be NULL, leads to tasks. */
bool entrance_is_inward(const struct netdev *link);

#endif
