/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ruleset_egress_sets - the sets and maps of the egress table (ruleset_egress.h). Pure.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_RULESET_EGRESS_SETS_H
#define WHERRY_RUNTIME_NET_FIREWALL_RULESET_EGRESS_SETS_H

#include "runtime/net/firewall/nft.h"
#include "runtime/net/firewall/ruleset_egress.h"

#define EGRESS_RESTRICTED "restricted" /* the devices of containers under a rule */

/* The names of the sets of IPv4 or IPv6. */
struct egress_family {
    bool six;
    const struct match_family *match;
    /*
     * The sets inside and sites have those addresses of struct egress_plan, and closed has all
     * ranges that are not the internet. ruleset_egress.h describes the others.
     */
    const char *inside, *closed, *resolved, *active, *blocked, *sites;
};
extern const struct egress_family egress_families[2];

/* The maps from a device to its chain, by layer. */
extern const char *const egress_layer_maps[EGRESS_LAYERS];

/* The name of the chain for one rule of @service. It changes with the rule. */
void ruleset_egress_chain_name(const struct egress_service *service, enum egress_layer layer,
                               char out[NFT_KEY_MAX]);

/*
 * Append all sets and maps of @plan to the batch @b, which must already have the chains that the
 * maps lead to.
 */
void ruleset_egress_build_sets(struct nft_batch *b, const struct egress_plan *plan);

#endif
