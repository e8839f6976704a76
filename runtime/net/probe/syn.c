/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/syn.h"

#include "base/base.h"
#include "runtime/net/packet_checksum.h"

#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <sys/param.h>

enum {
    QUOTED_BYTES = 8, /* of the TCP header, in an ICMP error */
};

size_t syn_write(const struct syn *syn, bool reset, uint8_t out[SYN_BYTES_MAX])
{
    /* Some firewalls drop a SYN without this option. */
    static const uint8_t mss[] = {TCPOPT_MAXSEG, TCPOLEN_MAXSEG, 1460 >> 8, 1460 & 0xff};
    const size_t least = SYN_HEADERS_BYTES + (reset ? 0 : sizeof(mss));
    const size_t len = reset ? least : MIN(MAX(least, syn->bytes), (size_t)SYN_BYTES_MAX);
    struct iphdr ip = {.version = 4,
                       .ihl = sizeof(ip) / 4,
                       .tot_len = htons((uint16_t)len),
                       .frag_off = htons(IP_DF),
                       .ttl = IPDEFTTL,
                       .protocol = IPPROTO_TCP,
                       .saddr = syn->from.s_addr,
                       .daddr = syn->to.s_addr};
    const struct tcphdr tcp = {.th_sport = htons(syn->from_port),
                               .th_dport = htons(syn->to_port),
                               .th_seq = htonl((uint32_t)syn->origin + reset),
                               .th_off = reset ? 5 : 6,
                               .th_flags = reset ? TH_RST : TH_SYN,
                               .th_win = htons(SYN_WINDOW)};
    ip.check = packet_checksum_of(&ip, sizeof(ip));
    memset(out, 0, len);
    memcpy(out, &ip, sizeof(ip));
    memcpy(out + sizeof(ip), &tcp, sizeof(tcp));
    memcpy(out + SYN_HEADERS_BYTES, mss, least - SYN_HEADERS_BYTES);
    packet_checksum_fill(out, len);
    return len;
}

static bool is_from(const struct syn *syn, const struct tcphdr *tcp)
{
    return ntohs(tcp->th_sport) == syn->from_port && ntohl(tcp->th_seq) == syn->origin;
}

static enum syn_event read_icmp(const struct syn *syn, const uint8_t *icmp, size_t len)
{
    const size_t at = sizeof(struct icmphdr) + sizeof(struct iphdr);
    struct tcphdr quoted = {0};
    if (len < at + QUOTED_BYTES || icmp[0] != ICMP_DEST_UNREACH)
        return SYN_UNRELATED;
    memcpy(&quoted, icmp + at, QUOTED_BYTES);
    if (!is_from(syn, &quoted))
        return SYN_UNRELATED;
    return icmp[1] == ICMP_FRAG_NEEDED ? SYN_TOO_BIG : SYN_UNREACHABLE;
}

static enum syn_event read_tcp(const struct syn *syn, const uint8_t *bytes, size_t len,
                               uint16_t *ret_mss)
{
    struct tcphdr tcp;
    if (len < sizeof(tcp))
        return SYN_UNRELATED;
    memcpy(&tcp, bytes, sizeof(tcp));
    if (is_from(syn, &tcp))
        return SYN_SENT;
    if (ntohs(tcp.th_dport) != syn->from_port || ntohl(tcp.th_ack) != (uint32_t)syn->origin + 1)
        return SYN_UNRELATED;
    const uint8_t *option = bytes + sizeof(tcp); /* Linux puts this one first */
    if (len >= sizeof(tcp) + TCPOLEN_MAXSEG && option[0] == TCPOPT_MAXSEG)
        *ret_mss = (uint16_t)(option[2] << 8 | option[3]);
    return tcp.th_flags & TH_RST ? SYN_REFUSED : SYN_ACCEPTED;
}

struct syn_packet syn_read(const struct syn *syn, const uint8_t *packet, size_t len)
{
    struct syn_packet found = {.event = SYN_UNRELATED};
    struct iphdr ip;
    if (len < sizeof(ip))
        return found;
    memcpy(&ip, packet, sizeof(ip));
    const size_t at = (size_t)ip.ihl * 4;
    if (ip.version != 4 || at < sizeof(ip) || at > len)
        return found;
    found.to.s_addr = ip.daddr;
    if (ip.protocol == IPPROTO_ICMP)
        found.event = read_icmp(syn, packet + at, len - at);
    else if (ip.protocol == IPPROTO_TCP)
        found.event = read_tcp(syn, packet + at, len - at, &found.mss);
    return found;
}
