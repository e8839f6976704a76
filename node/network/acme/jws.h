/* SPDX-License-Identifier: Apache-2.0 */
/*
 * jws - the signed JSON of ACME: RFC 7515 in its flattened form, with ES256 and HS256 (RFC 7518).
 *
 * Keys are ECDSA P-256. The caller frees every string. Any thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_JWS_H
#define WHERRY_NODE_NETWORK_ACME_JWS_H

#include <openssl/types.h>
#include <stddef.h>

/* Return the SHA-256 of @text in base64url. Hashing the result of jws_public_key() gives the key's
 * thumbprint (RFC 7638). */
char *jws_hash(const char *text);

/* Return the public half of @key as a JWK, in the form that RFC 7638 hashes. */
char *jws_public_key(const EVP_PKEY *key);

/* Return the body of an ACME request to @url: @payload and the CA's @nonce, signed with @key.
 * @account is the account's URL. If @account is NULL, the body carries the public key instead. */
char *jws_sign(EVP_PKEY *key, const char *account, const char *nonce, const char *url,
               const char *payload);

/* Return the proof that @key belongs to the external account @id (RFC 8555, section 7.3.4), for a
 * request to @url. It is signed with the @mac_key that the CA gave out for that account. */
char *jws_bind(const EVP_PKEY *key, const char *id, const void *mac_key, size_t mac_key_len,
               const char *url);

#endif
