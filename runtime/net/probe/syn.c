/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/syn.h"

#include "base/base.h"
#include "runtime/net/packet_checksum.h"

#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <sys/param.h>

enum {
    QUOTED_BYTES = 8, /* of the TCP header, in an ICMP error */
};

static size_t ip_bytes(const struct syn *syn)
{
    return netip_is4(&syn->to) ? sizeof(struct iphdr) : sizeof(struct ip6_hdr);
}

static void write_ip(const struct syn *syn, size_t len, uint8_t *out)
{
    if (!netip_is4(&syn->to)) {
        const struct ip6_hdr ip6 = {.ip6_flow = htonl(6U << 28),
                                    .ip6_plen = htons((uint16_t)(len - sizeof(ip6))),
                                    .ip6_nxt = IPPROTO_TCP,
                                    .ip6_hlim = IPDEFTTL,
                                    .ip6_src = syn->from,
                                    .ip6_dst = syn->to};
        memcpy(out, &ip6, sizeof(ip6));
        return;
    }
    struct iphdr ip = {.version = 4,
                       .ihl = sizeof(ip) / 4,
                       .tot_len = htons((uint16_t)len),
                       .frag_off = htons(IP_DF),
                       .ttl = IPDEFTTL,
                       .protocol = IPPROTO_TCP,
                       .saddr = netip_to4(&syn->from).s_addr,
                       .daddr = netip_to4(&syn->to).s_addr};
    ip.check = packet_checksum_of(&ip, sizeof(ip));
    memcpy(out, &ip, sizeof(ip));
}

size_t syn_write(const struct syn *syn, bool reset, uint8_t out[SYN_BYTES_MAX])
{
    /* Some firewalls drop a SYN without this option. */
    static const uint8_t mss[] = {TCPOPT_MAXSEG, TCPOLEN_MAXSEG, 1440 >> 8, 1440 & 0xff};
    const struct tcphdr tcp = {.th_sport = htons(syn->from_port),
                               .th_dport = htons(syn->to_port),
                               .th_seq = htonl((uint32_t)syn->origin + reset),
                               .th_off = reset ? 5 : 6,
                               .th_flags = reset ? TH_RST : TH_SYN,
                               .th_win = htons(SYN_WINDOW)};
    const size_t headers = ip_bytes(syn) + sizeof(tcp);
    const size_t len =
        reset ? headers : MIN(MAX(headers + sizeof(mss), syn->bytes), (size_t)SYN_BYTES_MAX);
    memset(out, 0, len);
    write_ip(syn, len, out);
    memcpy(out + ip_bytes(syn), &tcp, sizeof(tcp));
    if (!reset)
        memcpy(out + headers, mss, sizeof(mss));
    packet_checksum_fill(out, len);
    return len;
}

static bool is_from(const struct syn *syn, const struct tcphdr *tcp)
{
    return ntohs(tcp->th_sport) == syn->from_port && ntohl(tcp->th_seq) == syn->origin;
}

static enum syn_event read_icmp(const struct syn *syn, const uint8_t *icmp, size_t len)
{
    const size_t at = sizeof(struct icmphdr) + ip_bytes(syn);
    struct tcphdr quoted = {0};
    if (len < at + QUOTED_BYTES)
        return SYN_UNRELATED;
    memcpy(&quoted, icmp + at, QUOTED_BYTES);
    if (!is_from(syn, &quoted))
        return SYN_UNRELATED;
    if (!netip_is4(&syn->to))
        return icmp[0] == ICMP6_PACKET_TOO_BIG ? SYN_TOO_BIG : SYN_UNREACHABLE;
    if (icmp[0] != ICMP_DEST_UNREACH)
        return SYN_UNRELATED;
    return icmp[1] == ICMP_FRAG_NEEDED ? SYN_TOO_BIG : SYN_UNREACHABLE;
}

static enum syn_event read_tcp(const struct syn *syn, const uint8_t *bytes, size_t len,
                               size_t *ret_bytes_max)
{
    struct tcphdr tcp;
    if (len < sizeof(tcp))
        return SYN_UNRELATED;
    memcpy(&tcp, bytes, sizeof(tcp));
    if (is_from(syn, &tcp))
        return SYN_SENT;
    if (ntohs(tcp.th_sport) == syn->from_port && ntohl(tcp.th_seq) == (uint32_t)syn->origin + 1)
        return SYN_ENDED;
    if (ntohs(tcp.th_dport) != syn->from_port || ntohl(tcp.th_ack) != (uint32_t)syn->origin + 1)
        return SYN_UNRELATED;
    const uint8_t *option = bytes + sizeof(tcp); /* Linux puts this one first */
    if (len >= sizeof(tcp) + TCPOLEN_MAXSEG && option[0] == TCPOPT_MAXSEG)
        *ret_bytes_max = ((size_t)option[2] << 8 | option[3]) + ip_bytes(syn) + sizeof(tcp);
    return tcp.th_flags & TH_RST ? SYN_REFUSED : SYN_ACCEPTED;
}

bool syn_read_ip(const uint8_t *packet, size_t len, struct syn_ip *ret)
{
    struct ip6_hdr ip6;
    struct iphdr ip;
    if (len >= sizeof(ip6) && packet[0] >> 4 == 6) {
        memcpy(&ip6, packet, sizeof(ip6));
        *ret = (struct syn_ip){ip6.ip6_src, ip6.ip6_dst, ip6.ip6_nxt, sizeof(ip6)};
        return true;
    }
    if (len < sizeof(ip))
        return false;
    memcpy(&ip, packet, sizeof(ip));
    *ret =
        (struct syn_ip){netip_from4((struct in_addr){ip.saddr}),
                        netip_from4((struct in_addr){ip.daddr}), ip.protocol, (size_t)ip.ihl * 4};
    return ip.version == 4 && ret->len >= sizeof(ip) && ret->len <= len;
}

struct syn_packet syn_read(const struct syn *syn, const uint8_t *packet, size_t len)
{
    struct syn_packet found = {.event = SYN_UNRELATED};
    struct syn_ip ip;
    if (!syn_read_ip(packet, len, &ip))
        return found;
    found.to = ip.to;
    if (ip.protocol == IPPROTO_ICMP || ip.protocol == IPPROTO_ICMPV6)
        found.event = read_icmp(syn, packet + ip.len, len - ip.len);
    else if (ip.protocol == IPPROTO_TCP)
        found.event = read_tcp(syn, packet + ip.len, len - ip.len, &found.bytes_max);
    return found;
}
