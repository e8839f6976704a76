/* SPDX-License-Identifier: Apache-2.0 */
/*
 * acme - a conversation with a certificate authority (RFC 8555): directory, nonces, account.
 *
 *     acme_open → acme_login → acme_post … → acme_release
 *
 * Only the account's key is stored. Each conversation asks the CA which account has that key, so a
 * CA that forgot us needs no special case. Everything that the CA sends is untrusted.
 *
 * Errors: ERR_UNAVAILABLE when the CA is down or slow, ERR_NOTFOUND when it does not know the
 * account or the order, ERR_BUSY at a rate limit, ERR_DENIED when it refuses or sends an invalid
 * response. The requests block, so make them in a background job.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ACME_H
#define WHERRY_NODE_NETWORK_ACME_ACME_H

#include "node/common/http_client.h"
#include "node/security/trust/site_keys.h"

#include <jansson.h>
#include <openssl/types.h>

#define ACME_LETS_ENCRYPT "https://acme-v02.api.letsencrypt.org/directory"
#define ACME_STAGING      "https://acme-staging-v02.api.letsencrypt.org/directory"

struct acme {
    /* The caller sets @keys and @cancel, and zeroes all other fields. */
    const struct site_keys *keys;
    const atomic_bool *cancel;
    EVP_PKEY *key;
    json_t *directory;
    char *nonce;
    char *account; /* the account's URL */
    /* The CA's last response, which is valid until the next request. */
    struct http_client_response answer;
    json_t *json;           /* the parsed body, or NULL if the body was not JSON */
    int64_t retry_after_ms; /* from the Retry-After header, or 0 if there was none */
};

/* Return the URL of the ACME directory in @settings, by default Let's Encrypt's. Borrowed. */
const char *acme_url(const struct acme_settings *settings);

/* Return the thumbprint of the account's key. The caller frees it. */
char *acme_thumbprint(const struct site_keys *keys);

/* Fetch the CA's directory, which lists the URLs for all other requests. */
int acme_open(struct acme *acme, struct err *err);

/* Find our account at the CA or create it, and update its e-mail address. */
int acme_login(struct acme *acme, struct err *err);

/* Send an unsigned GET request to @url, which may point into the last response. */
int acme_get(struct acme *acme, const char *url, struct err *err);

/* Send a signed POST request to @url. @payload is borrowed. If @payload is NULL, the request only
 * reads the resource (POST-as-GET). */
int acme_post(struct acme *acme, const char *url, const json_t *payload, struct err *err);

/* Return the string member @key of @object, or "" if the object or the member is missing. Borrowed.
 */
const char *acme_text(const json_t *object, const char *key);

/* Set @err to @code, with a message taken from the CA's problem document @problem (RFC 7807).
 * Returns @code. */
int acme_problem(const json_t *problem, int code, struct err *err);

/* Free what @acme owns. */
void acme_release(struct acme *acme);
#define cleanup_acme __attribute__((cleanup(acme_release)))

#endif
