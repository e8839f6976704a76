/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/ruleset_egress.h"

#include "base/base.h"
#include "base/digest.h"
#include "runtime/net/firewall/egress_sets.h"
#include "runtime/net/firewall/nft_dynamic.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netname.h"

#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

enum {
    PRIORITY_BEHIND_CONNTRACK = -190,
    ID_REGISTERS = EGRESS_ID_BYTES / 4,
};

static const uint32_t visitor_mark = NETNAME_MARK_VISITOR;

/* One rule of a service, while its chain is built. */
struct chain {
    struct nft_batch *batch;
    const struct egress_service *service;
    enum egress_layer layer;
    char name[NFT_KEY_MAX];
};

void ruleset_egress_id(int64_t service_id, enum egress_layer layer, const char *text,
                       unsigned char out[EGRESS_ID_BYTES])
{
    unsigned char digest[DIGEST_BYTES];
    cleanup_free char *all = str_printf("%" PRId64 " %d %s", service_id, layer, str_or_empty(text));
    digest_of(all, strlen(all), digest);
    memcpy(out, digest, EGRESS_ID_BYTES);
}

static void end_goto(struct nft_batch *b, struct nftnl_rule *rule, const char *chain)
{
    nft_verdict(rule, NFT_GOTO, chain);
    nft_rule_end(b, rule);
}

static void end_allow(const struct chain *c, struct nftnl_rule *rule)
{
    if (c->layer == EGRESS_ADMIN)
        end_goto(c->batch, rule, "own");
    else
        rule_end_verdict(c->batch, rule, NF_ACCEPT);
}

void ruleset_egress_match_ports(struct nftnl_rule *rule, const struct egress_entry *entry)
{
    const uint16_t first = htons(entry->first_port), last = htons(entry->last_port);
    if (entry->protocol)
        match_protocol(rule, entry->protocol);
    if (entry->first_port && first == last) {
        match_destination_port(rule, entry->first_port);
    } else if (entry->first_port) {
        nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 2, 2, NFT_REG_1);
        nft_compare(rule, NFT_CMP_GTE, NFT_REG_1, &first, sizeof(first));
        nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 2, 2, NFT_REG_1);
        nft_compare(rule, NFT_CMP_LTE, NFT_REG_1, &last, sizeof(last));
    }
}

/* Begin a rule for the packets of @family that have the protocol and ports of @entry. */
static struct nftnl_rule *entry_rule(const struct chain *c, const struct egress_entry *entry,
                                     const struct egress_family *family)
{
    struct nftnl_rule *rule = nft_rule(c->batch, c->name);
    match_family(rule, family->match);
    ruleset_egress_match_ports(rule, entry);
    return rule;
}

/* Load the ID of @text, and the destination. */
static void load_key(struct nftnl_rule *rule, const struct chain *c, const char *text,
                     const struct match_family *family)
{
    unsigned char id[EGRESS_ID_BYTES];
    ruleset_egress_id(c->service->id, c->layer, text, id);
    for (size_t i = 0; i < ID_REGISTERS; i++)
        nft_immediate(rule, NFT_REG32_00 + (uint32_t)i, id + 4 * i, 4);
    nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, family->destination, family->len,
                NFT_REG32_00 + ID_REGISTERS);
}

static struct nftnl_rule *name_rule(const struct chain *c, const struct egress_entry *entry,
                                    const struct egress_family *family, const char *set)
{
    struct nftnl_rule *rule = entry_rule(c, entry, family);
    load_key(rule, c, entry->name, family->match);
    nft_find(rule, set, NFT_REG_1, false);
    return rule;
}

/* The first rule has no verdict, because it ends early when "active" is full. */
static void build_name(const struct chain *c, const struct egress_entry *entry,
                       const struct egress_family *family)
{
    struct nftnl_rule *rule = name_rule(c, entry, family, family->resolved);
    load_key(rule, c, entry->name, family->match);
    nft_dynamic_refresh(rule, family->active, NFT_REG_1);
    nft_rule_end(c->batch, rule);
    end_allow(c, name_rule(c, entry, family, family->resolved));
    rule = name_rule(c, entry, family, family->active);
    match_bits(rule, NFT_CT_STATE, STATE_ESTABLISHED);
    load_key(rule, c, entry->name, family->match);
    nft_dynamic_refresh(rule, family->active, NFT_REG_1);
    end_allow(c, rule);
}

