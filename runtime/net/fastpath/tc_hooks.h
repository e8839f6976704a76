/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tc_hooks - attach the programs of the fast path to devices, as tc filters of priority 8700.
 *
 * The veths and both tunnels have a clsact qdisc with shared filter blocks, so a new container
 * takes one request. The node's link has a filter of its own, and only if nobody else filters what
 * arrives there. A device that has somebody else's ingress qdisc is left alone. @nl is a route
 * socket.
 *
 * A device drops what it sends in the moment when it gains or loses a qdisc. Filters change without
 * any loss.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_TC_HOOKS_H
#define WHERRY_RUNTIME_NET_FASTPATH_TC_HOOKS_H

#include <stdbool.h>

struct err;
struct flow_programs;
struct netdev;
struct netdevs;
struct netlink;

/*
 * Queue a request on @nl that adds the clsact qdisc to our device @dev; the caller flushes @nl.
 * Without this call, tc_hooks_sync() adds the qdisc later.
 */
void tc_hooks_prepare(struct netlink *nl, const struct netdev *dev);

/* Attach @programs where they are missing: to our devices among @devs, and to the device @link,
 * which may be "". Other devices lose them. @ret_hooked is empty at first and gets the devices that
 * have them; release it, also after an error. */
int tc_hooks_sync(struct netlink *nl, const struct netdevs *devs, const char *link,
                  const struct flow_programs *programs, struct netdevs *ret_hooked,
                  struct err *err);

/* Detach the programs everywhere, also those of another process. If they are @returning, the link
 * keeps its qdisc, and "translate" stays: it has no flows, and peers may still rely on it. */
int tc_hooks_clear(struct netlink *nl, bool returning, struct err *err);

#endif
