/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ruleset_egress - the nftables table that enforces egress rules.
 *
 *     egress ──► admin's chain of the service ──► own ──► own chain of the service ──► accept
 *        │                 └──────────────► refuse ◄──────────────┘
 *        └─► accept: other devices, replies, containers and services, the name server
 *
 * The hook is before DNAT, so a published port counts as the node's address that was dialled. It
 * goes by the node's end of the veth, which nothing in a container can change. Every packet that
 * leaves is checked, not only the first, so a tighter rule ends connections by itself.
 *
 *     resolved   (entry, address): what DNS answered for a name entry
 *     active     the same, kept by the kernel while connections use it, so that they outlive it
 *     blocked    (rule, address, protocol, port) with a counter, for an hour
 *
 * "internet" includes the sites: ports 80 and 443 of the nodes' public addresses. Such a connection
 * is marked, and then translated so that it goes to this node's ingress and comes from an address
 * that nobody has. So it reaches no other program, and no site's "allow" or list of trusted proxies
 * takes it for a node or a container.
 *
 * It is a table of its own because the main one is replaced whenever a network is added, which
 * would empty the last two sets. Pure.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_RULESET_EGRESS_H
#define WHERRY_RUNTIME_NET_FIREWALL_RULESET_EGRESS_H

#include "runtime/net/egress/egress_answers.h"

struct nft_batch;
struct nftnl_rule;

#define EGRESS_TABLE    "wherry_egress"
#define EGRESS_BLOCKED4 "blocked"
#define EGRESS_BLOCKED6 "blocked6"

enum {
    EGRESS_ID_BYTES = 8,
    EGRESS_BLOCKED_MS = 3600 * 1000,
    /* New destinations that one rule records, so that a port scan leaves room for the others. */
    EGRESS_RECORD_BURST = 32,
    EGRESS_RECORD_PER_MINUTE = 2,
};

/* What the table is built from. */
struct egress_plan {
    struct egress_state state;
    struct egress_answers answers;
    struct in6_addr *inside; /* addresses that the main table decides about */
    size_t inside_n;
    struct network_prefix *local; /* not the internet, like state.nodes */
    size_t local_n;
    struct in6_addr *sites; /* the public addresses of the nodes, each once */
    size_t sites_n;
    struct in6_addr ingress[2]; /* an address of this node, of IPv4 and of IPv6; "::": none */
};

/* Build the table of @plan, a struct egress_plan, into the empty batch @b. */
void ruleset_egress_build(struct nft_batch *b, const void *plan);

/* Limit @rule to the protocol and the ports of @entry. */
void ruleset_egress_match_ports(struct nftnl_rule *rule, const struct egress_entry *entry);

/* Limit @rule, which is for the family of @subnet, to destinations in it. */
void ruleset_egress_match_subnet(struct nftnl_rule *rule, const struct network_prefix *subnet);

/*
 * Write to @out the ID that set keys use for @text, which is a rule or a DNS name in this @layer of
 * the service. It is part of a SHA-256 digest, so that no tenant can choose a text that has the ID
 * of another's.
 */
void ruleset_egress_id(int64_t service_id, enum egress_layer layer, const char *text,
                       unsigned char out[EGRESS_ID_BYTES]);

#endif
