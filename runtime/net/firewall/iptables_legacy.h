/* SPDX-License-Identifier: Apache-2.0 */
/*
 * iptables_legacy - chains of the old iptables and ip6tables (iptables-legacy) that drop what they
 * do not know.
 *
 * They are in tables of their own, beside those of nftables, and a packet has to pass both. Their
 * kernel tells of no changes, so a little of them is read each time, with the calls that
 * iptables-legacy reads them by (linux/netfilter_ipv4/ip_tables.h), and only where such a table is:
 * to ask for it would make it. The calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_LEGACY_H
#define WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_LEGACY_H

#include <stdbool.h>
#include <stdint.h>

struct err;

/* A table "filter" as it was seen last; all zero at first. */
struct legacy_table {
    uint32_t size, rules;
    bool drops;         /* INPUT or FORWARD does, by its policy */
    bool port;          /* a rule names the port for members … */
    bool mesh;          /* … or the WireGuard device … */
    bool known;         /* … or our tunnel */
    bool containers;    /* it was opened for them */
    uint16_t mesh_port; /* that its rules for WireGuard were set for */
};

/* Have the tables of IPv4 ([0]), and with @six of IPv6 ([1]), let our packets through (iptables.h),
 * when they were changed since. Both are also set for @mesh_port, as by iptables_set_mesh(). */
int iptables_legacy_open(struct legacy_table tables[2], bool six, uint16_t mesh_port,
                         struct err *err);

/* Take that back. */
int iptables_legacy_close(struct err *err);

/* INPUT of IPv4 drops, and no rule names the port for members. */
bool iptables_legacy_guards_port(void);

#endif
