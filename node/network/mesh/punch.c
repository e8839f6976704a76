/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/mesh/punch.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/net/netip.h"
#include "cluster/address.h"

#include <errno.h>
#include <linux/filter.h>
#include <netinet/ip_icmp.h>
#include <netinet/udp.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    TAG_AT = 16,
    MAGIC = 'W' << 16 | 'H' << 8 | 'Y',
    DATAGRAM_BYTES = sizeof(struct udphdr) + PUNCH_BYTES,
    IP_HEADER_MAX = 60,
};

void punch_encode(const struct punch_probe *probe, const struct wireguard_key *from_key,
                  const struct wireguard_key *to_key, uint8_t out[PUNCH_BYTES])
{
    const uint16_t ids[] = {htons(probe->from), htons(probe->to)};
    unsigned char tag[DIGEST_BYTES];
    const uint8_t head[] = {'W', 'H', 'Y', probe->answer};
    memcpy(out, head, sizeof(head));
    memcpy(out + 4, ids, sizeof(ids));
    memcpy(out + 8, &probe->nonce, sizeof(probe->nonce));
    struct digest *digest = digest_new();
    digest_update(digest, from_key->bytes, sizeof(from_key->bytes));
    digest_update(digest, to_key->bytes, sizeof(to_key->bytes));
    digest_update(digest, out, TAG_AT);
    digest_final(digest, tag);
    memcpy(out + TAG_AT, tag, PUNCH_BYTES - TAG_AT);
}

bool punch_decode(const uint8_t packet[PUNCH_BYTES], struct punch_probe *ret)
{
    if (memcmp(packet, "WHY", 3) != 0 || packet[3] > 1)
        return false;
    *ret = (struct punch_probe){.answer = packet[3],
                                .from = (uint16_t)(packet[4] << 8 | packet[5]),
                                .to = (uint16_t)(packet[6] << 8 | packet[7])};
    memcpy(&ret->nonce, packet + 8, sizeof(ret->nonce));
    return true;
}

bool punch_verify(const uint8_t packet[PUNCH_BYTES], const struct wireguard_key *from_key,
                  const struct wireguard_key *to_key)
{
    struct punch_probe probe;
    uint8_t expected[PUNCH_BYTES];
    unsigned difference = 0;
    if (!punch_decode(packet, &probe))
        return false;
    punch_encode(&probe, from_key, to_key, expected);
    for (size_t i = 0; i < PUNCH_BYTES; i++)
        difference |= (unsigned)(expected[i] ^ packet[i]);
    return difference == 0;
}

int punch_open(int family, uint16_t port, struct err *err)
{
    /* The socket would otherwise get all UDP traffic. Only IPv4 shows it the IP header. */
    const struct sock_filter skip4 = BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0);
    const struct sock_filter skip6 = BPF_STMT(BPF_LDX | BPF_IMM, 0);
    struct sock_filter code[] = {
        family == AF_INET ? skip4 : skip6,
        BPF_STMT(BPF_LD | BPF_W | BPF_IND, offsetof(struct udphdr, dest)), /* and the length */
        BPF_JUMP(BPF_JMP | BPF_JEQ, (uint32_t)port << 16 | DATAGRAM_BYTES, 0, 4),
        BPF_STMT(BPF_LD | BPF_W | BPF_IND, sizeof(struct udphdr)),
        BPF_STMT(BPF_ALU | BPF_RSH, 8),
        BPF_JUMP(BPF_JMP | BPF_JEQ, MAGIC, 0, 1),
        BPF_STMT(BPF_RET, UINT16_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    const struct sock_fprog filter = {.len = ARRAY_SIZE(code), .filter = code};
    const int checksum_at = offsetof(struct udphdr, check);
    int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_UDP);
    if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0 &&
        (family == AF_INET ||
         setsockopt(fd, IPPROTO_IPV6, IPV6_CHECKSUM, &checksum_at, sizeof(checksum_at)) == 0))
        return fd;
    int rv = err_errno(err, errno, "create a socket for hole punching");
    if (fd >= 0)
        close(fd);
    return rv;
}

void punch_send(int fd, uint16_t port, const struct wireguard_endpoint *to,
                const uint8_t packet[PUNCH_BYTES])
{
    /* IPv4 allows a checksum of 0, and for IPv6 the kernel fills it in. */
    const struct udphdr header = {
        .source = htons(port), .dest = htons(to->port), .len = htons(DATAGRAM_BYTES)};
    uint8_t datagram[DATAGRAM_BYTES];
    union socket_address there = {.v6 = {.sin6_family = AF_INET6, .sin6_addr = to->address}};
    if (netip_is4(&to->address))
        there.v4 = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr = netip_to4(&to->address)};
    memcpy(datagram, &header, sizeof(header));
    memcpy(datagram + sizeof(header), packet, PUNCH_BYTES);
    sendto(fd, datagram, sizeof(datagram), 0, &there.any, sizeof(there));
}

bool punch_receive(int fd, struct wireguard_endpoint *ret_from, uint8_t ret_packet[PUNCH_BYTES])
{
    for (;;) {
        uint8_t bytes[IP_HEADER_MAX + DATAGRAM_BYTES];
        union socket_address from = {0};
        socklen_t from_len = sizeof(from);
        struct udphdr header;
        ssize_t n = recvfrom(fd, bytes, sizeof(bytes), 0, &from.any, &from_len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return false;
        bool ipv4 = from.any.sa_family == AF_INET;
        size_t at = ipv4 ? (size_t)(bytes[0] & 0xf) * 4 : 0;
        if ((size_t)n != at + DATAGRAM_BYTES)
            continue;
        memcpy(&header, bytes + at, sizeof(header));
        memcpy(ret_packet, bytes + at + sizeof(header), PUNCH_BYTES);
        *ret_from = (struct wireguard_endpoint){.address = ipv4 ? netip_from4(from.v4.sin_addr)
                                                                : from.v6.sin6_addr,
                                                .port = ntohs(header.source)};
        return true;
    }
}

void punch_ping(struct in_addr address)
{
    const struct icmphdr echo = {.type = ICMP_ECHO, .checksum = htons(0xffff - (ICMP_ECHO << 8))};
    const struct sockaddr_in there = {.sin_family = AF_INET, .sin_addr = address};
    cleanup_close int fd = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMP);
    if (fd >= 0)
        sendto(fd, &echo, sizeof(echo), 0, (const struct sockaddr *)&there, sizeof(there));
}
