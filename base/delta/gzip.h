/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gzip - convert gzip data to a form in which a small change stays small, and back to
 * exactly the same bytes.
 *
 * After a change, all later bytes of a gzip file differ, because its blocks get different
 * boundaries and Huffman codes. But the literals and matches that they encode soon become the same
 * as before. So a file is converted ("unfolded") to these tokens, with the blocks' headers
 * ("heads") stored apart, and compared in that form (base/delta/chunks.h). Unlike
 * recompressing, converting back ("folding") restores the exact bytes, whichever program wrote the
 * file. The idea is that of Chromium's Puffin, which no distribution has as a library.
 *
 * Any file can be unfolded: gzip streams are found wherever they are, and other bytes stay as they
 * are. A file is processed in windows. Each window starts at a "place", an encoded position in the
 * file. The first window starts at place 0, and each window ends with the place of the next.
 *
 *     window   tokens, heads, u32 bytes of tokens, u64 the next place            (little-endian)
 *     head     u8 kind, u16 bits, u32 bytes of tokens, the bits that come before those tokens
 *     token    a literal; FF 80 for the literal FF; FF, distance - 1 (big-endian), length - 3
 *     place    twice the position in bits, plus 1 if a deflate block begins there
 *
 * Windows are stored in offline bundles (cli/machine/bundle_delta.c), so this format must
 * not change. Any thread.
 */
#ifndef WHERRY_BASE_DELTA_GZIP_H
#define WHERRY_BASE_DELTA_GZIP_H

#include <stddef.h>
#include <stdint.h>

struct buf;

enum {
    GZIP_TOKENS_INPUT = 2 << 20, /* bytes of a file that one window is made from, at most */
    GZIP_TOKENS_MAX = 4 << 20,   /* the largest size of a window, in bytes */
    GZIP_HEAD_BYTES = 7,         /* the size of a head without its bits */
    GZIP_TAIL_BYTES = 12,        /* the size of the fields after a window's heads */
    GZIP_ESCAPE = 0xff,          /* the first byte of a match token, and of the literal FF */
    GZIP_ESCAPED = 0x80,         /* the second byte of the literal FF */
};

/* The kind of a head, which says what the tokens that belong to the head stand for. */
enum gzip_head {
    GZIP_OUTSIDE, /* data outside a deflate stream; its tokens are the bytes themselves */
    GZIP_STORED,  /* an uncompressed deflate block */
    GZIP_CODED,   /* a compressed deflate block; the head's bits describe its Huffman codes */
};

/* Return the byte offset in the file at which the window at @place begins. */
static inline int64_t gzip_place_offset(int64_t place)
{
    return place / 16;
}

/* Unfold the window that starts at @place into @out, replacing its content. @data holds the file
 * from gzip_place_offset(@place) on: GZIP_TOKENS_INPUT bytes, or the rest of the file. Unless @len
 * is 0, the next place has a greater offset. */
void gzip_unfold(const void *data, size_t len, int64_t place, struct buf *out);

/* Like gzip_unfold(), but read the data from the file @fd. Returns false if the file cannot be
 * read, or ends before @place. */
bool gzip_unfold_file(int fd, int64_t place, struct buf *out);

/* Return the place at which the next window starts, or a negative number if @len is not a valid
 * size for a window. */
int64_t gzip_next_place(const void *window, size_t len);

/* Fold @window back into the original bytes, from the offset of its place to the offset of the next
 * place, and replace the content of @out with them. Returns false if the window is malformed.
 * Hostile input is safe, but only a digest shows that @out is right. */
bool gzip_fold(const void *window, size_t len, struct buf *out);

#endif
