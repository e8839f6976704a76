/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/network/link_advice.h"

#include "base/base.h"
#include "cluster/api/api_network_check.h"
#include "runtime/net/claims.h"

enum {
    LOSSY_PERCENT = 2,   /* of round trips */
    BROKEN_PERCENT = 50, /* TCP hardly gets through */
    FAR_US = 100000,
    NARROW_BITS_PER_S = 10000000,
    IPV6_MTU = 1280,
    VXLAN_PORT = CLAIM_VXLAN_PORT,
};

#define ADVISE(check, ...) (LIST_ADD((check)->advice) = str_printf(__VA_ARGS__))

static void advise_on_silence(struct network_check *c, int wireguard_port)
{
    if (str_equal(c->path, "relayed"))
        ADVISE(c, "no reply through %s: check that both nodes reach it on port %d/udp",
               str_or_empty(c->relay), wireguard_port);
    else
        ADVISE(c,
               "no reply: open port %d/udp between the two nodes, and check that %s answers pings "
               "(net.ipv4.icmp_echo_ignore_all)",
               str_equal(c->path, "encrypted") ? wireguard_port : VXLAN_PORT, c->to);
}

static void advise_on_mtu(struct network_check *c)
{
    ADVISE(c,
           "packets of more than %" PRId64 " bytes are lost, although %" PRId64
           " should fit: Wherry adapts, but lower the MTU of the nodes' interfaces to that of the "
           "link between them%s",
           c->mtu, c->mtu_expected,
           c->mtu < IPV6_MTU ? "; networks with IPv6 do not work over this link" : "");
}

void link_advice_write(struct network_check *c, int wireguard_port)
{
    if (c->lost == c->sent) {
        c->result = str_copy("broken");
        advise_on_silence(c, wireguard_port);
        return;
    }
    if (c->lost * 100 >= c->sent * LOSSY_PERCENT)
        ADVISE(c,
               "%" PRId64 " of %" PRId64 " pings were lost, which slows TCP down: look for a "
               "saturated uplink, weak Wi-Fi or a bad cable",
               c->lost, c->sent);
    if (c->mtu < c->mtu_expected)
        advise_on_mtu(c);
    if (c->rtt_us >= FAR_US)
        ADVISE(c, "the round trip is long: keep requests within a site with 'prefer: site', and do "
                  "not put the two copies of a volume on these nodes");
    if (c->bits_per_second > 0 && c->bits_per_second < NARROW_BITS_PER_S)
        ADVISE(c, "the link is narrow: images and volumes take long to cross it");
    c->result = str_copy(c->lost * 100 >= c->sent * BROKEN_PERCENT ? "broken"
                         : c->advice_n > 0                         ? "weak"
                                                                   : "ok");
    if (str_equal(c->path, "relayed"))
        ADVISE(c,
               "%s relays this traffic: for a direct path, forward port %d/udp to one of the two",
               str_or_empty(c->relay), wireguard_port);
}
