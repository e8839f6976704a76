/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tenant_names - decides by which names a tenant's service answers to other stacks and to nodes.
 * Only for use inside node/network/dns.
 *
 * A tenant chooses the names of its services, and they must not get traffic that was meant for
 * something else. So a lookup goes through the rounds of enum name_round until one finds the name.
 * Each place that matches a name with a service asks tenant_names_admit().
 *
 * A name is "qualified" if the service's stack is part of it, as in web.shop, shop_web and
 * shop-web-1. All others are "plain", and belong to the stack that had them first in any of the
 * asker's networks (store/network/dns_claim.h).
 */
#ifndef WHERRY_NODE_NETWORK_DNS_TENANT_NAMES_H
#define WHERRY_NODE_NETWORK_DNS_TENANT_NAMES_H

#include "node/network/dns/names.h"

struct named_service;
struct named_task;

enum name_round {
    ROUND_TRUSTED,   /* the asker's stack, the stacks of no tenant, nodes and users' records */
    ROUND_QUALIFIED, /* the qualified names of tenants */
    ROUND_PLAIN,     /* the plain names that tenants own */
    ROUND_AMBIGUOUS, /* qualified names that look like tasks.NAME or NAME.NETWORK */
};

struct tenant_names {
    int64_t *stacks; /* the IDs of the tenants' stacks */
    size_t stacks_n;
    struct token *tokens; /* all of them, if there is such a stack */
    size_t tokens_n;
    struct name_claim {
        char *text; /* "db in shared" */
        char *stack;
        int64_t rank; /* the lowest owns the name */
    } * claims;       /* by text, then rank */
    size_t claims_n;
};

/* Begin the index names->tenants. Call this before the services are read. */
void tenant_names_read(struct names *names);

/* Add the claims of @row, which must still be whole. Returns false if it is not a tenant's. */
bool tenant_names_add(struct names *names, const struct service *row);

/* Complete the index. Call this after the tasks have been read. */
void tenant_names_finish(struct names *names);

/* Free what @tenants holds, but not @tenants itself. */
void tenant_names_release(struct tenant_names *tenants);

/* Return true if @s may answer to @asker in names->round. @plain is the name that has matched, in
 * lower case, or NULL for a qualified name. @asker is NULL if a node is asking. */
bool tenant_names_admit(const struct names *names, const struct named_task *asker,
                        const struct named_service *s, const char *plain);

#endif
