/* SPDX-License-Identifier: Apache-2.0 */
/*
 * standby_images - fetch the images of the services whose second copy is on this node.
 *
 * A failover then needs no download, and no image is lost with the only node that had it.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_STANDBY_IMAGES_H
#define WHERRY_NODE_STORAGE_COPIES_STANDBY_IMAGES_H

struct daemon;
struct standby_images;

/* @d must outlive the result. */
struct standby_images *standby_images_new(struct daemon *d);

/* Free what standby_images_new() returned. */
void standby_images_free(struct standby_images *images);

/* Services or volumes have changed. */
void standby_images_on_change(struct standby_images *images);

/* Begin to fetch, if that is due. */
void standby_images_step(struct standby_images *images);

#endif
