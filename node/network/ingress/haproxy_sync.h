/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_sync - make the running HAProxy serve the routes (the web addresses of services).
 *
 * A reload cuts no connection, but leaves the old process behind until its last websocket closes.
 * So most changes go through the socket instead: tasks, weights, certificates, ACME challenges,
 * maintenance mode, redirects, removed routes, and new routes without rules, which take one of the
 * spare backends that each process starts with. Only new rules or settings, running out of
 * spares, or an update of HAProxy or its libraries start a new process.
 *
 * The file "backends" says which route each backend of the running process has. Blocks; one thread
 * at a time.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_SYNC_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_SYNC_H

#include "node/network/ingress/haproxy.h"
#include "node/network/ingress/haproxy_usage.h"

enum haproxy_map {
    /* Maps are updated in this order. The first two must know a new route before the other maps
     * send requests to it. */
    HAPROXY_ADDRESSES, /* relay.map: a route's backend, for the relay (haproxy_relay.h) */
    HAPROXY_TURNS,     /* turns.map: the order in which a backend's tasks get requests */
    HAPROXY_ROUTES,    /* routes.map: the backend for a host and path (haproxy_config.h) */
    HAPROXY_HOSTS,     /* hosts.map: the declared host for a Host header */
    HAPROXY_ACME,      /* the answers to ACME HTTP-01 challenges */
    HAPROXY_HTTP,      /* http.map: the backend of a host that has only one route */
    HAPROXY_HTTPS,     /* https.map: the same for HTTPS */
    HAPROXY_SUBNETS,   /* containers.map: the subnets of containers, for the rule "allow" */
    HAPROXY_MAPS
};

/* The state that is kept from one sync to the next. Zero it before the first sync. */
struct haproxy_memory {
    pid_t pid;                             /* the HAProxy process that serves, or 0 */
    char maps[HAPROXY_MAPS][HAPROXY_MARK]; /* a digest of each map as that process has it */
    /* The process has the routes of the last sync and no other servers, so the next sync leaves
     * out what routes_compare() has marked as unchanged. The caller may clear this. */
    bool is_trusted;
    bool has_wrapper;   /* the installed program is one that only starts HAProxy */
    bool is_stale;      /* the caller sets this to have the next sync replace the process */
    struct err refusal; /* why the process could not be replaced */
    int64_t retry_ms;   /* when that may be tried again, by the boot clock */
};

struct haproxy_certificate {
    const char *host;
    struct buf pem; /* chain and key; if empty, HAProxy keeps its current certificate */
};

/* One backend of the running process. */
struct haproxy_backend {
    char rules[HAPROXY_MARK];  /* a digest of the backend's configuration, without its servers */
    char *address;             /* such as "shop.example.com/api"; NULL for a spare backend */
    bool in_use;               /* the backend had a route at the last sync */
    const struct route *route; /* set during a sync; NULL if the backend has no route now */
};

struct haproxy_backends {
    char front[HAPROXY_MARK]; /* a digest of the configuration that comes before the backends */
    pid_t pid;
    struct haproxy_backend *items;
    size_t n;
};

/* Start HAProxy if necessary, and give it @routes and the ACME HTTP-01 @challenges (lines of the
 * form "HOST THUMBPRINT"). After a failure, HAProxy still serves as much as possible. Fills the
 * empty @usage as haproxy_sync_servers() does. */
int haproxy_sync(const struct runtime *rt, struct haproxy_memory *memory,
                 const struct routes *routes, const struct buf *challenges,
                 struct haproxy_usage *usage, struct err *err);

/* Return true if the program or a library of the process in @memory has been replaced. */
bool haproxy_sync_is_stale(const struct haproxy_memory *memory);

/* Make HAProxy serve exactly the @n certificates in @wanted. If HAProxy refuses a certificate, the
 * host keeps its previous one. */
int haproxy_sync_certificates(const struct runtime *rt, const struct haproxy_certificate *wanted,
                              size_t n, struct err *err);

/* Set the servers of each backend to the tasks of its route. A server that is no longer wanted may
 * finish its open requests, which are counted in @usage. @usage must be empty. This reads and
 * updates @memory->is_trusted. */
int haproxy_sync_servers(const struct runtime *rt, struct haproxy_memory *memory,
                         const struct haproxy_backends *backends, const struct routes *routes,
                         struct haproxy_usage *usage, struct err *err);

/* Fill @backends from the file "backends". If the file is missing, the list is empty. Any thread.
 */
void haproxy_backends_init(struct haproxy_backends *backends, const struct runtime *rt);

/* Free what @backends owns. */
void haproxy_backends_release(struct haproxy_backends *backends);
#define cleanup_backends __attribute__((cleanup(haproxy_backends_release)))

#endif
