/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pair_secret - a secret that two nodes can each compute and nobody else can, so that it is
 * never stored or sent: HMAC-SHA-256 of a purpose, keyed by the ECDH secret of their identity keys.
 *
 * Any thread.
 */
#ifndef WHERRY_CLUSTER_PKI_PAIR_SECRET_H
#define WHERRY_CLUSTER_PKI_PAIR_SECRET_H

struct bytes;
struct err;

enum {
    PAIR_SECRET_TEXT = 49, /* 48 hexadecimal digits and a 0 byte */
};

/* Write the secret for @purpose to @ret, from our private @key_pem and the other node's public
 * @peer_key. Fails if a key cannot be read, or with ERR_INVALID if ECDH with the two keys fails. */
int pair_secret(const char *key_pem, const struct bytes *peer_key, const char *purpose,
                char ret[PAIR_SECRET_TEXT], struct err *err);

#endif
