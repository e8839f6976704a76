/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_site_certs - certificates of sites, their issuer, and the addresses that move. Included by
 * api.h.
 */
#ifndef WHERRY_CLUSTER_API_API_SITE_CERTS_H
#define WHERRY_CLUSTER_API_API_SITE_CERTS_H

#include "store/network/site.h"

struct issuer_request {
    /* By the names of the options of `wherry ingress set`, with a file's content for its name. ""
     * brings the default back. Others stay as they are. */
    struct pair *settings FIELD(.secret = true);
    size_t settings_n;
} RECORD(issuer_request);

struct issuer_reply {
    struct acme_settings acme; /* its url is never empty */
    char *site_ca;             /* PEM; "": there is none yet */
    char **addresses;
    size_t addresses_n;
    char *holder; /* the member that has them; "": none */
} RECORD(issuer_reply);

struct site_key_reply {
    char *key;
} RECORD(site_key_reply);

struct addresses_request {
    char **addresses; /* instead of those that move now */
    size_t addresses_n;
} RECORD(addresses_request);

/* How the cluster serves one host. */
struct site_reply {
    char *host; /* of its routes, which may be a wildcard */
    char *service;
    char *path;    /* of that service's route */
    char *cluster; /* what members answer at /.well-known/wherry */
    bool https;
    enum certificate_origin origin;
    char *chain;
    char *state; /* of the certificate, in words */
    bool well;   /* it is the one that is wanted, and valid */
    char *site_ca;
} RECORD(site_reply);

#endif
