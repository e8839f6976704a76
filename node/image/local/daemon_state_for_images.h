/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_images - the daemon's state for exchanging images with other nodes. A witness (a
 * node that only votes and runs no containers) does not have this state.
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_DAEMON_STATE_FOR_IMAGES_H
#define WHERRY_NODE_IMAGE_LOCAL_DAEMON_STATE_FOR_IMAGES_H

struct images_parts {
    struct blobs *blobs;         /* transfers image blobs between nodes (blobs.h) */
    struct imagecare *imagecare; /* decides which images to keep (imagecare.h) */
    /* Maintains the copies of pushed images. NULL until an image has been pushed. */
    struct image_replication *upkeep;
};

#endif
