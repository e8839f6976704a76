/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ruleset_egress - the nftables table that enforces egress rules.
 *
 * An egress rule lists the destinations ("entries") that a service may connect to. A service can
 * have two rules: the administrator's, and its own. A packet passes these chains:
 *
 *     egress ──► admin's chain of the service ──► own ──► own chain of the service ──► accept
 *        │                 └──────────────► refuse ◄──────────────┘
 *        └─► accept: other devices, replies, containers and services, the name server
 *
 * The hook is before DNAT, so a published port counts as the node's address that was dialled. A
 * container is identified by the node's end of its veth, which nothing in a container can change.
 * Every packet that leaves is checked, not only the first, so a tighter rule also ends existing
 * connections. The table has these sets:
 *
 *     resolved   (entry, address): the addresses that DNS returned for an entry's host name
 *     active     (entry, address): kept by the kernel while a connection uses the address, so
 *                that the connection survives the address's removal from "resolved"
 *     blocked    (rule, address, protocol, port) with a packet counter, kept for an hour
 *
 * The entry "internet" includes the cluster's own websites: ports 80 and 443 of the nodes' public
 * addresses. A connection to them gets a packet mark. NAT then sends it to this node's HTTP proxy
 * (the "ingress"), from a reserved source address. So the connection reaches no other program, and
 * no website's list of allowed clients or trusted proxies mistakes it for a node or a container.
 *
 * This is a separate table because the main table is replaced whenever a network is added, which
 * would empty the sets "active" and "blocked". Pure.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_RULESET_EGRESS_H
#define WHERRY_RUNTIME_NET_FIREWALL_RULESET_EGRESS_H

#include "runtime/net/claims.h"
#include "runtime/net/egress/egress_answers.h"

struct nft_batch;
struct nftnl_rule;

#define EGRESS_TABLE    CLAIM_EGRESS_TABLE
#define EGRESS_BLOCKED4 "blocked"
#define EGRESS_BLOCKED6 "blocked6"

enum {
    EGRESS_ID_BYTES = 8,
    EGRESS_BLOCKED_MS = 3600 * 1000,
    /* The rate at which one rule may add destinations to "blocked", so that a port scan leaves room
     * for other rules. */
    EGRESS_RECORD_BURST = 32,
    EGRESS_RECORD_PER_MINUTE = 2,
};

/* What the table is built from. */
struct egress_plan {
    struct egress_state state;
    struct egress_answers answers;
    struct in6_addr *inside; /* containers, services and DNS; the main table filters these */
    size_t inside_n;
    struct network_prefix *local; /* this node's subnets and container ranges; not "internet" */
    size_t local_n;
    struct in6_addr *sites; /* the public addresses of the nodes, each once */
    size_t sites_n;
    /* This node's IPv4 and IPv6 address for reaching the ingress; "::" if there is none. */
    struct in6_addr ingress[2];
};

/* Build the table of @plan, a struct egress_plan, into the empty batch @b. */
void ruleset_egress_build(struct nft_batch *b, const void *plan);

/* Limit @rule to the protocol and the ports of @entry. */
void ruleset_egress_match_ports(struct nftnl_rule *rule, const struct egress_entry *entry);

/* Limit @rule to destinations in @subnet. The rule must already match the subnet's IP family. */
void ruleset_egress_match_subnet(struct nftnl_rule *rule, const struct network_prefix *subnet);

/*
 * Write to @out the ID that set keys use for @text, which is a rule or a DNS name in this @layer of
 * the service. The ID is part of a SHA-256 digest, so that no tenant can choose a text whose ID
 * collides with another tenant's.
 */
void ruleset_egress_id(int64_t service_id, enum egress_layer layer, const char *text,
                       unsigned char out[EGRESS_ID_BYTES]);

#endif
