/* SPDX-License-Identifier: Apache-2.0 */
/*
 * own_address - where this node listens and where others reach it, from --address, --advertise and
 * the kernel: d->ip, ip6, port, listen, address, listen6 and address6.
 *
 * A node has IPv4, IPv6 or both. The IPv4 address is fixed once the bus has started. An IPv6
 * address that was found is followed, because providers change prefixes. Loop thread.
 */
#ifndef WHERRY_NODE_OWN_ADDRESS_H
#define WHERRY_NODE_OWN_ADDRESS_H

#include <stdbool.h>

struct daemon;
struct err;

/* Check the options and set d->port. The machine may not have its addresses yet. */
int own_address_check(struct daemon *d, struct err *err);

/* The real daemon's daemon_find_address(). Among equally good IPv6 addresses it keeps d->ip6. */
int own_address_find(struct daemon *d, struct err *err);

/* Listen for remote calls, and with the bus on the second address. Once, after the bus started. */
int own_address_serve(struct daemon *d, struct err *err);

/* True if the options leave it to the node to find its IPv6 address. */
bool own_address_finds_ipv6(const struct daemon *d);

/* After own_address_serve(): if another IPv6 address is the best one now, listen there instead and
 * return true. */
bool own_address_follow(struct daemon *d);

#endif
