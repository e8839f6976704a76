/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_provider - sets and removes the TXT records for ACME DNS-01 challenges at the user's DNS
 * provider.
 *
 * "rfc2136" and "cloudflare" are built in. Any other name, or "lego:NAME", is handled by the
 * external ACME client lego (lego.h).
 *
 * A built-in provider adds and removes one value and keeps the others, because a name and its
 * wildcard have their proofs at the same record. It learns the zone and its name servers from the
 * provider, since a local resolver may have a zone of its own, or a wildcard that answers for any
 * name. Adding and removing are idempotent.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_DNS_PROVIDER_H
#define WHERRY_NODE_NETWORK_ACME_DNS_PROVIDER_H

#include "node/network/acme/order.h"

struct dns_provider {
    const char *name;
    /* Check the credentials. Returns ERR_INVALID if one is missing or malformed. Pure. */
    int (*validate)(const struct site_secrets *secrets, struct err *err);
    /* Add the order's TXT value at @name, which has no final dot. Append the addresses of the
     * zone's name servers to @servers. Blocking. */
    int (*add)(const struct order *order, const char *name, struct lookup *servers,
               struct err *err);
    /* Remove the order's TXT value from @name. Blocking. */
    int (*remove)(const struct order *order, const char *name, struct err *err);
};

extern const struct dns_provider dns_cloudflare, dns_rfc2136;

/* Return the built-in provider that @settings name, or NULL if they name none. */
const struct dns_provider *dns_provider_built_in(const struct acme_settings *settings);

/* Return lego's name for the provider in @settings, or NULL if no provider is set or the provider
 * is built in. Borrowed. */
const char *dns_provider_of_lego(const struct acme_settings *settings);

/* Return true if @settings have a DNS provider, or a hook (the admin's own script that sets DNS
 * records). */
bool dns_provider_or_hook(const struct acme_settings *settings);

/* Check the DNS provider that is set in @keys. Returns ERR_INVALID if its name or credentials are
 * unusable, or if it needs lego and this node does not have lego. */
int dns_provider_check(const struct site_keys *keys, struct err *err);

#endif
