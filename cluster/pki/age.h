/* SPDX-License-Identifier: Apache-2.0 */
/*
 * age - decrypt small age files with an X25519 key, as sops needs it for a file's data key.
 *
 * The format is age-encryption.org/v1 (c2sp.org/age). OpenSSL does all cryptography; this file
 * reads the header. Pure functions; any thread.
 */
#ifndef WHERRY_CLUSTER_PKI_AGE_H
#define WHERRY_CLUSTER_PKI_AGE_H

struct buf;
struct err;

enum {
    AGE_KEY_BYTES = 32,     /* a private key is that many random bytes */
    AGE_ARMORED_MAX = 4096, /* the size limit of an armored file, in bytes */
};

/* Return the public key of @private_key, in the form "age1...". The caller frees it. */
char *age_recipient(const unsigned char private_key[AGE_KEY_BYTES]);

/* Append the plain content of the ASCII-armored file @armored to @out, which the caller wipes.
 * Returns ERR_DENIED if the file is not encrypted for this key, or ERR_CORRUPT if it is damaged or
 * too large. */
int age_decrypt(const unsigned char private_key[AGE_KEY_BYTES], const char *armored,
                struct buf *out, struct err *err);

#endif
