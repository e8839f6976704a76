/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/ruleset.h"

#include "base/cleanup.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/firewall/ruleset_mesh.h"
#include "runtime/net/firewall/ruleset_sets.h"
#include "runtime/net/netplan.h"
#include "runtime/net/network.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/rtnetlink.h>
#include <netinet/ip_icmp.h>

static const char *const our_devices[] = {NETNAME_PORT_PREFIX "*", NETNAME_TUNNEL};

static const struct match_family *const families[] = {&match_ip4, &match_ip6};

/* How many of them there are. */
static size_t families_n(const struct netplan *plan)
{
    return plan->six ? 2 : 1;
}

/* Only pings of members for our hop: they ask whether a way works. */
static void is_probe(struct nftnl_rule *rule)
{
    match_ipv4(rule);
    match_protocol(rule, IPPROTO_ICMP);
    match_destination(rule, &match_ip4, "hops", false);
}

/* Begin a rule for UDP to the tunnel's port. Each packet between nodes is one, so the longer chains
 * decide about them first. */
static struct nftnl_rule *vxlan_rule(struct nft_batch *b, const struct netplan *plan,
                                     const char *chain)
{
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_protocol(rule, IPPROTO_UDP);
    match_destination_port(rule, plan->state->vxlan_port);
    match_ipv4(rule);
    return rule;
}

/* Begin a rule for packets that came by the machines' link. */
static struct nftnl_rule *link_rule(struct nft_batch *b, const struct netplan *plan)
{
    struct nftnl_rule *rule = nft_rule(b, "raw");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, plan->link.dev);
    return rule;
}

/* Drop them if they come from no member. */
static void end_for_strangers(struct nft_batch *b, struct nftnl_rule *rule)
{
    nft_payload(rule, NFT_PAYLOAD_LL_HEADER, 6, NETNAME_MAC, NFT_REG_1);
    nft_find(rule, "machines", NFT_REG_1, true);
    rule_end_verdict(b, rule, NF_DROP);
}

/* What takes plain routes comes from a member: by its MAC, as frames of the tunnel by its address.
 */
static void build_link_guard(struct nft_batch *b, const struct netplan *plan)
{
    struct nftnl_rule *rule = link_rule(b, plan);
    match_ipv4(rule);
    match_source(rule, &match_ip4, match_ip4.ranges, false);
    end_for_strangers(b, rule);
    rule = link_rule(b, plan);
    is_probe(rule);
    if (plan->link.refuses)
        rule_end_verdict(b, rule, NF_DROP);
    else
        end_for_strangers(b, rule);
}

/* What comes from a container has its own address, and does not go to 127.0.0.0/8 but for Docker's
 * resolver. Each packet meets these rules: the one that most pass is the second. */
static void build_container_guard(struct nft_batch *b, const struct netplan *plan)
{
    struct nftnl_rule *rule = nft_rule(b, "raw");
    match_from_port(rule);
    match_ipv4(rule);
    match_loopback(rule, match_ip4.destination);
    match_address(rule, match_ip4.destination, NFT_CMP_NEQ, netname_docker_resolver());
    rule_end_verdict(b, rule, NF_DROP);
    for (size_t i = 0; i < families_n(plan); i++) {
        rule = nft_rule(b, "raw");
        match_from_port(rule);
        match_family(rule, families[i]);
        nft_meta(rule, NFT_META_IIFNAME, NFT_REG_1);
        nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, families[i]->source, families[i]->len,
                    NFT_REG32_04);
        nft_find(rule, families[i]->endpoints, NFT_REG_1, false);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    rule = nft_rule(b, "raw");
    match_from_port(rule);
    rule_end_verdict(b, rule, NF_DROP);
}

static void build_tunnel_sources(struct nft_batch *b, const struct netplan *plan)
{
    const uint32_t fields[] = {match_ip4.source, match_ip4.destination};
    struct nftnl_rule *rule;
    if (!plan->six) {
        rule = nft_rule(b, "raw");
        match_from_tunnel(rule);
        match_family(rule, &match_ip6);
        rule_end_verdict(b, rule, NF_DROP);
    }
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        rule = nft_rule(b, "raw");
        match_from_tunnel(rule);
        match_ipv4(rule);
        match_loopback(rule, fields[i]);
        rule_end_verdict(b, rule, NF_DROP);
    }
}

