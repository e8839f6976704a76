/* SPDX-License-Identifier: Apache-2.0 */
/*
 * routes - every web address of the cluster, with the tasks that answer it as this node sees them.
 *
 * The routes are read and released on the loop thread. What they point to does not change
 * meanwhile, so a background job may use them.
 *
 * Several services can split the requests of one route, and each one's part is a "share". With
 * forward-auth, an auth service decides about each request (auth_routes.h), and names the
 * user in "identity headers".
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_ROUTES_H
#define WHERRY_NODE_NETWORK_INGRESS_ROUTES_H

#include "base/buf.h"
#include "base/err.h"
#include "store/model.h"

#include <netinet/in.h>

struct daemon;

enum {
    ROUTES_WEIGHT_MAX = 256, /* the highest server weight that HAProxy accepts */
};

/* The socket in HAProxy's jail that leads to this node's web UI, and the header with which HAProxy
 * tells it the result of single sign-on. */
#define ROUTES_UI_SOCKET   "ui"
#define ROUTES_UI_IDENTITY "Wherry-Identity"

/* A healthy task that this node reaches. */
struct route_task {
    int64_t id, slot, node_id; /* the slot is the replica's number */
    /* How it is reached, as the route of its own revision says. */
    int64_t port; /* 0: @address is a socket */
    enum route_protocol protocol;
    bool proxy_protocol;
    char address[INET6_ADDRSTRLEN]; /* IPv6 only for a task that uses the host's network */
    bool silent;                    /* its node does not answer pings */
    /* The task's service has "prefer: site", and the task runs at the same location as this node.
     */
    bool near;
    int weight;  /* Relative to all tasks of the route. With 0, the task gets no new requests. */
    bool backup; /* it has weight 0 only because other tasks of its service are near */
};

/* One service's part in a route. */
struct route_share {
    const struct service *service;
    const struct route_spec *spec;
    int64_t weight;  /* as in the spec, unless it is overridden */
    int64_t percent; /* the percentage of the route's requests that this service gets */
    struct route_task *tasks;
    size_t tasks_n;
    bool is_unhealthy; /* none of @tasks is healthy */
};

struct route {
    const struct route_spec *spec; /* the spec of the route's first share */
    struct route_share *shares;
    size_t shares_n;
    const char *paused; /* the maintenance message, which may be empty; NULL if not paused */
    bool whole_host;    /* this route serves every path of its host */
    bool guarded;       /* the host has several routes, and at least one restricts access */
    struct buf users;   /* the valid "USER:HASH\n" lines for basic authentication */
    struct buf page;    /* the maintenance page, if there is one */
    struct err problem; /* an error in the users, the page or the auth service; code 0 if none */

    /* With forward-auth, the host of the internal route that leads to the auth service. */
    char *check;
    bool check_stops_to_sleep; /* route_stops_to_sleep() is true for that internal route */
    /* The route's tasks may trust identity headers, so these are removed from clients' requests. */
    bool has_identity;
    const char **identity; /* the identity headers that the forward-auth settings name */
    size_t identity_n;

    bool is_unchanged; /* set by routes_compare() */
};

struct routes {
    struct route *items; /* sorted by host and path */
    size_t n;
    struct route *auth; /* the internal routes to auth services (auth_routes.h) */
    size_t auth_n;
    struct cluster cluster;
    bool has_ui;    /* one of @items leads to the web UI */
    bool has_allow; /* a route has the rule "allow" */
    /* With @has_allow, the IPv4 subnets of the networks that exist. The rest of the address pool
     * may belong to clients. */
    char **container_ranges;
    size_t container_ranges_n;
    int64_t *lost; /* ids of the nodes that are unreachable or do not answer pings */
    size_t lost_n;
    const struct service *services; /* all of them, borrowed from the store */
    struct service *ui;             /* what stands for the web UI; NULL: it is not published */
    struct route_share *shares;
    size_t shares_n;

    /* These are set by routes_compare(). */
    bool is_compared;    /* only single routes differ: the others have route.is_unchanged */
    bool has_same_specs; /* the same routes exist, though their tasks or state may differ */
    bool is_unchanged;   /* nothing differs */
};

/* Fill @routes from the state of @d. */
void routes_init(struct routes *routes, struct daemon *d);

/* Note in @routes what is the same as in @earlier, so that HAProxy is told only the rest. Pure. */
void routes_compare(struct routes *routes, const struct routes *earlier);

/* Free what @routes owns. */
void routes_release(struct routes *routes);
#define cleanup_routes __attribute__((cleanup(routes_release)))

/* Return route number @i of all routes that HAProxy serves, counting routes->items first and then
 * routes->auth. Returns NULL if @i is past the last route. */
const struct route *routes_at(const struct routes *routes, size_t i);

/* Set share->tasks to the tasks of the share's service that can take requests for share->spec. The
 * caller frees share->tasks. */
void route_find_tasks(struct daemon *d, struct route_share *share);

/* Set the percent of each share and the weight of each task. A service's percentage does not depend
 * on its number of tasks, but the percentage of a service without tasks goes to the other services.
 * Tasks on silent nodes are removed from the shares, unless no other task would get requests. If a
 * share has near tasks, they get all of its percentage. Pure. */
void route_weigh(struct route *route);

/* Return true if a request to @route may have to wait until a sleeping task has started. Pure. */
static inline bool route_stops_to_sleep(const struct route *route)
{
    for (size_t i = 0; i < route->shares_n; i++)
        if (route->shares[i].service->spec.sleep.mode == SLEEP_STOP)
            return true;
    return false;
}

/* Parse the @len bytes of an htpasswd file at @text, and append its users to @out, one per line.
 * Returns ERR_INVALID with the number of the first invalid line; the valid lines are still
 * appended. Pure. */
int route_read_users(const char *text, size_t len, struct buf *out, struct err *err);

#endif
