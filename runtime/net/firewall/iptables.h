/* SPDX-License-Identifier: Apache-2.0 */
/*
 * iptables - add rules that let Wherry's traffic through iptables chains that drop by default.
 *
 * A packet must pass every table, so such a chain drops even what our own table accepts. Like
 * Docker, we make the chain accept the traffic that our table filters: packets from and to our
 * devices, and the tunnel's own packets. Our rules have the comment "wherry". They go after the
 * user's rules for specific packets, and before the catch-all rules, such as those that log and
 * reject at the end of ufw's chains. They move behind rules that are appended later. Docker's rules
 * come first as well, and with them the user's in DOCKER-USER
 * (docs.docker.com/engine/network/packet-filtering-firewalls).
 *
 * All changes are made by running iptables, because nothing else should write its rules. It has an
 * nftables and a legacy variant (iptables-legacy), each for IPv4 and IPv6.
 *
 * To "open" the firewall is to add our rules, and to "close" it is to remove them. The "mesh" is
 * the WireGuard tunnels between nodes. These functions act on the calling thread's network
 * namespace.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_H
#define WHERRY_RUNTIME_NET_FIREWALL_IPTABLES_H

#include <stdint.h>

struct err;
struct netplan;

struct iptables_kind {
    bool legacy; /* use iptables-legacy, not the nftables variant */
    bool six;    /* IPv6, not IPv4 */
};

/* What the user's rules in one table mean for us. Zero it, and keep it from call to call. */
struct iptables_report {
    char advice[512];   /* which rule drops the cluster's own traffic, and what to do; or "" */
    bool guards_link;   /* rules against strangers would also hit plain routes, so use the tunnel */
    int64_t guarded_ms; /* when that was first seen */
    bool unfinished;    /* another call is needed later, even if the table does not change */
};

/* Return the path of the program, which the caller frees, or NULL if it is not installed. */
char *iptables_program(struct iptables_kind kind);

/* Put our rules in their place in the chains of the table "filter" that drop by default or have
 * Docker's rules, and update @report. Returns ERR_UNSUPPORTED if iptables is not installed. If
 * nothing is to be changed, the call runs only one process. */
int iptables_open(struct iptables_kind kind, const struct netplan *plan,
                  struct iptables_report *report, struct err *err);

/* Like iptables_open(), but add the rules for the WireGuard device and its UDP @port, with the
 * comment "wherry1". If @port is 0, remove these rules. */
int iptables_set_mesh(struct iptables_kind kind, uint16_t port, struct err *err);

/* Remove all our rules. Succeeds if there are none, or if iptables is not installed. */
int iptables_close(struct iptables_kind kind, struct err *err);

#endif