/* A client may use one source port through two nodes, and both may pick the same task. With a zone
 * for each node, conntrack sees two connections. Replies share the default zone, so NAT finds that
 * they would clash, and gives the second connection another source port. */
static void build_zones(struct nft_batch *b, const struct netplan *plan)
{
    const uint32_t node_id_offset = 10; /* the last two bytes of the source MAC */
    for (size_t i = 0; i < families_n(plan); i++) {
        struct nftnl_rule *rule = nft_rule(b, "raw");
        match_from_tunnel(rule);
        match_family(rule, families[i]);
        match_source(rule, families[i], families[i]->ranges, true);
        match_destination(rule, families[i], families[i]->zoned, false);
        nft_payload(rule, NFT_PAYLOAD_LL_HEADER, node_id_offset, sizeof(uint16_t), NFT_REG_1);
        nft_set_original_zone(rule, NFT_REG_1);
        nft_rule_end(b, rule);
    }
}

static void build_raw(struct nft_batch *b, const struct netplan *plan)
{
    nft_base_chain(b, "raw", "filter", NF_INET_PRE_ROUTING, PRIORITY_RAW);
    ruleset_mesh_accept(b, plan, "raw");
    if (plan->link.dev[0]) { /* the chain "input" checks their source */
        struct nftnl_rule *rule = vxlan_rule(b, plan, "raw");
        match_address(rule, match_ip4.destination, NFT_CMP_EQ, plan->state->underlay);
        match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, plan->link.dev);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    build_container_guard(b, plan);
    build_tunnel_sources(b, plan);
    if (!plan->no_conntrack_zones)
        build_zones(b, plan);
    if (plan->linked)
        build_link_guard(b, plan);
}

static void build_mark(struct nft_batch *b, const struct netplan *plan)
{
    struct nftnl_rule *rule;
    nft_base_chain(b, "mark", "filter", NF_INET_PRE_ROUTING, PRIORITY_BEHIND_DSTNAT);
    ruleset_mesh_accept(b, plan, "mark");
    /* Each packet, not only the first: without zones, a UDP client may change to another node. */
    for (size_t i = 0; i < families_n(plan); i++) {
        rule = nft_rule(b, "mark");
        match_from_tunnel(rule);
        match_family(rule, families[i]);
        match_source(rule, families[i], families[i]->ranges, true);
        match_direction(rule, DIRECTION_ORIGINAL);
        nft_payload(rule, NFT_PAYLOAD_LL_HEADER, 6, NETNAME_MAC, NFT_REG_1);
        nft_map(rule, "marks", NFT_REG_1, NFT_REG_1);
        nft_set_ct_mark(rule, NFT_REG_1);
        /* For the check of the reverse path: this node may have no route of its own to the client.
         */
        match_destination(rule, families[i], families[i]->ranges, false);
        nft_ct(rule, NFT_CT_MARK, NFT_REG_1);
        nft_set_mark(rule, NFT_REG_1);
        nft_rule_end(b, rule);
    }

    /* Addresses of IPv6 that members have are not known, but who they are on our link is. */
    if (plan->six && plan->linked) {
        const uint32_t member = NETNAME_MARK_MEMBER;
        rule = nft_rule(b, "mark");
        match_family(rule, &match_ip6);
        match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, plan->link.dev);
        nft_payload(rule, NFT_PAYLOAD_LL_HEADER, 6, NETNAME_MAC, NFT_REG_1);
        nft_find(rule, "machines", NFT_REG_1, false);
        match_direction(rule, DIRECTION_ORIGINAL);
        nft_immediate(rule, NFT_REG_1, &member, sizeof(member));
        nft_set_ct_mark(rule, NFT_REG_1);
        nft_rule_end(b, rule);
    }

    rule = nft_rule(b, "mark");
    match_from_port(rule);
    match_direction(rule, DIRECTION_REPLY);
    nft_ct(rule, NFT_CT_MARK, NFT_REG_1);
    match_mark(rule);
    nft_ct(rule, NFT_CT_MARK, NFT_REG_1);
    nft_set_mark(rule, NFT_REG_1);
    nft_rule_end(b, rule);
}

