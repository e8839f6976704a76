/* SPDX-License-Identifier: Apache-2.0 */
/*
 * route - validate ingress routes, alone and against each other.
 *
 * Every text of a valid route can stand between single quotes in HAProxy's configuration: the
 * checks here are what keeps a Compose file from writing rules of its own. Functions without a
 * store are pure.
 */
#ifndef WHERRY_STORE_NETWORK_ROUTE_H
#define WHERRY_STORE_NETWORK_ROUTE_H

#include "store/model.h"

struct err;
struct store;

enum {
    ROUTES_MAX = 256,        /* of one service */
    ROUTE_LIST_MAX = 256,    /* ranges, or users */
    ROUTE_PATH_MAX = 200,    /* bytes */
    ROUTE_MESSAGE_MAX = 500, /* bytes, of a paused site */
    ROUTE_PAGE_MAX = 14000,  /* bytes: it must fit into one of HAProxy's buffers */
    ROUTE_RATE_MAX = 1000000,
};

/* ERR_INVALID says what is wrong with the route. */
int route_validate(const struct route_spec *route, struct err *err);

/* The same for all routes of @spec, and for whether such a service can have any. */
int routes_validate(const struct spec *spec, const char *object, struct err *err);

/* The same for a path; "" is valid. */
int route_path_validate(const char *path, struct err *err);

/* The same for addresses and ranges. */
int route_ranges_validate(char *const *ranges, size_t n, struct err *err);

/* The same for one line "USER:HASH". The message never quotes the hash. */
int route_user_validate(const char *line, struct err *err);

/* Order by host and path; 0: both are for the same requests. */
int route_compare(const struct route_spec *a, const struct route_spec *b);

/* "https://shop.example.com/api", as a new string. */
char *route_url(const struct route_spec *route);

/* Return pointers to the fields of @spec's routes that name a config or secret, followed by NULL.
 * The caller frees the array. */
char ***route_contents(const struct spec *spec, enum content_kind kind);

/* The services that have routes and are not being removed, by id. Costs nothing without any. Free
 * with record_free_list(). */
void store_routed(struct store *store, struct service **ret, size_t *ret_n);

/* The weight that @route of @service has now: its override, else the spec's. */
int64_t route_weight_of(const struct service *service, const struct route_spec *route);

/* The service that publishes port 80 or 443 itself, "edge.proxy", or NULL. While there is one,
 * routes are not served. Free it. */
char *store_web_port_owner(struct store *store);

#endif
