/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_cert - X.509 for sites (RFC 5280): check what a user or a CA gives, and sign our own.
 *
 * Text is PEM, and the caller frees what is returned. Any thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_SITE_CERT_H
#define WHERRY_NODE_NETWORK_ACME_SITE_CERT_H

#include <stdbool.h>
#include <stdint.h>

struct buf;
struct err;

/* A certificate that can be served. */
struct site_cert {
    char *chain; /* its own first, then each one's issuer */
    char *key;
    int64_t from_ms;
    int64_t until_ms;
};

/* Wipe the key and free both. */
void site_cert_release(struct site_cert *cert);
#define cleanup_site_cert __attribute__((cleanup(site_cert_release)))

/* Read certificates and a key, in any order, from the hostile text @pem. ERR_INVALID says why they
 * cannot be served for @host at @now_ms. */
int site_cert_read(const char *pem, const char *host, int64_t now_ms, struct site_cert *ret,
                   struct err *err);

/* True when this machine's roots will trust the chain @old a day after @now_ms, but not @fresh.
 * Reads files. */
bool site_cert_loses_trust(const char *old, const char *fresh, int64_t now_ms);

/* A new key, ECDSA P-256. */
char *site_cert_new_key(void);

/* The certificate of a new site CA with @key, which site_cert_new_key() made. */
char *site_cert_new_ca(const char *key, int64_t now_ms);

/* A new key, and a certificate for @host that the site CA signed for 90 days. */
int site_cert_issue(const char *ca, const char *ca_key, const char *host, int64_t now_ms,
                    struct site_cert *ret, struct err *err);

/* Append a signing request (RFC 2986) for @host in DER. */
int site_cert_request(const char *key, const char *host, struct buf *out, struct err *err);

/* The name of the first certificate of @chain in ARI (RFC 9773, section 4.1); NULL: it has none. */
char *site_cert_ari_id(const char *chain);

#endif