void ruleset_egress_match_subnet(struct nftnl_rule *rule, const struct network_prefix *subnet)
{
    const struct match_family *family = netprefix_is4(subnet) ? &match_ip4 : &match_ip6;
    unsigned char mask[sizeof(struct in6_addr)] = {0};
    size_t len;
    for (unsigned bit = 0; bit < netprefix_bits(subnet); bit++)
        mask[bit / 8] |= (unsigned char)(0x80U >> bit % 8);
    nft_payload(rule, NFT_PAYLOAD_NETWORK_HEADER, family->destination, family->len, NFT_REG_1);
    nft_and(rule, NFT_REG_1, mask, family->len);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, netip_bytes(&subnet->address, &len), family->len);
}

static void build_entry(const struct chain *c, const struct egress_entry *entry,
                        const struct egress_family *family)
{
    if (entry->kind == EGRESS_NAME) {
        build_name(c, entry, family);
        return;
    }
    if (entry->kind == EGRESS_SUBNET && netprefix_is4(&entry->subnet) == family->six)
        return;
    struct nftnl_rule *rule = entry_rule(c, entry, family);
    if (entry->kind == EGRESS_INTERNET)
        match_destination(rule, family->match, family->closed, true);
    else if (entry->kind == EGRESS_SUBNET && netprefix_bits(&entry->subnet) > 0)
        ruleset_egress_match_subnet(rule, &entry->subnet);
    end_allow(c, rule);
}

static void build_sites(const struct chain *c, const struct egress_entry *entry,
                        const struct egress_family *family)
{
    static const uint16_t ports[] = {80, 443};
    for (size_t i = 0; i < ARRAY_SIZE(ports) && entry->kind == EGRESS_INTERNET; i++) {
        struct nftnl_rule *rule = entry_rule(c, entry, family);
        match_destination(rule, family->match, family->sites, false);
        match_protocol(rule, IPPROTO_TCP);
        match_destination_port(rule, ports[i]);
        nft_immediate(rule, NFT_REG_1, &visitor_mark, sizeof(visitor_mark));
        nft_set_mark(rule, NFT_REG_1);
        end_allow(c, rule);
    }
}

/* Count the packet if its destination is known, or else add that. The port is conntrack's, which
 * unlike the header's bytes is constant for ICMP. */
static void build_record(const struct chain *c, const struct egress_family *family, bool known)
{
    const uint32_t behind = NFT_REG32_00 + ID_REGISTERS + family->match->len / 4;
    struct nftnl_rule *rule = nft_rule(c->batch, c->name);
    match_family(rule, family->match);
    if (!known)
        nft_dynamic_limit(rule, EGRESS_RECORD_PER_MINUTE, EGRESS_RECORD_BURST);
    load_key(rule, c, c->service->rules[c->layer].text, family->match);
    nft_meta(rule, NFT_META_L4PROTO, behind);
    nft_ct_original(rule, NFT_CT_PROTO_DST, behind + 1);
    if (known)
        nft_find(rule, family->blocked, NFT_REG_1, false);
    else
        nft_dynamic_count(rule, family->blocked, NFT_REG_1);
    end_goto(c->batch, rule, "refuse");
}

static void build_chain(struct nft_batch *b, const struct egress_service *service,
                        enum egress_layer layer)
{
    const struct egress_rule *rule = &service->rules[layer];
    struct chain c = {.batch = b, .service = service, .layer = layer};
    egress_sets_chain_name(service, layer, c.name);
    if (!rule->restricts || !nft_chain(b, c.name))
        return;
    for (size_t f = 0; f < ARRAY_SIZE(egress_families); f++) {
        for (size_t i = 0; i < rule->entries_n; i++)
            build_entry(&c, &rule->entries[i], &egress_families[f]);
        /* These come last, so that a listed site sees the container's own address. */
        for (size_t i = 0; i < rule->entries_n; i++)
            build_sites(&c, &rule->entries[i], &egress_families[f]);
        build_record(&c, &egress_families[f], true);
        build_record(&c, &egress_families[f], false);
    }
    end_goto(b, nft_rule(b, c.name), "refuse");
    nft_chain_end(b);
}

static void build_dispatch(struct nft_batch *b, const char *chain, enum egress_layer layer)
{
    struct nftnl_rule *rule = nft_rule(b, chain);
    nft_meta(rule, NFT_META_IIFNAME, NFT_REG_1);
    nft_map(rule, egress_layer_maps[layer], NFT_REG_1, NFT_REG_VERDICT);
    nft_rule_end(b, rule);
}

