/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netwatch - detect when another program changes the network configuration that Wherry
 * relies on.
 *
 * systemd-networkd, NetworkManager or a firewall may delete routes and rules that it does not know
 * when it reloads or restarts. The kernel reports that at once, so they can be restored without
 * waiting for the next poll. Changes by this process are ignored.
 *
 *     fd = netwatch_open(NETLINK_ROUTE, err);      watches the calling thread's namespace
 *     when fd is readable and netwatch_read(fd) is NETWATCH_REPAIR: check and repair the
 * configuration
 */
#ifndef WHERRY_RUNTIME_NET_NETWATCH_H
#define WHERRY_RUNTIME_NET_NETWATCH_H

struct err;

enum netwatch_change {
    NETWATCH_NONE,
    NETWATCH_ROUTES, /* only the machine's own routes have changed */
    NETWATCH_REPAIR, /* something of Wherry's may be gone, or rules or settings have changed */
};

/* Subscribe to changes of links, addresses, routes, rules and settings (NETLINK_ROUTE), or of
 * nftables (NETLINK_NETFILTER). Returns a descriptor for the caller to poll and close, or a
 * negative error code. */
int netwatch_open(int bus, struct err *err);

/* Read all pending events without blocking, and return the most serious change. */
enum netwatch_change netwatch_read(int fd);

#endif
