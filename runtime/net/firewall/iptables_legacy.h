/* SPDX-License-Identifier: Apache-2.0 */
/*
 * iptables_legacy - let Wherry's traffic through iptables-legacy chains that drop by default.
 *
 * Legacy tables are separate from those of nftables, and a packet must pass both. The kernel sends
 * no events when they change, so each call reads them with the socket options that iptables-legacy
 * uses (linux/netfilter_ipv4/ip_tables.h). A table is read only if it exists, because asking for it
 * would create it.
 *
 * These functions act on the calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_LEGACY_H
#define WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_LEGACY_H

#include "base/digest.h"
#include "runtime/net/firewall/iptables.h"

#include <stdint.h>

struct err;

/* The state of a "filter" table when it was last read. Initialize it with zeros. */
struct legacy_table {
    unsigned char digest[DIGEST_BYTES]; /* of its rules, without their counters */
    uint32_t size;                      /* the table's size in bytes */
    size_t plan_size;                   /* the number of peers and ranges that were judged */
    bool drops;                         /* the policy of INPUT or FORWARD is DROP */
    bool port;                          /* a rule names the cluster port (7400) */
    bool mesh;                          /* a rule names the WireGuard device */
    bool known;                         /* a rule names our VXLAN device */
    bool containers;                    /* our rules for containers were added */
    uint16_t mesh_port;                 /* the port in our rules for WireGuard */
};

/* Add our rules (iptables.h) to the IPv4 table (@tables[0]) and, if @plan has IPv6, to the IPv6
 * table
 * (@tables[1]), and update their @reports. A table that has not changed since the last call is
 * skipped. Both tables also get the WireGuard rules for the plan's port, as with
 * iptables_set_mesh(). */
int iptables_legacy_open(struct legacy_table tables[2], const struct netplan *plan,
                         struct iptables_report reports[2], struct err *err);

/* Remove our rules. */
int iptables_legacy_close(struct err *err);

/* True if the IPv4 INPUT chain drops by default and no rule names the cluster port. */
bool iptables_legacy_guards_port(void);

/* Return true if there is a legacy table "filter" for IPv4, or with @six for IPv6. */
bool iptables_legacy_is_used(bool six);

#endif
