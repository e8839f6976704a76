/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fib - ask the kernel how it would route a packet, as "ip route get" does. Nothing is sent.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_FIB_H
#define WHERRY_RUNTIME_NET_PROBE_FIB_H

#include "base/net/netip.h"

#include <stdint.h>

struct netlink;

/* All fields but @to may be zero. */
struct fib_query {
    struct in6_addr to, from;
    uint32_t in;  /* the index of the link on which it has arrived */
    uint32_t out; /* consider only routes over this link */
    uint32_t mark;
};

struct fib_route {
    uint32_t out; /* the index of its link; 0: the packet would be rejected */
    uint32_t table;
    bool is_unicast;         /* it leads to another host */
    struct in6_addr gateway; /* or zero */
};

/* Return the route for @query. */
struct fib_route fib_lookup(struct netlink *nl, struct fib_query query);

/* Return true if the kernel has asked in vain for the link-layer address of the gateway of @route.
 */
bool fib_is_gateway_silent(struct netlink *nl, const struct fib_route *route);

/* Return an address near the end of @subnet, but not the last one, which is often a router's. */
struct in6_addr fib_address_in(const struct network_prefix *subnet);

/* Return an address to which some table has a route over the link @index, or zero. */
struct in6_addr fib_find_destination(struct netlink *nl, uint32_t index, bool six);

/* Return the priority of the first foreign routing rule that matches @query, and either rejects it
 * or selects @table. With a @table of 0, any rule counts that names an address or a link. Returns
 * -1 if there is none. */
long fib_find_rule(struct netlink *nl, struct fib_query query, uint32_t table);

#endif
