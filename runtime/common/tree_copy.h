/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_copy - a folder with all that is in it.
 */
#ifndef WHERRY_RUNTIME_COMMON_TREE_COPY_H
#define WHERRY_RUNTIME_COMMON_TREE_COPY_H

#include <stdbool.h>
#include <stddef.h>

struct err;

/* Copy all that is in folder @from into the empty folder @to, which nobody else reaches, with
 * owners, modes, times, links of both kinds, access lists and users' extended attributes, and the
 * folder's own owner and mode. Blocks of files are shared where the file system can. Sockets are
 * left out; links are not followed. Blocking; any thread. */
int tree_copy(int from, int to, struct err *err);

/* What may end a copy early, with its error. It is asked before each entry, and with @writes before
 * each MiB that takes space of its own. Wherever it is a parameter, it may be NULL. */
struct tree_guard {
    int (*ask)(const void *arg, bool writes, struct err *err);
    const void *arg;
};

/* The files that tree_copy_ahead() has copied. The caller frees @files. */
struct tree_ahead {
    struct early_file *files;
    size_t files_n;
};

/* Copy what it can of @from, which may be changing, so that tree_copy_rest() takes little time.
 * Only where blocks are shared: that flushes a file, so a later write through mmap(2) changes its
 * times again. */
void tree_copy_ahead(int from, int to, const struct tree_guard *guard, struct tree_ahead *ret);

/* Give @to the content that tree_copy() would, after tree_copy_ahead(). With a NULL @ahead, @to
 * must be empty. */
int tree_copy_rest(int from, int to, const struct tree_ahead *ahead, const struct tree_guard *guard,
                   struct err *err);

#endif
