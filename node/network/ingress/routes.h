/* SPDX-License-Identifier: Apache-2.0 */
/*
 * routes - every web address of the cluster, with the tasks that answer it as this node sees them.
 *
 * Read from the store on the loop. The result owns all it points to, so a job may use it.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_ROUTES_H
#define WHERRY_NODE_NETWORK_INGRESS_ROUTES_H

#include "base/buf.h"
#include "base/err.h"
#include "store/model.h"

#include <netinet/in.h>

struct daemon;

enum {
    ROUTES_WEIGHT_MAX = 256, /* HAProxy's */
};

/* A healthy task that this node reaches. */
struct route_task {
    int64_t id, slot, node_id;
    char address[INET6_ADDRSTRLEN]; /* IPv6 only for a task in its node's own network */
    bool silent;                    /* its node does not answer pings */
    bool near;                      /* its service prefers our site, and it is there */
    int weight;                     /* among all tasks of the route; 0: it gets no new requests */
    bool backup; /* it has weight 0 only because other tasks of its service are near */
};

/* One service's part in a route. */
struct route_share {
    const struct service *service;
    const struct route_spec *spec;
    int64_t weight; /* as in the spec, unless it is overridden */
    int64_t percent;
    struct route_task *tasks;
    size_t tasks_n;
};

struct route {
    const struct route_spec *spec; /* of its first share */
    struct route_share *shares;
    size_t shares_n;
    const char *paused; /* the message, which may be empty; NULL: it is served */
    bool whole_host;    /* it has every path of its host */
    bool guarded;       /* another path of its host is closed to some clients */
    struct buf users;   /* valid lines "USER:HASH\n" */
    struct buf page;
    struct err problem; /* with its users, its page or its auth service; code 0: none */

    char *check; /* with forward-auth: the host of the route that answers its checks */
    bool check_stops_to_sleep; /* see route_stops_to_sleep() */
    bool has_identity;         /* its tasks may trust identity headers … */
    const char **identity;     /* … such as these */
    size_t identity_n;
};

struct routes {
    struct route *items; /* by host and path */
    size_t n;
    struct route *auth; /* that lead to auth services (auth_routes.h) */
    size_t auth_n;
    struct cluster cluster;
    char **container_ranges; /* of IPv4; only listed if a route has the rule "allow" */
    size_t container_ranges_n;
    int64_t *lost; /* nodes that are out of reach, or silent */
    size_t lost_n;
    struct service *services;
    size_t services_n;
    struct route_share *shares;
    size_t shares_n;
};

/* Fill @routes from the state of @d. */
void routes_init(struct routes *routes, struct daemon *d);

/* Free what @routes owns. */
void routes_release(struct routes *routes);
#define cleanup_routes __attribute__((cleanup(routes_release)))

/* Route @i of all that HAProxy serves: the items, then those of auth services. NULL after the last.
 */
const struct route *routes_at(const struct routes *routes, size_t i);

/* Give @share the tasks of its service that can take requests. The caller frees share->tasks. */
void route_find_tasks(struct daemon *d, struct route_share *share);

/* Set the percent of each share and the weight of each task. A service's percentage holds however
 * many tasks it has; that of a service without any goes to the others. Tasks of silent
 * nodes are taken out of the shares, unless no other task would get requests. If a share has near
 * tasks, they take all of its percentage. Pure. */
void route_weigh(struct route *route);

/* Return true if a request to @route may have to wait until a sleeping task has started. Pure. */
static inline bool route_stops_to_sleep(const struct route *route)
{
    for (size_t i = 0; i < route->shares_n; i++)
        if (route->shares[i].service->spec.sleep.mode == SLEEP_STOP)
            return true;
    return false;
}

/* Append the users in @len bytes of an htpasswd file to @out, one a line. ERR_INVALID names the
 * first wrong line; the right ones are appended all the same. Pure. */
int route_read_users(const char *text, size_t len, struct buf *out, struct err *err);

#endif
