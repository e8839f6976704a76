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
    const char *host;
    const char *path;
    bool https;
    const char *ca;    /* PEM to trust besides this machine's, or NULL */
    const char *chain; /* PEM that the server should show, or NULL */
    /* What came of it. */
    int status;
    char body[64];        /* its start */
    bool same;            /* the server showed @chain */
    const char *distrust; /* why the certificate is not trusted; NULL: it is */
};

/* Connect to port 80 or 443 and ask. A certificate that is not trusted is no error. */
int site_probe(struct site_visit *visit, struct err *err);

#endif
