/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_routes - the routes that Ingresses, HTTPRoutes and IngressRoutes ask for.
 *
 * Their readers fill a struct kube_route, and add it once for each host, path and backend.
 * kube_sites_put() then gives each host one certificate, merges what is there twice, and writes
 * x-wherry.ingress. Whatever would protect a route is translated or refused, never dropped. All
 * texts and lists belong to the struct kube.
 */
#ifndef WHERRY_CLI_KUBE_NETWORK_SITE_ROUTES_H
#define WHERRY_CLI_KUBE_NETWORK_SITE_ROUTES_H

#include "cli/kube/network/service.h"

struct kube_words {
    const char **items;
    size_t n;
};

/* Who may use a route. */
struct kube_guard {
    const char *auth; /* the secret with its users */
    struct kube_words allow;
    const char *auth_service; /* of forward auth; NULL: there is none, nor the next four */
    int64_t auth_port;
    const char *auth_path, *auth_provider;
    struct kube_words auth_headers;
};

struct kube_route {
    const struct kube_object *object;
    const struct yaml *at;
    const char *host, *path;
    bool exact;
    bool any_ending;         /* its controller would also match /adminX for /admin */
    bool http, https;        /* what it is served over; neither: it only redirects to https */
    bool to_https;           /* plain requests for it are redirected */
    bool is_fallback;        /* any other route for its address takes its place */
    const char *certificate; /* a secret; NULL: ordered by the cluster */
    const char *redirect_from;

    struct kube_guard guard;
    const struct yaml *private_at; /* a class or gateway whose name says that it is not public */
    bool strip, strip_auth, compress;
    struct kube_words prefixes; /* that are stripped, if the path is one of them */
    const char *protocol;       /* NULL: what the Service's port says */
    bool by_port_name;          /* as in Traefik, port 443 and names such as "https" mean https */
    const char *sticky, *hsts;
    int64_t timeout_s, rate_limit, max_body;

    const struct kube_pod *pod;
    int64_t port;
    double share;            /* of the requests, among the backends of one rule */
    const struct yaml *rule; /* in the manifest */
};

struct kube_sites {
    struct kube *k;
    const struct kube_services *services;
    struct kube_route *routes;
    size_t routes_n;
    const struct kube_object **middlewares; /* that routes use */
    size_t middlewares_n;
    const struct yaml *warned_at; /* the last private class that got its warning */
};

/* A reference to a Service. */
struct kube_backend {
    const struct yaml *at;
    const char *namespace, *name;
    const char *port; /* its number or its name; NULL: the Service has only one */
    double weight;
};

/* Append @word. Copies of @words are not changed. */
void kube_words_add(struct kube *k, struct kube_words *words, const char *word);

/* Append the items of a list with commas. */
void kube_words_split(struct kube *k, struct kube_words *words, const char *text);

/* The TCP port of the Service that @backend names, and *@ret_service. NULL after reporting. */
const struct kube_service_port *kube_backend_port(struct kube_sites *sites,
                                                  const struct kube_backend *backend,
                                                  struct kube_service **ret_service);

/* Add @route for each pod of @backend. With a NULL @backend it only says that its host redirects.
 */
void kube_sites_add(struct kube_sites *sites, struct kube_route route,
                    const struct kube_backend *backend);

/* The certificate for the TLS Secret that @at names: a secret, or NULL if one is to be ordered.
 * @managed: cert-manager would fill it. */
const char *kube_site_certificate(struct kube *k, const struct yaml *at, const char *namespace,
                                  bool managed);

/* Note in @route if the class, gateway or entry point @name at @at is a private one. */
void kube_route_note_class(struct kube_route *route, const struct yaml *at, const char *name);

/* Write the routes into the Compose document, and free their list. */
void kube_sites_put(struct kube_sites *sites);

/* route_access.c: make @guard require the passwords in the Secret @name, under @key or its only
 * key. Mistakes are reported at @at. */
void kube_guard_passwords(struct kube *k, const struct yaml *at, const char *namespace,
                          const char *name, const char *key, struct kube_guard *guard);

/* The same for a Secret with one key for each user. */
void kube_guard_password_map(struct kube *k, const struct yaml *at, const char *namespace,
                             const char *name, struct kube_guard *guard);

/* Make @guard ask the auth service whose URL is the text of @at. An annotation of @owner may name
 * that service instead. */
void kube_guard_forward(struct kube_sites *sites, const struct kube_object *owner,
                        const struct yaml *at, struct kube_guard *guard);

/* True if the two admit the same clients. */
bool kube_guard_equal(const struct kube_guard *a, const struct kube_guard *b);

/* Write @guard into the route's @map. */
void kube_guard_put(struct kube *k, const struct kube_guard *guard, struct yaml *map);

/* middleware.c: apply Traefik's Middleware @name of @namespace, to which @at refers. The name may
 * also be NAMESPACE-NAME@kubernetescrd. */
void kube_apply_middleware(struct kube_sites *sites, const struct yaml *at, const char *namespace,
                           const char *name, struct kube_route *route);

/* Note the Middlewares that no route uses, and free the list of the others. */
void kube_leave_middlewares(struct kube_sites *sites);

/* What annotations say beyond the settings of the route. */
struct kube_ingress_notes {
    bool managed;               /* by cert-manager */
    bool plain_too;             /* no redirect, even with TLS */
    bool www;                   /* redirect from or to "www." */
    const struct yaml *rewrite; /* rewrite-target */
};

/* annotations.c: apply the annotations of route->object to @route. Most have a meaning only on an
 * Ingress. */
struct kube_ingress_notes kube_apply_annotations(struct kube_sites *sites,
                                                 struct kube_route *route);

/* Note Traefik's entry point @name in @route. */
void kube_apply_entry_point(struct kube *k, const struct yaml *at, const char *name,
                            struct kube_route *route);

/* ingress.c: read all Ingress objects. */
void kube_read_ingresses(struct kube_sites *sites);

/* http_route.c: read all HTTPRoute objects. */
void kube_read_http_routes(struct kube_sites *sites);

/* ingress_route.c: read all of Traefik's IngressRoute objects. */
void kube_read_ingress_routes(struct kube_sites *sites);

#endif
