/* SPDX-License-Identifier: Apache-2.0 */
/*
 * forward_auth - validate a route's single sign-on settings, and find the service that they name.
 * Pure.
 */
#ifndef WHERRY_STORE_NETWORK_FORWARD_AUTH_H
#define WHERRY_STORE_NETWORK_FORWARD_AUTH_H

#include "store/network/route_spec.h"

enum {
    FORWARD_AUTH_LIST_MAX = 32, /* the most headers, and the most exempt paths, of a route */
};

#define AUTHENTIK_CALLBACK "/outpost.goauthentik.io"

/* The settings that a well-known auth service needs. */
struct forward_auth_provider {
    int port;
    const char *path, *callback;
    const char *headers[5];
    const char *identity; /* the header with a name that its users cannot choose themselves */
};

/* The providers, in the order of their names, which end with NULL. */
extern const char *const forward_auth_provider_names[];
extern const struct forward_auth_provider forward_auth_providers[];

/* True if @route asks an auth service whether to allow each request. */
bool forward_auth_is_on(const struct route_spec *route);

/* Check the forward-auth settings of @route. Fails with ERR_INVALID. As in route.h, every valid
 * value is safe to put between single quotes in HAProxy's configuration. */
int forward_auth_validate(const struct route_spec *route, struct err *err);

/* Return the full name, "STACK.SERVICE", of the auth service that @auth names in a route of @stack.
 * The caller frees the name. */
char *forward_auth_service(const struct forward_auth *auth, const char *stack);

#endif
