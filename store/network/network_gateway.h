/* SPDX-License-Identifier: Apache-2.0 */
/*
 * network_gateway - the address at which the containers of a network reach their own node.
 *
 * Only a network with a subnet of its own has one: the subnet's first address, unless a label names
 * another. Pure.
 */
#ifndef WHERRY_STORE_NETWORK_NETWORK_GATEWAY_H
#define WHERRY_STORE_NETWORK_NETWORK_GATEWAY_H

#include <netinet/in.h>
#include <stdbool.h>

struct network;

#define NETWORK_GATEWAY_LABEL  "wherry.docker.gateway"
#define NETWORK_GATEWAY6_LABEL "wherry.docker.gateway6"

/* The IPv4 gateway of @network, or with @six the IPv6 one. False: it has none. The gateway of a
 * macvlan network is a router, and does not count. */
bool network_gateway(const struct network *network, bool six, struct in6_addr *ret);

#endif
