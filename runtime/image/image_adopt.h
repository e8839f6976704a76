/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_adopt - store on this node an image or artifact that was pushed to the cluster's
 * registry.
 *
 * The image for this machine is unpacked and added to the node's image list, as by 'docker load'.
 * Everything else that the pushed manifest or index names, such as other platforms, is kept as
 * further blobs of that image. If nothing that was pushed can run here, only the manifest or index
 * is listed. image_find() does not find such an entry, but it is pruned and checked like any image.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_ADOPT_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_ADOPT_H

#include "base/err.h"
#include "runtime/image/image_store.h"

/* The result of image_adopt(), which "adopts" a pushed image by storing it as described above. */
struct image_adopted {
    int64_t size_bytes;
    char architectures[IMAGE_ARCHITECTURES_SIZE];
    struct err unpacking; /* why an image for this machine could not be unpacked */
};

/* Fetch the missing blobs of @name ("REPOSITORY@DIGEST") from other nodes, and durably add the
 * image to this node's list. Returns ERR_NOTFOUND, naming the blob, if no node has one of the
 * blobs. */
int image_adopt(struct runtime *rt, const char *name, const struct image_listener *listener,
                struct image_adopted *ret, struct err *err);

/* Call @on_layer for each layer of each unpacked image whose blob is present. @compression is
 * "gzip", "zstd" or "". */
void image_each_layer(struct runtime *rt,
                      void (*on_layer)(void *arg, const char *diff_id,
                                       const struct image_blob *blob, const char *compression),
                      void *arg);

#endif
