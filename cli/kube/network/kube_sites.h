/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kube_sites - translate Kubernetes Ingresses, HTTPRoutes and IngressRoutes into Wherry's HTTP
 * routes. A site is a host name with its routes.
 *
 * The reader of each kind fills a struct kube_route, and adds it once for each host, path and
 * backend. kube_sites_put() then gives each host one certificate, merges duplicate routes, and
 * writes x-wherry.ingress into the Compose document. A setting that protects a route is translated
 * or refused, never dropped. All strings and lists belong to the struct kube.
 *
 * @at is always the YAML node of a manifest that errors and warnings (kube_error()) point to.
 */
#ifndef WHERRY_CLI_KUBE_NETWORK_KUBE_SITES_H
#define WHERRY_CLI_KUBE_NETWORK_KUBE_SITES_H

#include "cli/kube/network/kube_service.h"

/* A list of strings. */
struct kube_words {
    const char **items;
    size_t n;
};

/* The access rules of a route. */
struct kube_guard {
    const char *auth;        /* the secret that lists the users for basic authentication */
    struct kube_words allow; /* the client address ranges that may connect; empty: all */
    /* The service that approves each request (forward auth). If it is NULL, the next four fields
     * are unused. */
    const char *auth_service;
    int64_t auth_port;
    /* The path to request from that service, and "authelia" or "authentik" if it is one of those
     * products. Both may be NULL. */
    const char *auth_path, *auth_provider;
    struct kube_words auth_headers; /* headers copied from the auth service's reply */
};

/* One host and path, with the settings for its requests and the workload that gets them. */
struct kube_route {
    const struct kube_object *object; /* the Ingress, HTTPRoute or IngressRoute */
    const struct yaml *at;
    const char *host, *path;
    bool exact;      /* match only @path itself, not the paths below it */
    bool any_ending; /* in Kubernetes, the path /admin would also match /adminX */
    /* The protocols that the route is served over. If neither is set, it only redirects to https.
     */
    bool http, https;
    bool to_https;             /* http requests are redirected to https */
    bool is_fallback;          /* any other route with this host and path replaces this route */
    const char *certificate;   /* the name of a secret; NULL: the cluster gets a certificate */
    const char *redirect_from; /* another host that redirects to @host, or NULL */

    struct kube_guard guard;
    /* The ingress class, gateway or entry point whose name suggests that the route is not public.
     */
    const struct yaml *private_at;
    /* Whether to remove @path from requests, to remove their Authorization header, and to compress
     * responses. */
    bool strip, strip_auth, compress;
    struct kube_words remove_headers; /* of requests */
    struct kube_words prefixes;       /* prefixes to strip; @strip is set if @path is among them */
    const char *protocol;             /* spoken to the backend; NULL: the Service's port decides */
    bool by_port_name; /* as in Traefik, port 443 and names such as "https" mean https */
    /* @sticky is the name of the session cookie, or "true". @hsts is the HSTS setting. Both may be
     * NULL. */
    const char *sticky, *hsts;
    /* @rate_limit is in requests per minute, and @max_body in bytes. 0 means not set. */
    int64_t timeout_s, rate_limit, max_body;

    const struct kube_pod *pod; /* the workload that gets the requests; NULL if it only redirects */
    int64_t port;               /* the container port of @pod */
    double share;               /* this backend's share of the requests that match @rule */
    const struct yaml *rule;    /* the rule in the manifest that the route comes from */
};

/* The routes that have been collected from all objects so far. */
struct kube_sites {
    struct kube *k;
    const struct kube_services *services;
    struct kube_route *routes;
    size_t routes_n;
    const struct kube_object **middlewares; /* the Traefik Middlewares that routes use */
    size_t middlewares_n;
    const struct yaml *warned_at; /* the last private_at that a warning was given for */
};

/* A reference to a Service. */
struct kube_backend {
    const struct yaml *at;
    const char *namespace, *name;
    const char *port; /* a number or a name; NULL: use the Service's only port */
    double weight;    /* its share of a rule's requests, relative to the rule's other backends */
};

