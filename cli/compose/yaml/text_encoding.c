/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/yaml/text_encoding.h"

#include "base/base.h"
#include "cli/compose/yaml/yaml.h"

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
