/* SPDX-License-Identifier: Apache-2.0 */
/*
 * syn - the packets of a probe: the first one of a TCP connection, and the replies to it.
 *
 * The handshake is never completed, so only the kernel at the other end sees the connection. A
 * probe has a fixed sequence number and window, by which rules and filters know it. Pure.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_SYN_H
#define WHERRY_RUNTIME_NET_PROBE_SYN_H

#include "base/net/netip.h"

#include <stddef.h>
#include <stdint.h>

/* Where a probe comes from. The value is its sequence number, which is the same in all releases. */
enum syn_origin {
    SYN_OUTSIDE = 0x57485280, /* it pretends to come from a client */
    SYN_TUNNEL = 0x57485282,  /* it pretends to come through another node */
    SYN_LOCAL = 0x57485284,   /* the node or a container really sends it */
};

/* The sequence numbers of all probes, and of the resets that end them, differ only in these bits.
 */
#define SYN_SEQ_BITS 7U

enum {
    SYN_WINDOW = 87,
    SYN_FIRST_PORT = 0xf000, /* probes come from this port and those above it */

    SYN_BYTES_MAX = 1500,
    /* Offsets in the TCP header. */
    SYN_SEQ_AT = 4,
    SYN_ACK_AT = 8,
    SYN_FLAGS_AT = 13,
    SYN_WINDOW_AT = 14,
};

struct syn {
    enum syn_origin origin;
    struct in6_addr from, to;
    uint16_t from_port, to_port;
    size_t bytes; /* pad it to this size; the receiving kernel discards the padding */
};

enum syn_event {
    SYN_UNRELATED,
    SYN_SENT,  /* the probe itself */
    SYN_ENDED, /* the reset that ends it */
    SYN_ACCEPTED,
    SYN_REFUSED,
    SYN_TOO_BIG,
    SYN_UNREACHABLE,
};

struct syn_packet {
    enum syn_event event;
    struct in6_addr to; /* its destination */
    size_t bytes_max;   /* of SYN_ACCEPTED: the largest packet that its sender takes, or 0 */
};

/* An IP header. */
struct syn_ip {
    struct in6_addr from, to;
    uint8_t protocol;
    size_t len;
};

/* Read the header that the @len bytes at @packet begin with. Returns false if there is none. */
bool syn_read_ip(const uint8_t *packet, size_t len, struct syn_ip *ret);

/* Write @syn to @out, or with @reset the packet that ends its connection. Returns the length. */
size_t syn_write(const struct syn *syn, bool reset, uint8_t out[SYN_BYTES_MAX]);

/* Return what the @len bytes at @packet, which may be anything, have to do with @syn. */
struct syn_packet syn_read(const struct syn *syn, const uint8_t *packet, size_t len);

#endif
