/* SPDX-License-Identifier: Apache-2.0 */
/*
 * auth_routes - the routes that forward-auth adds, and which routes remove identity headers.
 *
 * Each auth service gets a route for its checks, which no client can reach. Its host is
 * "STACK.SERVICE:PORT". Each site with a callback gets a route from that path to the auth service,
 * unless the site has such a route itself. Both have no tasks while the service does not exist.
 * Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_AUTH_ROUTES_H
#define WHERRY_NODE_NETWORK_INGRESS_AUTH_ROUTES_H

#include "node/network/ingress/routes.h"

/* Fill routes->auth from the state of @d, and complete routes->items. */
void auth_routes_add(struct routes *routes, struct daemon *d);

/* Free what that has added. */
void auth_routes_release(struct routes *routes);

/* True if @route is one for checks. */
bool auth_routes_is_check(const struct route *route);

#endif
