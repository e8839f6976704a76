/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_sync - make the running HAProxy serve the routes.
 *
 * A reload cuts no connection, but leaves the old process behind until its last websocket closes.
 * So most changes go through the socket instead: tasks, weights, certificates, challenges, pauses,
 * redirects, removed routes, and new routes without rules, which take a spare backend. Only new
 * rules or settings, or running out of spares, start a new process.
 *
 * The file "backends" says which route each backend of the running process has. Blocks; one thread
 * at a time.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_SYNC_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_SYNC_H

#include "node/network/ingress/haproxy.h"
#include "node/network/ingress/haproxy_usage.h"

enum haproxy_map {
    HAPROXY_ADDRESSES, /* these two come before the maps that lead to a new route */
    HAPROXY_TURNS,
    HAPROXY_ROUTES,
    HAPROXY_HOSTS,
    HAPROXY_ACME,
    HAPROXY_HTTP,
    HAPROXY_HTTPS,
    HAPROXY_MAPS
};

/* What is kept from one sync to the next. Zeroed at first. */
struct haproxy_memory {
    pid_t pid;                             /* that serves; 0: none */
    char maps[HAPROXY_MAPS][HAPROXY_MARK]; /* of what it has taken */
};

struct haproxy_certificate {
    const char *host;
    struct buf pem; /* chain and key; empty: keep what HAProxy has */
};

/* One backend of the running process. */
struct haproxy_backend {
    char rules[HAPROXY_MARK];
    char *address;             /* "shop.example.com/api"; NULL: it is spare */
    bool in_use;               /* it had a route at the last sync */
    const struct route *route; /* during a sync; NULL: none any more */
};

struct haproxy_backends {
    char front[HAPROXY_MARK];
    pid_t pid;
    struct haproxy_backend *items;
    size_t n;
};

/* Start HAProxy if need be, and give it @routes and @challenges (lines "HOST THUMBPRINT"). After a
 * failure as much as possible is served. Fills the empty @usage. */
int haproxy_sync(const struct runtime *rt, struct haproxy_memory *memory,
                 const struct routes *routes, const struct buf *challenges,
                 struct haproxy_usage *usage, struct err *err);

/* Serve just these @n certificates. One that HAProxy refuses leaves the host's earlier one. */
int haproxy_sync_certificates(const struct runtime *rt, const struct haproxy_certificate *wanted,
                              size_t n, struct err *err);

/* Give each backend the tasks of its route. Requests that other servers are answering finish:
 * they are counted in the empty @usage. */
int haproxy_sync_servers(const struct runtime *rt, const struct haproxy_backends *backends,
                         const struct routes *routes, struct haproxy_usage *usage, struct err *err);

/* Read the file "backends"; there are none without it. Any thread. */
void haproxy_backends_init(struct haproxy_backends *backends, const struct runtime *rt);

/* Free what @backends owns. */
void haproxy_backends_release(struct haproxy_backends *backends);
#define cleanup_backends __attribute__((cleanup(haproxy_backends_release)))

#endif
