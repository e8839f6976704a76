/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/sops/sops_internal.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/base64.h"
#include "base/text/text_decode.h"

#include <openssl/evp.h>

enum {
    IV_BYTES = 32,
    TAG_BYTES = 16,
    MAC_BYTES = 64,
};

void sops_wipe(struct buf *buf)
{
    if (buf->data)
        explicit_bzero(buf->data, buf->cap);
    buf_release(buf);
}

void sops_file_release(struct sops_file *file)
{
    for (size_t i = 0; i < file->entries_n; i++) {
        if (file->entries[i].value)
            explicit_bzero(file->entries[i].value, strlen(file->entries[i].value));
        free(file->entries[i].value);
        free(file->entries[i].name);
    }
    free(file->entries);
    sops_wipe(&file->plain);
    *file = (struct sops_file){0};
}

void sops_add_entry(struct sops_reader *r, const char *name, const char *value, bool encrypted)
{
    LIST_ADD(r->file.entries) = (struct sops_entry){str_copy(name), str_copy(value), encrypted};
}

/* --- values: ENC[AES256_GCM,data:BASE64,iv:BASE64,tag:BASE64,type:TYPE] ----------------------- */

bool sops_value_is_encrypted(const char *text)
{
    return str_starts(text, SOPS_MARK);
}

bool sops_value_has_type(const char *text, const char *type)
{
    cleanup_free char *end = str_printf(",type:%s]", type);
    return sops_value_is_encrypted(text) && str_ends(text, end);
}

/* Decode the field that starts with @label at *@at, and move past it. */
static bool read_field(const char **at, const char *label, struct buf *out)
{
    if (!str_starts(*at, label))
        return false;
    const char *start = *at + strlen(label);
    const size_t len = strcspn(start, ",");
    cleanup_free char *encoded = str_printf("%.*s", (int)len, start);
    *at = start + len;
    return base64_decode(encoded, out);
}

static bool decrypt(const struct sops_reader *r, const char *text, const char *context,
                    struct buf *out)
{
    cleanup_wipe struct buf data = BUF_INIT;
    cleanup_buf struct buf iv = BUF_INIT, tag = BUF_INIT;
    int n;
    if (!read_field(&text, SOPS_MARK, &data) || !read_field(&text, ",iv:", &iv) ||
        !read_field(&text, ",tag:", &tag) || !str_starts(text, ",type:") || iv.len != IV_BYTES ||
        tag.len != TAG_BYTES)
        return false;
    unsigned char *bytes = (unsigned char *)data.data;
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
    check(ctx && EVP_DecryptInit_ex(ctx, EVP_aes_256_gcm(), NULL, NULL, NULL) == 1 &&
          EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_IVLEN, IV_BYTES, NULL) == 1 &&
          EVP_DecryptInit_ex(ctx, NULL, NULL, r->key, (unsigned char *)iv.data) == 1);
    bool ok = EVP_DecryptUpdate(ctx, NULL, &n, (const unsigned char *)context,
                                (int)strlen(context)) == 1 &&
              EVP_DecryptUpdate(ctx, bytes, &n, bytes, (int)data.len) == 1 &&
              EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag.data) == 1 &&
              EVP_DecryptFinal_ex(ctx, bytes, &n) == 1;
    EVP_CIPHER_CTX_free(ctx);
    if (ok)
        buf_append(out, data.data, data.len);
    return ok;
}

int sops_value(struct sops_reader *r, const char *path, const char *text, struct buf *out,
               struct err *err)
{
    const bool encrypted = sops_value_is_encrypted(text);
    if (!encrypted || !r->unwrap)
        buf_puts(out, encrypted ? SOPS_UNREAD : text);
    else if (!decrypt(r, text, path, out))
        return err_set(err, ERR_CORRUPT,
                       "the value of '%.*s' is damaged, renamed or from another file; restore the "
                       "file and change it with 'sops edit'",
                       (int)strnlen(path, 65) - 1, path);
    if (r->file.format != SOPS_BINARY && out->len > 0 && memchr(out->data, 0, out->len))
        return err_set(err, ERR_UNSUPPORTED, "the value of '%.*s' contains a NUL byte",
                       (int)strnlen(path, 65) - 1, path);
    if (encrypted || !r->mac_only_encrypted)
        buf_append(&r->hashed, out->data, out->len);
    return 0;
}

/* --- the metadata ----------------------------------------------------------------------------- */

int sops_begin(struct sops_reader *r, struct err *err)
{
    unsigned char prefix[DIGEST_BYTES];
    if (!r->mac || !r->modified)
        return err_set(err, ERR_CORRUPT,
                       "the file has encrypted values, but its sops metadata is missing");
    if (r->has_key_groups)
        return err_set(err, ERR_UNSUPPORTED, "files with several key groups are not supported");
    if (r->mac_only_encrypted) { /* sops keeps the two kinds of MAC apart with this prefix */
        digest_of("sops", strlen("sops"), prefix);
        buf_append(&r->hashed, prefix, sizeof(prefix));
    }
    return r->unwrap ? r->unwrap(r->unwrap_data, r->keys, r->keys_n, r->key, err) : 0;
}

int sops_verify(struct sops_reader *r, struct err *err)
{
    cleanup_buf struct buf given = BUF_INIT;
    unsigned char mac[MAC_BYTES];
    char hex[2 * MAC_BYTES + 1];
    if (!r->unwrap)
        return 0;
    check(EVP_Digest(str_or_empty(r->hashed.data), r->hashed.len, mac, NULL, EVP_sha512(), NULL));
    hex_encode(mac, sizeof(mac), hex);
    if (decrypt(r, r->mac, r->modified, &given) && strcasecmp(str_or_empty(given.data), hex) == 0)
        return 0;
    return err_set(err, ERR_CORRUPT,
                   "MAC mismatch: the file was edited or merged without sops; restore it and "
                   "change it with 'sops edit'");
}

/* --- files ------------------------------------------------------------------------------------ */

bool sops_is_encrypted(const char *data, size_t len)
{
    cleanup_wipe struct buf text = BUF_INIT;
    text_decode(str_or_empty(data), len, &text);
    return text.len > 0 && !memchr(text.data, 0, text.len) && strstr(text.data, SOPS_MARK);
}

enum sops_format sops_format_by_name(const char *path)
{
    return str_ends(path, ".json") ? SOPS_JSON : SOPS_BINARY;
}

static int read_text(struct sops_reader *r, enum sops_format assumed, char *text, struct err *err)
{
    if (strstr(text, "\n[sops]\n"))
        return err_set(err, ERR_UNSUPPORTED,
                       "the INI format is not supported; encrypt it with '--input-type binary "
                       "--output-type binary'");
    if (strstr(text, "=" SOPS_MARK))
        return sops_read_dotenv(r, text, err);
    r->file.format = text[strspn(text, " \t\n")] != '{' ? SOPS_YAML : assumed;
    return sops_read_tree(r, text, err);
}

int sops_decrypt(enum sops_format assumed, const char *data, size_t len, sops_unwrap_cb unwrap,
                 void *unwrap_data, struct sops_file *ret, struct err *err)
{
    struct sops_reader r = {.unwrap = unwrap, .unwrap_data = unwrap_data};
    cleanup_buf struct buf text = BUF_INIT;
    text_decode(data, len, &text);
    buf_putc(&text, '\0');
    int rv = read_text(&r, assumed, text.data, err);
    explicit_bzero(r.key, sizeof(r.key));
    sops_wipe(&r.hashed);
    free(r.keys);
    if (rv < 0)
        sops_file_release(&r.file);
    else
        *ret = r.file;
    return rv;
}
