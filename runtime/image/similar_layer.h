/* SPDX-License-Identifier: Apache-2.0 */
/*
 * similar_layer - find a local blob that is probably an earlier version of a new layer. Blocking;
 * any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_SIMILAR_LAYER_H
#define WHERRY_RUNTIME_IMAGE_SIMILAR_LAYER_H

#include "runtime/image/format/image_json.h"

struct buf;
struct runtime;

/* Among the newest images with the same name as @name, whatever their registries and tags, find the
 * layer whose size is nearest to @size. False: none is near, or @size is not worth it. */
bool image_similar_layer(struct runtime *rt, const char *name, int64_t size,
                         struct image_blob *ret);

/* Open that layer for reading; -1: there is none. With @same_repository no other one counts: a
 * registry learns something about the layer from the ranges that are asked of it. */
int image_similar_open(struct runtime *rt, const char *name, int64_t size, bool same_repository);

/* Append the chunks (base/delta/chunks.h) of up to @len bytes of the blob @digest from @offset on.
 */
int image_blob_chunks(const struct runtime *rt, const char *digest, int64_t offset, size_t len,
                      struct buf *out, struct err *err);

#endif
