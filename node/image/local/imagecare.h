/* SPDX-License-Identifier: Apache-2.0 */
/*
 * imagecare - which images this machine keeps, and what it deletes when its disk gets short.
 *
 * The images of all services and of the revisions they may roll back to stay, whether a container
 * of theirs is here or not: the runtime is told soon after either changed. Once a minute it is
 * asked whether the disk is short (image_make_room() in runtime/image/image.h). Loop thread; the
 * work is done by jobs.
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_IMAGECARE_H
#define WHERRY_NODE_IMAGE_LOCAL_IMAGECARE_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;
struct err;
struct imagecare;

/* This is told why a deploy's files could not be merged into a volume. */
typedef void (*imagecare_merge_cb)(struct daemon *d, struct err *err);

/* Begin, once this machine is a member. */
void imagecare_start(struct daemon *d, imagecare_merge_cb on_merge_failed);

/* True when the disk was short at the last look, and no unused image was left to delete. NULL is
 * fine. */
bool imagecare_is_short(const struct imagecare *care);

/* Return the size of the unused pushed images if they were why the disk was short then, or else 0.
 * NULL is fine. */
int64_t imagecare_pushed_bytes(const struct imagecare *care);

#endif
