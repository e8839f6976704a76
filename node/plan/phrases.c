/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/phrases.h"

#include "base/base.h"

#include <stdarg.h>

enum {
    PHRASES_MAX = 5,
    ITEMS_MAX = 8,
};

static struct phrase *phrase_of(struct phrases *phrases, const char *lead)
{
    for (size_t i = 0; i < phrases->list_n; i++)
        if (str_equal(phrases->list[i].lead, lead))
            return &phrases->list[i];
    struct phrase *phrase = &LIST_ADD(phrases->list);
    *phrase = (struct phrase){.lead = str_copy(lead)};
    return phrase;
}

void phrases_add(struct phrases *phrases, const char *lead, const char *format, ...)
{
    cleanup_buf struct buf item = BUF_INIT;
    struct phrase *phrase = phrase_of(phrases, lead);
    va_list args;
    va_start(args, format);
    buf_vprintf(&item, format, args);
    va_end(args);
    for (size_t i = 0; i < phrase->items_n; i++)
        if (str_equal(phrase->items[i], item.data))
            return;
    LIST_ADD(phrase->items) = buf_take(&item);
}

static void put_phrase(const struct phrase *phrase, struct buf *out)
{
    buf_puts(out, phrase->lead);
    for (size_t i = 0; i < phrase->items_n && i < ITEMS_MAX; i++) {
        const char *separator = i + 1 == phrase->items_n ? " and " : ", ";
        buf_printf(out, "%s%s", i == 0 ? " " : separator, phrase->items[i]);
    }
    if (phrase->items_n > ITEMS_MAX)
        buf_printf(out, " and %zu more", phrase->items_n - ITEMS_MAX);
}

void phrases_put(const struct phrases *phrases, struct buf *out)
{
    for (size_t i = 0; i < phrases->list_n && i < PHRASES_MAX; i++) {
        buf_puts(out, i > 0 ? "; " : "");
        put_phrase(&phrases->list[i], out);
    }
    if (phrases->list_n > PHRASES_MAX)
        buf_printf(out, "; and %zu more", phrases->list_n - PHRASES_MAX);
}

void phrases_release(struct phrases *phrases)
{
    for (size_t i = 0; i < phrases->list_n; i++) {
        for (size_t k = 0; k < phrases->list[i].items_n; k++)
            free(phrases->list[i].items[k]);
        free(phrases->list[i].items);
        free(phrases->list[i].lead);
    }
    free(phrases->list);
    *phrases = (struct phrases){0};
}
