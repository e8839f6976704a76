/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netname - names, numbers and addresses of ours in the kernel's network, made here and nowhere
 * else.
 *
 * Pure.
 */
#ifndef WHERRY_RUNTIME_NET_NETNAME_H
#define WHERRY_RUNTIME_NET_NETNAME_H

#include "base/net/netip.h"
#include "runtime/net/claims.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

#define NETNAME_TUNNEL CLAIM_TUNNEL_DEVICE /* the VXLAN device */
#define NETNAME_MESH   CLAIM_MESH_DEVICE   /* the WireGuard device */
#define NETNAME_PORT_PREFIX                                                                        \
    CLAIM_VETH_PREFIX        /* host ends of veths: this and 8 hexadecimal digits */
#define NETNAME_INNER "eth0" /* the container's end */

enum {
    NETNAME_NAME = 16,                           /* IFNAMSIZ */
    NETNAME_MAC = 6,                             /* ETH_ALEN */
    NETNAME_PROTOCOL = CLAIM_PROTOCOL,           /* of our routes and rules */
    NETNAME_MESH_PROTOCOL = CLAIM_MESH_PROTOCOL, /* of the routes to mesh and relay addresses */
    NETNAME_PORT_GROUP =
        CLAIM_LINK_GROUP,   /* link group of host ends, since they have conntrack zones */
    NETNAME_MESH_BITS = 16, /* prefix length of both ranges */
    NETNAME_RULE_PRIORITY = CLAIM_PRIORITY, /* of our rules */
    NETNAME_MARK = CLAIM_MARK, /* + node id: reply through this peer; also the table's number */
    NETNAME_MARK_PLAIN = NETNAME_MARK,  /* no node has id 0: by plain routes where there are some */
    NETNAME_MARK_MEMBER = NETNAME_MARK, /* of a connection by IPv6: a member began it */
    NETNAME_MARK_MASK = CLAIM_MARK_MASK,
    NETNAME_MARK_VISITOR =
        CLAIM_VISITOR_MARK, /* to a site, which only "internet" of an egress rule allows */
    NETNAME_TABLE_MAIN = 254,
    NETNAME_TABLE_LOCAL = 255,
};

/* The name of the host end for the container @id. */
void netname_port_name(const char *id, char out[NETNAME_NAME]);

/* True for names that netname_port_name makes. */
bool netname_is_port_name(const char *name);

/* The MAC of a member's VXLAN device. Its last two bytes are @id. */
void netname_peer_mac(uint32_t id, uint8_t out[NETNAME_MAC]);

/* The next hop that stands for a member; its VXLAN device has this address. */
struct in_addr netname_peer_hop(uint32_t id);

/* Return the hop that releases up to 0.11.0 give to node @id, and at which they ping it. */
struct in_addr netname_old_hop(uint32_t id);

/* Return @claim, which is one of the ranges in claims.h. */
struct network_prefix netname_range(const char *claim);

/* The same for IPv6, "fd57:6865:7272:7900::ID": its loopback device has this address, which is what
 * containers see of the machine. */
struct in6_addr netname_peer_hop6(uint32_t id);

/* A node's address on the WireGuard device, 240.87.0.0 + @id. VXLAN packets of an encrypted pair go
 * there. The range is reserved, so no LAN, VPN or proxy uses it, and it never leaves a tunnel. */
struct in_addr netname_mesh_address(uint32_t id);

/* Its second one, 240.88.0.0 + @id: where WireGuard packets go that another node relays. */
struct in_addr netname_relay_address(uint32_t id);

/* The /96 prefix in which the fast path embeds the IPv4 addresses of a node's containers on the
 * WireGuard device: "fd57:6865:7272:7901:ID:X::", where X makes it neutral to checksums. */
struct network_prefix netname_mesh_prefix(uint32_t id);

/* The MAC of every host end. */
extern const uint8_t netname_gateway_mac[NETNAME_MAC];

/* 169.254.1.1; and fe80::1. */
struct in_addr netname_gateway(void);
struct in6_addr netname_gateway6(void);

/* 127.0.0.11, Docker's name server. Configurations of nginx and HAProxy name it, so a container
 * routes it to its machine, which translates it to the gateway. */
struct in_addr netname_docker_resolver(void);

/* The MAC of a container's end. */
void netname_inner_mac(const char *id, uint8_t out[NETNAME_MAC]);

/* The MAC of a container that has the IPv4 @address in a macvlan network. */
void netname_lan_mac(const struct in6_addr *address, uint8_t out[NETNAME_MAC]);

#endif
