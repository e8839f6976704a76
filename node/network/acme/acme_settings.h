/* SPDX-License-Identifier: Apache-2.0 */
/*
 * acme_settings - validates an admin's settings for getting TLS certificates from an ACME
 * certificate authority, such as Let's Encrypt. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ACME_SETTINGS_H
#define WHERRY_NODE_NETWORK_ACME_ACME_SETTINGS_H

#include "node/security/trust/site_keys.h"

/* Check @value and store it in @keys as the setting @name, which is a command-line option without
 * its dashes, such as "dns-provider" (see struct issuer_request). Returns 0, or ERR_INVALID with a
 * message that says what is expected. */
int acme_settings_put(struct site_keys *keys, const char *name, const char *value, struct err *err);

/* ERR_INVALID if the settings do not fit together. Call it after the last one is set. */
int acme_settings_check(const struct site_keys *keys, struct err *err);

#endif
