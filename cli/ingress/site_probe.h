/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_probe - one request to one address of a site, as a browser would make it. Blocking.
 */
#ifndef WHERRY_CLI_INGRESS_SITE_PROBE_H
#define WHERRY_CLI_INGRESS_SITE_PROBE_H

#include <stdbool.h>

struct err;

struct site_visit {
    const char *address; /* IP */
    const char *host;    /* for the Host header and TLS */
    const char *path;
    bool https;
    const char *ca;    /* PEM to trust besides this machine's, or NULL */
    const char *chain; /* PEM that the server should show, or NULL */
    /* The caller sets the fields above, and site_probe() those below. */
    int status;           /* the HTTP status code */
    char body[64];        /* its start */
    bool same;            /* the server showed @chain */
    const char *distrust; /* why the certificate is not trusted; NULL: it is */
};

/* Send one GET request for visit->path to port 80, or 443 with visit->https, and fill in the result
 * fields. Fails if the connection or the TLS handshake fails, or no HTTP response comes within 5 s.
 * An untrusted certificate is no error. */
int site_probe(struct site_visit *visit, struct err *err);

#endif
