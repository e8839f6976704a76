/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_egress - translate what a NetworkPolicy's egress rules allow outside the cluster into
 * entries of x-wherry.egress.
 */
#ifndef WHERRY_CLI_KUBE_NETWORK_KUBE_EGRESS_H
#define WHERRY_CLI_KUBE_NETWORK_KUBE_EGRESS_H

#include "cli/kube/network/kube_sites.h"

/* Translate the NetworkPolicy egress rule @rule, and add the resulting entries to @entries. The
 * list stops growing at EGRESS_ENTRIES_MAX + 1 entries, so the caller can tell that the limit of
 * x-wherry.egress was exceeded. */
void kube_egress_entries(struct kube *k, const struct yaml *rule, struct kube_words *entries);

/* Add @word to @words, unless it is there already or the list has more than EGRESS_ENTRIES_MAX
 * entries. */
void kube_egress_add(struct kube *k, struct kube_words *words, const char *word);

/* True if @rule only allows queries to the cluster's DNS server, which Wherry always allows. */
bool kube_egress_is_dns_rule(struct kube *k, const struct yaml *rule);

#endif
