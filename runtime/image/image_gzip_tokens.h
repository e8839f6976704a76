/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_gzip_tokens - convert gzip layers to tokens for delta transfer, and back
 * (base/delta/gzip.h). The tokens are the literals and matches that gzip encodes; unlike the
 * compressed bytes, they change little when a file changes. To "unfold" is to convert to tokens,
 * and to "fold" is to convert back. Layers are untrusted, so the sandboxed helper wherry-image does
 * the work. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_GZIP_TOKENS_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_GZIP_TOKENS_H

#include <stddef.h>
#include <stdint.h>

struct buf;
struct err;
struct runtime;

/*
 * Convert one part of the file @fd to tokens, and store the result, called a "window", in @out.
 * @place says where the part starts: 0 for the first, and then the value at the end of the previous
 * window. @fd must be open read-only.
 */
int image_gzip_tokens_unfold(const struct runtime *rt, int fd, int64_t place, struct buf *out,
                             struct err *err);

/* Call image_gzip_tokens_unfold() on the stored blob @digest, which must be a valid digest. Returns
 * ERR_NOTFOUND if the blob is not on this node. */
int image_gzip_tokens_of_blob(const struct runtime *rt, const char *digest, int64_t place,
                              struct buf *out, struct err *err);

/*
 * Convert the @len bytes of @window back to the original bytes, and store those in @out.
 * ERR_INVALID if the window is malformed.
 */
int image_gzip_tokens_fold(const struct runtime *rt, const void *window, size_t len,
                           struct buf *out, struct err *err);

/* Append @window to the temporary file *@fd. If *@fd is -1, first create an unnamed file on the
 * image store's disk. Returns ERR_NOSPACE if less than @spare_bytes would stay free. */
int image_gzip_tokens_keep(const struct runtime *rt, int *fd, const struct buf *window,
                           int64_t spare_bytes, struct err *err);

#endif
