/* SPDX-License-Identifier: Apache-2.0 */
#include "base/tree/block_hasher.h"

#include "base/base.h"
#include "base/digest.h"

#include <openssl/evp.h>

void block_hasher_run(struct block_hasher *hasher, const void *data, size_t len,
                      unsigned char ret[BLOCK_HASH_BYTES])
{
    if (!hasher->mac) {
        EVP_MAC *poly1305 = EVP_MAC_fetch(NULL, "POLY1305", NULL);
        check(poly1305);
        hasher->mac = EVP_MAC_CTX_new(poly1305);
        EVP_MAC_free(poly1305);
        random_bytes(hasher->key, sizeof(hasher->key));
    }
    check(hasher->mac && EVP_MAC_init(hasher->mac, hasher->key, sizeof(hasher->key), NULL) &&
          EVP_MAC_update(hasher->mac, data, len) &&
          EVP_MAC_final(hasher->mac, ret, &len, BLOCK_HASH_BYTES));
}

void block_hasher_release(struct block_hasher *hasher)
{
    EVP_MAC_CTX_free(steal(&hasher->mac));
}
