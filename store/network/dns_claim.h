/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_claim - a stack's claim to a DNS name in a network.
 *
 * Many stacks have a service called "web", so a deploy is not refused for that. Instead, the name
 * means the service of the stack that had it first (node/network/dns/tenant_names.h). Where other
 * stacks can come in, the state records who that is, in a kept name of the kind OWNED_DNS_NAME
 * (store/owner.h). Rows with lower IDs are older claims.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_NETWORK_DNS_CLAIM_H
#define WHERRY_STORE_NETWORK_DNS_CLAIM_H

#include "store/model.h"

struct store;

enum {
    DNS_CLAIM_LEVEL = 12,
};

/* Between the name and the network in a claim: "db in shared". */
#define DNS_CLAIM_SEPARATOR " in "

/* @claim is borrowed. @is_recorded is false in a network that only the service's own stack may
 * join, where the state keeps no rows. */
typedef void (*dns_claim_cb)(void *arg, const char *claim, bool is_recorded);

/* Call @cb with the claim to each name that @service has chosen, in each of its networks. These are
 * its own name, its aliases, its hostname and its x-wherry.names. A claim may come twice. */
void dns_claims_of_service(struct store *store, const struct service *service, dns_claim_cb cb,
                           void *arg);

/* Return the claim to @name in @network as a new string, in which the name is in lower case. */
char *dns_claim_new(const char *name, const char *network);

#endif
