/* SPDX-License-Identifier: Apache-2.0 */
/*
 * block_hasher - checksums that tell whether a block of a file has changed.
 *
 * They are Poly1305 (RFC 8439), which is several times faster than SHA-256. The random key and the
 * results never leave this process, so nobody can craft two different blocks that compare as equal.
 * One thread at a time.
 */
#ifndef WHERRY_BASE_TREE_BLOCK_HASHER_H
#define WHERRY_BASE_TREE_BLOCK_HASHER_H

#include <stddef.h>

enum {
    BLOCK_HASHER_KEY_BYTES = 32,
    BLOCK_HASH_BYTES = 16,
};

/* Start with a zeroed struct. Only the results of the same hasher can be compared. */
struct block_hasher {
    struct evp_mac_ctx_st *mac;
    unsigned char key[BLOCK_HASHER_KEY_BYTES];
};

/* Store the checksum of the @len bytes at @data in @ret. */
void block_hasher_run(struct block_hasher *hasher, const void *data, size_t len,
                      unsigned char ret[BLOCK_HASH_BYTES]);

/* Free what @hasher holds. */
void block_hasher_release(struct block_hasher *hasher);

#endif