/* Of one family, for the chain @chain. */
static void build_dnat_rules(struct nft_batch *b, const char *chain,
                             const struct match_family *family)
{
    const uint32_t local = RTN_LOCAL;
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_family(rule, family);
    nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, family->destination, family->len, NFT_REG_1);
    nft_map(rule, family->services, NFT_REG_1, NFT_REG_VERDICT);
    nft_rule_end(b, rule);
    /* Those without a backend are no address to publish a port on. */
    rule = nft_rule(b, chain);
    match_family(rule, family);
    match_destination(rule, family, family->ranges, false);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, chain);
    match_family(rule, family);
    if (family == &match_ip4) /* the gateway's DNS is not a published port */
        match_address(rule, family->destination, NFT_CMP_NEQ, netname_gateway());
    else /* what goes to ::1 may not leave the machine: the answer would be dropped */
        match_loopback6(rule, NFT_CMP_NEQ);
    nft_destination_type(rule, NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &local, sizeof(local));
    match_load_port(rule);
    nft_map(rule, family->ports, NFT_REG_1, NFT_REG_VERDICT);
    nft_rule_end(b, rule);
}

static void build_split_rule(struct nft_batch *b, const char *chain,
                             const struct match_family *family)
{
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_family(rule, family);
    match_load_bound(rule, family);
    nft_map(rule, family->splits, NFT_REG_1, NFT_REG_VERDICT);
    nft_rule_end(b, rule);
}

/* Ports on one address. One without a backend needs no rule: nobody listens, so the kernel refuses.
 */
static void build_bound_rule(struct nft_batch *b, const char *chain,
                             const struct match_family *family)
{
    const uint32_t local = RTN_LOCAL;
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_family(rule, family);
    if (family == &match_ip4)
        match_address(rule, family->destination, NFT_CMP_NEQ, netname_gateway());
    nft_destination_type(rule, NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &local, sizeof(local));
    match_load_bound(rule, family);
    nft_map(rule, family->bound, NFT_REG_1, NFT_REG_VERDICT);
    nft_rule_end(b, rule);
}

/* A neighbour can send us a packet for 127.0.0.1. Routing drops it, but only if it was not
 * translated before. */
static void build_loopback_guard(struct nft_batch *b)
{
    struct nftnl_rule *rule = nft_rule(b, "dnat");
    match_ipv4(rule);
    match_loopback(rule, match_ip4.destination);
    rule_end_verdict(b, rule, NF_ACCEPT);
}

static void build_dns_redirect(struct nft_batch *b, const char *chain, struct in_addr from,
                               bool containers_only)
{
    const uint8_t protocols[] = {IPPROTO_UDP, IPPROTO_TCP};
    const struct in_addr gateway = netname_gateway();
    const uint16_t port = htons(NETWORK_DNS_PORT);
    for (size_t i = 0; i < ARRAY_SIZE(protocols); i++) {
        struct nftnl_rule *rule = nft_rule(b, chain);
        match_ipv4(rule);
        match_address(rule, match_ip4.destination, NFT_CMP_EQ, from);
        if (containers_only)
            match_from_port(rule);
        match_protocol(rule, protocols[i]);
        match_destination_port(rule, PORT_DNS);
        nft_immediate(rule, NFT_REG_1, &gateway, sizeof(gateway));
        nft_immediate(rule, NFT_REG_2, &port, sizeof(port));
        nft_nat(rule, NFPROTO_IPV4, NFT_NAT_DNAT, NFT_REG_1, NFT_REG_2);
        nft_rule_end(b, rule);
    }
}

/* All that a container sends there goes to the gateway, where only DNS is let in: nothing reaches a
 * program on the machine's loopback. */
static void build_docker_resolver(struct nft_batch *b)
{
    const struct in_addr gateway = netname_gateway();
    build_dns_redirect(b, "dnat", netname_docker_resolver(), true);
    struct nftnl_rule *rule = nft_rule(b, "dnat");
    match_from_port(rule);
    match_ipv4(rule);
    match_loopback(rule, match_ip4.destination);
    nft_immediate(rule, NFT_REG_1, &gateway, sizeof(gateway));
    nft_nat(rule, NFPROTO_IPV4, NFT_NAT_DNAT, NFT_REG_1, 0);
    nft_rule_end(b, rule);
}

