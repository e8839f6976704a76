/* SPDX-License-Identifier: Apache-2.0 */
/* The formats are those of RFC 4253 (6.6), RFC 8709, and PROTOCOL.key of OpenSSH. */
#include "base/offsite/offsite_ssh.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/offsite/offsite_access.h"
#include "base/os/process.h"
#include "base/reason.h"
#include "base/text/base64.h"

#include <arpa/inet.h>
#include <openssl/evp.h>

#define KEY_TYPE "ssh-ed25519"

enum {
    SSH_PORT = 22,
    SCAN_MS = 60000,
    SCAN_BYTES_MAX = 16 << 10,
    PUBLIC_SIZE = 32,
    BLOCK_SIZE = 8,
    LINE_WIDTH = 70,
};

/* --- the server's keys ------------------------------------------------------------------------ */

/* Newer versions write comments to stdout too. */
static char *without_comments(const char *text)
{
    cleanup_buf struct buf out = BUF_INIT;
    while (*text) {
        size_t len = strcspn(text, "\n");
        if (len > 0 && *text != '#')
            buf_printf(&out, "%.*s\n", (int)len, text);
        text += len + (text[len] == '\n');
    }
    return buf_take(&out);
}

int offsite_ssh_scan(const char *url, char **ret_known_hosts, struct err *err)
{
    cleanup_of(offsite_url) struct offsite_url parts = {0};
    cleanup_buf struct buf out = BUF_INIT;
    if (offsite_url_parse(url, &parts, err) < 0)
        return err->code;
    cleanup_free char *port = str_printf("%" PRId64, parts.port ? parts.port : SSH_PORT);
    const char *argv[] = {"ssh-keyscan", "-T", "15", "-p", port, "--", parts.host, NULL};
    int rv = process_communicate(&(struct process){.argv = argv},
                                 &(struct process_io){.out = &out, .max_bytes = SCAN_BYTES_MAX},
                                 &(struct process_limits){.timeout_ms = SCAN_MS}, err);
    if (rv == ERR_NOTFOUND)
        return err_set_reason(err, ERR_UNSUPPORTED, REASON_RESTIC_MISSING, NULL,
                              "ssh-keyscan is missing: install the package openssh-client");
    if (rv < 0)
        return rv;
    cleanup_free char *keys = without_comments(str_or_empty(out.data));
    if (!*keys)
        return err_set_reason(err, ERR_FAILED, REASON_TARGET_UNREACHABLE, NULL,
                              "no SSH server answers at %.100s port %s: check the URL, and that "
                              "the nodes can reach it",
                              parts.host, port);
    *ret_known_hosts = steal(&keys);
    return 0;
}

char *offsite_ssh_fingerprint(const char *known_hosts)
{
    cleanup_buf struct buf blob = BUF_INIT;
    unsigned char hash[DIGEST_BYTES];
    /* That is the type that ssh shows. Every key begins with a small 32-bit length. */
    const char *preferred = strstr(known_hosts, " " KEY_TYPE " ");
    const char *key = strstr(preferred ? preferred : known_hosts, " AAAA");
    cleanup_free char *text =
        key ? str_printf("%.*s", (int)strcspn(key + 1, " \n"), key + 1) : NULL;
    if (!text || !base64_decode(text, &blob))
        return str_copy("");
    digest_of(blob.data, blob.len, hash);
    cleanup_free char *encoded = base64_encode(hash, sizeof(hash));
    return str_printf("SHA256:%.*s", (int)strcspn(encoded, "="), encoded);
}

/* --- our key ---------------------------------------------------------------------------------- */

static void put_number(struct buf *out, size_t number)
{
    uint32_t big_endian = htonl((uint32_t)number);
    buf_append(out, &big_endian, sizeof(big_endian));
}

static void put_bytes(struct buf *out, const void *data, size_t len)
{
    put_number(out, len);
    buf_append(out, data, len);
}

static void put_text(struct buf *out, const char *text)
{
    put_bytes(out, text, strlen(text));
}

static char *armor(const struct buf *file)
{
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_free char *encoded = base64_encode(file->data, file->len);
    size_t len = strlen(encoded);
    buf_puts(&out, "-----BEGIN OPENSSH PRIVATE KEY-----\n");
    for (size_t at = 0; at < len; at += LINE_WIDTH)
        buf_printf(&out, "%.*s\n", LINE_WIDTH, encoded + at);
    buf_puts(&out, "-----END OPENSSH PRIVATE KEY-----\n");
    explicit_bzero(encoded, len);
    return buf_take(&out);
}

void offsite_ssh_key(const unsigned char seed[OFFSITE_SSH_SEED_SIZE], const char *comment,
                     char **ret_private, char **ret_public)
{
    static const char magic[] = "openssh-key-v1";
    cleanup_buf struct buf blob = BUF_INIT, secret = BUF_INIT, file = BUF_INIT;
    unsigned char public[PUBLIC_SIZE];
    size_t public_len = sizeof(public);
    EVP_PKEY *pair =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, seed, OFFSITE_SSH_SEED_SIZE);
    check(pair && EVP_PKEY_get_raw_public_key(pair, public, &public_len) == 1);
    EVP_PKEY_free(pair);
    put_text(&blob, KEY_TYPE);
    put_bytes(&blob, public, sizeof(public));

    put_number(&secret, 0); /* twice the same, to tell a wrong passphrase */
    put_number(&secret, 0);
    buf_append(&secret, blob.data, blob.len);
    put_number(&secret, OFFSITE_SSH_SEED_SIZE + PUBLIC_SIZE);
    buf_append(&secret, seed, OFFSITE_SSH_SEED_SIZE);
    buf_append(&secret, public, sizeof(public));
    put_text(&secret, comment);
    for (char padding = 1; secret.len % BLOCK_SIZE != 0; padding++)
        buf_putc(&secret, padding);

    buf_append(&file, magic, sizeof(magic));
    put_text(&file, "none"); /* cipher */
    put_text(&file, "none"); /* key derivation, and its options */
    put_text(&file, "");
    put_number(&file, 1);
    put_bytes(&file, blob.data, blob.len);
    put_bytes(&file, secret.data, secret.len);
    *ret_private = armor(&file);
    explicit_bzero(secret.data, secret.len);
    explicit_bzero(file.data, file.len);

    cleanup_free char *encoded = base64_encode(blob.data, blob.len);
    *ret_public = str_printf(KEY_TYPE " %s %s", encoded, comment);
}
