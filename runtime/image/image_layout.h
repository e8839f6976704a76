/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_layout - save and load an image or a file set (image_fileset.h) as a directory in
 * the OCI image layout (image-layout.md in the OCI image specification).
 *
 * Unlike an archive (image_archive.c), the directory keeps the index of a multi-platform image, so
 * the image keeps its digest. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_LAYOUT_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_LAYOUT_H

#include "runtime/image/image_store.h"

/* Create @dir and save the image @reference in it. @reference may have a digest or only a tag.
 * Blobs are hard-linked where possible, and missing or damaged blobs are fetched from other nodes.
 * Platforms that no node has are left out. Returns ERR_NOTFOUND if no node has the complete image
 * for any platform. The caller removes @dir, even after a failure. */
int image_layout_save(struct runtime *rt, const char *reference, const char *dir,
                      const struct image_listener *listener, int64_t *ret_bytes, struct err *err);

/* Verify and store the blobs in @dir, and add the image to this node's list as "NAME@DIGEST". Sets
 * *@ret_name to that name, and *@ret_reference to the reference under which the image was saved.
 * The caller frees both. */
int image_layout_load(struct runtime *rt, const char *dir, const struct image_listener *listener,
                      char **ret_name, char **ret_reference, struct err *err);

#endif