static void build_dnat(struct nft_batch *b, const struct netplan *plan)
{
    const struct {
        const char *name;
        uint32_t hook;
    } chains[] = {{"dnat", NF_INET_PRE_ROUTING}, {"local", NF_INET_LOCAL_OUT}};
    for (size_t i = 0; i < ARRAY_SIZE(chains); i++) {
        nft_base_chain(b, chains[i].name, "nat", chains[i].hook, PRIORITY_DSTNAT);
        build_dns_redirect(b, chains[i].name, netname_gateway(), false);
        if (chains[i].hook == NF_INET_PRE_ROUTING)
            build_docker_resolver(b);
        for (size_t k = 0; plan->splits_n > 0 && k < families_n(plan); k++)
            build_split_rule(b, chains[i].name, families[k]);
        for (size_t k = 0; k < families_n(plan); k++)
            build_dnat_rules(b, chains[i].name, families[k]);
        if (plan->bound && chains[i].hook == NF_INET_PRE_ROUTING)
            build_loopback_guard(b);
        for (size_t k = 0; plan->bound && k < families_n(plan); k++)
            build_bound_rule(b, chains[i].name, families[k]);
    }
}

/* While the daemon is replaced nobody answers for names. A resolver that is told so gives up at
 * once; one that hears nothing asks again, and is answered then. */
static void build_patience(struct nft_batch *b)
{
    const uint8_t unreachable = ICMP_DEST_UNREACH;
    const uint16_t port = htons(NETWORK_DNS_PORT);
    struct nftnl_rule *rule = nft_rule(b, "answer");
    match_ipv4(rule);
    match_address(rule, match_ip4.source, NFT_CMP_EQ, netname_gateway());
    match_protocol(rule, IPPROTO_ICMP);
    nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 0, sizeof(unreachable), NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &unreachable, sizeof(unreachable));
    /* The port that was asked: behind the headers of ICMP and of the packet it is about. */
    nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 8 + 20 + 2, sizeof(port), NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &port, sizeof(port));
    rule_end_verdict(b, rule, NF_DROP);
}

/* Behind dnat: what goes to the address of a service counts by where it is going. */
static void build_plain(struct nft_batch *b, const struct netplan *plan)
{
    const uint32_t mark = NETNAME_MARK_PLAIN;
    if (!plan->linked)
        return;
    struct nftnl_rule *rule = nft_rule(b, "mark");
    match_from_port(rule);
    match_ipv4(rule);
    match_pair(rule, &match_ip4, match_ip4.pairs, false);
    nft_immediate(rule, NFT_REG_1, &mark, sizeof(mark));
    nft_set_mark(rule, NFT_REG_1);
    nft_rule_end(b, rule);
    rule = nft_rule(b, "mark");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, plan->link.dev);
    is_probe(rule);
    nft_immediate(rule, NFT_REG_1, &mark, sizeof(mark));
    nft_set_ct_mark(rule, NFT_REG_1);
    nft_rule_end(b, rule);

    nft_base_chain(b, "answer", "route", NF_INET_LOCAL_OUT, PRIORITY_MANGLE);
    rule = nft_rule(b, "answer");
    match_protocol(rule, IPPROTO_ICMP);
    match_direction(rule, DIRECTION_REPLY);
    nft_ct(rule, NFT_CT_MARK, NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &mark, sizeof(mark));
    nft_set_mark(rule, NFT_REG_1);
    nft_rule_end(b, rule);
    build_patience(b);
}

/* Tunnel packets with our network id are taken from members only. */
static void build_tunnel_guard(struct nft_batch *b, const struct netplan *plan)
{
    const uint32_t id = plan->state->vxlan_id;
    const uint8_t network[3] = {(uint8_t)(id >> 16), (uint8_t)(id >> 8), (uint8_t)id};
    /* They get no replies, so conntrack never finds them established. */
    struct nftnl_rule *rule = vxlan_rule(b, plan, "input");
    match_source(rule, &match_ip4, "members", false);
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_NEQ, NETNAME_TUNNEL);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = vxlan_rule(b, plan, "input");
    nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 12, sizeof(network), NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, network, sizeof(network));
    match_source(rule, &match_ip4, "members", true);
    rule_end_verdict(b, rule, NF_DROP);
}

