/* SPDX-License-Identifier: Apache-2.0 */
/*
 * chunks - find what two large files share, when they are on different machines.
 *
 *     one side     chunks_list() of each window of the new file
 *     the other    the same of the old file ─► chunk_index_add();  chunk_index_match() ─► runs
 *
 * A file is cut where its content says (a gear hash, as in FastCDC), so an insertion changes only
 * the chunks around it. A tar header is a chunk of its own, since a new build changes every time
 * stamp. A list has 4 bytes of size (little-endian) and 16 of SHA-256 for each chunk. Versions that
 * cut differently still interoperate, but find fewer matches. Any thread.
 */
#ifndef WHERRY_BASE_DELTA_CHUNKS_H
#define WHERRY_BASE_DELTA_CHUNKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;

enum {
    CHUNKS_WINDOW = 4 << 20, /* files are listed in windows of this size */
    CHUNKS_WORTH = 1 << 20,  /* a smaller file is sent whole */
};

/* The chunks of an old file. Begin with a zeroed one; free() @chunks. */
struct chunk_index {
    struct chunk *chunks;
    size_t n;
    int64_t size; /* of the windows so far */
    bool sorted;
};

/* A new file as stretches of the old one and of new bytes. Begin zeroed; free() @runs. */
struct chunk_runs {
    struct chunk_run {
        int64_t from; /* in the old file; -1: it is not there */
        int64_t size;
    } * runs;
    size_t n;
    int64_t found; /* bytes that the old file has */
};

/* Append the list of the window @data to @out. */
void chunks_list(const void *data, size_t len, struct buf *out);

/* The same with chunks of 1 KiB instead of 8, for data in which changes are scattered. */
void chunks_list_fine(const void *data, size_t len, struct buf *out);

/* Add the @list of the next window. False: it is empty or malformed, or the index is full, which
 * is at 32 MiB. What was added before stays usable. */
bool chunk_index_add(struct chunk_index *index, const void *list, size_t len);

/* Append the runs of the window with this @list. False: it is not a list of @size bytes. */
bool chunk_index_match(struct chunk_index *index, const void *list, size_t len, int64_t size,
                       struct chunk_runs *out);

#endif
