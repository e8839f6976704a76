/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_whiteout - remove the whiteouts that hide nothing from an unpacked layer.
 *
 * overlayfs hides whiteouts only in directories that it merges from several layers. In a directory
 * that comes from one layer, because it is new there or opaque, a whiteout is listed but cannot be
 * opened. "cp -r", "tar" and "rm -r" then fail.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_WHITEOUT_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_WHITEOUT_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

/* Remove the whiteouts that hide nothing from the unpacked layer @number, which lies on top of the
 * layers @lower (lowest first). The layer's opaque directories must already be marked as opaque.
 * The times of directories are preserved. */
int image_whiteout_prune(struct runtime *rt, int64_t number, const int64_t *lower, size_t lower_n,
                         struct err *err);

#endif
