/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow - which connections may take the fast path, and what happens to their packets there.
 *
 * The fast path (fastpath.h) forwards packets with BPF programs, past routing and the firewall. A
 * flow is one direction of a TCP connection over IPv4 between two containers of one network. A
 * "report" tells the daemon that a connection is busy, and a "target" is a container or service
 * address that flows can lead to. "Translation" is the connection's NAT. The structs of keys, flows
 * and reports are shared with the BPF programs (flow_programs.h). Pure.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_H

#include "runtime/net/netname.h"

#include <stddef.h>
#include <stdint.h>

struct netdevs;
struct netplan;

enum {
    FLOW_TAG = 0x5748, /* tc_index of packets that the fast path hands to a container */
    /* A node sets this byte of the source MAC to 1 as an "offer": it accepts the flow's packets as
     * IPv6 over WireGuard (flow_mesh.h). */
    FLOW_OFFER_BYTE = 3,
    FLOW_PREFIX_BYTES = 12, /* the length of a node's IPv6 prefix */
};

/* The addresses and ports that identify a flow, in the same layout and byte order as in a packet.
 */
struct flow_key {
    uint32_t source, destination;
    uint16_t source_port, destination_port;
};

/* How to forward the packets that match a struct flow_key. */
struct flow {
    uint64_t expires_ns;     /* CLOCK_MONOTONIC */
    struct flow_key reverse; /* the key of the opposite direction */
    uint32_t in_index;       /* the device on which packets must arrive */
    uint32_t out_index;      /* the device to which packets are sent */
    uint32_t mtu;
    uint32_t source, destination;      /* the addresses of packets after translation */
    uint32_t tcp_sum;                  /* what the new addresses add to TCP's checksum sum */
    uint16_t ports[2];                 /* the source and destination port after translation */
    uint32_t port_sum;                 /* what the new ports add to TCP's checksum sum */
    uint16_t ip_sum;                   /* what new addresses and TTL add to the IP checksum */
    uint16_t tag;                      /* FLOW_TAG or 0 */
    uint8_t in_mac[NETNAME_MAC];       /* the source MAC that packets must arrive with */
    uint8_t out_macs[2 * NETNAME_MAC]; /* the new destination MAC and source MAC */

    /* Only for flows to a node that is reached over WireGuard; see flow_mesh.h. */
    uint32_t mesh_index;                    /* the WireGuard device */
    uint8_t prefixes[2][FLOW_PREFIX_BYTES]; /* the IPv6 prefixes of this node and of the peer */
    uint8_t accepted;                       /* set by BPF: the peer accepts IPv6 */

    /* Only for flows from a node that is reached over WireGuard. */
    bool may_offer;  /* arriving packets may have FLOW_OFFER_BYTE set */
    uint8_t offered; /* set by BPF: @accepted has been set in the reverse flow */
};

/* A packet of a busy connection, which has passed all firewalls on its way to a container. */
struct flow_report {
    struct flow_key key; /* after translation */
    uint32_t in_index;
};

/* How to reach one container from the other containers of its network. The container's own packets
 * arrive on the same device. */
struct flow_target {
    uint32_t address; /* network byte order */
    uint32_t network; /* a number that the containers of one network share */
    /* The device's index: the container's veth, the VXLAN tunnel or the node's network interface. 0
     * if @address is a service's virtual address. */
    uint32_t index;
    uint32_t mtu;
    uint8_t macs[2 * NETNAME_MAC]; /* the MACs of the next hop and of the device */
    bool local;                    /* the container is on this node */
    uint32_t mesh_peer; /* the ID of the container's node if that is reached over WireGuard, or 0 */
};

struct flow_targets {
    struct flow_target *list; /* sorted by address */
    size_t n;
    uint32_t node_id;
    uint32_t mesh_index; /* the WireGuard device; 0: flows use only the VXLAN device */
};

/* Fill @targets with the service addresses of @plan (this node's desired network configuration),
 * and with the containers that @plan routes over one of @devs, the devices that have the fast path.
 * Free the result with flow_targets_release().
 */
void flow_targets_init(struct flow_targets *targets, const struct netplan *plan,
                       const struct netdevs *devs);
void flow_targets_release(struct flow_targets *targets);

/* True if @report is from a container or a service address to a container of the same network. */
bool flow_report_qualifies(const struct flow_targets *targets, const struct flow_report *report);

/* Return @key with its source and destination swapped. */
struct flow_key flow_key_invert(const struct flow_key *key);

/* Fill @ret with the two flows for @keys, the original and the reply tuple of a conntrack entry.
 * Returns false if the connection does not qualify. To qualify, it must have no source NAT, and the
 * packet in @report must have arrived on the device that its flow expects. */
bool flow_pair(const struct flow_targets *targets, const struct flow_report *report,
               const struct flow_key keys[2], uint64_t expires_ns, struct flow ret[2]);

#endif
