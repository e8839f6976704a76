/* SPDX-License-Identifier: Apache-2.0 */
/*
 * route - validate ingress routes, alone and against each other.
 *
 * A route sends the web requests for a host and path to a service (route_spec.h). Every string of a
 * valid route is safe between single quotes in HAProxy's configuration, so these checks keep a
 * Compose file from injecting HAProxy rules. Functions that take no store are pure.
 */
#ifndef WHERRY_STORE_NETWORK_ROUTE_H
#define WHERRY_STORE_NETWORK_ROUTE_H

#include "store/model.h"

struct err;
struct store;

enum {
    ROUTES_MAX = 256,         /* routes of one service */
    ROUTE_LIST_MAX = 256,     /* entries in a list of address ranges, users or headers */
    ROUTE_PATH_MAX = 200,     /* bytes */
    ROUTE_MESSAGE_MAX = 500,  /* bytes of the message that a paused site shows */
    ROUTE_PAGE_MAX = 14000,   /* bytes of a maintenance page, which must fit one HAProxy buffer */
    ROUTE_RATE_MAX = 1000000, /* the highest rate limit, in requests a minute */
};

/* Validate @route. Fails with ERR_INVALID and a message that says what is wrong. */
int route_validate(const struct route_spec *route, struct err *err);

/* Validate all routes of @spec, and check that such a service can have routes. Fails with
 * ERR_INVALID. The message begins with @object, which names the service. */
int routes_validate(const struct spec *spec, const char *object, struct err *err);

/* Validate a host name that has no wildcard. Fails with ERR_INVALID. */
int route_host_validate(const char *host, struct err *err);

/* Validate the path of a route; "" is valid. Fails with ERR_INVALID. */
int route_path_validate(const char *path, struct err *err);

/* Validate a list of IP addresses and CIDR ranges. Fails with ERR_INVALID. */
int route_ranges_validate(char *const *ranges, size_t n, struct err *err);

/* Validate @name as an entry of route_rules.remove_headers. Fails with ERR_INVALID. */
int route_removed_header_validate(const char *name, struct err *err);

/* Return true if @route admits only some clients, by their address or after a sign-in. */
bool route_restricts_access(const struct route_spec *route);

/* Validate one line "USER:HASH". Fails with ERR_INVALID. The message never quotes the hash. */
int route_user_validate(const char *line, struct err *err);

/* Compare two routes by host and path, like strcmp(). Returns 0 if they match the same requests. */
int route_compare(const struct route_spec *a, const struct route_spec *b);

/* Return the URL of @route as a new string, such as "https://shop.example.com/api". */
char *route_url(const struct route_spec *route);

/* Return pointers to the fields of @spec's routes that name a config or secret, followed by NULL.
 * The caller frees the array. */
char ***route_contents(const struct spec *spec, enum content_kind kind);

/* List the services that have routes and are not being removed, sorted by ID. This costs nothing if
 * no service has routes. Free the list with record_free_list(). */
void store_routed(struct store *store, struct service **ret, size_t *ret_n);

/* Return the current weight of @route of @service: the override (struct route_weight) if there is
 * one, or else the weight in the spec. */
int64_t route_weight_of(const struct service *service, const struct route_spec *route);

/* Return the name of the service that publishes port 80 or 443 itself, such as "edge.proxy", or
 * NULL. While such a service exists, routes are not served. The caller frees the name. */
char *store_web_port_owner(struct store *store);

#endif