/* A rule for new packets to a published port without backends. */
static struct nftnl_rule *closed_rule(struct nft_batch *b, const struct match_family *family)
{
    struct nftnl_rule *rule = nft_rule(b, "input");
    match_family(rule, family);
    if (family == &match_ip4)
        match_address(rule, family->destination, NFT_CMP_NEQ, netname_gateway());
    match_bits(rule, NFT_CT_STATE, STATE_NEW);
    match_load_port(rule);
    nft_find(rule, family->closed, NFT_REG_1, false);
    return rule;
}

/* What comes to the address of a service has no backend to go to. */
static struct nftnl_rule *unserved_rule(struct nft_batch *b, const struct match_family *family)
{
    struct nftnl_rule *rule = nft_rule(b, "input");
    match_family(rule, family);
    match_destination(rule, family, family->ranges, false);
    return rule;
}

/* Refuse at once what two rules that begin with @begin find: TCP, then the rest. */
static void build_refusal(struct nft_batch *b, const struct match_family *family,
                          struct nftnl_rule *(*begin)(struct nft_batch *,
                                                      const struct match_family *))
{
    struct nftnl_rule *rule = begin(b, family);
    match_protocol(rule, IPPROTO_TCP);
    nft_reject(rule, NFT_REJECT_TCP_RST, 0);
    nft_rule_end(b, rule);
    rule = begin(b, family);
    nft_reject(rule, NFT_REJECT_ICMPX_UNREACH, NFT_REJECT_ICMPX_PORT_UNREACH);
    nft_rule_end(b, rule);
}

/* What containers may do at the gateway address: ask for names and ping. */
static void build_gateway(struct nft_batch *b)
{
    const uint8_t protocols[] = {IPPROTO_UDP, IPPROTO_TCP, IPPROTO_ICMP};
    for (size_t i = 0; i < ARRAY_SIZE(protocols); i++) {
        struct nftnl_rule *rule = nft_rule(b, "input");
        match_from_port(rule);
        match_ipv4(rule);
        match_address(rule, match_ip4.destination, NFT_CMP_EQ, netname_gateway());
        match_protocol(rule, protocols[i]);
        if (protocols[i] != IPPROTO_ICMP)
            match_destination_port(rule, NETWORK_DNS_PORT);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    struct nftnl_rule *rule = nft_rule(b, "input");
    match_from_port(rule);
    match_ipv4(rule);
    match_address(rule, match_ip4.destination, NFT_CMP_EQ, netname_gateway());
    rule_end_refuse(b, rule);
    /* Packets that conntrack does not follow were not translated. */
    rule = nft_rule(b, "input");
    match_from_port(rule);
    match_ipv4(rule);
    match_loopback(rule, match_ip4.destination);
    rule_end_verdict(b, rule, NF_DROP);
    /* Nobody else has business there. */
    rule = nft_rule(b, "input");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_NEQ, "lo");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_NEQ, NETNAME_PORT_PREFIX "*");
    match_ipv4(rule);
    match_address(rule, match_ip4.destination, NFT_CMP_EQ, netname_gateway());
    rule_end_verdict(b, rule, NF_DROP);
}

static void build_input(struct nft_batch *b, const struct netplan *plan)
{
    nft_base_chain(b, "input", "filter", NF_INET_LOCAL_IN, PRIORITY_FILTER);
    build_tunnel_guard(b, plan);
    struct nftnl_rule *rule = nft_rule(b, "input");
    match_bits(rule, NFT_CT_STATE, STATE_ESTABLISHED | STATE_RELATED);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "input");
    match_from_tunnel(rule);
    is_probe(rule);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "input");
    match_from_tunnel(rule);
    rule_end_verdict(b, rule, NF_DROP);
    build_gateway(b);
    for (size_t i = 0; i < families_n(plan); i++) {
        build_refusal(b, families[i], unserved_rule);
        /* From a network that leads nowhere else there is no way to the machine either. */
        rule = nft_rule(b, "input");
        match_from_port(rule);
        match_family(rule, families[i]);
        match_source(rule, families[i], families[i]->internals, false);
        rule_end_refuse(b, rule);
        build_refusal(b, families[i], closed_rule);
    }
}

/* Broken connections must not leave with addresses that were never translated. */
static void build_invalid(struct nft_batch *b)
{
    for (size_t i = 0; i < ARRAY_SIZE(our_devices); i++) {
        struct nftnl_rule *rule = nft_rule(b, "forward");
        match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, our_devices[i]);
        match_bits(rule, NFT_CT_STATE, STATE_INVALID);
        rule_end_verdict(b, rule, NF_DROP);
    }
}

