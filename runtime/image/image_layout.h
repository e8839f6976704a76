/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_layout - an image or file set as a directory in the OCI image layout (image-layout.md).
 *
 * Unlike an archive (image_archive.c), it keeps the index of an image for several platforms, and so
 * its digest. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_LAYOUT_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_LAYOUT_H

#include "runtime/image/image_store.h"

/* Create @dir with the image @reference, which may have a digest or only a tag. Blobs are hard
 * links where possible; those that are missing or damaged here come from peers. Platforms that no
 * node has are left out. ERR_NOTFOUND: no node has it whole for any platform. The caller removes
 * @dir, also after a failure. */
int image_layout_save(struct runtime *rt, const char *reference, const char *dir,
                      const struct image_listener *listener, int64_t *ret_bytes, struct err *err);

/* Verify and store the blobs in @dir, and list the image as "NAME@DIGEST". *@ret_name is that name,
 * and *@ret_reference the one that it was saved as; the caller frees both. */
int image_layout_load(struct runtime *rt, const char *dir, const struct image_listener *listener,
                      char **ret_name, char **ret_reference, struct err *err);

#endif
