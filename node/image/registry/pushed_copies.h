/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pushed_copies - keeps the catalog of pushed images and the nodes' disks in step. The
 * function name calls this "replication".
 *
 * The catalog is the cluster's table of the images that were pushed to its registry. Every node
 * passes the catalog on to its own image store. The first two nodes that are up also count the
 * copies, once a minute and when nodes change. They fetch an image that a service needs if only one
 * copy is left, and remove a manifest from the catalog when no node has it any more. Nothing runs
 * while the catalog is empty. Loop thread.
 */
#ifndef WHERRY_NODE_IMAGE_REGISTRY_PUSHED_COPIES_H
#define WHERRY_NODE_IMAGE_REGISTRY_PUSHED_COPIES_H

#include <stdint.h>

struct daemon;

/* Start, wake or end the background work described above. Call this when @tables (a set of
 * TABLE_BIT()) of the cluster's state have changed. Does nothing on a witness (a node that only
 * votes). */
void pushed_copies_on_change(struct daemon *d, uint64_t tables);

#endif
