/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/ruleset_mesh.h"

#include "base/cleanup.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netplan.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

#define PLAIN_PEERS "plain_peers" /* those that are not sealed */
#define PLAIN_MACS  "plain_macs"

enum {
    TCP_FLAGS_OFFSET = 13,
    TCP_FLAG_SYN = 0x02,
};

static void build_sets(struct nft_batch *b, const struct netplan *plan)
{
    struct nft_set *peers = nft_set(b, PLAIN_PEERS, NFT_TYPE_IPV4, 4);
    struct nft_set *macs = nft_set(b, PLAIN_MACS, NFT_TYPE_ETHER, NETNAME_MAC);
    nft_set_loose(peers);
    nft_set_loose(macs);
    for (size_t i = 0; i < plan->peers_n; i++) {
        const struct network_peer *peer = plan->peers[i];
        const uint8_t *mac = netplan_peer_mac(plan, peer);
        if (peer->sealed || peer->underlay.s_addr == 0)
            continue;
        nft_set_add(peers, &peer->underlay, NULL, NULL);
        if (mac)
            nft_set_add(macs, mac, NULL, NULL);
    }
    nft_set_end(b, peers);
    nft_set_end(b, macs);
}

/* Only IPv4 packets whose @field is in the /16 of @base. */
static void match_range(struct nftnl_rule *rule, uint32_t field, struct in_addr base)
{
    nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, field, 2, NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &base, 2);
}

static void match_vxlan(struct nftnl_rule *rule, const struct netplan *plan)
{
    const uint32_t id = plan->state->vxlan_id;
    const uint8_t network[3] = {(uint8_t)(id >> 16), (uint8_t)(id >> 8), (uint8_t)id};
    match_protocol(rule, IPPROTO_UDP);
    match_destination_port(rule, plan->state->vxlan_port);
    match_ipv4(rule);
    nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 12, sizeof(network), NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, network, sizeof(network));
}

/* Begin a rule for IPv4 packets from the device to an address in the /16 of @base. */
static struct nftnl_rule *from_mesh(struct nft_batch *b, const char *chain, struct in_addr base)
{
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, NETNAME_MESH);
    match_ipv4(rule);
    match_range(rule, match_ip4.destination, base);
    return rule;
}

static void drop_from_mesh(struct nft_batch *b, const char *chain)
{
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, NETNAME_MESH);
    rule_end_verdict(b, rule, NF_DROP);
}

/* Drop packets whose @field is a mesh or relay address, unless their device @key is one of ours. */
static void drop_off_device(struct nft_batch *b, const char *chain, uint32_t key, uint32_t field)
{
    const struct in_addr bases[] = {netname_mesh_address(0), netname_relay_address(0)};
    for (size_t i = 0; i < ARRAY_SIZE(bases); i++) {
        struct nftnl_rule *rule = nft_rule(b, chain);
        match_ipv4(rule);
        match_range(rule, field, bases[i]);
        match_device(rule, key, NFT_CMP_NEQ, NETNAME_MESH);
        match_device(rule, key, NFT_CMP_NEQ, "lo");
        rule_end_verdict(b, rule, NF_DROP);
    }
}

void ruleset_mesh_accept(struct nft_batch *b, const struct netplan *plan, const char *chain)
{
    if (plan->state->mesh_port == 0)
        return;
    struct nftnl_rule *rule;
    if (plan->link.dev[0]) {
        rule = nft_rule(b, chain);
        match_protocol(rule, IPPROTO_UDP);
        match_destination_port(rule, plan->state->mesh_port);
        match_ipv4(rule);
        match_address(rule, match_ip4.destination, NFT_CMP_EQ, plan->state->underlay);
        match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, plan->link.dev);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    rule = nft_rule(b, chain);
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, NETNAME_MESH);
    rule_end_verdict(b, rule, NF_ACCEPT);
}

