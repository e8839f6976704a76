/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/grpc/grpc_status.h"

#include "base/base.h"

#include <ctype.h>

enum {
    STATUS_UNKNOWN = 2,
};

static const struct {
    int code, status;
} statuses[] = {
    {ERR_OK, 0},        {ERR_CANCELED, 1},     {ERR_INVALID, 3},  {ERR_TIMEOUT, 4},
    {ERR_NOTFOUND, 5},  {ERR_EXISTS, 6},       {ERR_DENIED, 7},   {ERR_TOOBIG, 8},
    {ERR_NOSPACE, 8},   {ERR_CONFLICT, 9},     {ERR_BUSY, 9},     {ERR_UNSUPPORTED, 12},
    {ERR_INTERNAL, 13}, {ERR_UNAVAILABLE, 14}, {ERR_CORRUPT, 15},
};

void grpc_prefix_put(struct buf *out, size_t len)
{
    buf_putc(out, 0);
    for (int shift = 24; shift >= 0; shift -= 8)
        buf_putc(out, (char)(len >> shift));
}

size_t grpc_prefix_length(const void *prefix)
{
    const uint8_t *bytes = prefix;
    return (size_t)bytes[1] << 24 | (size_t)bytes[2] << 16 | (size_t)bytes[3] << 8 | bytes[4];
}

int grpc_status_of(int code)
{
    for (size_t i = 0; i < ARRAY_SIZE(statuses); i++)
        if (statuses[i].code == code)
            return statuses[i].status;
    return STATUS_UNKNOWN;
}

int grpc_status_code(int status)
{
    for (size_t i = 0; i < ARRAY_SIZE(statuses); i++)
        if (statuses[i].status == status)
            return statuses[i].code;
    return ERR_FAILED;
}

void grpc_text_encode(const char *text, struct buf *out)
{
    buf_puts(out, "");
    for (const char *p = text; *p; p++) {
        unsigned char c = (unsigned char)*p;
        bool edge = p == text || !p[1]; /* HTTP/2 allows no space there */
        if (c < ' ' || c > '~' || c == '%' || (c == ' ' && edge))
            buf_printf(out, "%%%02X", c);
        else
            buf_putc(out, *p);
    }
}

void grpc_text_decode(const char *text, struct buf *out)
{
    buf_puts(out, "");
    for (const char *p = text; *p; p++) {
        if (*p == '%' && isxdigit((unsigned char)p[1]) && isxdigit((unsigned char)p[2])) {
            buf_putc(out, (char)strtol((const char[]){p[1], p[2], 0}, NULL, 16));
            p += 2;
        } else {
            buf_putc(out, *p);
        }
    }
}

bool grpc_timeout_parse(const char *text, int64_t *ret_ms)
{
    static const struct {
        char unit;
        int64_t times, per;
    } units[] = {{'H', 3600000, 1}, {'M', 60000, 1}, {'S', 1000, 1},
                 {'m', 1, 1},       {'u', 1, 1000},  {'n', 1, 1000000}};
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > 8 || strlen(text) != digits + 1)
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(units); i++) {
        if (units[i].unit != text[digits])
            continue;
        *ret_ms = (strtoll(text, NULL, 10) * units[i].times + units[i].per - 1) / units[i].per;
        return true;
    }
    return false;
}
