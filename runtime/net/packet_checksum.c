/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/packet_checksum.h"

#include <netinet/in.h>
#include <netinet/ip.h>

enum {
    IPV4_BYTES = 20,
    IPV6_BYTES = 40,
    TCP_CHECKSUM_AT = 16,
    UDP_CHECKSUM_AT = 6,
};

static size_t word_at(const uint8_t *bytes)
{
    return (size_t)bytes[0] << 8 | bytes[1];
}

static size_t sum_of(const uint8_t *bytes, size_t len)
{
    size_t sum = len % 2 ? (size_t)bytes[len - 1] << 8 : 0;
    for (size_t i = 0; i + 1 < len; i += 2)
        sum += word_at(bytes + i);
    return sum;
}

static size_t fold(size_t sum)
{
    while (sum >> 16)
        sum = (sum & 0xffff) + (sum >> 16);
    return sum;
}

uint16_t packet_checksum_of(const void *bytes, size_t len)
{
    return htons((uint16_t)~fold(sum_of(bytes, len)));
}

bool packet_checksum_fill(uint8_t *packet, size_t len)
{
    const unsigned version = len >= IPV4_BYTES ? packet[0] >> 4 : 0;
    if (version != 4 && version != 6)
        return false;
    const bool six = version == 6;
    const size_t header = six ? IPV6_BYTES : 4U * (packet[0] & 0xfU);
    const size_t stated = six ? IPV6_BYTES + word_at(packet + 4) : word_at(packet + 2);
    if (stated != len || header < IPV4_BYTES || header > len)
        return false;
    const uint8_t protocol = packet[six ? 6 : 9];
    const bool fragment = !six && word_at(packet + 6) & (IP_MF | IP_OFFMASK);
    if (fragment || (protocol != IPPROTO_TCP && protocol != IPPROTO_UDP))
        return true;
    const size_t at = header + (protocol == IPPROTO_TCP ? TCP_CHECKSUM_AT : UDP_CHECKSUM_AT);
    if (at + 2 > len)
        return false;
    packet[at] = packet[at + 1] = 0;
    const size_t addresses = six ? sum_of(packet + 8, 32) : sum_of(packet + 12, 8);
    size_t sum = addresses + protocol + (len - header) + sum_of(packet + header, len - header);
    sum = fold(sum);
    sum = sum == 0xffff ? sum : ~sum; /* for UDP, 0 would mean "none" */
    packet[at] = (uint8_t)(sum >> 8);
    packet[at + 1] = (uint8_t)sum;
    return true;
}