static void build_refuse(struct nft_batch *b)
{
    nft_fixed_chain(b, "refuse");
    struct nftnl_rule *rule = nft_rule(b, "refuse");
    match_protocol(rule, IPPROTO_TCP);
    nft_reject(rule, NFT_REJECT_TCP_RST, 0);
    nft_rule_end(b, rule);
    rule_end_refuse(b, nft_rule(b, "refuse"));
}

static void build_hook(struct nft_batch *b)
{
    nft_base_chain(b, "egress", "filter", NF_INET_PRE_ROUTING, PRIORITY_BEHIND_CONNTRACK);
    struct nftnl_rule *rule = nft_rule(b, "egress");
    nft_meta(rule, NFT_META_IIFNAME, NFT_REG_1);
    nft_find(rule, EGRESS_RESTRICTED, NFT_REG_1, true);
    rule_end_verdict(b, rule, NF_ACCEPT);
    rule = nft_rule(b, "egress");
    match_direction(rule, DIRECTION_REPLY);
    rule_end_verdict(b, rule, NF_ACCEPT);
    for (size_t f = 0; f < ARRAY_SIZE(egress_families); f++) {
        rule = nft_rule(b, "egress");
        match_family(rule, egress_families[f].match);
        match_destination(rule, egress_families[f].match, egress_families[f].inside, false);
        rule_end_verdict(b, rule, NF_ACCEPT);
    }
    /* Late packets of inbound connections, and errors about outbound ones, are no attempts. */
    rule = nft_rule(b, "egress");
    match_bits(rule, NFT_CT_STATE, STATE_INVALID | STATE_RELATED);
    rule_end_verdict(b, rule, NF_DROP);
    build_dispatch(b, "egress", EGRESS_ADMIN);
    end_goto(b, nft_rule(b, "egress"), "own");
}

static struct nftnl_rule *visitor_rule(struct nft_batch *b, const char *chain,
                                       const struct egress_family *family)
{
    struct nftnl_rule *rule = nft_rule(b, chain);
    match_family(rule, family->match);
    nft_meta(rule, NFT_META_MARK, NFT_REG_1);
    nft_compare(rule, NFT_CMP_EQ, NFT_REG_1, &visitor_mark, sizeof(visitor_mark));
    return rule;
}

/* The first translation wins, so this one comes before that of published ports. */
static void build_visitors(struct nft_batch *b, const struct egress_plan *plan)
{
    static const char *const sources[] = {"192.0.2.1", "2001:db8::1"}; /* RFC 5737, RFC 3849 */
    nft_base_chain(b, "to_ingress", "nat", NF_INET_PRE_ROUTING, PRIORITY_DSTNAT - 1);
    nft_base_chain(b, "as_visitor", "nat", NF_INET_LOCAL_IN, PRIORITY_SRCNAT);
    for (size_t f = 0; f < ARRAY_SIZE(egress_families); f++) {
        const struct egress_family *family = &egress_families[f];
        struct in6_addr source;
        size_t len;
        if (netip_is_none(&plan->ingress[family->six]))
            continue;
        struct nftnl_rule *rule = visitor_rule(b, "to_ingress", family);
        nft_immediate(rule, NFT_REG_1, netip_bytes(&plan->ingress[family->six], &len),
                      family->match->len);
        nft_nat(rule, family->match->number, NFT_NAT_DNAT, NFT_REG_1, 0);
        nft_rule_end(b, rule);
        check(netip_parse(sources[family->six], &source));
        rule_end_snat(b, visitor_rule(b, "as_visitor", family), &source);
    }
}

void ruleset_egress_build(struct nft_batch *b, const void *plan)
{
    const struct egress_state *state = &((const struct egress_plan *)plan)->state;
    for (size_t i = 0; i < state->services_n; i++) {
        build_chain(b, &state->services[i], EGRESS_ADMIN);
        build_chain(b, &state->services[i], EGRESS_OWN);
    }
    egress_sets_build(b, plan);
    build_refuse(b);
    nft_fixed_chain(b, "own");
    build_dispatch(b, "own", EGRESS_OWN);
    build_hook(b);
    build_visitors(b, plan);
    nft_batch_end(b);
}
