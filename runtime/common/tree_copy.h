/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_copy - copy a directory on this node, with all that base/tree/tree_item.h keeps.
 *
 * Files share their blocks where the file system can do that. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_COMMON_TREE_COPY_H
#define WHERRY_RUNTIME_COMMON_TREE_COPY_H

#include "base/err.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Copy the contents and attributes of the directory @from to the directory @to, which nobody else
 * writes to. Other entries of @to stay. */
int tree_copy(int from, int to, struct err *err);

/* Give the directory @to exactly the owner, mode and attributes of the directory @from. */
int tree_copy_attributes(int from, int to, struct err *err);

/* What may end a copy early, with its error. It is asked before each entry, and with @writes before
 * each block that takes space of its own. Wherever it is a parameter, it may be NULL. */
struct tree_guard {
    int (*ask)(const void *arg, bool writes, struct err *err);
    const void *arg;
};

/* Do what tree_copy() does for two paths, durably. */
int tree_copy_path(const char *from, const char *to, const struct tree_guard *guard,
                   struct err *err);

/* What tree_copy_ahead() has copied. Zeroed, that is nothing. */
struct tree_ahead {
    struct tree_reader *reader;
    struct tree_writer *writer;
    struct err err;
    bool is_exact;  /* the caller may set it first: see tree_writer_new() */
    bool is_paused; /* in the middle of a pass */
    int64_t bytes;  /* of all passes */
};

/* Copy @from while it may be changing, so that tree_copy_rest() takes little time. Each further
 * call copies the blocks that have changed. tree_copy_rest() reports a failure. */
void tree_copy_ahead(int from, int to, const struct tree_guard *guard, struct tree_ahead *ahead);

/* Do the same, but pause at the boot time @until_ms. The next call continues that pass. */
int tree_copy_ahead_until(int from, int to, const struct tree_guard *guard,
                          struct tree_ahead *ahead, int64_t until_ms, struct err *err);

/* Give @to the contents that tree_copy() would. @ahead may be NULL. */
int tree_copy_rest(int from, int to, struct tree_ahead *ahead, const struct tree_guard *guard,
                   struct err *err);

/* Free what @ahead has, and zero it. */
void tree_ahead_release(struct tree_ahead *ahead);

#endif
