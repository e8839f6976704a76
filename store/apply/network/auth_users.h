/* SPDX-License-Identifier: Apache-2.0 */
/*
 * auth_users - finds the sites that use a service for forward-auth, through the reference index.
 * Any thread that owns the store.
 */
#ifndef WHERRY_STORE_APPLY_NETWORK_AUTH_USERS_H
#define WHERRY_STORE_APPLY_NETWORK_AUTH_USERS_H

#include "store/store.h"

/* Return the key under which the index lists a service of @stack that has @route, or NULL if the
 * route has no forward-auth. The key is never a valid host name. The caller frees it. */
char *auth_users_word(const struct route_spec *route, const char *stack);

/* Write up to @max different ports on which sites ask service @service_id into @ports. Returns
 * their number. */
size_t auth_users_ports(struct store *store, int64_t service_id, int64_t *ports, size_t max);

#endif
