/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/probe/trap.h"

#include "base/base.h"
#include "runtime/net/firewall/ruleset.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netname.h"
#include "runtime/net/probe/syn.h"

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <netinet/tcp.h>

#define TRAP_CHAIN "trap"

/* Compare the bits in @mask of a field of the transport header, which has @len bytes. */
static void match_field(struct nftnl_rule *rule, uint32_t at, uint32_t len, uint32_t mask,
                        uint32_t value)
{
    const uint32_t shift = 32 - 8 * len;
    const uint32_t mask_bytes = htonl(mask << shift), value_bytes = htonl(value << shift);
    nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, at, len, NFT_REG_1);
    if (mask != UINT32_MAX)
        nft_and(rule, NFT_REG_1, &mask_bytes, len);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &value_bytes, len);
}

void trap_match_probe(struct nftnl_rule *rule)
{
    match_protocol(rule, IPPROTO_TCP);
    match_field(rule, SYN_SEQ_AT, 4, ~SYN_SEQ_BITS, SYN_OUTSIDE);
    match_field(rule, SYN_WINDOW_AT, 2, UINT32_MAX, SYN_WINDOW);
}

static void end_trapped(struct nft_batch *b, struct nftnl_rule *rule, enum syn_origin origin)
{
    if (origin == SYN_OUTSIDE) /* that reply is for the node at the other end */
        match_device(rule, NFT_META_OIFNAME, NFT_CMP_NEQ, NETNAME_TUNNEL);
    nft_copy_to_group(rule, CLAIM_LOG_GROUP);
    rule_end_verdict(b, rule, NF_DROP);
}

static void build_origin(struct nft_batch *b, enum syn_origin origin)
{
    struct nftnl_rule *rule = nft_rule(b, TRAP_CHAIN);
    match_protocol(rule, IPPROTO_TCP);
    match_field(rule, SYN_ACK_AT, 4, UINT32_MAX, (uint32_t)origin + 1);
    match_field(rule, 2, 2, SYN_FIRST_PORT, SYN_FIRST_PORT);
    end_trapped(b, rule, origin);
    for (int six = 0; six < 2; six++) {
        const uint32_t quote_at = six ? 8 + 40 : 8 + 20; /* where an error quotes the TCP header */
        rule = nft_rule(b, TRAP_CHAIN);
        match_protocol(rule, six ? IPPROTO_ICMPV6 : IPPROTO_ICMP);
        match_field(rule, quote_at + SYN_SEQ_AT, 4, UINT32_MAX, origin);
        match_field(rule, quote_at, 2, SYN_FIRST_PORT, SYN_FIRST_PORT);
        end_trapped(b, rule, origin);
    }
    /* A probe that a foreign rule has diverted goes no further. */
    rule = nft_rule(b, TRAP_CHAIN);
    trap_match_probe(rule);
    match_field(rule, SYN_SEQ_AT, 4, ~1U, origin); /* with the reset that ends it */
    nft_copy_to_group(rule, CLAIM_LOG_GROUP);
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_NEQ, NETNAME_TUNNEL);
    match_device(rule, NFT_META_OIFNAME, NFT_CMP_NEQ, NETNAME_PORT_PREFIX "*");
    rule_end_verdict(b, rule, NF_DROP);
}

static void build_tracing(struct nft_batch *b, const char *chain, uint32_t hook, uint16_t port)
{
    nft_base_chain(b, chain, "filter", hook, PRIORITY_RAW - 50);
    for (uint32_t at = 0; at <= 2; at += 2) {
        struct nftnl_rule *rule = nft_rule(b, chain);
        match_field(rule, at, 2, UINT32_MAX, port);
        nft_trace(rule);
        nft_rule_end(b, rule);
    }
}

static void build_trap(struct nft_batch *b, const void *arg)
{
    const uint16_t *traced_port = arg;
    nft_base_chain(b, TRAP_CHAIN, "filter", NF_INET_POST_ROUTING, PRIORITY_SRCNAT + 5);
    /* Nearly all packets leave by these two rules. */
    struct nftnl_rule *rule = nft_rule(b, TRAP_CHAIN);
    match_protocol(rule, IPPROTO_TCP);
    match_field(rule, SYN_FLAGS_AT, 1, TH_SYN | TH_RST, 0);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, TRAP_CHAIN);
    match_protocol(rule, IPPROTO_UDP);
    rule_end_verdict(b, rule, NF_ACCEPT);
    build_origin(b, SYN_OUTSIDE);
    build_origin(b, SYN_TUNNEL);
    if (*traced_port) {
        build_tracing(b, "trace_in", NF_INET_PRE_ROUTING, *traced_port);
        build_tracing(b, "trace_out", NF_INET_LOCAL_OUT, *traced_port);
    }
    nft_batch_end(b);
}

int trap_sync(struct netlink *nl, struct ruleset_memory *memory, uint16_t traced_port,
              struct err *err)
{
    struct ruleset_result result;
    return ruleset_sync_table(nl, CLAIM_PROBE_TABLE, build_trap, &traced_port, memory, &result,
                              err);
}
