/* SPDX-License-Identifier: Apache-2.0 */
/*
 * own_address - works out where this node listens and where other nodes reach it, from --address,
 * --advertise and the machine's interfaces. The results are in d->ip, ip6, port, listen, address,
 * listen6 and address6.
 *
 * A node has IPv4, IPv6 or both. The IPv4 address is fixed once the bus (the control connection
 * between nodes) has started. If the IPv6 address was detected automatically, the node switches to
 * a new one when it changes, because providers change prefixes. Loop thread.
 */
#ifndef WHERRY_NODE_OWN_ADDRESS_H
#define WHERRY_NODE_OWN_ADDRESS_H

struct daemon;
struct err;

/* Validate --address and --advertise, and set d->port. This works even if the machine does not have
 * its addresses yet. */
int own_address_check(struct daemon *d, struct err *err);

/* Find this node's addresses and store them in @d. This implements daemon_find_address() for the
 * real daemon. If several IPv6 addresses are equally good, d->ip6 is kept. */
int own_address_find(struct daemon *d, struct err *err);

/* Start listening for remote API calls. If the node has both IPv4 and IPv6, also make the bus
 * listen on the IPv6 address. Call this once, after the bus has started. */
int own_address_serve(struct daemon *d, struct err *err);

/* True if the options leave it to the node to find its IPv6 address. */
bool own_address_finds_ipv6(const struct daemon *d);

/* If a different IPv6 address is now the best one, listen on it instead of the old address and
 * return true. Call this only after own_address_serve(). */
bool own_address_follow(struct daemon *d);

#endif
