/* SPDX-License-Identifier: Apache-2.0 */
/*
 * interfaces - set up the inside of a container that has an interface for each network.
 *
 * Programs and entry scripts parse their addresses and routes, so these look as in Docker:
 *
 *     default via 10.192.16.1 dev eth0
 *     10.192.16.0/20 dev eth0 proto kernel scope link src 10.192.16.5
 *
 * The network is routed all the same. An interface does not use ARP, so the kernel addresses each
 * frame to the interface's own MAC. The node's end of the veth has that MAC too, and routes it.
 *
 * The node accepts an address only from that address's veth. So an interface without the default
 * route has a routing table of its own, for replies to clients outside its network.
 */
#ifndef WHERRY_RUNTIME_NET_INTERFACES_H
#define WHERRY_RUNTIME_NET_INTERFACES_H

#include <stdint.h>

struct buf;
struct err;
struct netdevs;
struct netlink;
struct network_endpoint;

/* Append to @out what decides the default route of @endpoint for IPv4, or with @six for IPv6. */
void interfaces_put_default(const struct network_endpoint *endpoint, bool six, struct buf *out);

/* Set up the veths, routes and name server of @endpoint. Its interfaces must have the names and
 * MACs that they have among the links @inside, and its macvlan links must be up. The calling thread
 * and the route socket @nl are in the container's namespace.
 *
 * A VPN client may have replaced a default route. So that is only set if @new_defaults is for its
 * family, or if its interface is down in @inside. */
int interfaces_setup(struct netlink *nl, const struct netdevs *inside,
                     const struct network_endpoint *endpoint, uint32_t mtu,
                     const bool new_defaults[2], struct err *err);

#endif
