/* SPDX-License-Identifier: Apache-2.0 */
/* Parses certificates that come from outside: from a user, or in a CA's answer. */
#include "node/network/acme/site_cert.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cluster/pki/cert.h"
#include "cluster/pki/seal.h"
#include "store/network/certificate.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

enum {
    CHAIN_MAX = 8,
    DAY_MS = 86400000,
    SKEW_MS = 5 * 60000,     /* that the issuer's clock may be ahead */
    SECURITY_BITS_MIN = 112, /* RSA 2048 */
};

struct bundle {
    X509 *certs[CHAIN_MAX];
    int n;
    EVP_PKEY *key;
};

void site_cert_release(struct site_cert *cert)
{
    if (cert->key)
        explicit_bzero(cert->key, strlen(cert->key));
    free(cert->key);
    free(cert->chain);
    *cert = (struct site_cert){0};
}

/* Files that were pasted or joined have byte order marks, indented lines, or no line break between
 * two blocks. OpenSSL would skip such a block without a word. */
static void tidy(const char *pem, struct buf *out)
{
    buf_putc(out, '\n');
    for (const char *at = pem; *at; at++) {
        bool at_start = out->data[out->len - 1] == '\n';
        if (!at_start && str_starts(at, "-----BEGIN "))
            buf_putc(out, '\n');
        if ((unsigned char)*at < 0x80 && (!at_start || !strchr(" \t\r\n", *at)))
            buf_append(out, *at == '\r' ? "\n" : at, 1);
    }
    buf_putc(out, '\n');
}

static int parse(const char *pem, struct bundle *b, struct err *err)
{
    static char no_phrase[] = ""; /* or OpenSSL asks for one at the terminal */
    cleanup_secret struct buf text = BUF_INIT;
    tidy(pem, &text);
    int begun = 0;
    for (const char *at = text.data; (at = strstr(at, "BEGIN CERTIFICATE-")); at++)
        begun++;
    if (begun == 0)
        return err_set(err, ERR_INVALID, "no PEM certificate found");
    b->n = cert_list_from_pem(text.data, b->certs, CHAIN_MAX, NULL);
    if (b->n != begun)
        return err_set(err, ERR_INVALID,
                       "a certificate is corrupt, or there are too many (limit %d)", CHAIN_MAX);
    BIO *bio = BIO_new_mem_buf(text.data, -1);
    b->key = PEM_read_bio_PrivateKey(bio, NULL, NULL, no_phrase);
    BIO_free(bio);
    if (!b->key && strstr(text.data, "ENCRYPTED"))
        return err_set(err, ERR_INVALID,
                       "the private key has a passphrase; remove it with 'openssl pkey'");
    if (!b->key)
        return err_set(
            err, ERR_INVALID,
            "no private key found; combine certificate and key: cat fullchain.pem privkey.pem");
    if (EVP_PKEY_get_security_bits(b->key) < SECURITY_BITS_MIN)
        return err_set(err, ERR_INVALID, "the %d-bit key is too weak for browsers",
                       EVP_PKEY_get_bits(b->key));
    return 0;
}

static bool fits_at(const struct bundle *b, int place, X509 *cert)
{
    if (place == 0)
        return X509_check_private_key(cert, b->key) == 1;
    return X509_verify(b->certs[place - 1], X509_get0_pubkey(cert)) == 1;
}

/* Bring the certificates into the order that TLS wants. Returns how many form a chain. */
static int sort_chain(struct bundle *b)
{
    for (int place = 0; place < b->n; place++) {
        int i = place;
        while (i < b->n && !fits_at(b, place, b->certs[i]))
            i++;
        if (i == b->n)
            return place;
        X509 *found = b->certs[i];
        b->certs[i] = b->certs[place];
        b->certs[place] = found;
    }
    return b->n;
}

