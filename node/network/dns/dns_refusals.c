/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/dns/dns_refusals.h"

#include "base/base.h"
#include "node/network/dns/dns_internal.h"

/* The list is in the order of first_ms. */
static void forget(struct dns *dns, size_t at, size_t n)
{
    dns->refusals_n -= n;
    if (n > 0)
        memmove(&dns->refusals[at], &dns->refusals[at + n],
                (dns->refusals_n - at) * sizeof(*dns->refusals));
}

static void expire(struct dns *dns, int64_t now_ms)
{
    size_t n = 0;
    while (n < dns->refusals_n && now_ms - dns->refusals[n].first_ms > DNS_REFUSAL_MS)
        n++;
    forget(dns, 0, n);
}

void dns_refusals_add(struct dns *dns, int64_t service_id, const char *name, int64_t now_ms)
{
    struct dns_refusal added = {.service_id = service_id, .count = 1, .first_ms = now_ms};
    size_t own = 0, oldest = 0;
    str_fill(added.name, sizeof(added.name), name);
    expire(dns, now_ms);
    for (size_t i = dns->refusals_n; i-- > 0;) {
        if (dns->refusals[i].service_id != service_id)
            continue;
        if (str_equal(dns->refusals[i].name, added.name)) {
            dns->refusals[i].count++;
            return;
        }
        own++;
        oldest = i;
    }
    if (own == DNS_REFUSALS_EACH_MAX || dns->refusals_n == DNS_REFUSALS_MAX)
        forget(dns, oldest, 1);
    LIST_ADD(dns->refusals) = added;
}

const struct dns_refusal *dns_refusals(struct dns *dns, int64_t now_ms, size_t *ret_n)
{
    *ret_n = 0;
    if (!dns)
        return NULL;
    expire(dns, now_ms);
    *ret_n = dns->refusals_n;
    return dns->refusals;
}
