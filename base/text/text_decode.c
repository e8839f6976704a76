/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/text_decode.h"

#include "base/base.h"

/* RFC 3629. Not by iconv(3), which a static program cannot load. */
static void put_utf8(struct buf *out, uint32_t c)
{
    static const unsigned char first[] = {0, 0xc0, 0xe0, 0xf0};
    int more = (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
    buf_putc(out, (char)(first[more] | c >> 6 * more));
    while (more-- > 0)
        buf_putc(out, (char)(0x80 | (c >> 6 * more & 0x3f)));
}

static uint32_t unit_at(const unsigned char *p, bool big)
{
    return (uint32_t)p[!big] << 8 | p[big];
}

/* RFC 2781. */
static void put_utf16(struct buf *out, const unsigned char *p, size_t len, bool big)
{
    for (size_t i = 0; i + 1 < len; i += 2) {
        uint32_t c = unit_at(p + i, big), low = i + 3 < len ? unit_at(p + i + 2, big) : 0;
        if ((c & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00) {
            c = 0x10000 + ((c & 0x3ff) << 10 | (low & 0x3ff));
            i += 2;
        }
        put_utf8(out, c);
    }
}

/* Without a mark UTF-16 shows by the zero half of its first character (YAML 1.2, 5.2). */
static bool starts_utf16(const unsigned char *p, bool big)
{
    return unit_at(p, big) == 0xfeff || (p[big] && !p[!big]);
}

bool text_is_utf16(const char *text, size_t len)
{
    const unsigned char *p = (const unsigned char *)text;
    return len >= 2 && (starts_utf16(p, false) || starts_utf16(p, true));
}

void text_decode(const char *text, size_t len, struct buf *out)
{
    static const char mark[] = "\ufeff";
    const unsigned char *p = (const unsigned char *)text;
    cleanup_buf struct buf wide = BUF_INIT;
    if (len % 2 == 0 && text_is_utf16(text, len))
        put_utf16(&wide, p, len, !starts_utf16(p, false));
    if (wide.len > 0) {
        text = wide.data;
        len = wide.len;
    }
    size_t i = 0;
    while (len - i >= strlen(mark) && memcmp(text + i, mark, strlen(mark)) == 0)
        i += strlen(mark);
    while (i < len) {
        const char *cr = memchr(text + i, '\r', len - i);
        size_t end = cr ? (size_t)(cr - text) : len;
        buf_append(out, text + i, end - i);
        i = end + 1;
        if (cr && (i == len || text[i] != '\n'))
            buf_putc(out, '\n');
    }
}
