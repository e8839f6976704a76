/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wg_link - the WireGuard device as a network link: its addresses and routes, for both the kernel's
 * WireGuard and wireguard-go.
 *
 * The routes have a protocol number of their own, so netroute_sync() leaves them alone. Blocking.
 */
#ifndef WHERRY_RUNTIME_NET_WIREGUARD_WG_LINK_H
#define WHERRY_RUNTIME_NET_WIREGUARD_WG_LINK_H

#include "runtime/net/wireguard/wireguard.h"

struct netdevs;
struct netlink;

/* Create a device of the kernel's WireGuard. */
int wg_link_create(struct netlink *nl, struct err *err);

/* Find the WireGuard device in @devs, and bring it up with the MTU, addresses and routes of
 * @config. If the device does not exist, only add "unreachable" routes for the address ranges that
 * nodes use inside WireGuard. */
int wg_link_sync(struct netlink *nl, const struct netdevs *devs,
                 const struct wireguard_config *config, struct err *err);

#endif
