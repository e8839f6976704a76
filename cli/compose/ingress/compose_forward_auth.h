/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_forward_auth - read the single sign-on settings of an ingress route, from the route's
 * "forward-auth" key or from the URL in Traefik's forwardauth label.
 *
 * A route is one host and path that the ingress (the cluster's reverse proxy) serves. With forward
 * authentication, the ingress asks another service, such as Authelia, whether to let a request
 * through.
 */
#ifndef WHERRY_CLI_COMPOSE_INGRESS_COMPOSE_FORWARD_AUTH_H
#define WHERRY_CLI_COMPOSE_INGRESS_COMPOSE_FORWARD_AUTH_H

#include "cli/compose/ingress/compose_ingress.h"

/* Read the key "forward-auth" of the mapping @route, if it has one, into the zeroed @auth. */
void compose_read_forward_auth(struct reader *r, const struct yaml *route,
                               struct forward_auth *auth);

/* Set the service, port, path and callback of @auth from a @url such as
 * "http://authelia:9091/api/authz/forward-auth". Returns ERR_INVALID if the URL cannot be used,
 * with a message that says what to write instead. */
int compose_forward_auth_from_url(const struct reader *r, const char *url,
                                  struct forward_auth *auth, struct err *err);

#endif
