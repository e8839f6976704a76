/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/yaml/text_encoding.h"

#include "base/base.h"
#include "cli/compose/yaml/yaml.h"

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

void text_encoding_decode(const char *text, size_t len, struct buf *out)
{
    static const char mark[] = "\ufeff";
    const unsigned char *p = (const unsigned char *)text;
    cleanup_buf struct buf wide = BUF_INIT;
    /* Without a mark UTF-16 shows by the zero half of its first character (YAML 1.2, 5.2). */
    for (int big = 0; big < 2 && len >= 2 && len % 2 == 0 && wide.len == 0; big++)
        if (unit_at(p, big) == 0xfeff || (p[big] && !p[!big]))
            put_utf16(&wide, p, len, big);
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

const char *text_encoding_lookalike(const char *text)
{
    static const char *const known[][2] = {
        {"\u00a0", "a no-break space (U+00A0)"},     {"\u202f", "a narrow no-break space (U+202F)"},
        {"\u3000", "an ideographic space (U+3000)"}, {"\u200b", "a zero-width space (U+200B)"},
        {"\ufeff", "a byte order mark (U+FEFF)"},    {"\u2018", "a curly quote (U+2018)"},
        {"\u2019", "a curly quote (U+2019)"},        {"\u201c", "a curly quote (U+201C)"},
        {"\u201d", "a curly quote (U+201D)"},        {"\u2013", "an en dash (U+2013)"},
        {"\uff1a", "a full-width colon (U+FF1A)"},
    };
    for (; *text; text++)
        for (size_t i = 0; *text & 0x80 && i < ARRAY_SIZE(known); i++)
            if (str_starts(text, known[i][0]))
                return known[i][1];
    return NULL;
}

static size_t offset_of(const struct buf *text, int line, int column)
{
    size_t i = 0;
    for (; i < text->len && line > 1; i++)
        line -= text->data[i] == '\n';
    while (i < text->len && column > 1)
        column -= (text->data[++i] & 0xc0) != 0x80;
    return i;
}

bool text_encoding_fix(struct buf *text, const struct yaml_error *error)
{
    static const struct {
        const char *said, *from, *to;
    } habits[] = {
        {"invalid comment", "#", " #"},
        {"cannot start with '-'", "-", "'-'"},
        {"invalid escape", "\\'", "'"},
    };
    const size_t at = offset_of(text, error->line, error->column);
    for (size_t i = 0; i < ARRAY_SIZE(habits) && at < text->len; i++) {
        if (!strstr(error->msg, habits[i].said) || !str_starts(text->data + at, habits[i].from))
            continue;
        cleanup_free char *rest = str_copy(text->data + at + strlen(habits[i].from));
        text->len = at;
        buf_printf(text, "%s%s", habits[i].to, rest);
        return true;
    }
    return false;
}
