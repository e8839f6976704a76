/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_copy - a folder with all that is in it.
 */
#ifndef WHERRY_RUNTIME_COMMON_TREE_COPY_H
#define WHERRY_RUNTIME_COMMON_TREE_COPY_H

#include <stddef.h>

struct err;

/* Copy all that is in folder @from into the empty folder @to, which nobody else reaches, with
 * owners, modes, times, links of both kinds, access lists and users' extended attributes, and the
 * folder's own owner and mode. Blocks of files are shared where the file system can. Sockets are
 * left out; links are not followed. Blocking; any thread. */
int tree_copy(int from, int to, struct err *err);

/* The files that tree_copy_ahead() has copied. The caller frees @files. */
struct tree_ahead {
    struct early_file *files;
    size_t files_n;
};

/* Copy what it can of @from, which may be changing, so that tree_copy_rest() takes little time.
 * Only where blocks are shared: that flushes a file, so a later write through mmap(2) changes its
 * times again. */
void tree_copy_ahead(int from, int to, struct tree_ahead *ret);

/* Give @to the content that tree_copy() would, after tree_copy_ahead(). With a NULL @ahead, this is
 * tree_copy(). */
int tree_copy_rest(int from, int to, const struct tree_ahead *ahead, struct err *err);

#endif
