/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_similar - find a local blob that is probably an earlier version of a new layer. Blocking;
 * any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_SIMILAR_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_SIMILAR_H

#include "runtime/image/format/image_json.h"

struct buf;
struct runtime;

/* Among the newest images with the same name as @name, whatever their registries and tags, find the
 * layer whose size is nearest to @size. Returns false if no layer has a similar size, or if @size
 * is too small for a delta transfer to pay off. */
bool image_similar_layer(struct runtime *rt, const char *name, int64_t size,
                         struct image_blob *ret);

/* Open the layer that image_similar_layer() finds, for reading. Returns the descriptor, or -1 if
 * there is no such layer. With @same_repository, only images from the same registry and repository
 * count, because a registry learns something about the local layer from the ranges that we request.
 */
int image_similar_open(struct runtime *rt, const char *name, int64_t size, bool same_repository);

/* Read up to @len bytes of the blob @digest at @offset, and append the list of their chunks' sizes
 * and hashes (base/delta/chunks.h) to @out. */
int image_similar_blob_chunks(const struct runtime *rt, const char *digest, int64_t offset,
                              size_t len, struct buf *out, struct err *err);

#endif
