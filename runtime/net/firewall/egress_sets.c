/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/firewall/egress_sets.h"

#include "base/base.h"
#include "base/digest.h"
#include "runtime/net/firewall/nft_dynamic.h"
#include "runtime/net/firewall/ruleset_match.h"
#include "runtime/net/netname.h"

#include <linux/netfilter/nf_tables.h>

enum {
    DYNAMIC_MAX = 16384,
    ACTIVE_MS = 6 * 3600 * 1000, /* well above TCP's keepalive time */
    TYPE_BITS = 6,               /* of each part of a set's key type */
};

const struct egress_family egress_families[2] = {
    {false, &match_ip4, "inside", "closed", "resolved", "active", EGRESS_BLOCKED4, "sites"},
    {true, &match_ip6, "inside6", "closed6", "resolved6", "active6", EGRESS_BLOCKED6, "sites6"},
};

const char *const egress_layer_maps[EGRESS_LAYERS] = {"admin_rules", "own_rules"};

void egress_sets_chain_name(const struct egress_service *service, enum egress_layer layer,
                            char out[NFT_KEY_MAX])
{
    unsigned char id[EGRESS_ID_BYTES];
    char hex[2 * EGRESS_ID_BYTES + 1];
    ruleset_egress_id(service->id, layer, service->rules[layer].text, id);
    hex_encode(id, sizeof(id), hex);
    snprintf(out, NFT_KEY_MAX, "%s_%s", layer == EGRESS_ADMIN ? "admin" : "own", hex);
}

static void add_devices(struct nft_set *set, const struct egress_service *service,
                        const char *chain)
{
    for (size_t i = 0; i < service->devices_n; i++) {
        char device[NETNAME_NAME] = {0};
        str_fill(device, sizeof(device), service->devices[i]);
        if (chain)
            nft_set_add_goto(set, device, chain);
        else
            nft_set_add(set, device, NULL, NULL);
    }
}

static void build_devices(struct nft_batch *b, const struct egress_state *state)
{
    struct nft_set *set = nft_set(b, EGRESS_RESTRICTED, NFT_TYPE_IFNAME, NETNAME_NAME);
    nft_set_loose(set);
    for (size_t i = 0; i < state->services_n; i++)
        add_devices(set, &state->services[i], NULL);
    nft_set_end(b, set);
    for (enum egress_layer layer = EGRESS_ADMIN; layer < EGRESS_LAYERS; layer++) {
        set = nft_set(b, egress_layer_maps[layer], NFT_TYPE_IFNAME, NETNAME_NAME);
        nft_set_data(set, NFT_DATA_VERDICT, 0);
        nft_set_loose(set);
        for (size_t i = 0; i < state->services_n; i++) {
            char chain[NFT_KEY_MAX];
            egress_sets_chain_name(&state->services[i], layer, chain);
            if (state->services[i].rules[layer].restricts)
                add_devices(set, &state->services[i], chain);
        }
        nft_set_end(b, set);
    }
}

static void build_addresses(struct nft_batch *b, const char *name, const struct in6_addr *addresses,
                            size_t n, const struct egress_family *family)
{
    struct nft_set *set = nft_set(b, name, family->match->type, family->match->len);
    size_t len;
    nft_set_loose(set);
    for (size_t i = 0; i < n; i++)
        if (netip_is4(&addresses[i]) != family->six)
            nft_set_add(set, netip_bytes(&addresses[i], &len), NULL, NULL);
    nft_set_end(b, set);
}

static int compare_prefixes(const void *a, const void *b)
{
    const struct network_prefix *x = a, *y = b;
    const int by_address = netip_compare(&x->address, &y->address);
    return by_address ? by_address : x->length - y->length;
}

/* All that is not the internet. The kernel takes no ranges that overlap, and of two prefixes that
 * do, one contains the other. */
