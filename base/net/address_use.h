/* SPDX-License-Identifier: Apache-2.0 */
/*
 * address_use - an address or a range that a machine needs for something other than Wherry.
 *
 * Every node routes a network's whole subnet to containers, so it loses whatever else has an
 * address there. Pure.
 */
#ifndef WHERRY_BASE_NET_ADDRESS_USE_H
#define WHERRY_BASE_NET_ADDRESS_USE_H

#include "base/net/netip.h"
#include "base/record/record.h"

/* Where only some uses can be kept, the earlier kinds win. The last three are connections. */
enum use_kind {
    USE_LAN,
    USE_ADDRESS, /* of the machine itself */
    USE_ROUTER,
    USE_NAME_SERVER,
    USE_ROUTE,
    USE_BRIDGE, /* the subnet of one of Docker's or Podman's bridges */
    USE_CALLER, /* a client of the API that has shown a token */
    USE_SSH_CLIENT,
    USE_PEER, /* the other end of any other connection */
} WORDS(use_kind);

struct address_use {
    enum use_kind kind;
    struct network_prefix range;
    bool is_blocked; /* it lies in a network that the machine already routes to containers */
};

/* Return true if @kind comes from a connection, and not from the machine's configuration. */
bool use_kind_is_connection(enum use_kind kind);

/* Return true if a subnet is refused that would cut off a use of @kind. An admin may mean to
 * override a route, and Docker's bridges keep their subnets while a project is imported. */
bool use_kind_is_vital(enum use_kind kind);

/* Return what users call @kind, such as "name server". */
const char *use_kind_noun(enum use_kind kind);

/* Return true if a network with @subnet cuts off @use. @pool is the address pool that the subnet
 * comes from, or NULL. A range around the whole pool or subnet, such as 10.0.0.0/8, does not count,
 * because it does not say which of its addresses exist. */
bool address_use_is_cut(const struct address_use *use, const struct network_prefix *subnet,
                        const struct network_prefix *pool);

/* Return the range of @use as "10.0.0.0/24". The caller frees it. */
char *address_use_range(const struct address_use *use);

/* Return @use as "name server 10.0.0.53". The caller frees it. */
char *address_use_text(const struct address_use *use);

#endif
