/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_config - writes the configuration and the map files for HAProxy 2.6 and later from the
 * routes (the web addresses of services).
 *
 *     Host header ─ hosts.map ─► declared host ─ routes.map ─► BACKEND|SCHEME|TEXT
 *          └─ http.map, https.map ─► BACKEND     a shortcut for hosts with only one route
 *
 * Each route has two backends, "rN" and "tN", whose servers are its tasks (haproxy_relay.h),
 * and most have "uN" for uploads (haproxy_answer.h). Redirects and paused sites share the
 * backends "redirect" and "paused", which take target and message from TEXT. A "paused" site is in
 * maintenance mode. N is the route's number in this HAProxy process. All text that comes from users
 * has been validated by store/network/route.h. Files are named relative to HAProxy's directory.
 * Pure.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_CONFIG_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_CONFIG_H

#include "node/network/ingress/routes.h"

enum {
    HAPROXY_MARK = 33, /* buffer size for the result of haproxy_config_mark() */
};

/* The properties of this machine that the configuration depends on. */
struct haproxy_machine {
    unsigned uid, gid; /* the user and group that HAProxy runs as */
    int threads;
    int connections; /* the most connections that HAProxy may have open */
    bool ipv6;
};

/* A task as a server of a backend. */
struct haproxy_server {
    /* "shop.web.2:NODE:DIGEST:TASK". The digest covers @line, so the name changes with the options.
     */
    char name[200];
    char line[200]; /* address and options, without the weight */
    int weight;
    /* The task is at another site (a location of nodes), so it gets only retries and the sticky
     * sessions that it has already. */
    bool backup;
};

/* The script "apr1.lua", for the password hashes that htpasswd makes by default. */
extern const char haproxy_apr1_script[];

/* Write a short hex digest of the @len bytes at @data to @out. The digest is used as a name for the
 * data, or to detect a change. */
void haproxy_config_mark(const void *data, size_t len, char out[HAPROXY_MARK]);

/* Append to @out the part of the configuration that comes before the routes' backends. */
void haproxy_config_put_front(const struct routes *routes, const struct haproxy_machine *machine,
                              struct buf *out);

/* Append to @out the backends with this @number for @route, with its @n @servers. If @route is
 * NULL, append spare backends for a later route; their text is the same as for a route without
 * rules. The route's maintenance page is read from the file "page-NUMBER". @jailed says whether
 * HAProxy runs in its chroot. */
void haproxy_config_put_backend(const struct route *route, size_t number, bool jailed,
                                const struct haproxy_server *servers, size_t n, struct buf *out);

/* Return true if the tasks of @route may speak HTTP/2. Returns false if @route is NULL. */
bool haproxy_config_speaks_http2(const struct route *route);

/* Return a server for each task of @route that gets requests or is a backup. The caller frees the
 * array. */
struct haproxy_server *haproxy_config_servers(const struct route *route, size_t *ret_n);

/* Append the lines of routes.map that lead to @route in backend @number. */
void haproxy_config_put_route(const struct route *route, size_t number, struct buf *out);

/* Append the line for @route in https.map if @secure is true, or else in http.map. Appends nothing
 * if the host alone does not decide where a request goes. */
void haproxy_config_put_shortcut(const struct route *route, size_t number, bool secure,
                                 struct buf *out);

#endif
