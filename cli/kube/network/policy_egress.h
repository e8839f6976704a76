/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_egress - translate what a NetworkPolicy's egress rules allow outside the cluster into
 * entries of x-wherry.egress.
 */
#ifndef WHERRY_CLI_KUBE_NETWORK_POLICY_EGRESS_H
#define WHERRY_CLI_KUBE_NETWORK_POLICY_EGRESS_H

#include "cli/kube/network/site_routes.h"

/* Add the entries for @rule to @entries. The list stops growing one entry above EGRESS_ENTRIES_MAX,
 * the limit of an egress rule. */
void kube_egress_entries(struct kube *k, const struct yaml *rule, struct kube_words *entries);

/* Add @word to @words, unless it is there already or the list is above that limit. */
void kube_egress_add(struct kube *k, struct kube_words *words, const char *word);

/* True if @rule only lets pods ask the cluster's name server, which they always may here. */
bool kube_is_dns_rule(struct kube *k, const struct yaml *rule);

#endif
