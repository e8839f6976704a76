/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_whiteout - remove the whiteouts that hide nothing from an unpacked layer.
 *
 * A whiteout is an entry that marks a file of a lower layer as deleted, and an opaque directory
 * hides all that lower layers have in it. overlayfs keeps whiteouts out of listings only in
 * directories that it merges from several layers. In a directory that comes from one layer, because
 * it is new there or opaque, a whiteout is listed but cannot be opened. "cp -r", "tar" and "rm -r"
 * then fail.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_WHITEOUT_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_WHITEOUT_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

/* Remove the whiteouts that hide nothing from the unpacked layer @number (its number in the image
 * store), which lies on top of the layers @lower (lowest first). The layer's opaque directories
 * must already be marked as opaque. The times of directories are preserved. */
int image_whiteout_prune(struct runtime *rt, int64_t number, const int64_t *lower, size_t lower_n,
                         struct err *err);

#endif
