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
    struct in_addr address;    /* the node's on that link */
    struct in_addr clients[2]; /* a stranger and a neighbor, the more typical one first */
    size_t clients_n;
};

/* Find the entrances among @devs, and return their number. The first is the one with the default
 * route, or else the one with the node's address @own. Other bridges, such as Docker's, do not
 * count. If @only is not zero, find only the link that has this address. @out borrows from @devs.
 */
size_t entrances_find(struct netlink *nl, const struct netdevs *devs,
                      const struct netaddresses *addresses, struct in_addr own, struct in_addr only,
                      struct entrance out[ENTRANCES_MAX]);

/* Return CLAIM_PROBE_CLIENT. */
struct in_addr entrance_stranger(void);

/* Return true if @link, which may be NULL, leads to tasks. */
bool entrance_is_inward(const struct netdev *link);

#endif
