/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ruleset - the nftables table of a machine, made from its plan.
 *
 * Chains on hooks, in the order a packet meets them:
 *
 *     raw          what comes from a container carries its own address; nothing from outside has
 *                  an address of 127.0.0.0/8 (which these devices may route, for localhost);
 *                  clients that come through another node get the conntrack zone of that node
 *     dnat, local  service addresses and published ports: to one healthy backend by chance;
 *                  DNS to NETWORK_DNS_PORT; `local` is for processes of this machine
 *     mark         a connection that a client made through another member is marked with that
 *                  member; replies from containers take the mark, and a routing rule sends them
 *                  back. What containers of one network send each other is marked too; a routing
 *                  rule gives it plain routes where there are some, else it goes on to the tunnel
 *     answer       the answer to a probe that came by a plain route takes one
 *     input        tunnel packets from members only; ports without a backend are refused at once;
 *                  containers reach DNS at the gateway address and this machine's own addresses
 *     forward      isolation; what is in the set "internals" goes nowhere else; marks are cleared
 *                  towards our devices, after other firewalls have set theirs
 *     snat         who must not be seen as the source: localhost, a container that reaches itself
 *                  or a foreign network by a published port, members, containers towards the
 *                  outside, and a task that has the identity of its service
 *
 * Each chain on a hook costs every packet of the node, even if no rule matches. Busy connections
 * between containers skip all of them (fastpath.h), but the tunnel's own packets do not.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_RULESET_H
#define WHERRY_RUNTIME_NET_FIREWALL_RULESET_H

#include "runtime/net/claims.h"
#include "runtime/net/firewall/nft.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct netlink;
struct netplan;

#define RULESET_TABLE CLAIM_TABLE

/* What was last put in place, and when: what nobody has touched since needs not be read again. */
struct ruleset_memory {
    struct nft_batch last;
    bool known;
    uint32_t generation; /* of all tables, behind our last change */
};

/* How ruleset_sync went. */
struct ruleset_result {
    bool changed;
    bool replaced;    /* as a whole, and what it had before is not known */
    uint32_t commits; /* how many generations of nftables that took */
    size_t bytes;     /* of the last update that told the difference only; 0: none */
};

/* Build the table of @plan into the empty batch @b. Pure. */
void ruleset_build(struct nft_batch *b, const struct netplan *plan);

/* Make the kernel's table that of @plan, in one step: nothing to do, or the difference to what is
 * remembered, or all of it anew, when somebody took parts out of it or it was made by another
 * process. @memory is zero at first; @nl is a netfilter socket. */
int ruleset_sync(struct netlink *nl, const struct netplan *plan, struct ruleset_memory *memory,
                 struct ruleset_result *ret, struct err *err);

/* As ruleset_sync, for another @table, which @build makes from @plan. */
int ruleset_sync_table(struct netlink *nl, const char *table,
                       void (*build)(struct nft_batch *b, const void *plan), const void *plan,
                       struct ruleset_memory *memory, struct ruleset_result *ret, struct err *err);

/* If any table has changed, look whether this one is still as remembered. Then the next sync can
 * tell the difference only. */
void ruleset_recheck(struct netlink *nl, struct ruleset_memory *memory);

/* The sync of our @other table ended with @result: that did not touch the table of @memory. */
void ruleset_excuse(struct ruleset_memory *memory, const struct ruleset_memory *other,
                    const struct ruleset_result *result);

/* Forget, and free, what is remembered. */
void ruleset_forget(struct ruleset_memory *memory);

#endif
