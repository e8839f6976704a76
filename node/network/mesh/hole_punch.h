/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hole_punch - UDP probes from WireGuard's own port, for hole punching.
 *
 * A NAT mapping belongs to a port, and the device holds that port. So probes use raw sockets, which
 * get a copy of what arrives there. WireGuard ignores them, because it has no such message type.
 *
 *     "WHY" | u8 kind | u16 sender's ID | u16 receiver's ID | 8 bytes nonce | 16 bytes tag
 *
 * The tag is SHA-256 of both public keys and the rest, cut short. Only nodes know those keys, so a
 * stranger gets no answer, and neither does a probe that reached the wrong node at a twin address.
 * A probe only suggests an endpoint: WireGuard's handshake decides who is there.
 *
 * One thread, in the node's network namespace. punch_encode() and punch_decode() are pure.
 */
#ifndef WHERRY_NODE_NETWORK_MESH_HOLE_PUNCH_H
#define WHERRY_NODE_NETWORK_MESH_HOLE_PUNCH_H

#include "runtime/net/wireguard/wireguard.h"

enum {
    PUNCH_BYTES = 32
};

struct punch_probe {
    bool answer;
    uint16_t from, to;
    uint64_t nonce; /* an answer repeats it */
};

/* Write @probe from the node with @from_key to the node with @to_key. */
void punch_encode(const struct punch_probe *probe, const struct wireguard_key *from_key,
                  const struct wireguard_key *to_key, uint8_t out[PUNCH_BYTES]);

/* Read a packet without checking its tag. False if it is not a probe. */
bool punch_decode(const uint8_t packet[PUNCH_BYTES], struct punch_probe *ret);

/* True if @packet is a probe with the tag of these keys. */
bool punch_verify(const uint8_t packet[PUNCH_BYTES], const struct wireguard_key *from_key,
                  const struct wireguard_key *to_key);

/* Open a non-blocking socket of @family for probes at @port. Returns it, or a negative code. */
int punch_open(int family, uint16_t port, struct err *err);

/* Send @packet from @port. Like any datagram it may be lost. */
void punch_send(int fd, uint16_t port, const struct wireguard_endpoint *to,
                const uint8_t packet[PUNCH_BYTES]);

/* Take a packet. False when none is waiting. */
bool punch_receive(int fd, struct wireguard_endpoint *ret_from, uint8_t ret_packet[PUNCH_BYTES]);

/* Ping @address inside the mesh. Nobody reads the answer: it shows in the peer's byte count. */
void punch_ping(struct in_addr address);

#endif
