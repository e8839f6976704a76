/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/site_cert.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/base64.h"
#include "cluster/pki/cert.h"
#include "node/cluster/member/clock_judge.h"

#include <openssl/x509v3.h>
#include <sys/param.h>

enum {
    DAY_S = 86400,
    CA_DAYS = 7305,
    SITE_DAYS = 90,
    COMMON_NAME_MAX = 64,
};

char *site_cert_new_key(void)
{
    EVP_PKEY *key = cert_new_key();
    char *pem = cert_key_to_pem(key);
    EVP_PKEY_free(key);
    return pem;
}

static void add_name(X509_NAME *name, const char *field, const char *value)
{
    if (strlen(value) <= COMMON_NAME_MAX)
        check(X509_NAME_add_entry_by_txt(name, field, MBSTRING_ASC, (const unsigned char *)value,
                                         -1, -1, 0) == 1);
}

/* @extensions are pairs of name and value, up to NULL. @ca NULL: it signs itself. */
static char *certify(EVP_PKEY *key, const char *name, const char *const *extensions, X509 *ca,
                     EVP_PKEY *ca_key, int64_t now_ms)
{
    X509 *cert = X509_new();
    X509V3_CTX ctx;
    time_t now = (time_t)(now_ms / 1000);
    /* Clients keep the CA, so it must stay usable if this clock turns out to be ahead. */
    time_t start = ca ? now : (time_t)(MIN(now_ms, CLOCK_EARLIEST_MS) / 1000);
    uint64_t serial;
    random_bytes(&serial, sizeof(serial));
    check(cert && X509_set_version(cert, X509_VERSION_3) && X509_set_pubkey(cert, key) &&
          ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial | 1) &&
          X509_time_adj_ex(X509_getm_notBefore(cert), -1, 0, &start) &&
          X509_time_adj_ex(X509_getm_notAfter(cert), ca ? SITE_DAYS : CA_DAYS, 0, &now));
    add_name(X509_get_subject_name(cert), "O", "Wherry");
    add_name(X509_get_subject_name(cert), "CN", name);
    check(X509_set_issuer_name(cert, X509_get_subject_name(ca ? ca : cert)));
    X509V3_set_ctx(&ctx, ca ? ca : cert, cert, NULL, NULL, 0);
    for (const char *const *at = extensions; *at; at += 2) {
        X509_EXTENSION *extension = X509V3_EXT_conf(NULL, &ctx, at[0], at[1]);
        check(extension && X509_add_ext(cert, extension, -1));
        X509_EXTENSION_free(extension);
    }
    check(X509_sign(cert, ca_key, EVP_sha256()) > 0);
    char *pem = cert_to_pem(cert);
    X509_free(cert);
    return pem;
}

char *site_cert_new_ca(const char *key, int64_t now_ms)
{
    /* clang-format off */
    static const char *const extensions[] = {
        "basicConstraints", "critical,CA:TRUE,pathlen:0",
        "keyUsage", "critical,keyCertSign,cRLSign",
        "subjectKeyIdentifier", "hash", NULL};
    /* clang-format on */
    EVP_PKEY *own = NULL;
    uint32_t number;
    random_bytes(&number, sizeof(number));
    cleanup_free char *name = str_printf("Wherry site CA %08" PRIx32, number);
    check(cert_key_from_pem(key, &own, NULL) == 0);
    char *pem = certify(own, name, extensions, NULL, own, now_ms);
    EVP_PKEY_free(own);
    return pem;
}

int site_cert_issue(const char *ca, const char *ca_key, const char *host, int64_t now_ms,
                    struct site_cert *ret, struct err *err)
{
    cleanup_free char *names = str_printf("DNS:%s", host);
    /* clang-format off */
    const char *const extensions[] = {
        "basicConstraints", "critical,CA:FALSE",
        "keyUsage", "critical,digitalSignature",
        "extendedKeyUsage", "serverAuth",
        "authorityKeyIdentifier", "keyid",
        "subjectAltName", names, NULL};
    /* clang-format on */
    X509 *signer = NULL;
    EVP_PKEY *signer_key = NULL;
    int rv = cert_from_pem(str_or_empty(ca), &signer, err);
    if (rv == 0)
        rv = cert_key_from_pem(ca_key, &signer_key, err);
    if (rv == 0) {
        EVP_PKEY *key = cert_new_key();
        *ret =
            (struct site_cert){.chain = certify(key, host, extensions, signer, signer_key, now_ms),
                               .key = cert_key_to_pem(key),
                               .from_ms = now_ms,
                               .until_ms = now_ms + 1000LL * SITE_DAYS * DAY_S};
        EVP_PKEY_free(key);
    }
    X509_free(signer);
    EVP_PKEY_free(signer_key);
    return rv < 0 ? err_wrap(err, "site CA") : 0;
}

int site_cert_request(const char *key, const char *host, struct buf *out, struct err *err)
{
    cleanup_free char *names = str_printf("DNS:%s", host);
    EVP_PKEY *own;
    unsigned char *der = NULL;
    int rv = cert_key_from_pem(key, &own, err);
    if (rv < 0)
        return rv;
    X509_REQ *request = X509_REQ_new();
    X509_EXTENSIONS *extensions = sk_X509_EXTENSION_new_null();
    X509_EXTENSION *alternative = X509V3_EXT_conf(NULL, NULL, "subjectAltName", names);
    check(request && alternative && sk_X509_EXTENSION_push(extensions, alternative) > 0);
    add_name(X509_REQ_get_subject_name(request), "CN", host);
    check(X509_REQ_add_extensions(request, extensions) && X509_REQ_set_pubkey(request, own) &&
          X509_REQ_sign(request, own, EVP_sha256()) > 0);
    int len = i2d_X509_REQ(request, &der);
    check(len > 0);
    buf_append(out, der, (size_t)len);
    OPENSSL_free(der);
    sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
    X509_REQ_free(request);
    EVP_PKEY_free(own);
    return 0;
}

char *site_cert_ari_id(const char *chain)
{
    X509 *cert;
    unsigned char *der = NULL;
    char *id = NULL;
    if (cert_from_pem(chain, &cert, NULL) < 0)
        return NULL;
    const ASN1_OCTET_STRING *authority = X509_get0_authority_key_id(cert);
    int len = i2d_ASN1_INTEGER(X509_get0_serialNumber(cert), &der);
    if (authority && len > 2 && len < 128) {
        cleanup_free char *left = base64url_encode(authority->data, (size_t)authority->length);
        cleanup_free char *right =
            base64url_encode(der + 2, (size_t)len - 2); /* past tag and length */
        id = str_printf("%s.%s", left, right);
    }
    OPENSSL_free(der);
    X509_free(cert);
    return id;
}
