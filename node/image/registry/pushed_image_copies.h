/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pushed_image_copies - keeps the catalog of pushed images and the nodes' disks in step.
 *
 * The catalog is the cluster's table of the images that were pushed to its registry. Every node
 * passes it on to its own image store. The first two nodes that are up also count the copies, once
 * a minute and when nodes change. They fetch an image that a service needs if only one copy is
 * left, and unlist a manifest when every node says that it has none. Nothing runs while the catalog
 * is empty. Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_REGISTRY_PUSHED_IMAGE_COPIES_H
#define WHERRY_NODE_IMAGE_REGISTRY_PUSHED_IMAGE_COPIES_H

#include <stdint.h>

struct daemon;

/* Call this when @tables (a set of TABLE_BIT()) of the cluster's state have changed. It starts,
 * wakes or ends the background work described above. It does nothing on a witness. */
void replication_on_change(struct daemon *d, uint64_t tables);

#endif