/* Before the translation of published ports, which would answer at a mesh address too. */
static void build_raw(struct nft_batch *b, const struct netplan *plan)
{
    nft_base_chain(b, "mesh_raw", "filter", NF_INET_PRE_ROUTING, PRIORITY_RAW);
    ruleset_mesh_accept(b, plan, "mesh_raw");
    drop_off_device(b, "mesh_raw", NFT_META_IIFNAME, match_ip4.destination);
    drop_off_device(b, "mesh_raw", NFT_META_IIFNAME, match_ip4.source);
    if (!plan->linked)
        return;
    struct nftnl_rule *rule = nft_rule(b, "mesh_raw");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_EQ, plan->link.dev);
    match_ipv4(rule);
    match_source(rule, &match_ip4, match_ip4.ranges, false);
    nft_payload(rule, NFT_PAYLOAD_LL_HEADER, 6, NETNAME_MAC, NFT_REG_1);
    nft_find(rule, PLAIN_MACS, NFT_REG_1, true);
    rule_end_verdict(b, rule, NF_DROP);
}

static void build_input(struct nft_batch *b, const struct netplan *plan)
{
    const struct in_addr mesh = netname_mesh_address(0), relay = netname_relay_address(0);
    const uint16_t port = plan->state->mesh_port;
    nft_base_chain(b, "mesh_in", "filter", NF_INET_LOCAL_IN, PRIORITY_FILTER);
    struct nftnl_rule *rule = from_mesh(b, "mesh_in", mesh);
    match_vxlan(rule, plan);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "mesh_in");
    match_vxlan(rule, plan);
    match_source(rule, &match_ip4, PLAIN_PEERS, true);
    rule_end_verdict(b, rule, NF_DROP);
    rule = nft_rule(b, "mesh_in");
    match_device(rule, NFT_META_IIFNAME, NFT_CMP_NEQ, NETNAME_MESH);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = from_mesh(b, "mesh_in", relay);
    match_protocol(rule, IPPROTO_UDP);
    match_destination_port(rule, port);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "mesh_in");
    match_bits(rule, NFT_CT_STATE, STATE_ESTABLISHED | STATE_RELATED);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "mesh_in");
    match_protocol(rule, IPPROTO_ICMP);
    rule_end_verdict(b, rule, NF_ACCEPT);
    /* The bus, DRBD, and the ingress's requests to services on this node's own network. */
    rule = from_mesh(b, "mesh_in", mesh);
    match_protocol(rule, IPPROTO_TCP);
    rule_end_verdict(b, rule, NF_ACCEPT);
    drop_from_mesh(b, "mesh_in");
}

static void build_forward(struct nft_batch *b)
{
    const struct in_addr relay = netname_relay_address(0);
    const uint8_t syn = TCP_FLAG_SYN;
    nft_base_chain(b, "mesh_forward", "filter", NF_INET_FORWARD, PRIORITY_FILTER);
    struct nftnl_rule *rule = from_mesh(b, "mesh_forward", relay);
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_EQ, NETNAME_MESH);
    match_range(rule, match_ip4.source, relay);
    match_protocol(rule, IPPROTO_UDP);
    rule_end_verdict(b, rule, NF_ACCEPT);
    drop_from_mesh(b, "mesh_forward");
    /* Clients of published ports, and older containers, do not know the tunnel's MTU, and a
     * firewall may drop the ICMP message that would tell them. */
    rule = nft_rule(b, "mesh_forward");
    match_protocol(rule, IPPROTO_TCP);
    nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_OFFSET, 1, NFT_REG_1);
    nft_and(rule, NFT_REG_1, &syn, sizeof(syn));
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &syn, sizeof(syn));
    match_to_tunnel(rule);
    nft_clamp_mss(rule);
    nft_rule_end(b, rule);
}

/* After source translation, so a container's address here means that the packet is not for the
 * outside. */
