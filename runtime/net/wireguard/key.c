/* SPDX-License-Identifier: Apache-2.0 */
/* WireGuard's keys are X25519 keys (RFC 7748). */
#include "base/base.h"
#include "base/digest.h"
#include "runtime/net/wireguard/wireguard.h"

#include <openssl/evp.h>

void wireguard_key_generate(struct wireguard_key *ret_private)
{
    uint8_t *bytes = ret_private->bytes;
    random_bytes(bytes, WIREGUARD_KEY_BYTES);
    bytes[0] &= 0xf8;
    bytes[WIREGUARD_KEY_BYTES - 1] = (bytes[WIREGUARD_KEY_BYTES - 1] & 0x3f) | 0x40;
}

void wireguard_key_public(const struct wireguard_key *private_key, struct wireguard_key *ret)
{
    size_t len = sizeof(ret->bytes);
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, private_key->bytes,
                                                 sizeof(private_key->bytes));
    check(key && EVP_PKEY_get_raw_public_key(key, ret->bytes, &len) == 1);
    EVP_PKEY_free(key);
}