/* What is let through of one family, by a published port, by the address of a service, or inside a
 * network; other packets between containers are refused. */
static void build_isolation(struct nft_batch *b, const struct netplan *plan,
                            const struct match_family *family)
{
    /* From a network that leads nowhere else no published port is reached, by no machine. */
    struct nftnl_rule *rule = nft_rule(b, "forward");
    match_from_port(rule);
    match_bits(rule, NFT_CT_STATUS, IPS_DST_NAT);
    match_family(rule, family);
    match_source(rule, family, family->internals, false);
    nft_ct_original(rule, family->original, NFT_REG_1);
    nft_find(rule, family->ranges, NFT_REG_1, true);
    rule_end_refuse(b, rule);
    /* Published: open to all. The address of a service is open to its network only, which the
     * addresses that it stands for tell. */
    rule = nft_rule(b, "forward");
    match_bits(rule, NFT_CT_STATUS, IPS_DST_NAT);
    match_family(rule, family);
    nft_ct_original(rule, family->original, NFT_REG_1);
    nft_find(rule, family->ranges, NFT_REG_1, true);
    rule_end_verdict(b, rule, NF_ACCEPT);
    /* Inside a network; from a member or a container, whose source was checked. */
    for (size_t i = 0; i < ARRAY_SIZE(our_devices); i++) {
        rule = nft_rule(b, "forward");
        match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, our_devices[i]);
        match_family(rule, family);
        match_pair(rule, family, family->pairs, false);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    /* The same by a plain route: from the link alone, and not if it leads on to another machine. */
    if (plan->linked && family == &match_ip4) {
        rule = nft_rule(b, "forward");
        match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, plan->link.dev);
        match_device(rule, NFT_META_OIFNAME, NFT_CMP_EQ, NETNAME_PORT_PREFIX "*");
        match_family(rule, family);
        match_pair(rule, family, family->pairs, false);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    rule = nft_rule(b, "forward");
    match_family(rule, family);
    match_source(rule, family, family->ranges, false);
    match_destination(rule, family, family->ranges, false);
    rule_end_refuse(b, rule);
}

static void build_unmark(struct nft_batch *b, const char *towards)
{
    const uint32_t zero = 0;
    struct nftnl_rule *rule = nft_rule(b, "forward");
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_EQ, towards);
    nft_immediate(rule, NFT_REG_1, &zero, sizeof(zero));
    nft_set_mark(rule, NFT_REG_1);
    nft_rule_end(b, rule);
}

/* What remains is not ours. It would not be forwarded if we had not turned that on. */
static void build_no_transit(struct nft_batch *b, const struct netplan *plan)
{
    /* With br_netfilter, frames that are only bridged come here too. */
    struct nftnl_rule *rule = nft_rule(b, "forward");
    match_device(rule, NFT_META_IIFKIND, NFT_CMP_EQ, "bridge");
    match_device(rule, NFT_META_OIFKIND, NFT_CMP_EQ, "bridge");
    rule_end_verdict(b, rule, NF_ACCEPT);
    for (size_t i = 0; i < ARRAY_SIZE(families); i++) {
        if (plan->is_router[i])
            continue;
        rule = nft_rule(b, "forward");
        match_family(rule, families[i]);
        match_device(rule, NFT_META_IIFNAME, NFT_CMP_NEQ, NETNAME_MESH);
        rule_end_verdict(b, rule, NF_DROP);
    }
}