static void build_closed(struct nft_batch *b, const struct egress_plan *plan,
                         const struct egress_family *family)
{
    size_t n, len;
    cleanup_free struct network_prefix *ranges = egress_private_ranges(family->six, &n);
    const struct network_prefix *outer = NULL;
    for (size_t i = 0; i < plan->state.nodes_n + plan->local_n; i++) {
        const struct network_prefix *p =
            i < plan->local_n ? &plan->local[i] : &plan->state.nodes[i - plan->local_n];
        if (netprefix_is4(p) != family->six)
            ARRAY_ADD(ranges, n) = netprefix_around(&p->address, p->length);
    }
    qsort(ranges, n, sizeof(*ranges), compare_prefixes);
    struct nft_set *set = nft_set(b, family->closed, family->match->type, family->match->len);
    nft_set_intervals(set);
    for (size_t i = 0; i < n; i++) {
        if (outer && netprefix_contains(outer, &ranges[i].address))
            continue;
        outer = &ranges[i];
        const struct in6_addr last = netprefix_last(outer);
        nft_set_add(set, netip_bytes(&outer->address, &len), netip_bytes(&last, &len), NULL);
    }
    nft_set_end(b, set);
}

static void add_resolved(struct nft_set *set, const struct egress_history *history,
                         enum egress_layer layer, const struct egress_entry *entry, bool six)
{
    unsigned char key[EGRESS_ID_BYTES + sizeof(struct in6_addr)];
    size_t len;
    ruleset_egress_id(history->service_id, layer, entry->name, key);
    for (size_t i = 0; i < history->answers_n; i++) {
        const struct egress_answer *answer = &history->answers[i];
        if (netip_is4(&answer->address) == six || (layer == EGRESS_ADMIN && !answer->trusted) ||
            !egress_entry_matches(entry, answer->name) || egress_is_metadata(&answer->address))
            continue;
        const void *bytes = netip_bytes(&answer->address, &len);
        memcpy(key + EGRESS_ID_BYTES, bytes, len);
        nft_set_add(set, key, NULL, NULL);
    }
}

static void build_names(struct nft_batch *b, const struct egress_plan *plan,
                        const struct egress_family *family)
{
    const uint32_t type =
        nft_type_pair(NFT_TYPE_MARK, NFT_TYPE_MARK) << TYPE_BITS | (uint32_t)family->match->type;
    const uint32_t len = EGRESS_ID_BYTES + family->match->len;
    struct nft_set *set = nft_set(b, family->resolved, type, len);
    nft_set_loose(set);
    for (size_t i = 0; i < plan->state.services_n; i++) {
        const struct egress_service *service = &plan->state.services[i];
        const struct egress_history *history = egress_answers_of(&plan->answers, service->id);
        for (enum egress_layer layer = EGRESS_ADMIN; history && layer < EGRESS_LAYERS; layer++)
            for (size_t k = 0; k < service->rules[layer].entries_n; k++)
                if (service->rules[layer].entries[k].kind == EGRESS_NAME)
                    add_resolved(set, history, layer, &service->rules[layer].entries[k],
                                 family->six);
    }
    nft_set_end(b, set);
    nft_dynamic_set(b,
                    &(struct nft_dynamic_set){family->active, type, len, DYNAMIC_MAX, ACTIVE_MS});
    const uint32_t with_port =
        type << 2 * TYPE_BITS | nft_type_pair(NFT_TYPE_PROTOCOL, NFT_TYPE_SERVICE);
    nft_dynamic_set(b, &(struct nft_dynamic_set){family->blocked, with_port, len + 8, DYNAMIC_MAX,
                                                 EGRESS_BLOCKED_MS});
}

void egress_sets_build(struct nft_batch *b, const struct egress_plan *plan)
{
    build_devices(b, &plan->state);
    for (size_t i = 0; i < ARRAY_SIZE(egress_families); i++) {
        build_addresses(b, egress_families[i].inside, plan->inside, plan->inside_n,
                        &egress_families[i]);
        build_addresses(b, egress_families[i].sites, plan->sites, plan->sites_n,
                        &egress_families[i]);
        build_closed(b, plan, &egress_families[i]);
        build_names(b, plan, &egress_families[i]);
    }
}
