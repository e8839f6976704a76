/* SPDX-License-Identifier: Apache-2.0 */
/*
 * other_firewalls - detect other firewalls that drop container or node traffic, and open them.
 *
 * A packet gets through only if every table accepts it, so another firewall can drop what our table
 * allows. Docker, ufw and many others make iptables chains drop by default, and firewalld rejects
 * packets unless their zone accepts them. We open these with their own tools: iptables
 * (iptables.h), and firewall-cmd, whose changes last until firewalld is reloaded. A custom nftables
 * table is never changed; the administrator is told which command to run. Likewise, only the
 * administrator opens the cluster port (7400) to unknown hosts, which include a machine that is
 * joining.
 *
 * The scan finds chains on the input and forward hooks that drop by policy or by an unconditional
 * rule. If a rule or set of the table names our devices, somebody has already dealt with it. For
 * legacy iptables, see iptables_legacy.h.
 *
 * These functions act on the calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_OTHER_FIREWALLS_H
#define WHERRY_RUNTIME_NET_FIREWALL_OTHER_FIREWALLS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct netlink;

enum {
    FOREIGN_TEXT = 700,
};

struct foreign {
    bool iptables[2];  /* there are chains of iptables, [1] of ip6tables, … */
    bool drops[2];     /* … and one drops */
    bool docker;       /* one of them is Docker's */
    bool ufw;          /* … or of ufw */
    bool firewalld;    /* firewalld is active … */
    bool zoneless;     /* … and has our devices in no zone */
    bool guards;       /* something drops what comes to this machine … */
    bool port;         /* … and no rule allows the cluster port */
    char chain[160];   /* "forward in table inet filter": a custom chain that drops … */
    char command[400]; /* … and the rules that open all such chains */
    /* The same for the WireGuard device, which rules from before release 0.10.0 do not name. */
    bool mesh_drops[2];     /* a chain of iptables, [1] of ip6tables, would drop its packets */
    bool mesh_rules[2];     /* one has rules of ours for it */
    bool mesh_zoneless;     /* firewalld has it in no zone */
    char mesh_command[400]; /* the rules that let it into the input chains of other tables */
};

/* Look at all chains; with @six at those of IPv6, too. @nl is a netfilter socket. */
int other_firewalls_scan(struct netlink *nl, bool six, struct foreign *ret, struct err *err);

/* Open iptables and firewalld for our packets. Fails if their tool is missing or fails. */
int other_firewalls_open(const struct foreign *foreign, struct err *err);

/* Let the WireGuard device and its UDP @port through in the same way; port 0 undoes that. Sets @out
 * to the command that somebody has to run before packets from the device get in; "": none. */
void other_firewalls_set_mesh(const struct foreign *foreign, uint16_t port, char out[FOREIGN_TEXT]);

/* Undo all our changes. Succeeds if there are none. */
int other_firewalls_close(const struct foreign *foreign, struct err *err);

/* What the administrator must do to allow container traffic, with the command; "": nothing. */
void other_firewalls_advice(const struct foreign *foreign, char out[FOREIGN_TEXT]);

/* The command that opens the cluster port to other nodes, if it seems to be closed; "": none. */
void other_firewalls_port_advice(const struct foreign *foreign, char out[FOREIGN_TEXT]);

#endif
