/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/base64.h"

#include "base/base.h"

#define ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

static const char standard[] = ALPHANUMERIC "+/";
static const char url_safe[] = ALPHANUMERIC "-_";

static char *encode(const unsigned char *data, size_t len, const char *alphabet, bool pad)
{
    char *text = mem_alloc(len / 3 + 2, 4);
    size_t n = 0;
    unsigned bits = 0, bit_count = 0;
    for (size_t i = 0; i < len; i++) {
        bits = bits << 8 | data[i];
        for (bit_count += 8; bit_count >= 6; bit_count -= 6)
            text[n++] = alphabet[bits >> (bit_count - 6) & 63];
    }
    if (bit_count > 0)
        text[n++] = alphabet[bits << (6 - bit_count) & 63];
    while (pad && n % 4 != 0)
        text[n++] = '=';
    return text;
}

char *base64_encode(const void *data, size_t len)
{
    return encode(data, len, standard, true);
}

char *base64url_encode(const void *data, size_t len)
{
    return encode(data, len, url_safe, false);
}

static unsigned digit_value(char digit)
{
    const char *at = strchr(standard, digit);
    return (unsigned)(at ? at - standard : strchr(url_safe, digit) - url_safe);
}

bool base64_decode(const char *text, struct buf *out)
{
    size_t len = strspn(text, ALPHANUMERIC "+/-_");
    bool valid = len % 4 != 1 && text[len + strspn(text + len, "= \t\r\n")] == '\0';
    /* Grow once, so that no partial copy of a secret is left in freed memory. */
    buf_reserve(out, len + 1);
    unsigned bits = 0, bit_count = 0;
    for (size_t i = 0; valid && i < len; i++) {
        bits = bits << 6 | digit_value(text[i]);
        bit_count += 6;
        if (bit_count >= 8) {
            bit_count -= 8;
            out->data[out->len++] = (char)(bits >> bit_count & 0xff);
        }
    }
    out->data[out->len] = '\0';
    return valid;
}
