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

/* Store the source address of the IPv4 default route in *@ret. Returns false if there is no such
 * route. */
bool host_address_routed(struct in_addr *ret);

/* Find this machine's IPv4 address: the source address of the default route, or else the first
 * address of an interface that leads out of the machine. Returns ERR_NOTFOUND if there is none. */
int host_address_find4(struct in_addr *ret, struct err *err);

/* What the choice of an IPv6 address depends on. */
struct host_address_hints {
    struct in6_addr routed;  /* the source address of the default route; "::": no such route */
    struct in6_addr current; /* the address in use; "::": none */
    struct in_addr beside;   /* the node's IPv4 address; 0.0.0.0: it has none */
};

/* Choose a global or unique local IPv6 address that is neither temporary nor tentative. If the node
 * has an IPv4 address, the choice is limited to the interface of the default route (preferred) and
 * the interface of the IPv4 address. A deprecated address is chosen only if it is already in use
 * and there is no other. Returns "::" if no address qualifies. Pure. */
struct in6_addr host_address_choose6(const struct netdevs *devs,
                                     const struct netaddresses *addresses,
                                     const struct host_address_hints *hints);

/* Read this machine's addresses and choose one with host_address_choose6(). @beside and @current
 * are as in struct host_address_hints. Returns ERR_NOTFOUND if no address qualifies. */
int host_address_find6(struct in_addr beside, const struct in6_addr *current, struct in6_addr *ret,
                       struct err *err);

/* True if other machines may be at the far end of @dev. Pure. */
bool host_address_leads_out(const struct netdevs *devs, const struct netdev *dev);

/* Watch for new and removed IPv6 addresses, and with @four IPv4 addresses too. Returns a descriptor
 * for the caller to poll and close, or a negative error code. */
int host_address_watch_open(bool four, struct err *err);

/* Read all pending events from @fd, without blocking. Returns true if an address changed, not
 * counting link-local addresses. */
bool host_address_watch_read(int fd);

#endif
