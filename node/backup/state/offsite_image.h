/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_image - saves and restores an image or a file set (store/offsite/offsite_images.h) in an
 * off-site snapshot. A file set is the project files that a deploy uploaded for services to mount.
 *
 * The image is saved as a directory in the OCI image layout, with one file for each blob, so restic
 * stores a shared layer once. Any node can save any image: it gets the blobs that it lacks from the
 * other nodes. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_STATE_OFFSITE_IMAGE_H
#define WHERRY_NODE_BACKUP_STATE_OFFSITE_IMAGE_H

#include "store/offsite/offsite_images.h"

#include <stdatomic.h>

struct err;
struct runtime;

#define OFFSITE_IMAGE_ENTRY "image" /* the directory's name in the snapshot */

/* True when this node has @image, so that there is no need to load it. */
bool offsite_image_is_here(struct runtime *rt, const struct offsite_image *image);

/* Create the directory @dir with @image in it, and verify every blob. If @dir is inside the node's
 * data directory, blobs that are already on this node take no extra space. The caller removes @dir,
 * even after a failure. Fails with ERR_NOTFOUND if no reachable node has the image. @cancel may be
 * NULL. */
int offsite_image_save(struct runtime *rt, const struct offsite_image *image, const char *dir,
                       const atomic_bool *cancel, int64_t *ret_bytes, struct err *err);

/* Verify the image in @dir and load it into this node's image store, from which the other nodes can
 * fetch it. The image gets the name that it was saved with. It also gets @tag, unless @tag is "" or
 * already belongs to another image. */
int offsite_image_load(struct runtime *rt, const char *dir, const char *tag,
                       const atomic_bool *cancel, struct err *err);

#endif