static void build_forward(struct nft_batch *b, const struct netplan *plan)
{
    nft_base_chain(b, "forward", "filter", NF_INET_FORWARD, PRIORITY_BEHIND_FILTERS);
    /* The outer packet inherits the mark. With ours it would loop, and with a VPN's it would be
     * masqueraded or routed elsewhere. */
    build_unmark(b, NETNAME_TUNNEL);
    struct nftnl_rule *rule = nft_rule(b, "forward");
    match_bits(rule, NFT_CT_STATE, STATE_ESTABLISHED | STATE_RELATED);
    rule_end_verdict(b, rule, NF_ACCEPT);
    build_unmark(b, NETNAME_PORT_PREFIX "*"); /* masquerading would hide the client's address */
    build_invalid(b);
    for (size_t i = 0; i < families_n(plan); i++)
        build_isolation(b, plan, families[i]);
    /* A client of another member, or that member itself. */
    rule = nft_rule(b, "forward");
    match_from_tunnel(rule);
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_EQ, NETNAME_PORT_PREFIX "*");
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "forward");
    match_from_tunnel(rule);
    rule_end_verdict(b, rule, NF_DROP);
    /* A container to the outside. */
    for (size_t i = 0; i < families_n(plan); i++) {
        rule = nft_rule(b, "forward");
        match_from_port(rule);
        match_family(rule, families[i]);
        match_source(rule, families[i], families[i]->internals, false);
        rule_end_refuse(b, rule);
    }
    rule = nft_rule(b, "forward");
    match_from_port(rule);
    rule_end_verdict(b, rule, NF_ACCEPT);
    /* The outside to a container, but not by a published port. */
    for (size_t i = 0; i < families_n(plan); i++) {
        rule = nft_rule(b, "forward");
        match_family(rule, families[i]);
        match_destination(rule, families[i], families[i]->ranges, false);
        rule_end_verdict(b, rule, NF_DROP);
    }
    build_no_transit(b, plan);
}

/* Who must not be seen as the source, of one family. */
static void build_sources(struct nft_batch *b, const struct netplan *plan,
                          const struct match_family *family)
{
    const bool four = family == &match_ip4;
    const uint32_t member = NETNAME_MARK_MEMBER;
    const struct in6_addr source = four ? netip_from4(plan->source) : plan->source6;
    struct nftnl_rule *rule;
    if (four) { /* localhost */
        rule = nft_rule(b, "snat");
        match_device(rule, NFT_META_OIFNAME, NFT_CMP_NEQ, "lo");
        match_family(rule, family);
        match_loopback(rule, family->source);
        match_destination(rule, family, family->ranges, false);
        rule_end_snat(b, rule, &source);
    }
    /* A member by our published port: the backend's machine may be that member, which takes no
     * packet from outside that claims to come from itself. */
    rule = nft_rule(b, "snat");
    match_to_tunnel(rule);
    match_bits(rule, NFT_CT_STATUS, IPS_DST_NAT);
    match_family(rule, family);
    if (four) {
        match_source(rule, family, "members", false);
    } else {
        nft_ct(rule, NFT_CT_MARK, NFT_REG_1);
        nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &member, sizeof(member));
    }
    rule_end_snat(b, rule, &source);
    /* A container by a published port: itself, or one of a foreign network. */
    for (int i = 0; i < 2; i++) {
        rule = nft_rule(b, "snat");
        match_bits(rule, NFT_CT_STATUS, IPS_DST_NAT);
        match_family(rule, family);
        match_source(rule, family, family->ranges, false);
        match_pair(rule, family, i == 0 ? family->itself : family->pairs, i == 1);
        rule_end_snat(b, rule, &source);
    }
    /* The only task of a service. The receiving node does it, so replies find the same task. */
    rule = nft_rule(b, "snat");
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_EQ, NETNAME_PORT_PREFIX "*");
    match_family(rule, family);
    nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, family->source, family->len, NFT_REG_1);
    nft_map(rule, family->identities, NFT_REG_1, NFT_REG_1);
    nft_nat(rule, family->number, NFT_NAT_SNAT, NFT_REG_1, 0);
    nft_rule_end(b, rule);
    /* A container to the outside. */
    rule = nft_rule(b, "snat");
    match_family(rule, family);
    match_source(rule, family, family->ranges, false);
    match_destination(rule, family, family->ranges, true);
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_NEQ, NETNAME_TUNNEL);
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_NEQ, NETNAME_PORT_PREFIX "*");
    nft_masquerade(rule);
    nft_rule_end(b, rule);
}

void ruleset_build(struct nft_batch *b, const struct netplan *plan)
{
    ruleset_build_sets(b, plan);
    build_raw(b, plan);
    build_mark(b, plan);
    build_dnat(b, plan);
    build_plain(b, plan);
    build_input(b, plan);
    build_forward(b, plan);
    nft_base_chain(b, "snat", "nat", NF_INET_POST_ROUTING, PRIORITY_SRCNAT);
    for (size_t i = 0; i < families_n(plan); i++)
        build_sources(b, plan, families[i]);
    ruleset_mesh_build(b, plan);
    nft_batch_end(b);
}
