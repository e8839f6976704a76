/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_refusals - records the DNS lookups that this node has refused because of egress rules (limits
 * on outgoing connections), so that `wherry why` can show them.
 *
 * Entries are kept in memory for an hour, and only a few for each service. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_DNS_REFUSALS_H
#define WHERRY_NODE_NETWORK_DNS_DNS_REFUSALS_H

#include "base/net/egress_rule.h"

struct dns;

enum {
    DNS_REFUSALS_MAX = 2048,
    DNS_REFUSALS_EACH_MAX = 16,   /* entries for one service */
    DNS_REFUSAL_MS = 3600 * 1000, /* how long an entry is kept */
};

struct dns_refusal {
    int64_t service_id;
    int64_t count;    /* how often the service was refused @name */
    int64_t first_ms; /* time of the first refusal, on the boot clock */
    char name[EGRESS_NAME_SIZE];
};

/* Count a refused lookup of @name by @service_id at @now_ms, on the boot clock. If the list is
 * full, a new entry replaces the oldest. */
void dns_refusals_add(struct dns *dns, int64_t service_id, const char *name, int64_t now_ms);

/* Return the entries of the last hour, and set *@ret_n to their number. The array is borrowed until
 * the caller returns to the event loop. If @dns is NULL, there are no entries. */
const struct dns_refusal *dns_refusals(struct dns *dns, int64_t now_ms, size_t *ret_n);

#endif
