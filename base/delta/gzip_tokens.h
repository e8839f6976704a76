/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gzip_tokens - convert gzip data to a form in which a small change stays small, and back to
 * exactly the same bytes.
 *
 * After a change, all later bytes of a gzip file differ, because its blocks get different
 * boundaries and Huffman codes. But the literals and matches that they encode soon become the same
 * as before. So a file is unfolded to these tokens, with the blocks' headers set apart, and
 * compared in that form (base/delta/chunks.h). Unlike recompressing, folding gives the same digest
 * whichever program wrote the file. The idea is that of Chromium's Puffin, which no distribution
 * has as a library.
 *
 * Any file unfolds: gzip streams are found wherever they are, and other bytes stay as they are. A
 * file is processed in windows. Each starts at a "place": 0 for the first, and then the one that
 * the previous window names.
 *
 *     window   tokens, heads, u32 bytes of tokens, u64 the next place            (little-endian)
 *     head     u8 kind, u16 bits, u32 bytes of tokens, the bits that come before those tokens
 *     token    a literal; FF 80 for the literal FF; FF, distance - 1 (big-endian), length - 3
 *     place    twice the position in bits, plus 1 if a deflate block begins there
 *
 * Bundles store windows, so the form must stay. Any thread.
 */
#ifndef WHERRY_BASE_DELTA_GZIP_TOKENS_H
#define WHERRY_BASE_DELTA_GZIP_TOKENS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buf;

enum {
    GZIP_TOKENS_INPUT = 2 << 20, /* bytes of a file that one window is made from, at most */
    GZIP_TOKENS_MAX = 4 << 20,   /* bytes of a window */
    GZIP_HEAD_BYTES = 7,         /* without its bits */
    GZIP_TAIL_BYTES = 12,        /* of a window, after its heads */
    GZIP_ESCAPE = 0xff,
    GZIP_ESCAPED = 0x80,
};

enum gzip_head {
    GZIP_OUTSIDE, /* no deflate: its tokens are the bytes themselves */
    GZIP_STORED,  /* a block of literals without codes */
    GZIP_CODED,   /* a block with the codes that its bits describe */
};

/* The byte of the file at which the window at @place begins. */
static inline int64_t gzip_place_offset(int64_t place)
{
    return place / 16;
}

/* Make @out the window at @place. @data is the file from that place's offset on: all that is left,
 * or GZIP_TOKENS_INPUT bytes. Unless @len is 0, the next place has a greater offset. */
void gzip_unfold(const void *data, size_t len, int64_t place, struct buf *out);

/* The same for the file @fd. False: it cannot be read, or ends before @place. */
bool gzip_unfold_file(int fd, int64_t place, struct buf *out);

/* The place after this window; negative if it is too short or too long to be one. */
int64_t gzip_next_place(const void *window, size_t len);

/* Make @out the file's bytes from the offset of this window's place to that of the next. False:
 * the window is malformed. Hostile input is safe, but only a digest shows that @out is right. */
bool gzip_fold(const void *window, size_t len, struct buf *out);

#endif
