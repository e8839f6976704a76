/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/jws.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/base64.h"
#include "cluster/pki/seal.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

enum {
    NUMBER_BYTES = 32, /* of a coordinate, or of half a signature */
};

char *jws_hash(const char *text)
{
    unsigned char hash[DIGEST_BYTES];
    digest_of(text, strlen(text), hash);
    return base64url_encode(hash, sizeof(hash));
}

static char *coordinate(const EVP_PKEY *key, const char *name)
{
    unsigned char bytes[NUMBER_BYTES];
    BIGNUM *number = NULL;
    check(EVP_PKEY_get_bn_param(key, name, &number) &&
          BN_bn2binpad(number, bytes, NUMBER_BYTES) > 0);
    BN_free(number);
    return base64url_encode(bytes, sizeof(bytes));
}

char *jws_public_key(const EVP_PKEY *key)
{
    cleanup_free char *x = coordinate(key, OSSL_PKEY_PARAM_EC_PUB_X);
    cleanup_free char *y = coordinate(key, OSSL_PKEY_PARAM_EC_PUB_Y);
    return str_printf("{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"%s\",\"y\":\"%s\"}", x, y);
}

/* Ends @header with the URL, and returns "HEADER.PAYLOAD". */
static char *signing_input(struct buf *header, const char *url, const char *payload)
{
    buf_puts(header, ",\"url\":");
    buf_put_json(header, url);
    buf_putc(header, '}');
    cleanup_free char *left = base64url_encode(header->data, header->len);
    cleanup_free char *right = base64url_encode(payload, strlen(payload));
    return str_printf("%s.%s", left, right);
}

static char *flatten(const char *input, const unsigned char *signature, size_t len)
{
    cleanup_free char *text = base64url_encode(signature, len);
    int dot = (int)strcspn(input, ".");
    return str_printf("{\"protected\":\"%.*s\",\"payload\":\"%s\",\"signature\":\"%s\"}", dot,
                      input, input + dot + 1, text);
}

/* OpenSSL signs in DER; JWS wants the two numbers side by side. */
static void sign_es256(EVP_PKEY *key, const char *input, unsigned char out[2 * NUMBER_BYTES])
{
    unsigned char der[80];
    const unsigned char *at = der;
    size_t len = sizeof(der);
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    check(ctx && EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key) == 1 &&
          EVP_DigestSign(ctx, der, &len, (const unsigned char *)input, strlen(input)) == 1);
    EVP_MD_CTX_free(ctx);
    ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &at, (long)len);
    check(signature && BN_bn2binpad(ECDSA_SIG_get0_r(signature), out, NUMBER_BYTES) > 0 &&
          BN_bn2binpad(ECDSA_SIG_get0_s(signature), out + NUMBER_BYTES, NUMBER_BYTES) > 0);
    ECDSA_SIG_free(signature);
}

char *jws_sign(EVP_PKEY *key, const char *account, const char *nonce, const char *url,
               const char *payload)
{
    cleanup_buf struct buf header = BUF_INIT;
    unsigned char signature[2 * NUMBER_BYTES];
    buf_puts(&header, "{\"alg\":\"ES256\",\"nonce\":");
    buf_put_json(&header, nonce);
    if (account) {
        buf_puts(&header, ",\"kid\":");
        buf_put_json(&header, account);
    } else {
        cleanup_free char *jwk = jws_public_key(key);
        buf_printf(&header, ",\"jwk\":%s", jwk);
    }
    cleanup_free char *input = signing_input(&header, url, payload);
    sign_es256(key, input, signature);
    return flatten(input, signature, sizeof(signature));
}

char *jws_bind(const EVP_PKEY *key, const char *id, const void *mac_key, size_t mac_key_len,
               const char *url)
{
    cleanup_buf struct buf header = BUF_INIT;
    cleanup_free char *jwk = jws_public_key(key);
    unsigned char mac[DIGEST_BYTES];
    buf_puts(&header, "{\"alg\":\"HS256\",\"kid\":");
    buf_put_json(&header, id);
    cleanup_free char *input = signing_input(&header, url, jwk);
    check(HMAC(EVP_sha256(), mac_key, (int)mac_key_len, (const unsigned char *)input, strlen(input),
               mac, NULL));
    return flatten(input, mac, sizeof(mac));
}
