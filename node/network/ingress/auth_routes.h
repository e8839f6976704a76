/* SPDX-License-Identifier: Apache-2.0 */
/*
 * auth_routes - adds the internal routes for forward-auth, in which HAProxy asks an auth
 * service whether to admit each request to a site.
 *
 * Each auth service gets a route for its checks, which no client can reach. Its host is
 * "STACK.SERVICE:PORT". Each site with a callback path gets a route from that path to the auth
 * service, unless the site has such a route itself. While the auth service does not exist, both
 * kinds of route have no tasks. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_AUTH_ROUTES_H
#define WHERRY_NODE_NETWORK_INGRESS_AUTH_ROUTES_H

#include "node/network/ingress/routes.h"

/* Fill routes->auth from the state of @d. In routes->items, note which route answers each site's
 * checks, and which identity headers must be removed from clients' requests. */
void auth_routes_add(struct routes *routes, struct daemon *d);

/* Free what auth_routes_add() has added to @routes. */
void auth_routes_release(struct routes *routes);

/* Return true if @route is an internal route through which an auth service is asked. */
bool auth_routes_is_check(const struct route *route);

#endif
