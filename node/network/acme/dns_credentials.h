/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_credentials - the settings of a DNS provider: lines NAME=VALUE, with the names that lego,
 * Traefik and their users know. No message quotes a value. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_DNS_CREDENTIALS_H
#define WHERRY_NODE_NETWORK_ACME_DNS_CREDENTIALS_H

#include "node/security/trust/site_key.h"

/* Replace the credentials in @secrets by those in the hostile @text; "" has none. ERR_INVALID names
 * the line, and leaves some of them behind. */
int dns_credentials_read(const char *text, struct site_secrets *secrets, struct err *err);

/* The last value of @name, or NULL if that is missing or empty. Borrowed. */
const char *dns_credentials_get(const struct site_secrets *secrets, const char *name);

/* Overwrite with '*' each value that stands in @text, unless it is too short to be a secret. */
void dns_credentials_hide(const struct site_secrets *secrets, char *text);

#endif
