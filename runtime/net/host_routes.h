/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_routes - the networks that this node reaches without Wherry. Any thread.
 */
#ifndef WHERRY_RUNTIME_NET_HOST_ROUTES_H
#define WHERRY_RUNTIME_NET_HOST_ROUTES_H

#include "base/net/netip.h"

/* Return the subnet of the interface that has @address, as "192.168.1.0/24", or NULL if no
 * interface has the address. The caller frees the string. */
char *host_routes_lan(struct in_addr address);

/* The MTU of the interface that has @address; 0 if none has it. */
uint32_t host_routes_mtu(const struct in6_addr *address);

#endif
