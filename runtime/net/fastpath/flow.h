/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow - which connections may take the fast path, and what happens to their packets there.
 *
 * A flow is one direction of a TCP connection over IPv4 between two containers of one network. The
 * structs of keys, flows and reports are shared with the BPF programs (flow_programs.h). Pure.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_H

#include "runtime/net/netname.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct netdevs;
struct netplan;

enum {
    FLOW_TAG = 0x5748, /* tc_index of packets that the fast path hands to a container */
    FLOW_OFFER_BYTE =
        3, /* is 1 in the source MAC of a node that accepts IPv6 (flow_code_wireguard.h) */
    FLOW_PREFIX_BYTES = 12,
};

/* As these bytes are in a packet. */
struct flow_key {
    uint32_t source, destination;
    uint16_t source_port, destination_port;
};

/* What is done with packets that arrive with a key. */
struct flow {
    uint64_t expires_ns; /* CLOCK_MONOTONIC */
    struct flow_key reverse;
    uint32_t in_index; /* they must arrive on this device, */
    uint32_t out_index;
    uint32_t mtu;
    uint32_t source, destination;      /* the addresses that they leave with */
    uint32_t tcp_sum;                  /* what those add to the sum that TCP's checksum covers */
    uint16_t ports[2];                 /* the source and destination port that they leave with */
    uint32_t port_sum;                 /* what those add to it */
    uint16_t ip_sum;                   /* what they and the lower TTL add to the IP checksum */
    uint16_t tag;                      /* FLOW_TAG or 0 */
    uint8_t in_mac[NETNAME_MAC];       /* … and from this MAC */
    uint8_t out_macs[2 * NETNAME_MAC]; /* destination and source */

    /* Only to an encrypted peer; see flow_code_wireguard.h. */
    uint32_t mesh_index;                    /* the WireGuard device */
    uint8_t prefixes[2][FLOW_PREFIX_BYTES]; /* of this node, and of the peer */
    uint8_t accepted;                       /* set by the programs: the peer has made its offer */

    /* Only from an encrypted peer. */
    bool may_offer;
    uint8_t offered; /* set by the programs: the reverse flow knows */
};

/* A packet of a busy connection, which has passed all firewalls on its way to a container. */
struct flow_report {
    struct flow_key key; /* after translation */
    uint32_t in_index;
};

/* How packets from other containers of its network reach a container, and where its own arrive. */
struct flow_target {
    uint32_t address; /* network byte order */
    uint32_t network; /* a number that the containers of one network share */
    uint32_t index;   /* of its veth, the tunnel or the node's link; 0: a service's address */
    uint32_t mtu;
    uint8_t macs[2 * NETNAME_MAC]; /* the next hop's, and the device's */
    bool local;
    uint32_t mesh_peer; /* its node, if that is reached over the WireGuard device; else 0 */
};

struct flow_targets {
    struct flow_target *list; /* sorted by address */
    size_t n;
    uint32_t node_id;
    uint32_t mesh_index; /* the WireGuard device; 0: flows keep to the VXLAN device */
};

/* The containers that @plan routes over one of @devs, which are the devices with the fast path,
 * and its service addresses. Release with flow_targets_release. */
void flow_targets_init(struct flow_targets *targets, const struct netplan *plan,
                       const struct netdevs *devs);
void flow_targets_release(struct flow_targets *targets);

/* True if @report is from a container or a service address to a container of the same network. */
bool flow_report_qualifies(const struct flow_targets *targets, const struct flow_report *report);

/* The key of packets that answer those of @key. */
struct flow_key flow_key_invert(const struct flow_key *key);

/* Fill @ret with the flows for @keys, the original and the reply tuple of a conntrack entry. False
 * if the connection does not qualify: only its destination may be translated, and the packet of
 * @report must have come the way that its flow expects. */
bool flow_pair(const struct flow_targets *targets, const struct flow_report *report,
               const struct flow_key keys[2], uint64_t expires_ns, struct flow ret[2]);

#endif
