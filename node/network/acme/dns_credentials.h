/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_credentials - parses the credentials of a DNS provider. They are NAME=VALUE lines, with the
 * same names as in the ACME client lego and in Traefik. Error messages never quote a value. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_DNS_CREDENTIALS_H
#define WHERRY_NODE_NETWORK_ACME_DNS_CREDENTIALS_H

#include "node/security/trust/site_keys.h"

/* Parse the untrusted @text, which may be empty, and replace the credentials in @secrets with the
 * result. If a line is invalid, returns ERR_INVALID with the line's number, and @secrets has only
 * the credentials from the lines before it. */
int dns_credentials_read(const char *text, struct site_secrets *secrets, struct err *err);

/* Return the last value that was given for @name, or NULL if it is missing or empty. Borrowed. */
const char *dns_credentials_get(const struct site_secrets *secrets, const char *name);

/* Overwrite with '*' every credential value that appears in @text, except for values that are too
 * short to be secrets. */
void dns_credentials_hide(const struct site_secrets *secrets, char *text);

#endif
