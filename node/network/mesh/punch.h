/* SPDX-License-Identifier: Apache-2.0 */
/*
 * punch - UDP probes from WireGuard's own port, for hole punching.
 *
 * A NAT mapping belongs to a port, and the WireGuard device holds that port. So probes use raw
 * sockets, which get a copy of what arrives there. WireGuard ignores them, because it has no such
 * message type.
 *
 *     "WHY" | u8 kind | u16 sender's ID | u16 receiver's ID | 8 bytes nonce | 16 bytes tag
 *
 * The tag is a truncated SHA-256 of both nodes' public keys and the rest of the packet. Only nodes
 * know those keys, so a stranger gets no answer, and neither does a probe that reached a different
 * node with the same private address. A probe only suggests an endpoint: WireGuard's handshake
 * decides who is there.
 *
 * One thread, in the node's network namespace. punch_encode() and punch_decode() are pure.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_PUNCH_H
#define WHERRY_NODE_NETWORK_MESH_PUNCH_H

#include "runtime/net/wireguard/wireguard.h"

enum {
    PUNCH_BYTES = 32
};

struct punch_probe {
    bool answer;       /* true for the answer to a probe */
    uint16_t from, to; /* node IDs */
    uint64_t nonce;    /* an answer has the same nonce as its probe */
};

/* Encode @probe into @out. @from_key and @to_key are the public keys of sender and receiver. */
void punch_encode(const struct punch_probe *probe, const struct wireguard_key *from_key,
                  const struct wireguard_key *to_key, uint8_t out[PUNCH_BYTES]);

/* Decode @packet into @ret without checking its tag. Returns false if it is not a probe. */
bool punch_decode(const uint8_t packet[PUNCH_BYTES], struct punch_probe *ret);

/* Return true if @packet is a probe whose tag matches @from_key and @to_key. */
bool punch_verify(const uint8_t packet[PUNCH_BYTES], const struct wireguard_key *from_key,
                  const struct wireguard_key *to_key);

/* Open a non-blocking socket of @family for probes at @port. Returns the socket, or a negative
 * code. */
int punch_open(int family, uint16_t port, struct err *err);

/* Send @packet from @port. Like any datagram it may be lost. */
void punch_send(int fd, uint16_t port, const struct wireguard_endpoint *to,
                const uint8_t packet[PUNCH_BYTES]);

/* Receive one packet and its source from @fd. Returns false if no packet is waiting. */
bool punch_receive(int fd, struct wireguard_endpoint *ret_from, uint8_t ret_packet[PUNCH_BYTES]);

/* Ping @address through its WireGuard tunnel. The reply is never read; it only has to raise
 * WireGuard's count of the bytes received from the peer. */
void punch_ping(struct in_addr address);

#endif