static int check_leaf(X509 *leaf, const char *host, int64_t now_ms, struct site_cert *cert,
                      struct err *err)
{
    unsigned flags = X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;
    char date[40];
    if (X509_check_host(leaf, host, 0, flags, NULL) != 1)
        return err_set(err, ERR_INVALID,
                       "%.100s is not among the certificate's subject alternative names", host);
    if (X509_check_purpose(leaf, X509_PURPOSE_SSL_SERVER, 0) != 1 ||
        !ASN1_TIME_check(X509_get0_notBefore(leaf)) || !ASN1_TIME_check(X509_get0_notAfter(leaf)))
        return err_set(err, ERR_INVALID, "the certificate is not valid for server authentication");
    cert_dates(leaf, &cert->from_ms, &cert->until_ms);
    cert->from_ms *= 1000;
    cert->until_ms *= 1000;
    bool early = cert->from_ms > now_ms + SKEW_MS;
    if (!early && cert->until_ms > now_ms)
        return 0;
    clock_format(early ? cert->from_ms : cert->until_ms, date, sizeof(date));
    return err_set(err, ERR_INVALID, "the certificate %s %.10s",
                   early ? "is not valid before" : "expired on", date);
}

static int assemble(struct bundle *b, const char *host, int64_t now_ms, struct site_cert *cert,
                    struct err *err)
{
    struct buf chain = BUF_INIT;
    int n = sort_chain(b);
    if (n == 0)
        return err_set(err, ERR_INVALID, "the private key does not match the certificate");
    if (n == 1 && b->n > 1)
        return err_set(err, ERR_INVALID, "the certificate is not signed by the rest of the chain");
    int rv = check_leaf(b->certs[0], host, now_ms, cert, err);
    if (rv < 0)
        return rv;
    for (int i = 0; i < n; i++) {
        cleanup_free char *one = cert_to_pem(b->certs[i]);
        buf_puts(&chain, one);
    }
    cert->chain = buf_take(&chain);
    cert->key = cert_key_to_pem(b->key);
    if (strlen(cert->chain) + strlen(cert->key) > CERTIFICATE_PEM_MAX)
        return err_set(
            err, ERR_INVALID,
            "the chain and key are too large (limit %d bytes); omit the root certificate",
            CERTIFICATE_PEM_MAX);
    return 0;
}

int site_cert_read(const char *pem, const char *host, int64_t now_ms, struct site_cert *ret,
                   struct err *err)
{
    struct bundle bundle = {0};
    struct site_cert cert = {0};
    int rv = parse(pem, &bundle, err);
    if (rv == 0)
        rv = assemble(&bundle, host, now_ms, &cert, err);
    for (int i = 0; i < bundle.n; i++)
        X509_free(bundle.certs[i]);
    EVP_PKEY_free(bundle.key);
    ERR_clear_error();
    if (rv < 0)
        site_cert_release(&cert);
    else
        *ret = cert;
    return rv;
}

static bool is_trusted(X509_STORE *roots, const char *chain, int64_t at_ms)
{
    X509 *certs[CHAIN_MAX];
    int n = cert_list_from_pem(chain, certs, CHAIN_MAX, NULL);
    if (n <= 0)
        return false;
    STACK_OF(X509) *all = sk_X509_new_null();
    X509_STORE_CTX *ctx = X509_STORE_CTX_new();
    for (int i = 0; i < n; i++)
        check(sk_X509_push(all, certs[i]) > 0);
    check(ctx && X509_STORE_CTX_init(ctx, roots, certs[0], all));
    X509_STORE_CTX_set_time(ctx, 0, (time_t)(at_ms / 1000));
    bool trusted = X509_verify_cert(ctx) == 1;
    X509_STORE_CTX_free(ctx);
    sk_X509_pop_free(all, X509_free);
    return trusted;
}

bool site_cert_loses_trust(const char *old, const char *fresh, int64_t now_ms)
{
    X509_STORE *roots = X509_STORE_new();
    check(roots && X509_STORE_set_default_paths(roots));
    bool loses =
        is_trusted(roots, old, now_ms + DAY_MS) && !is_trusted(roots, fresh, now_ms + DAY_MS);
    X509_STORE_free(roots);
    ERR_clear_error();
    return loses;
}

int64_t site_cert_future_start_ms(const char *chain, int64_t now_ms)
{
    X509 *cert;
    int64_t from_s, until_s;
    if (cert_from_pem(str_or_empty(chain), &cert, NULL) < 0)
        return 0;
    cert_dates(cert, &from_s, &until_s);
    X509_free(cert);
    return from_s * 1000 > now_ms + SKEW_MS ? from_s * 1000 : 0;
}
