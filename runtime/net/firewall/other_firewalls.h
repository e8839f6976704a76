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
 * rule. If a rule or set of the table names our devices, the table is assumed to allow our traffic
 * already. For legacy iptables, see iptables_legacy.h.
 *
 * These functions act on the calling thread's network namespace.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_OTHER_FIREWALLS_H
#define WHERRY_RUNTIME_NET_FIREWALL_OTHER_FIREWALLS_H

#include "runtime/net/firewall/iptables.h"

#include <stddef.h>
#include <stdint.h>

struct err;
struct netlink;

enum {
    FOREIGN_TEXT = 700, /* the buffer size for advice and commands */
};

/* What the scan found out about other firewalls. In the arrays, [0] is IPv4 and [1] is IPv6. */
struct foreign {
    bool iptables[2];  /* iptables has an INPUT or FORWARD chain */
    bool drops[2];     /* one of those chains drops by default */
    bool opened[2];    /* one of those chains has our rules */
    bool docker;       /* Docker's chain DOCKER-USER exists */
    bool ufw;          /* ufw's chains exist */
    bool firewalld;    /* firewalld is active */
    bool zoneless;     /* firewalld has our devices in no zone */
    bool guards;       /* an IPv4 input chain drops by default */
    bool port;         /* such an input chain has no rule for the cluster port */
    char chain[160];   /* a custom chain that drops, as "forward in table inet filter" */
    char command[400]; /* the nft commands that open all such custom chains */
    /* The findings for the WireGuard device, which rules from before release 0.10.0 do not name. */
    bool mesh_drops[2];     /* an iptables chain would drop the device's packets */
    bool mesh_rules[2];     /* an iptables chain has our rules for the device */
    bool mesh_zoneless;     /* firewalld has the device in no zone */
    char mesh_command[400]; /* the nft commands that open custom input chains to the device */
};

/* Scan the chains of other firewalls, and store the findings in *@ret. With @six, include the IPv6
 * chains. @nl is a netfilter socket. */
int other_firewalls_scan(struct netlink *nl, bool six, struct foreign *ret, struct err *err);

/* Open iptables and firewalld for our packets, and update the @reports on iptables. Fails if their
 * tool is missing or fails. */
int other_firewalls_open(const struct foreign *foreign, const struct netplan *plan,
                         struct iptables_report reports[2], struct err *err);

/* Open iptables and firewalld for the WireGuard device and its UDP @port. If @port is 0, remove the
 * iptables rules again. Sets @out to a command that the administrator must still run to let the
 * device's packets in, or to "" if none is needed. */
void other_firewalls_set_mesh(const struct foreign *foreign, uint16_t port, char out[FOREIGN_TEXT]);

/* Undo all our changes. Succeeds if there are none. */
int other_firewalls_close(const struct foreign *foreign, struct err *err);

/* Write to @out what the administrator must do to allow container traffic, including the command.
 * Writes "" if there is nothing to do. */
void other_firewalls_advice(const struct foreign *foreign, char out[FOREIGN_TEXT]);

/* If the cluster port seems to be closed, write to @out the command that opens it to other nodes.
 * Otherwise write "". */
void other_firewalls_port_advice(const struct foreign *foreign, char out[FOREIGN_TEXT]);

#endif