static void build_output(struct nft_batch *b, const struct netplan *plan)
{
    const char *const ours[] = {NETNAME_TUNNEL, NETNAME_MESH, NETNAME_PORT_PREFIX "*", "lo"};
    const struct match_family *const families[] = {&match_ip4, &match_ip6};
    struct nftnl_rule *rule;
    nft_base_chain(b, "mesh_out", "filter", NF_INET_POST_ROUTING, PRIORITY_SRCNAT + 10);
    /* WireGuard's own packets are the most frequent, and need none of the checks. */
    const uint16_t ports[2] = {htons(plan->state->mesh_port), htons(plan->state->mesh_port)};
    rule = nft_rule(b, "mesh_out");
    match_protocol(rule, IPPROTO_UDP);
    nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 0, sizeof(ports), NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, ports, sizeof(ports));
    match_ipv4(rule);
    match_address(rule, match_ip4.source, NFT_CMP_EQ, plan->state->underlay);
    rule_end_verdict(b, rule, NF_ACCEPT);
    for (size_t i = 0; i < ARRAY_SIZE(ours); i++) {
        rule = nft_rule(b, "mesh_out");
        match_device(rule, NFT_META_OIFNAME, NFT_CMP_EQ, ours[i]);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    drop_off_device(b, "mesh_out", NFT_META_OIFNAME, match_ip4.destination);
    rule = nft_rule(b, "mesh_out");
    match_ipv4(rule);
    nft_next_hop(rule, false, NFT_REG_1);
    nft_find(rule, PLAIN_PEERS, NFT_REG_1, false);
    rule_end_verdict(b, rule, NF_ACCEPT);
    for (size_t i = 0; i < (plan->six ? 4U : 2U); i++) {
        const struct match_family *family = families[i / 2];
        rule = nft_rule(b, "mesh_out");
        match_family(rule, family);
        (i % 2 ? match_source : match_destination)(rule, family, family->ranges, false);
        rule_end_verdict(b, rule, NF_DROP);
    }
}

static void build_source(struct nft_batch *b, const struct netplan *plan)
{
    const struct in_addr own = plan->state->underlay;
    const struct in6_addr underlay = netip_from4(own), source = netip_from4(plan->source);
    nft_base_chain(b, "mesh_source", "nat", NF_INET_POST_ROUTING, PRIORITY_SRCNAT - 1);
    /* Masqueraded, a container's packet would pass for this node's VXLAN. */
    struct nftnl_rule *rule = nft_rule(b, "mesh_source");
    match_ipv4(rule);
    match_protocol(rule, IPPROTO_UDP);
    match_destination_port(rule, plan->state->vxlan_port);
    match_source(rule, &match_ip4, match_ip4.ranges, false);
    match_destination(rule, &match_ip4, "members", false);
    rule_end_verdict(b, rule, NF_DROP);
    if (plan->state->mesh_port == 0 || own.s_addr == 0)
        return;
    /* On a node with several addresses the route may choose one that peers do not know. */
    rule = nft_rule(b, "mesh_source");
    match_vxlan(rule, plan);
    match_destination(rule, &match_ip4, PLAIN_PEERS, false);
    match_address(rule, match_ip4.source, NFT_CMP_NEQ, own);
    rule_end_snat(b, rule, &underlay);
    if (!plan->by_hop)
        return;
    rule = nft_rule(b, "mesh_source");
    match_to_tunnel(rule);
    match_ipv4(rule);
    match_address(rule, match_ip4.source, NFT_CMP_EQ, own);
    rule_end_snat(b, rule, &source);
}

void ruleset_mesh_build(struct nft_batch *b, const struct netplan *plan)
{
    if (plan->state->mesh_port != 0) {
        build_sets(b, plan);
        build_raw(b, plan);
        build_input(b, plan);
        build_forward(b);
        build_output(b, plan);
    }
    if (plan->peers_n > 0)
        build_source(b, plan);
}
