/* SPDX-License-Identifier: Apache-2.0 */
/*
 * iptables - our rules in chains of iptables that drop what they do not know.
 *
 * A packet has to pass all tables, so what our own table accepts is dropped by such a chain. As
 * Docker does for its containers we have it accept what our table guards: what comes from and goes
 * to our devices, and the tunnel's own packets. Our rules carry the comment "wherry" and stand
 * before those that drop the rest, behind those that somebody wrote for certain packets. Docker
 * keeps a chain for rules of others, DOCKER-USER
 * (docs.docker.com/engine/network/packet-filtering-firewalls); ufw's chains end with some that log
 * and refuse.
 *
 * All is done by the program iptables, whose rules are nobody else's to write. It comes in two
 * kinds, for tables of nftables and for those of before (iptables-legacy), and for IPv4 and IPv6.
 * The calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_H
#define WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_H

#include <stdbool.h>
#include <stdint.h>

struct err;

struct iptables_kind {
    bool legacy;
    bool six;
};

/* Put our rules where chains of the table "filter" drop, those that are missing. ERR_UNSUPPORTED:
 * the program is not installed. One process when there is nothing to do. */
int iptables_open(struct iptables_kind kind, struct err *err);

/* The same for the WireGuard device and its UDP @port, with the comment "wherry1". Port 0 removes
 * these rules. */
int iptables_set_mesh(struct iptables_kind kind, uint16_t port, struct err *err);

/* Take all of them out again. Fine when there are none, or no program. */
int iptables_close(struct iptables_kind kind, struct err *err);

#endif
