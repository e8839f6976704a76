/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_ingress - the API methods for the web addresses of services. Included by api.h.
 *
 * The methods, as request -> reply:
 *
 *     ingress.list     name_request -> ingress_list_reply
 *     ingress.inspect  empty -> ingress_settings
 *     ingress.set      ingress_set_request -> empty
 *     ingress.pause    ingress_pause_request -> empty
 *     ingress.weight   ingress_weight_request -> empty
 *     ingress.log      ingress_log_request -> ingress_log_reply
 */
#ifndef WHERRY_CLUSTER_API_API_INGRESS_H
#define WHERRY_CLUSTER_API_API_INGRESS_H

#include "store/model.h"

/* A route, which sends the requests for one host and path to one service. */
struct route_info {
    char *url;
    char *host;
    char *path;
    char *service FIELD(.scope = SCOPE_STACK); /* "shop.web" */
    int64_t port;
    char *redirect; /* the host that clients are redirected to; "": no redirect */
    int64_t weight; /* percent of the address's requests */
    int64_t tasks;  /* the number of healthy tasks */
    bool paused;
    enum route_tls certificate;
    int64_t certificate_until_ms;
    char *certificate_state; /* "until 2027-03-01", or what is missing */
    char *problem; /* why the called node cannot serve the route as configured; "": no problem */
    bool dns_unchecked;   /* a certificate is to be ordered, and the host was not resolved yet */
    bool serves;          /* one of its tasks is healthy and listens */
    bool has_certificate; /* its certificate is valid now, and is not a stand-in */
    bool has_cluster_ca;  /* the cluster's own CA has signed it, as for a private name */
} RECORD(route_info);

/* The routes of the stack that the request names, or of all stacks. */
struct ingress_list_reply {
    struct route_info *routes;
    size_t routes_n;
} RECORD(ingress_list_reply);

/* Each set_ flag says that the matching part of @settings applies. The other parts stay
 * unchanged. */
struct ingress_set_request {
    bool set_trust;
    bool set_proxy_protocol;
    bool set_syslog;
    struct ingress_settings settings;
} RECORD(ingress_set_request);

/* Pause @host, so that the proxy answers its requests with @message, or resume it. */
struct ingress_pause_request {
    char *host;
    char *message;
    bool resume;
} RECORD(ingress_pause_request);

struct ingress_weight {
    char *service; /* "shop.web" */
    int64_t percent;
} RECORD(ingress_weight);

struct ingress_weight_request {
    struct ingress_weight *weights;
    size_t weights_n;
} RECORD(ingress_weight_request);

struct ingress_log_request {
    char *node;  /* "": the called node */
    char *host;  /* "": all hosts that the caller may see */
    char *after; /* the cursor of an earlier reply; "": start at the oldest request */
} RECORD(ingress_log_request);

/* An entry of the access log: one HTTP request that was answered. */
struct access_info {
    int64_t at_ms;
    char *node;
    char *client;
    char *method;
    char *host;
    char *path; /* without the query */
    int64_t status;
    int64_t bytes; /* the size of the response */
    int64_t duration_ms;
    char *task;  /* "shop.web.2"; "": the proxy answered itself */
    char *site;  /* the declared host that matched; "": none */
    char *error; /* why the proxy answered with 400 or 502, if known */
} RECORD(access_info);

struct ingress_log_reply {
    struct access_info *requests; /* in the order in which they ended */
    size_t requests_n;
    char *cursor;
    bool gap; /* requests since the cursor may be missing */
} RECORD(ingress_log_reply);

#endif