/* Append @word to @words. Copies of the struct that were made earlier do not change. */
void kube_words_add(struct kube *k, struct kube_words *words, const char *word);

/* Split @text at commas and white space, and append the items to @words. */
void kube_words_split(struct kube *k, struct kube_words *words, const char *text);

/* Return the TCP port that @backend names, and set *@ret_service to its Service. Reports an error
 * and returns NULL if there is no such port. */
const struct kube_service_port *kube_backend_port(struct kube_sites *sites,
                                                  const struct kube_backend *backend,
                                                  struct kube_service **ret_service);

/* Add a copy of @route for each pod of @backend. If @backend is NULL, add a route that only
 * redirects to https. */
void kube_sites_add(struct kube_sites *sites, struct kube_route route,
                    const struct kube_backend *backend);

/* Return the name of the secret with the certificate of the TLS Secret that @at names. Returns NULL
 * if the cluster must get a certificate itself. @managed means that cert-manager would fill the
 * Secret. */
const char *kube_site_certificate(struct kube *k, const struct yaml *at, const char *namespace,
                                  bool managed);

/* Set route->private_at to @at if @name, the name of an ingress class, gateway or entry point,
 * suggests a private network ("internal", "vpn"). */
void kube_route_note_class(struct kube_route *route, const struct yaml *at, const char *name);

/* Write the routes into the Compose document, and free sites->routes. */
void kube_sites_put(struct kube_sites *sites);

/* Make @guard require the passwords that the Secret @name has under @key, or under its only key
 * (route_access.c). */
void kube_guard_passwords(struct kube *k, const struct yaml *at, const char *namespace,
                          const char *name, const char *key, struct kube_guard *guard);

/* Make @guard require the passwords in the Secret @name, which has one key for each user. */
void kube_guard_password_map(struct kube *k, const struct yaml *at, const char *namespace,
                             const char *name, struct kube_guard *guard);

/* Make @guard use forward auth with the service whose URL is the text of @at. An annotation of
 * @owner may name the service instead. */
void kube_guard_forward(struct kube_sites *sites, const struct kube_object *owner,
                        const struct yaml *at, struct kube_guard *guard);

/* Return true if @a and @b admit the same clients. */
bool kube_guard_equal(const struct kube_guard *a, const struct kube_guard *b);

/* Write @guard into @map, the route's entry in the Compose document. */
void kube_guard_put(struct kube *k, const struct kube_guard *guard, struct yaml *map);

/* Apply Traefik's Middleware @name of @namespace to @route (middleware.c). @at is the reference to
 * the Middleware. The name may also have the form NAMESPACE-NAME@kubernetescrd. */
void kube_apply_middleware(struct kube_sites *sites, const struct yaml *at, const char *namespace,
                           const char *name, struct kube_route *route);

/* Add the Middlewares that no route uses to the warning about objects without effect, and free
 * sites->middlewares. */
void kube_leave_middlewares(struct kube_sites *sites);

/* The settings from annotations that have no field in struct kube_route. */
struct kube_ingress_notes {
    bool managed;               /* cert-manager provides the certificate */
    bool plain_too;             /* serve http too, instead of redirecting to https */
    bool www;                   /* also redirect from the host with "www." added or removed */
    const struct yaml *rewrite; /* the rewrite-target annotation, or NULL */
};

/* Apply the annotations of route->object to @route (annotations.c). Most annotations have a meaning
 * only on an Ingress. */
struct kube_ingress_notes kube_apply_annotations(struct kube_sites *sites,
                                                 struct kube_route *route);

/* Mark @route as http, https or private, judging by the @name of a Traefik entry point. Reports an
 * error if the name suggests none of these. */
void kube_apply_entry_point(struct kube *k, const struct yaml *at, const char *name,
                            struct kube_route *route);

/* ingress.c: read all Ingress objects. */
void kube_read_ingresses(struct kube_sites *sites);

/* http_route.c: read all HTTPRoute objects. */
void kube_read_http_routes(struct kube_sites *sites);

/* ingress_route.c: read all of Traefik's IngressRoute objects. */
void kube_read_ingress_routes(struct kube_sites *sites);

#endif
