/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/age.h"

#include "base/base.h"
#include "base/text/base64.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>

#define ARMOR_BEGIN "-----BEGIN AGE ENCRYPTED FILE-----"
#define ARMOR_END   "-----END AGE ENCRYPTED FILE-----"
#define VERSION     "age-encryption.org/v1"
#define STANZA      "\n-> X25519 "
#define HEADER_END  "\n---"
#define BLANKS      " \t\r\n"

enum {
    KEY_BYTES = 32,
    FILE_KEY_BYTES = 16,
    PAYLOAD_NONCE_BYTES = 16,
    TAG_BYTES = 16,
    FIELD_CHARS = 43, /* 32 bytes in base64 without padding */
};

/* --- primitives ------------------------------------------------------------------------------- */

static void public_key_of(const unsigned char *private_key, unsigned char out[KEY_BYTES])
{
    EVP_PKEY *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, private_key, KEY_BYTES);
    size_t len = KEY_BYTES;
    check(key && EVP_PKEY_get_raw_public_key(key, out, &len) == 1);
    EVP_PKEY_free(key);
}

/* False for a point of low order, which OpenSSL refuses. */
static bool x25519(const unsigned char *private_key, const unsigned char *public_key,
                   unsigned char out[KEY_BYTES])
{
    EVP_PKEY *own = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL, private_key, KEY_BYTES);
    EVP_PKEY *peer = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, public_key, KEY_BYTES);
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(own, NULL);
    size_t len = KEY_BYTES;
    bool ok = ctx && peer && EVP_PKEY_derive_init(ctx) == 1 &&
              EVP_PKEY_derive_set_peer(ctx, peer) == 1 && EVP_PKEY_derive(ctx, out, &len) == 1;
    EVP_PKEY_CTX_free(ctx);
    EVP_PKEY_free(peer);
    EVP_PKEY_free(own);
    ERR_clear_error();
    return ok;
}

/* HKDF-SHA-256 (RFC 5869). An empty salt is the default one. */
static void hkdf(const unsigned char *secret, int secret_len, const void *salt, int salt_len,
                 const char *info, unsigned char out[KEY_BYTES])
{
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, NULL);
    size_t len = KEY_BYTES;
    check(ctx && EVP_PKEY_derive_init(ctx) == 1 &&
          EVP_PKEY_CTX_set_hkdf_md(ctx, EVP_sha256()) == 1 &&
          (salt_len == 0 || EVP_PKEY_CTX_set1_hkdf_salt(ctx, salt, salt_len) == 1) &&
          EVP_PKEY_CTX_set1_hkdf_key(ctx, secret, secret_len) == 1 &&
          EVP_PKEY_CTX_add1_hkdf_info(ctx, (const unsigned char *)info, (int)strlen(info)) == 1 &&
          EVP_PKEY_derive(ctx, out, &len) == 1);
    EVP_PKEY_CTX_free(ctx);
}

/* ChaCha20-Poly1305 on @len bytes and the tag after them, with a nonce of zeros but for its
 * @last_byte. @out has room for @len bytes. */
static bool chacha_open(const unsigned char *key, unsigned char last_byte, const void *data,
                        size_t len, void *out)
{
    const unsigned char nonce[12] = {[11] = last_byte};
    unsigned char tag[TAG_BYTES];
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    int n;
    memcpy(tag, (const char *)data + len, sizeof(tag));
    check(ctx && EVP_DecryptInit_ex(ctx, EVP_chacha20_poly1305(), NULL, key, nonce) == 1);
    bool ok = EVP_DecryptUpdate(ctx, out, &n, data, (int)len) == 1 &&
              EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, sizeof(tag), tag) == 1 &&
              EVP_DecryptFinal_ex(ctx, tag, &n) == 1;
    EVP_CIPHER_CTX_free(ctx);
    return ok;
}

/* --- the recipient: Bech32 (BIP 173) ---------------------------------------------------------- */

static uint32_t checksum_step(uint32_t sum, unsigned value)
{
    static const uint32_t generator[] = {0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd,
                                         0x2a1462b3};
    uint32_t next = (sum & 0x1ffffff) << 5 ^ value;
    for (unsigned i = 0; i < ARRAY_SIZE(generator); i++)
        if (sum >> (25 + i) & 1)
            next ^= generator[i];
    return next;
}

char *age_recipient(const unsigned char private_key[AGE_KEY_BYTES])
{
    static const char digits[] = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
    static const unsigned char prefix[] = {'a' >> 5, 'g' >> 5, 'e' >> 5, 0,
                                           'a' & 31, 'g' & 31, 'e' & 31};
    enum {
        CHECKSUM_DIGITS = 6,
    };
    unsigned char key[KEY_BYTES + 1] = {0}; /* the last digit is padded with zeros */
    struct buf text = BUF_INIT;
    uint32_t sum = 1;
    public_key_of(private_key, key);
    buf_puts(&text, "age1");
    for (size_t i = 0; i < sizeof(prefix); i++)
        sum = checksum_step(sum, prefix[i]);
    for (unsigned bit = 0; bit < 8 * KEY_BYTES; bit += 5) {
        const unsigned window = (unsigned)key[bit / 8] << 8 | key[bit / 8 + 1];
        const unsigned value = window >> (11 - bit % 8) & 31;
        sum = checksum_step(sum, value);
        buf_putc(&text, digits[value]);
    }
    for (int i = 0; i < CHECKSUM_DIGITS; i++)
        sum = checksum_step(sum, 0);
    for (int i = CHECKSUM_DIGITS; i-- > 0;)
        buf_putc(&text, digits[(sum ^ 1) >> 5 * i & 31]);
    return buf_take(&text);
}

