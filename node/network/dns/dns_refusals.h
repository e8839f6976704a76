/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_refusals - the lookups that egress rules have refused on this node lately, for `why`.
 *
 * Kept in memory, for an hour and a few of each service. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_DNS_REFUSALS_H
#define WHERRY_NODE_NETWORK_DNS_DNS_REFUSALS_H

#include "base/net/egress_rule.h"

struct dns;

enum {
    DNS_REFUSALS_MAX = 2048,
    DNS_REFUSALS_EACH_MAX = 16, /* of one service */
    DNS_REFUSAL_MS = 3600 * 1000,
};

struct dns_refusal {
    int64_t service_id;
    int64_t count;
    int64_t first_ms; /* boot time */
    char name[EGRESS_NAME_SIZE];
};

/* Count a lookup of @name. Where there are too many, it takes the place of the oldest. */
void dns_refusals_add(struct dns *dns, int64_t service_id, const char *name, int64_t now_ms);

/* Those of the last hour, *@ret_n of them. Borrowed until the loop turns. @dns may be NULL. */
const struct dns_refusal *dns_refusals(struct dns *dns, int64_t now_ms, size_t *ret_n);

#endif
