/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_probe - send one HTTP request to one IP address of a site, as a browser would. Blocking.
 */
#ifndef WHERRY_CLI_INGRESS_SITE_PROBE_H
#define WHERRY_CLI_INGRESS_SITE_PROBE_H

struct err;

struct site_visit {
    const char *address; /* the IP address to connect to */
    int port;            /* 0: 80, or 443 with @https */
    const char *host;    /* for the Host header and TLS */
    const char *path;
    bool https;
    const char *ca;    /* a CA certificate (PEM) to trust besides the system's CAs, or NULL */
    const char *chain; /* the certificate chain (PEM) expected from the server, or NULL */
    /* The caller sets the fields above, and site_probe() sets the fields below. */
    int status;           /* the HTTP status code */
    char body[64];        /* the start of the response body */
    bool same;            /* the server presented the certificate in @chain */
    const char *distrust; /* why the certificate is not trusted, or NULL if it is trusted */
};

/* Send one GET request for visit->path, and fill in the result fields.
 * Fails if the connection or the TLS handshake fails, or no HTTP response comes within 5 s.
 * An untrusted certificate is no error. */
int site_probe(struct site_visit *visit, struct err *err);

/* Only connect to the address and port of @visit. Returns the socket, which the caller closes. */
int site_probe_connect(const struct site_visit *visit, struct err *err);

#endif
