/* SPDX-License-Identifier: Apache-2.0 */
/*
 * spdy_headers - the compressed header blocks of one SPDY connection ("SPDY Protocol - Draft 3.1",
 * section 2.6.10).
 *
 * All blocks of one direction form a single zlib stream, so each must be read, in order. Pure.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_SPDY_HEADERS_H
#define WHERRY_RUNTIME_CRI_STREAM_SPDY_HEADERS_H

#include <stddef.h>

struct buf;
struct err;
struct mux_headers;
struct spdy_headers;

/* Return new compression state for both directions of one connection. */
struct spdy_headers *spdy_headers_new(void);

/* Free the compression state @headers. */
void spdy_headers_free(struct spdy_headers *headers);

/* Read the client's next block. ERR_TOOBIG if it expands beyond SPDY_CONTROL_MAX or a value does
 * not fit in @ret, ERR_INVALID if it is malformed. After an error, no other block can be read. */
int spdy_headers_read(struct spdy_headers *headers, const void *block, size_t len,
                      struct mux_headers *ret, struct err *err);

/* Append our next block, which has no headers, to @out. */
void spdy_headers_write_empty(struct spdy_headers *headers, struct buf *out);

/* Append the dictionary that both zlib streams start with. */
void spdy_headers_dictionary(struct buf *out);

#endif
