/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_address - which of this machine's addresses other nodes can reach it by.
 *
 * Addresses of links that were made for containers or virtual machines never count. The functions
 * ask the kernel of the calling thread's namespace, and send no packet. Any thread.
 */
#ifndef WHERRY_RUNTIME_NET_HOST_ADDRESS_H
#define WHERRY_RUNTIME_NET_HOST_ADDRESS_H

#include "runtime/net/netdev.h"

#define HOST_ADDRESS_NONE                                                                          \
    "this node has no IPv4 or IPv6 address that other nodes can reach; assign one, or specify "    \
    "one with --address"

/* The source address of the default route for IPv4. False: there is no such route. */
bool host_address_routed(struct in_addr *ret);

/* The IPv4 address: that of the default route, else the first of a link that leads out of this
 * machine. ERR_NOTFOUND. */
int host_address_find4(struct in_addr *ret, struct err *err);

/* What the choice of an IPv6 address depends on. */
struct host_address_hints {
    struct in6_addr routed;  /* the source address of the default route; "::": no such route */
    struct in6_addr current; /* the address in use; "::": none */
    struct in_addr beside;   /* the node's IPv4 address; 0.0.0.0: it has none */
};

/* Choose a global or unique local IPv6 address that is neither temporary nor tentative. It is on
 * the link of the default route or else, if the node has IPv4, on the link of that address. A
 * deprecated one is only kept, and only while there is no other. Returns "::" if there is none.
 * Pure. */
struct in6_addr host_address_choose6(const struct netdevs *devs,
                                     const struct netaddresses *addresses,
                                     const struct host_address_hints *hints);

/* The same for this machine. ERR_NOTFOUND. */
int host_address_find6(struct in_addr beside, const struct in6_addr *current, struct in6_addr *ret,
                       struct err *err);

/* True if other machines may be at the far end of @dev. Pure. */
bool host_address_leads_out(const struct netdevs *devs, const struct netdev *dev);

/* Watch for new and removed IPv6 addresses, and with @four IPv4 addresses too. Returns a descriptor
 * to poll and close, or a code. */
int host_address_watch_open(bool four, struct err *err);

/* Read all that has arrived; never blocks. True if any address but a link-local one changed. */
bool host_address_watch_read(int fd);

#endif
