/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_config - routes as the text that HAProxy 2.6 and later reads.
 *
 *     Host header ─ hosts.map ─► declared host ─ routes.map ─► BACKEND|SCHEME|TEXT
 *          └─ http.map, https.map ─► BACKEND     a shortcut for hosts with only one route
 *
 * Each route has two backends, "rN" and "tN", whose servers are its tasks (haproxy_retry_relay.h),
 * and most have "uN" for uploads (haproxy_error_response.h). Redirects and paused sites share the
 * backends "redirect" and "paused", which take target and message from TEXT. Users' texts were
 * checked by store/network/route.h. Files are named relative to HAProxy's directory. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_CONFIG_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_CONFIG_H

#include "node/network/ingress/routes.h"

enum {
    HAPROXY_MARK = 33, /* bytes of haproxy_mark()'s text */
};

/* What the configuration takes from the machine. */
struct haproxy_machine {
    unsigned uid, gid;
    int threads;
    int connections;
    bool ipv6;
};

/* A task as a server of a backend. */
struct haproxy_server {
    char name[200]; /* "shop.web.2:NODE:MARK:TASK"; other options give another name */
    char line[200]; /* address and options, without the weight */
    int weight;
    bool backup; /* at another site: only for retries, and for sessions that stick to it */
};

/* The script "apr1.lua", for the password hashes that htpasswd makes by default. */
extern const char haproxy_apr1_script[];

/* A short digest of @len bytes, to name them or to notice a change. */
void haproxy_mark(const void *data, size_t len, char out[HAPROXY_MARK]);

/* Append everything that comes before the routes' backends. */
void haproxy_put_front(const struct routes *routes, const struct haproxy_machine *machine,
                       struct buf *out);

/* Append the backends @number for @route, with its @n @servers. A NULL @route gives spare ones,
 * which are the same text as those of a route without rules. Its page is the file "page-NUMBER".
 * @jailed: HAProxy runs in its chroot. */
void haproxy_put_backend(const struct route *route, size_t number, bool jailed,
                         const struct haproxy_server *servers, size_t n, struct buf *out);

/* Whether tasks of @route may speak HTTP/2. False for NULL. */
bool haproxy_speaks_http2(const struct route *route);

/* The tasks of @route that get requests, or are backups. Free the array. */
struct haproxy_server *haproxy_servers(const struct route *route, size_t *ret_n);

/* Append the lines of routes.map that lead to @route in backend @number. */
void haproxy_put_route(const struct route *route, size_t number, struct buf *out);

/* Append its line of https.map if @secure, else of http.map; nothing if the host alone does not
 * decide where a request goes. */
void haproxy_put_shortcut(const struct route *route, size_t number, bool secure, struct buf *out);

#endif
