/* SPDX-License-Identifier: Apache-2.0 */
/*
 * auth_users - find the routes that use a service for forward-auth (single sign-on).
 *
 * The ingress asks that service whether to allow each request of such a route. To avoid reading all
 * services, the lookup uses the reference index (store/apply/reference_index.c), which lists rows
 * under keys such as their host names. Any thread that owns the store may call it.
 */
#ifndef WHERRY_STORE_APPLY_NETWORK_AUTH_USERS_H
#define WHERRY_STORE_APPLY_NETWORK_AUTH_USERS_H

#include "store/store.h"

/* Return the index key for @route, which belongs to a service of @stack. It is "auth:STACK.SERVICE"
 * with the name of the auth service, so it is never a valid host name. Returns NULL if the route
 * has no forward-auth. The caller frees the key. */
char *auth_users_word(const struct route_spec *route, const char *stack);

/* Find the ports of the auth service @service_id to which routes send their forward-auth requests.
 * Write up to @max of them into @ports, each once, and return how many were written. */
size_t auth_users_ports(struct store *store, int64_t service_id, int64_t *ports, size_t max);

#endif
