/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/str_shorten.h"

#include "base/base.h"

enum {
    SHORTEN_WORD_MAX = 32, /* a longer one is a path or a digest, of which a part still helps */
};

/* Within a character of UTF-8. */
static bool is_inside(const char *s)
{
    return ((unsigned char)*s & 0xc0) == 0x80;
}

/* Move the end of the head back to the end of a word, if one is near. */
static size_t end_of_word(const char *s, size_t head)
{
    for (size_t at = head; at > 0 && head - at <= SHORTEN_WORD_MAX; at--)
        if (s[at] == ' ')
            return at;
    return head;
}

/* Move the start of the tail on to the start of a word, if one is near. */
static size_t start_of_word(const char *s, size_t tail)
{
    for (size_t at = tail; s[at] && at - tail <= SHORTEN_WORD_MAX; at++)
        if (s[at - 1] == ' ')
            return at;
    return tail;
}

void str_shorten(char *dst, size_t size, const char *s)
{
    static const char gap[] = " ... ";
    size_t len = strlen(s), room = size - sizeof(gap);
    check(size >= 16);
    if (str_fill(dst, size, s))
        return;
    size_t head = end_of_word(s, room / 3), tail = start_of_word(s, len - (room - head));
    while (head > 0 && is_inside(s + head))
        head--;
    while (tail < len && is_inside(s + tail))
        tail++;
    memcpy(dst + head, gap, sizeof(gap) - 1);
    memcpy(dst + head + sizeof(gap) - 1, s + tail, len - tail + 1);
}
