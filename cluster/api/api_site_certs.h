/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_site_certs - the API methods for sites' certificates, their issuer, and floating IP
 * addresses. Included by api.h.
 *
 * A "site" is a host name that the cluster serves over HTTP or HTTPS. The "issuer" is the cluster's
 * setting for where their certificates come from. A floating address is held by one node at a time,
 * and moves to another node if that one fails.
 *
 * The methods, as request -> reply:
 *
 *     issuer.inspect   empty -> issuer_reply
 *     issuer.set       issuer_request -> empty
 *     issuer.key       empty -> site_key_reply
 *     issuer.rotate    empty -> empty
 *     ingress.address  addresses_request -> empty
 *     site.inspect     name_request -> site_reply
 *     site.renew       name_request -> empty
 */
#ifndef WHERRY_CLUSTER_API_API_SITE_CERTS_H
#define WHERRY_CLUSTER_API_API_SITE_CERTS_H

#include "store/network/certificate.h"

struct issuer_request {
    /* The keys are the option names of `wherry ingress set`. An option that names a file has the
     * file's content as its value. "" restores the default, and omitted settings stay unchanged. */
    struct pair *settings FIELD(.secret = true);
    size_t settings_n;
} RECORD(issuer_request);

struct issuer_reply {
    struct acme_settings acme; /* acme.url is never empty */
    char *site_ca;    /* the cluster's own CA certificate for sites, in PEM; "": none yet */
    char **addresses; /* the floating IP addresses */
    size_t addresses_n;
    char *holder; /* the node that currently has the floating addresses; "": none */
} RECORD(issuer_reply);

/* The "site key", which encrypts the private keys of all sites. issuer.rotate replaces it. */
struct site_key_reply {
    char *key;
} RECORD(site_key_reply);

struct addresses_request {
    char **addresses; /* they replace the current floating addresses */
    size_t addresses_n;
} RECORD(addresses_request);

/* How the cluster serves one host. */
struct site_reply {
    char *host; /* the host as its routes declare it, which may be a wildcard */
    char *service;
    char *path;    /* the path of the route to @service */
    char *cluster; /* what nodes answer at /.well-known/wherry */
    bool https;
    enum certificate_origin origin;
    char *chain; /* the certificate chain, in PEM */
    char *state; /* the state of the certificate, as text */
    bool well;   /* the certificate is valid, and is not a temporary substitute */
    char *site_ca;
} RECORD(site_reply);

#endif
