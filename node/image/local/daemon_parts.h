/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - images from and to other members; nothing of it on a witness.
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_DAEMON_PARTS_H
#define WHERRY_NODE_IMAGE_LOCAL_DAEMON_PARTS_H

struct images_parts {
    struct blobs *blobs;
    struct imagecare *imagecare;
    struct image_replication *upkeep; /* of pushed images; NULL before the first */
};

#endif
