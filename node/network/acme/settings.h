/* SPDX-License-Identifier: Apache-2.0 */
/*
 * settings - validates an admin's settings for the CA and its challenges. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_SETTINGS_H
#define WHERRY_NODE_NETWORK_ACME_SETTINGS_H

#include "node/security/trust/site_key.h"

/* Check @value and make it the setting @name of @keys (struct issuer_request). ERR_INVALID says
 * how it should look. */
int acme_setting_put(struct site_keys *keys, const char *name, const char *value, struct err *err);

/* ERR_INVALID if the settings do not fit together. Call it after the last one is set. */
int acme_settings_check(const struct site_keys *keys, struct err *err);

#endif
