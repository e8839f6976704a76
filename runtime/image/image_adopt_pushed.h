/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_adopt_pushed - store on this node an image or artifact that was pushed to the cluster's
 * registry.
 *
 * The image for this machine is unpacked and listed like a loaded one. Everything else that the
 * pushed manifest or index names, such as other platforms, is kept as further blobs of that image.
 * If nothing in it can run here, the manifest or index is listed by itself: image_find() does not
 * find it, but it is pruned and checked like the others. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_ADOPT_PUSHED_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_ADOPT_PUSHED_H

#include "base/err.h"
#include "runtime/image/image_store.h"

struct image_adopted {
    int64_t size_bytes;
    char architectures[IMAGE_ARCHITECTURES_SIZE];
    struct err unpacking; /* why an image for this machine could not be unpacked */
};

/* Get all blobs of @name ("REPOSITORY@DIGEST") from peers unless they are here, and list it
 * durably. ERR_NOTFOUND names a blob that nobody has. */
int image_adopt(struct runtime *rt, const char *name, const struct image_listener *listener,
                struct image_adopted *ret, struct err *err);

/* Call @on_layer for each layer of each unpacked image whose blob is present. @compression is
 * "gzip", "zstd" or "". */
void image_each_layer(struct runtime *rt,
                      void (*on_layer)(void *arg, const char *diff_id,
                                       const struct image_blob *blob, const char *compression),
                      void *arg);

#endif
