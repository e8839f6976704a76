/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_pack.h"

#include "base/base.h"
#include "base/base64.h"
#include "base/digest.h"
#include "base/json_path.h"

#include <openssl/evp.h>

/* A blob, like the header, is sealed as: nonce, AES-256-CTR ciphertext, Poly1305-AES tag. */
enum {
    NONCE_BYTES = 16,
    TAG_BYTES = 16,
    TYPE_TREE = 1,
    TYPE_COMPRESSED = 2,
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

static bool is_authentic(const struct restic_key *key, const struct buf *pack, json_int_t offset,
                         json_int_t len)
{
    unsigned char tag[TAG_BYTES];
    if (offset < 0 || len < NONCE_BYTES + TAG_BYTES || len > (json_int_t)pack->len - offset)
        return false;
    const unsigned char *sealed = (const unsigned char *)pack->data + offset;
    make_tag(key, sealed, (size_t)len - NONCE_BYTES - TAG_BYTES, tag);
    return memcmp(tag, sealed + len - TAG_BYTES, TAG_BYTES) == 0;
}

static void append_header(const struct restic_key *key, const struct buf *header, struct buf *pack)
{
    size_t len = NONCE_BYTES + header->len + TAG_BYTES;
    cleanup_free unsigned char *sealed = mem_alloc(len, 1);
    random_bytes(sealed, NONCE_BYTES);
    encrypt(EVP_aes_256_ctr(), key->encrypt, sealed, header->data, header->len,
            sealed + NONCE_BYTES);
    make_tag(key, sealed, header->len, sealed + NONCE_BYTES + header->len);
    buf_append(pack, sealed, len);
    buf_put_u32(pack, (unsigned)len);
}

static bool is_among(const char *id, char *const *ids, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (str_equal(id, ids[i]))
            return true;
    return false;
}

void restic_pack_salvage(const struct restic_key *key, const struct buf *damaged,
                         const json_t *blobs, char *const *bad, size_t bad_n, struct buf *ret)
{
    cleanup_buf struct buf header = BUF_INIT;
    for (size_t i = 0; i < json_array_size(blobs); i++) {
        const json_t *blob = json_array_get(blobs, i);
        const char *id = str_or_empty(json_string_value(json_object_get(blob, "id")));
        bool is_tree = str_equal(json_string_value(json_object_get(blob, "type")), "tree");
        json_int_t offset = json_integer_value(json_object_get(blob, "offset"));
        json_int_t len = json_integer_value(json_object_get(blob, "length"));
        json_int_t plain_len = json_integer_value(json_object_get(blob, "uncompressed_length"));
        unsigned char hash[DIGEST_BYTES];
        if (!hex_decode(id, hash, sizeof(hash)) || is_among(id, bad, bad_n) ||
            !is_authentic(key, damaged, offset, len))
            continue;
        buf_append(ret, damaged->data + offset, (size_t)len);
        buf_putc(&header, (char)((is_tree ? TYPE_TREE : 0) | (plain_len ? TYPE_COMPRESSED : 0)));
        buf_put_u32(&header, (unsigned)len);
        if (plain_len)
            buf_put_u32(&header, (unsigned)plain_len);
        buf_append(&header, hash, sizeof(hash));
    }
    if (header.len > 0)
        append_header(key, &header, ret);
}
