/* SPDX-License-Identifier: Apache-2.0 */
/*
 * other_firewalls - firewalls of others that drop what containers or members send, and what opens
 * them.
 *
 * A packet gets through if all tables accept it, so what our table lets pass may be dropped all the
 * same: Docker, ufw and many others have the chains of iptables drop what they do not know,
 * firewalld refuses what comes from no zone that accepts it. These two are opened by their own
 * programs (iptables.h, and firewall-cmd, until firewalld is loaded anew). A table that somebody
 * wrote for nftables is left alone: who keeps it has to be told the command. Nobody but who keeps a
 * firewall lets strangers connect to the port for members: a machine that joins is one.
 *
 * Seen are chains on the hooks input and forward that drop by their policy, or by a rule without a
 * condition, unless a rule or a set of their table names our devices: then somebody has dealt with
 * it. For tables of the old iptables there is iptables_legacy.h. The calling thread's network
 * namespace.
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
    bool firewalld;    /* it is there … */
    bool zoneless;     /* … and has our devices in no zone */
    bool guards;       /* something drops what comes to this machine … */
    bool port;         /* … and nobody has let the port for members in */
    char chain[160];   /* "forward of table inet filter": one of another table that drops … */
    char command[400]; /* … and the rules that open all of them */
    /* The same for the WireGuard device, which rules from before release 0.10.0 do not name. */
    bool mesh_drops[2];     /* a chain of iptables, [1] of ip6tables, would drop its packets */
    bool mesh_rules[2];     /* one has rules of ours for it */
    bool mesh_zoneless;     /* firewalld has it in no zone */
    char mesh_command[400]; /* the rules that let it into the input chains of other tables */
};

/* Look at all chains; with @six at those of IPv6, too. @nl is a netfilter socket. */
int other_firewalls_scan(struct netlink *nl, bool six, struct foreign *ret, struct err *err);

/* Let our packets through where that is ours to do. Fails when a program is missing or refuses. */
int other_firewalls_open(const struct foreign *foreign, struct err *err);

/* Let the WireGuard device and its UDP @port through in the same way; port 0 takes that back. Sets
 * @out to the command that somebody has to run before packets from the device get in; "": none. */
void other_firewalls_set_mesh(const struct foreign *foreign, uint16_t port, char out[FOREIGN_TEXT]);

/* Take all of that back. Fine when there is nothing. */
int other_firewalls_close(const struct foreign *foreign, struct err *err);

/* What somebody has to do for containers, with the command; "": nothing. */
void other_firewalls_advice(const struct foreign *foreign, char out[FOREIGN_TEXT]);

/* The command that lets other members connect, when nobody seems to have given it; "": none. */
void other_firewalls_port_advice(const struct foreign *foreign, char out[FOREIGN_TEXT]);

#endif
