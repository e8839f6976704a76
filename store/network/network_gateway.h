/* SPDX-License-Identifier: Apache-2.0 */
/*
 * network_gateway - the address at which the containers of a network reach their own node.
 *
 * The gateway is the subnet's first address, unless the network has its own subnet and one of the
 * labels below names another address. Only such a subnet has a gateway of IPv6. Pure functions.
 */
#ifndef WHERRY_STORE_NETWORK_NETWORK_GATEWAY_H
#define WHERRY_STORE_NETWORK_NETWORK_GATEWAY_H

#include <netinet/in.h>

struct network;

#define NETWORK_GATEWAY_LABEL  "wherry.docker.gateway"
#define NETWORK_GATEWAY6_LABEL "wherry.docker.gateway6"

/* Put the IPv4 gateway of @network into @ret, or its IPv6 gateway if @six is set. Returns false if
 * the network has none. Also returns false for a macvlan network, whose gateway is a router and not
 * the node. */
bool network_gateway(const struct network *network, bool six, struct in6_addr *ret);

#endif
