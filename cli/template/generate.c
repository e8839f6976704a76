/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/generate.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/text/base64.h"
#include "base/time/clock.h"

#include <jansson.h>
#include <openssl/hmac.h>

static char random_of(const char *alphabet)
{
    const size_t n = strlen(alphabet);
    unsigned char byte;
    do
        random_bytes(&byte, 1);
    while (byte >= 256 - 256 % n); /* these would favor the first characters */
    return alphabet[byte % n];
}

char *generate_word(size_t len)
{
    check(len <= GENERATED_LENGTH_MAX);
    char *word = mem_alloc(len + 1, 1);
    for (size_t i = 0; i < len; i++)
        word[i] =
            random_of(i ? "abcdefghijklmnopqrstuvwxyz0123456789" : "abcdefghijklmnopqrstuvwxyz");
    return word;
}

char *generate_hex(size_t len)
{
    check(len <= GENERATED_LENGTH_MAX);
    char *digits = mem_alloc(len + 1, 1);
    for (size_t i = 0; i < len; i++)
        digits[i] = random_of("0123456789abcdef");
    return digits;
}

char *generate_base64(size_t bytes)
{
    unsigned char data[GENERATED_LENGTH_MAX];
    check(bytes <= GENERATED_LENGTH_MAX);
    random_bytes(data, bytes);
    return base64_encode(data, bytes);
}

char *generate_uuid(void)
{
    char *uuid = generate_hex(36);
    uuid[8] = uuid[13] = uuid[18] = uuid[23] = '-';
    uuid[14] = '4';
    uuid[19] = random_of("89ab");
    return uuid;
}

char *generate_token(const char *key, const char *claims)
{
    static const char header[] = "{\"alg\":\"HS256\",\"typ\":\"JWT\"}";
    const json_int_t now = clock_wall_ms() / 1000;
    json_t *all = json_pack("{sIsI}", "iat", now, "exp", now + 100LL * 365 * 86400);
    json_t *given = json_loads(claims, 0, NULL);
    json_object_update(all, given);
    cleanup_free char *payload = json_dumps(all, JSON_COMPACT);
    json_decref(given);
    json_decref(all);
    check(payload);
    cleanup_free char *first = base64url_encode(header, strlen(header));
    cleanup_free char *second = base64url_encode(payload, strlen(payload));
    cleanup_free char *text = str_printf("%s.%s", first, second);
    unsigned char mac[DIGEST_BYTES];
    check(
        HMAC(EVP_sha256(), key, (int)strlen(key), (unsigned char *)text, strlen(text), mac, NULL));
    cleanup_free char *signature = base64url_encode(mac, sizeof(mac));
    return str_printf("%s.%s", text, signature);
}
