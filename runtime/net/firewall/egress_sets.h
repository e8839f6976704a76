/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_sets - the sets and maps of the nftables table that limits the outgoing
 * connections of services (ruleset_egress.h). Pure.
 */
#ifndef WHERRY_RUNTIME_NET_FIREWALL_EGRESS_SETS_H
#define WHERRY_RUNTIME_NET_FIREWALL_EGRESS_SETS_H

#include "runtime/net/firewall/nft.h"
#include "runtime/net/firewall/ruleset_egress.h"

/* the set of veths of containers with egress rules */
#define EGRESS_RESTRICTED "restricted"

/* The names of the sets for one IP family. */
struct egress_family {
    bool six;
    const struct match_family *match;
    /* The sets @inside and @sites hold the addresses in the fields of struct egress_plan with the
     * same names. @closed holds all ranges that do not count as the internet. ruleset_egress.h
     * describes the other sets. */
    const char *inside, *closed, *resolved, *active, *blocked, *sites;
};
extern const struct egress_family egress_families[2];

/* For each enum egress_layer, the name of the map from a container's veth to its service's chain.
 */
extern const char *const egress_layer_maps[EGRESS_LAYERS];

/* Write to @out the name of the chain for the rule of @service in @layer. The name changes whenever
 * the rule does. */
void egress_sets_chain_name(const struct egress_service *service, enum egress_layer layer,
                            char out[NFT_KEY_MAX]);

/*
 * Append all sets and maps of @plan to the batch @b, which must already have the chains that the
 * maps lead to.
 */
void egress_sets_build(struct nft_batch *b, const struct egress_plan *plan);

#endif
