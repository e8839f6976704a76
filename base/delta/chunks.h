/* SPDX-License-Identifier: Apache-2.0 */
/*
 * chunks - find what two large files share, when they are on different machines.
 *
 *     old file    chunks_list() of each window ─► chunk_index_add()
 *     new file    chunks_list() of each window ─► chunk_index_match() ─► runs
 *
 * A window is a fixed-size part of a file. Each window is cut into chunks at boundaries that depend
 * on the content (a gear hash, as in FastCDC), so an insertion changes only the chunks around it. A
 * tar header is a chunk of its own, since a new build changes every time stamp. A chunk list
 * describes the chunks of one window, and is what the machines exchange instead of the data. It has
 * 4 bytes of size (little-endian) and 16 of SHA-256 for each chunk. Versions that cut differently
 * still interoperate, but find fewer matches. Any thread.
 */
#ifndef WHERRY_BASE_DELTA_CHUNKS_H
#define WHERRY_BASE_DELTA_CHUNKS_H

#include <stddef.h>
#include <stdint.h>

struct buf;

enum {
    CHUNKS_WINDOW = 4 << 20, /* files are listed in windows of this size */
    CHUNKS_WORTH = 1 << 20,  /* a smaller file is sent whole */
};

/* The chunks of an old file. Start with a zeroed struct, and free() @chunks afterwards. */
struct chunk_index {
    struct chunk *chunks;
    size_t n;
    int64_t size; /* the total size of the windows added so far */
    bool sorted;  /* @chunks has been sorted for lookups since the last window was added */
};

/* A new file as a sequence of runs: byte ranges that either occur in the old file or are new. Start
 * with a zeroed struct, and free() @runs afterwards. */
struct chunk_runs {
    struct chunk_run {
        int64_t from; /* the offset in the old file, or -1 for new bytes */
        int64_t size;
    } * runs;
    size_t n;
    int64_t found; /* how many bytes were found in the old file */
};

/* Cut the window @data into chunks, and append the list of the chunks to @out. */
void chunks_list(const void *data, size_t len, struct buf *out);

/* Like chunks_list(), but with chunks of about 1 KiB instead of 8 KiB, for data in which changes
 * are scattered. */
void chunks_list_fine(const void *data, size_t len, struct buf *out);

/* Add the chunk @list of the old file's next window to @index. Returns false if the list is empty
 * or malformed, or if the index would exceed 32 MiB of memory. Chunks that were added earlier stay
 * usable. */
bool chunk_index_add(struct chunk_index *index, const void *list, size_t len);

/* Look up the chunk @list of a window of the new file in @index, and append the resulting runs to
 * @out. Returns false if the list is malformed or its chunks do not add up to @size bytes. */
bool chunk_index_match(struct chunk_index *index, const void *list, size_t len, int64_t size,
                       struct chunk_runs *out);

#endif
