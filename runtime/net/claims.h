/* SPDX-License-Identifier: Apache-2.0 */
/*
 * claims - all that Wherry takes of a machine's network.
 *
 * A machine may also have a VPN, Docker, a firewall and a provider's addresses. Wherry changes
 * nothing in its network that is not listed here.
 */
#ifndef WHERRY_RUNTIME_NET_CLAIMS_H
#define WHERRY_RUNTIME_NET_CLAIMS_H

/* --- addresses, besides those of the cluster's networks that exist ---------------------------- */

/* A node has the first address of each of these ranges plus its ID. 240.0.0.0/4 is reserved (RFC
 * 1112), so no provider gives it out unasked. */
#define CLAIM_HOPS   "240.86.0.0/16"
#define CLAIM_MESH   "240.87.0.0/16"
#define CLAIM_RELAYS "240.88.0.0/16"
#define CLAIM_HOPS6  "fd57:6865:7272:7900::/112"

/* Releases up to 0.11.0 have their hops here, where providers have disks and name servers. */
#define CLAIM_OLD_HOPS "169.254.0.0/16"

#define CLAIM_GATEWAY "169.254.1.1"

/* Probes pretend to come from these addresses, which are for documentation (RFC 5737, 3849). */
#define CLAIM_PROBE_CLIENT  "192.0.2.87"
#define CLAIM_PROBE_CLIENT6 "2001:db8::87"

/* --- devices and nftables tables -------------------------------------------------------------- */

#define CLAIM_TUNNEL_DEVICE "wherry0"
#define CLAIM_MESH_DEVICE   "wherry1"
#define CLAIM_VETH_PREFIX   "wv"

#define CLAIM_TABLE        "wherry"
#define CLAIM_EGRESS_TABLE "wherry_egress"
#define CLAIM_PROBE_TABLE  "wherry_probe"

/* --- numbers ---------------------------------------------------------------------------------- */

#define CLAIM_PROTOCOL      87 /* of routes and rules */
#define CLAIM_MESH_PROTOCOL 88
#define CLAIM_LINK_GROUP    87
#define CLAIM_LOG_GROUP     8700 /* of nfnetlink_log, for probes */

/* Rules have this priority and the two beside it, unless they have moved ahead of a VPN's
 * (netrule.h). It is also that of tc filters. */
#define CLAIM_PRIORITY 8700

/* A packet or connection mark, and a routing table, has this number plus a node's ID. */
#define CLAIM_MARK         0x57480000
#define CLAIM_MARK_MASK    0xffff0000
#define CLAIM_VISITOR_MARK 0x57470000

/* The value with which Wherry turns forwarding on (forwarding.h). */
#define CLAIM_FORWARDING 87

#define CLAIM_DNS_PORT 7453 /* at the gateway */

#endif
