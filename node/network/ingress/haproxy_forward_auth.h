/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_forward_auth - single sign-on: HAProxy asks an auth service whether to admit each request
 * to a route.
 *
 * In the diagram, rN is the route's backend, tM is the auth service's backend, and the relay is an
 * internal frontend (haproxy_relay.h).
 *
 *     backend rN ─ lua.forward_auth ─► relay ─► backend tM ─► a task of the auth service
 *        ├ 2xx: its identity headers go to the task, and its cookies to the client
 *        ├ no answer: 503
 *        └ any other answer goes to the client
 *
 * The check is the one that Traefik and Caddy send, which is what auth services expect: a GET with
 * the client's headers and X-Forwarded-Method, -Proto, -Host and -Uri. The auth service has a route
 * of its own (auth_routes.h), so its tasks are balanced, retried and drained like any
 * others.
 *
 * A plain rule refuses every request that the script has not admitted. So an error in the script,
 * or a HAProxy without Lua, makes the site refuse all requests. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_FORWARD_AUTH_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_FORWARD_AUTH_H

#include "node/network/ingress/routes.h"

/* The text of the script "forward_auth.lua", which asks the auth service. */
extern const char haproxy_forward_auth_script[];

/* Append the lines of the global section that load the script, if one of @routes uses forward-auth.
 * These lines set the variable proc.forward_auth if HAProxy can run the script. */
void haproxy_forward_auth_put_global(const struct routes *routes, struct buf *out);

/* Append the rules of @route's backend that remove identity headers and ask the auth service.
 * @jailed says whether HAProxy runs in its chroot. */
void haproxy_forward_auth_put_rules(const struct route *route, bool jailed, struct buf *out);

#endif
