/* SPDX-License-Identifier: Apache-2.0 */
/*
 * acme - a conversation with a certificate authority (RFC 8555): directory, nonces, account.
 *
 *     acme_open → acme_login → acme_post … → acme_release
 *
 * Only the account's key is stored. Each conversation asks the CA which account has that key, so a
 * CA that forgot us needs no special case. All that the CA says is hostile.
 *
 * Errors: ERR_UNAVAILABLE when the CA is down or slow, ERR_NOTFOUND when it does not know the
 * account or the order, ERR_BUSY at a rate limit, ERR_DENIED when it refuses or sends an invalid
 * response. Blocking: for jobs.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ACME_H
#define WHERRY_NODE_NETWORK_ACME_ACME_H

#include "node/common/http_client.h"
#include "node/security/trust/site_key.h"

#include <jansson.h>
#include <openssl/types.h>

#define ACME_LETS_ENCRYPT "https://acme-v02.api.letsencrypt.org/directory"
#define ACME_STAGING      "https://acme-staging-v02.api.letsencrypt.org/directory"

struct acme {
    const struct site_keys *keys; /* the caller sets these two, and zeroes the rest */
    const atomic_bool *cancel;
    EVP_PKEY *key;
    json_t *directory;
    char *nonce;
    char *account; /* its URL */
    /* The last answer, until the next request. */
    struct http_client_response answer;
    json_t *json;           /* NULL: it was not JSON */
    int64_t retry_after_ms; /* 0: it did not say */
};

/* The URL of the directory that @settings mean. Borrowed. */
const char *acme_url(const struct acme_settings *settings);

/* The thumbprint of the account's key. The caller frees it. */
char *acme_thumbprint(const struct site_keys *keys);

/* Read the directory. */
int acme_open(struct acme *acme, struct err *err);

/* Find the account or make it, and bring its e-mail address up to date. */
int acme_login(struct acme *acme, struct err *err);

/* A request without a signature. @url may point into the last answer. */
int acme_get(struct acme *acme, const char *url, struct err *err);

/* A signed one. @payload is borrowed; NULL reads what is at @url. */
int acme_post(struct acme *acme, const char *url, const json_t *payload, struct err *err);

/* The string @key of @object; "" if either is missing. Borrowed. */
const char *acme_text(const json_t *object, const char *key);

/* Set @err to @code and the words of the document @problem (RFC 7807). Returns @code. */
int acme_problem(const json_t *problem, int code, struct err *err);

/* Free what @acme owns. */
void acme_release(struct acme *acme);
#define cleanup_acme __attribute__((cleanup(acme_release)))

#endif
