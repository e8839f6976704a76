/* SPDX-License-Identifier: Apache-2.0 */
/*
 * route_spec - the web addresses of a service, and the cluster's settings for serving them.
 *
 * A route (struct route_spec) sends the web requests for one address, which is a host and a path,
 * to a service. The ingress is the built-in reverse proxy that serves the routes.
 *
 * Part of the model (model.h). route.h checks these records; node/network/ingress serves them.
 */
#ifndef WHERRY_STORE_NETWORK_ROUTE_SPEC_H
#define WHERRY_STORE_NETWORK_ROUTE_SPEC_H

#include "base/record/record.h"

/* Where a host's certificate comes from. */
enum route_tls {
    ROUTE_TLS_ACME WORD("acme"),       /* an ACME CA, such as Let's Encrypt */
    ROUTE_TLS_CLUSTER WORD("cluster"), /* the cluster's own CA for sites */
    ROUTE_TLS_SECRET WORD("secret"),   /* a secret that the user provides */
    ROUTE_TLS_NONE WORD("none"),       /* plain http only */
} WORDS(route_tls);

/* The protocol that the tasks speak. */
enum route_protocol {
    ROUTE_HTTP,
    ROUTE_H2C,
    ROUTE_HTTPS, /* the tasks' certificates are not verified */
} WORDS(route_protocol);

/* Single sign-on: another service decides whether each request is allowed. If all fields are empty,
 * single sign-on is off. */
struct forward_auth {
    char *service; /* "authelia" in the route's own stack, or "auth.authelia" */
    int64_t port;
    char *path;     /* the path that is requested for the check; it may have a query */
    char *callback; /* a path of the site that @service serves; "": none */
    /* Headers to copy from the response of @service to the request; "X-Name-*" matches a prefix. */
    char **headers;
    size_t headers_n;
    char **exempt; /* these paths, and all below them, need no sign-in */
    size_t exempt_n;
} RECORD(forward_auth);

/* How requests are treated. Services that share an address have the same rules. */
struct route_rules {
    bool strip;      /* the task gets the path without the route's prefix */
    bool allow_http; /* port 80 serves too, instead of redirecting to https */
    bool compress;
    char *sticky; /* name of the cookie that keeps a client with one task; "": none */
    char *hsts;   /* value of Strict-Transport-Security; "": none is added */
    /* For basic authentication: the version of a secret with lines USER:HASH, such as
     * "shop_users@3". */
    char *auth;
    char **users; /* more lines USER:HASH, given directly */
    size_t users_n;
    char **allow; /* the client addresses and ranges that may connect; empty: everybody */
    size_t allow_n;
    /* The version of a config with the HTML page that is shown while the site is paused or has no
     * tasks. */
    char *page;
    int64_t timeout_ms;     /* how long a task may stay silent; 0: 10 min */
    int64_t max_body_bytes; /* 0: no limit */
    int64_t rate_limit;     /* requests a minute from one address to one node; 0: no limit */

    bool strip_auth FIELD(.since = 10); /* the task gets no Authorization header */
    bool add_slash FIELD(.since = 10);  /* the route's own path redirects to PATH/ */
    struct forward_auth forward_auth FIELD(.since = 10);
    char **remove_headers FIELD(.since = 11); /* the task does not get these request headers */
    size_t remove_headers_n;
} RECORD(route_rules);

struct route_spec {
    char *host;     /* in lower case; "*.example.com" covers one label */
    char *path;     /* "/api", without a final slash; "": all paths */
    bool exact;     /* match only @path itself, not the paths below it */
    char *redirect; /* send clients to this host instead of a task */
    int64_t port;   /* the port of the tasks that gets the requests */
    enum route_protocol protocol;
    bool proxy_protocol; /* connections to tasks begin with a PROXY header, version 2 */
    /* The percentage of the address's requests that this service gets. 0 means whatever the other
     * services leave, and -1 means no requests. */
    int64_t weight;
    enum route_tls tls;
    char *certificate; /* for ROUTE_TLS_SECRET: the version of a secret with chain and key */
    struct route_rules rules;
} RECORD_AS(route_spec, "route");

/* Overrides the weight of a service's route at this address, until the next deploy. */
struct route_weight {
    char *host;
    char *path;
    bool exact;
    int64_t weight; /* percent; -1: the service gets no requests */
} RECORD(route_weight);

struct ingress_settings {
    char **trust; /* upstream proxies whose X-Forwarded-For and X-Forwarded-Proto are trusted */
    size_t trust_n;
    char **proxy_protocol; /* proxies in front whose connections begin with a PROXY header */
    size_t proxy_protocol_n;
    bool syslog; /* requests are also written to each machine's system log */
    /* The size limit for the headers of one HTTP message, including its URL. In the stored
     * settings, 0 means the default. In a change, 0 leaves the limit as it is. */
    int64_t header_bytes FIELD(.since = 10);
} RECORD(ingress_settings);

enum {
    INGRESS_HEADER_BYTES_MIN = 15 << 10, /* a maintenance page must fit into the same buffer */
    INGRESS_HEADER_BYTES_DEFAULT = 31 << 10,
    INGRESS_HEADER_BYTES_MAX = 1 << 20,
};

#endif
