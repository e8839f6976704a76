/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_key - encrypt and authenticate data in restic's format: a nonce, AES-256-CTR ciphertext
 * and a Poly1305-AES tag. See "Design" in restic's manual. Any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_KEY_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_KEY_H

#include <stddef.h>

struct buf;

/* The parts of a key, in the order in which scrypt derives them. */
struct restic_key {
    unsigned char encrypt[32];
    unsigned char mac_k[16];
    unsigned char mac_r[16];
};

/* Parse @text, the output of 'restic cat masterkey'. Returns false if it is not a key. */
bool restic_key_parse(const char *text, struct restic_key *ret);

/* Encrypt and authenticate @plain with a random nonce, and append the result to @out. */
void restic_key_seal(const struct restic_key *key, const struct buf *plain, struct buf *out);

#endif
