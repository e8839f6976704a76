/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - the daemon's state for exchanging images with other nodes. A witness has none of
 * it.
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_DAEMON_PARTS_H
#define WHERRY_NODE_IMAGE_LOCAL_DAEMON_PARTS_H

struct images_parts {
    struct blobs *blobs;
    struct imagecare *imagecare;
    struct image_replication *upkeep; /* of pushed images; NULL before the first */
};

#endif
