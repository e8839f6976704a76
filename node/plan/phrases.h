/* SPDX-License-Identifier: Apache-2.0 */
/*
 * phrases - builds a sentence in which items with the same leading words are listed
 * together:
 *
 *     only n1 has volume a and volume b; only n2 can run shop.gpu
 *
 * A zeroed struct is empty. Pure functions; any thread.
 */
#ifndef WHERRY_NODE_PLAN_PHRASES_H
#define WHERRY_NODE_PLAN_PHRASES_H

#include <stddef.h>

struct buf;

struct phrase {
    char *lead;
    char **items;
    size_t items_n;
};

struct phrases {
    struct phrase *list;
    size_t list_n;
};

/* Format an item from @format, and add it to the phrase that begins with the words @lead. Does
 * nothing if the phrase has that item already. */
void phrases_add(struct phrases *phrases, const char *lead, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Append all phrases to @out. Long lists end with "and 3 more". */
void phrases_put(const struct phrases *phrases, struct buf *out);

/* Free what @phrases holds and zero it. */
void phrases_release(struct phrases *phrases);

#endif
