/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_provider - the TXT records of DNS-01 at the user's DNS provider.
 *
 * "rfc2136" and "cloudflare" are built in. Any other name, or "lego:NAME", is left to lego.h.
 *
 * A built-in provider adds and removes one value and keeps the others, because a name and its
 * wildcard have their proofs at the same record. It learns the zone and its name servers from the
 * provider, since a local resolver may have a zone of its own, or a wildcard that answers for any
 * name. Doing a thing twice is fine.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_DNS_PROVIDER_H
#define WHERRY_NODE_NETWORK_ACME_DNS_PROVIDER_H

#include "node/network/acme/order.h"

struct dns_provider {
    const char *name;
    /* ERR_INVALID if a credential is missing or malformed. Pure. */
    int (*validate)(const struct site_secrets *secrets, struct err *err);
    /* Add the order's TXT value at @name, which has no final dot. Append the addresses of the
     * zone's name servers to @servers. Blocking. */
    int (*add)(const struct order *order, const char *name, struct lookup *servers,
               struct err *err);
    /* Remove it. Blocking. */
    int (*remove)(const struct order *order, const char *name, struct err *err);
};

extern const struct dns_provider dns_cloudflare, dns_rfc2136;

/* The built-in provider of @settings, or NULL. */
const struct dns_provider *dns_provider_built_in(const struct acme_settings *settings);

/* lego's name for the provider of @settings; NULL: there is none, or it is built in. Borrowed. */
const char *dns_provider_of_lego(const struct acme_settings *settings);

/* True if a provider or a hook sets records. */
bool dns_provider_or_hook(const struct acme_settings *settings);

/* ERR_INVALID if the provider of @keys cannot work with its credentials, or on this node. */
int dns_provider_check(const struct site_keys *keys, struct err *err);

#endif
