/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_key.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/base64.h"
#include "base/text/json_path.h"

#include <openssl/evp.h>

enum {
    NONCE_BYTES = 16,
    TAG_BYTES = 16,
};

static bool read_key_part(const json_t *json, const char *path, unsigned char *out, size_t len)
{
    cleanup_buf struct buf bytes = BUF_INIT;
    const char *text = json_string_value(json_path_get(json, path, 0, NULL));
    if (!text || !base64_decode(text, &bytes) || bytes.len != len)
        return false;
    memcpy(out, bytes.data, len);
    explicit_bzero(bytes.data, len);
    return true;
}

bool restic_key_parse(const char *text, struct restic_key *ret)
{
    json_t *json = json_loads(text, 0, NULL);
    bool valid = read_key_part(json, "encrypt", ret->encrypt, sizeof(ret->encrypt)) &&
                 read_key_part(json, "mac.k", ret->mac_k, sizeof(ret->mac_k)) &&
                 read_key_part(json, "mac.r", ret->mac_r, sizeof(ret->mac_r));
    json_decref(json);
    return valid;
}

static void encrypt(const EVP_CIPHER *cipher, const unsigned char *key, const unsigned char *nonce,
                    const void *in, size_t len, unsigned char *out)
{
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    int written = 0;
    check(context && EVP_EncryptInit_ex(context, cipher, NULL, key, nonce) == 1);
    check(EVP_EncryptUpdate(context, out, &written, in, (int)len) == 1 && written == (int)len);
    EVP_CIPHER_CTX_free(context);
}

/* Of the @len bytes of ciphertext that follow the nonce at @sealed. */
static void make_tag(const struct restic_key *key, const unsigned char *sealed, size_t len,
                     unsigned char ret[TAG_BYTES])
{
    unsigned char one_time[sizeof(key->mac_r) + NONCE_BYTES];
    memcpy(one_time, key->mac_r, sizeof(key->mac_r));
    encrypt(EVP_aes_128_ecb(), key->mac_k, NULL, sealed, NONCE_BYTES,
            one_time + sizeof(key->mac_r));
    check(EVP_Q_mac(NULL, "POLY1305", NULL, NULL, NULL, one_time, sizeof(one_time),
                    sealed + NONCE_BYTES, len, ret, TAG_BYTES, NULL));
}

void restic_key_seal(const struct restic_key *key, const struct buf *plain, struct buf *out)
{
    size_t len = NONCE_BYTES + plain->len + TAG_BYTES;
    cleanup_free unsigned char *sealed = mem_alloc(len, 1);
    random_bytes(sealed, NONCE_BYTES);
    encrypt(EVP_aes_256_ctr(), key->encrypt, sealed, plain->data, plain->len, sealed + NONCE_BYTES);
    make_tag(key, sealed, plain->len, sealed + NONCE_BYTES + plain->len);
    buf_append(out, sealed, len);
}