/* --- a file ----------------------------------------------------------------------------------- */

static bool remove_armor(const char *armored, struct buf *out)
{
    cleanup_buf struct buf encoded = BUF_INIT;
    const char *at = armored + strspn(armored, BLANKS);
    if (strlen(armored) > AGE_ARMORED_MAX || !str_starts(at, ARMOR_BEGIN))
        return false;
    at += strlen(ARMOR_BEGIN);
    const char *end = strstr(at, ARMOR_END);
    for (; end && at < end; at++)
        if (!strchr(BLANKS, *at))
            buf_putc(&encoded, *at);
    return end && base64_decode(str_or_empty(encoded.data), out);
}

/* Decode the 32 bytes that fill the rest of the line at @text. */
static bool read_field(const char *text, unsigned char out[KEY_BYTES])
{
    cleanup_buf struct buf bytes = BUF_INIT;
    if (strcspn(text, "\n") != FIELD_CHARS || text[FIELD_CHARS] != '\n')
        return false;
    cleanup_free char *field = str_printf("%.*s", FIELD_CHARS, text);
    if (!base64_decode(field, &bytes) || bytes.len != KEY_BYTES)
        return false;
    memcpy(out, bytes.data, KEY_BYTES);
    return true;
}

/* @stanza is the line with the ephemeral key, and the line with the wrapped file key. */
static bool open_stanza(const unsigned char *private_key, const char *stanza,
                        unsigned char file_key[FILE_KEY_BYTES])
{
    unsigned char salt[2 * KEY_BYTES], wrapped[FILE_KEY_BYTES + TAG_BYTES];
    unsigned char shared[KEY_BYTES], key[KEY_BYTES];
    if (!read_field(stanza, salt) || !read_field(stanza + FIELD_CHARS + 1, wrapped) ||
        !x25519(private_key, salt, shared))
        return false;
    public_key_of(private_key, salt + KEY_BYTES);
    hkdf(shared, sizeof(shared), salt, sizeof(salt), VERSION "/X25519", key);
    bool ok = chacha_open(key, 0, wrapped, FILE_KEY_BYTES, file_key);
    OPENSSL_cleanse(shared, sizeof(shared));
    OPENSSL_cleanse(key, sizeof(key));
    return ok;
}

/* Check the header, whose MAC follows at @mac_at, and decrypt the payload's only chunk. */
static bool open_payload(const struct buf *file, size_t mac_at, const unsigned char *file_key,
                         struct buf *out)
{
    unsigned char key[KEY_BYTES], given[KEY_BYTES], mac[KEY_BYTES];
    const size_t nonce_at = mac_at + strlen(" ") + FIELD_CHARS + strlen("\n");
    const size_t chunk_at = nonce_at + PAYLOAD_NONCE_BYTES;
    if (file->len < chunk_at + TAG_BYTES || file->data[mac_at] != ' ' ||
        !read_field(file->data + mac_at + 1, given))
        return false;
    hkdf(file_key, FILE_KEY_BYTES, NULL, 0, "header", key);
    check(
        HMAC(EVP_sha256(), key, sizeof(key), (const unsigned char *)file->data, mac_at, mac, NULL));
    hkdf(file_key, FILE_KEY_BYTES, file->data + nonce_at, PAYLOAD_NONCE_BYTES, "payload", key);
    const size_t len = file->len - chunk_at - TAG_BYTES;
    unsigned char plain[AGE_ARMORED_MAX];
    bool ok = CRYPTO_memcmp(mac, given, sizeof(mac)) == 0 &&
              chacha_open(key, 1, file->data + chunk_at, len, plain);
    if (ok)
        buf_append(out, plain, len);
    OPENSSL_cleanse(plain, len);
    OPENSSL_cleanse(key, sizeof(key));
    return ok;
}

int age_decrypt(const unsigned char private_key[AGE_KEY_BYTES], const char *armored,
                struct buf *out, struct err *err)
{
    cleanup_buf struct buf file = BUF_INIT;
    unsigned char file_key[FILE_KEY_BYTES];
    const char *end = NULL;
    if (remove_armor(armored, &file) && str_starts(file.data, VERSION "\n"))
        end = strstr(file.data, HEADER_END);
    if (!end)
        return err_set(err, ERR_CORRUPT, "the age key entry is damaged in the sops metadata");
    bool opened = false;
    for (const char *at = file.data; !opened && (at = strstr(at, STANZA)) && at < end; at++)
        opened = open_stanza(private_key, at + strlen(STANZA), file_key);
    if (!opened)
        return err_set(err, ERR_DENIED,
                       "the age key entry was not encrypted for its recipient, so the cluster's "
                       "key cannot open it");
    opened = open_payload(&file, (size_t)(end - file.data) + strlen(HEADER_END), file_key, out);
    OPENSSL_cleanse(file_key, sizeof(file_key));
    return opened ? 0
                  : err_set(err, ERR_CORRUPT, "the age key entry is damaged in the sops metadata");
}
