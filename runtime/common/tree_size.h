/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_size - count the disk space and the files below a directory that a container writes to.
 *
 * The tree is untrusted. The count works for any depth and any number of files, follows no
 * symlinks, and keeps only two descriptors open at a time. Other file systems are left out.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_COMMON_TREE_SIZE_H
#define WHERRY_RUNTIME_COMMON_TREE_SIZE_H

#include <stdatomic.h>
#include <stdint.h>

struct tree_size {
    int64_t bytes;   /* allocated bytes; a file's size is divided among its hard links */
    int64_t files;   /* directory entries of every kind */
    int64_t special; /* the entries that are neither regular files nor directories */
};

/* Add the directory @path and everything below it to @size. A missing directory adds nothing. The
 * count stops early once *@cancel is true; @cancel may be NULL. */
void tree_size_add(const char *path, const atomic_bool *cancel, struct tree_size *size);

#endif
