/* SPDX-License-Identifier: Apache-2.0 */
/*
 * standby_images - fetch the images of the services whose replicated volume has its standby copy on
 * this node.
 *
 * A failover then needs no download, and no image is lost with the only node that had it.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_COPIES_STANDBY_IMAGES_H
#define WHERRY_NODE_STORAGE_COPIES_STANDBY_IMAGES_H

struct daemon;
struct standby_images;

/* Create the fetcher, and schedule its first pass. A pass downloads the images that are missing. @d
 * must outlive the fetcher. */
struct standby_images *standby_images_new(struct daemon *d);

/* Free @images, which must not be NULL, now or when its running download has ended. */
void standby_images_free(struct standby_images *images);

/* Call this when services or volumes have changed. It schedules a pass soon. */
void standby_images_on_change(struct standby_images *images);

/* Call this periodically. If a pass is due, it starts pulling the images on a worker thread. */
void standby_images_step(struct standby_images *images);

#endif
