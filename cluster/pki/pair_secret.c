/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/pair_secret.h"

#include "base/base.h"
#include "base/digest.h"
#include "cluster/pki/cert.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

static bool derive(EVP_PKEY *key, EVP_PKEY *peer, const char *purpose, char ret[PAIR_SECRET_TEXT])
{
    unsigned char shared[EVP_MAX_KEY_LENGTH], mac[EVP_MAX_MD_SIZE];
    size_t len = sizeof(shared);
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
    bool done = context && EVP_PKEY_derive_init(context) > 0 &&
                EVP_PKEY_derive_set_peer(context, peer) > 0 &&
                EVP_PKEY_derive(context, shared, &len) > 0 &&
                HMAC(EVP_sha256(), shared, (int)len, (const unsigned char *)purpose,
                     strlen(purpose), mac, NULL);
    if (done)
        hex_encode(mac, PAIR_SECRET_TEXT / 2, ret);
    OPENSSL_cleanse(shared, sizeof(shared));
    EVP_PKEY_CTX_free(context);
    return done;
}

int pair_secret(const char *key_pem, const struct bytes *peer_key, const char *purpose,
                char ret[PAIR_SECRET_TEXT], struct err *err)
{
    EVP_PKEY *key = NULL, *peer = NULL;
    int rv = cert_key_from_pem(key_pem, &key, err);
    if (rv == 0)
        rv = cert_key_from_public(peer_key, &peer, err);
    if (rv == 0 && !derive(key, peer, purpose, ret))
        rv = err_set(
            err, ERR_INVALID,
            "cannot agree on a shared secret with the other node: its public key is unusable");
    EVP_PKEY_free(key);
    EVP_PKEY_free(peer);
    return rv;
}
