/* SPDX-License-Identifier: Apache-2.0 */
/*
 * packet_checksum - complete the TCP or UDP checksum of an IP packet (RFC 1071).
 *
 * Between virtual devices the kernel leaves the checksum unfinished. Pure.
 */
#ifndef WHERRY_RUNTIME_NET_PACKET_CHECKSUM_H
#define WHERRY_RUNTIME_NET_PACKET_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

/* Write the checksum into @packet, which begins with its IPv4 or IPv6 header. Fragments and other
 * protocols are left as they are. Returns false if the packet is malformed or incomplete. */
bool packet_checksum_fill(uint8_t *packet, size_t len);

/* Return the checksum of an IPv4 header or an ICMP message, in network byte order. */
uint16_t packet_checksum_of(const void *bytes, size_t len);

#endif
