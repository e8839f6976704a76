/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/compose/yaml/empty_block.h"

#include "base/base.h"

/* The offset of the '|' or '>' in @line, or 0 if it has none after a key or a dash. */
static size_t find_header(const char *line)
{
    for (size_t i = 1; line[i] && line[i] != '\n'; i++) {
        if (line[i - 1] != ' ' || (line[i] != '|' && line[i] != '>'))
            continue;
        const char *rest = line + i + 1 + strspn(line + i + 1, "+-");
        if (strchr("#\r\n", rest[strspn(rest, " \t")]))
            return i;
    }
    return 0;
}

size_t empty_block_find(const char *text, size_t start, size_t end)
{
    if (start == 0 || text[start - 1] != '\n')
        return 0;
    const char *line = text + start - 1;
    while (line > text && line[-1] != '\n')
        line--;
    const size_t header = find_header(line);
    if (header == 0)
        return 0;
    /* The column of the key, or else of the dash, that the scalar belongs to. */
    size_t parent = 0, at = strspn(line, " ");
    for (; str_starts(line + at, "- "); at += 1 + strspn(line + at + 1, " "))
        parent = at;
    if (at < header && memmem(line + at, header - at, ": ", 2))
        parent = at;

    const size_t first = start + strspn(text + start, " \r\n");
    size_t indent = 0;
    while (text[first - indent - 1] == ' ')
        indent++;
    const bool is_empty = text[first] ? first < end && parent > 0 && indent <= parent : true;
    return is_empty ? (size_t)(line - text) + header : 0;
}

void empty_block_fix(struct buf *text, size_t at)
{
    struct buf fixed = BUF_INIT;
    buf_printf(&fixed, "%.*s\"\"%s", (int)at, text->data,
               text->data + at + strcspn(text->data + at, "\r\n"));
    buf_release(text);
    *text = fixed;
}
