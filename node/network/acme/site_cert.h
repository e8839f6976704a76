/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_cert - X.509 certificates for web sites (RFC 5280). Validates certificates from a
 * user or a CA, and issues certificates with the "site CA", which is the cluster's own CA for web
 * sites.
 *
 * Text is PEM, and the caller frees what is returned. Any thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_SITE_CERT_H
#define WHERRY_NODE_NETWORK_ACME_SITE_CERT_H

#include <stdint.h>

struct buf;
struct err;

/* A certificate that can be served. */
struct site_cert {
    char *chain; /* the site's certificate first, each certificate followed by its issuer's */
    char *key;
    int64_t from_ms; /* the start and the end of its validity */
    int64_t until_ms;
};

/* Wipe the key of @cert, and free the key and the chain. */
void site_cert_release(struct site_cert *cert);
#define cleanup_site_cert __attribute__((cleanup(site_cert_release)))

/* Parse a certificate chain and its key, in any order, from the untrusted text @pem into @ret.
 * Returns ERR_INVALID, with the reason in @err, if they cannot be served for @host at @now_ms. */
int site_cert_read(const char *pem, const char *host, int64_t now_ms, struct site_cert *ret,
                   struct err *err);

/* Return the time at which the first certificate of @chain becomes valid, if that is further after
 * @now_ms than clocks usually differ. Otherwise, or if @chain cannot be read, return 0. */
int64_t site_cert_future_start_ms(const char *chain, int64_t now_ms);

/* Return true if, one day after @now_ms, this machine's root certificates will trust the chain @old
 * but not the chain @fresh. Reads the root certificates from disk. */
bool site_cert_loses_trust(const char *old, const char *fresh, int64_t now_ms);

/* Generate and return an ECDSA P-256 private key. */
char *site_cert_new_key(void);

/* Create and return the certificate of a new site CA. @key must come from site_cert_new_key(). */
char *site_cert_new_ca(const char *key, int64_t now_ms);

/* Fill @ret with a new key and a 90-day certificate for @host, signed by the site CA @ca. */
int site_cert_issue(const char *ca, const char *ca_key, const char *host, int64_t now_ms,
                    struct site_cert *ret, struct err *err);

/* Append to @out a certificate signing request (RFC 2986) for @host, in DER. */
int site_cert_request(const char *key, const char *host, struct buf *out, struct err *err);

/* Return the identifier under which a CA offers renewal information (ARI, RFC 9773, section 4.1)
 * for the first certificate of @chain. Returns NULL if the certificate has no such identifier. */
char *site_cert_ari_id(const char *chain);

#endif
