/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/swap/swap_areas.h"

#include "base/base.h"
#include "base/fs/file.h"

enum {
    TEXT_MAX = 1 << 20,
    KIB = 1024,
};

/* The kernel writes a space, tab, newline or backslash in a path as \ooo. */
static char *unescape(const char *text)
{
    struct buf out = BUF_INIT;
    while (*text) {
        if (*text == '\\' && strspn(text + 1, "01234567") >= 3) {
            buf_putc(&out, (char)((text[1] - '0') << 6 | (text[2] - '0') << 3 | (text[3] - '0')));
            text += 4;
        } else {
            buf_putc(&out, *text++);
        }
    }
    return buf_take(&out);
}

static bool parse_kib(const char *text, int64_t *ret_bytes)
{
    size_t digits = text ? strspn(text, "0123456789") : 0;
    if (digits == 0 || digits > 12 || text[digits])
        return false;
    *ret_bytes = strtoll(text, NULL, 10) * KIB;
    return true;
}

/* "/swapfile  file  8388604  1024  -2" */
static void parse_line(char *line, struct swap_areas *areas)
{
    char *rest = NULL;
    const char *fields[4] = {0};
    struct swap_area area = {0};
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        fields[i] = strtok_r(i == 0 ? line : NULL, " \t", &rest);
    if (!fields[0] || !parse_kib(fields[2], &area.bytes) || !parse_kib(fields[3], &area.used_bytes))
        return;
    area.path = unescape(fields[0]);
    areas->bytes += area.bytes;
    areas->used_bytes += area.used_bytes;
    if (str_starts(area.path, "/dev/zram"))
        areas->zram_bytes += area.bytes;
    LIST_ADD(areas->list) = area;
}

void swap_areas_parse(const char *text, struct swap_areas *ret_areas)
{
    cleanup_free char *copy = str_copy(text);
    char *rest = copy;
    *ret_areas = (struct swap_areas){0};
    for (char *line; (line = strsep(&rest, "\n"));)
        parse_line(line, ret_areas);
}

void swap_areas_read(struct swap_areas *ret_areas)
{
    cleanup_buf struct buf text = BUF_INIT;
    file_read(SWAP_AREAS_PATH, TEXT_MAX, &text, NULL);
    swap_areas_parse(str_or_empty(text.data), ret_areas);
}

const struct swap_area *swap_areas_find(const struct swap_areas *areas, const char *path)
{
    for (size_t i = 0; i < areas->list_n; i++)
        if (str_equal(areas->list[i].path, path))
            return &areas->list[i];
    return NULL;
}

void swap_areas_release(struct swap_areas *areas)
{
    for (size_t i = 0; i < areas->list_n; i++)
        free(areas->list[i].path);
    free(areas->list);
    *areas = (struct swap_areas){0};
}
