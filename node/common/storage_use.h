/* SPDX-License-Identifier: Apache-2.0 */
/* storage_use - reads from the cluster's state what is needed to check that a volume or
 * host path has not lost its data (runtime/volume/storage_identity.h). */
#ifndef WHERRY_NODE_COMMON_STORAGE_USE_H
#define WHERRY_NODE_COMMON_STORAGE_USE_H

#include "runtime/volume/storage_identity.h"

struct daemon;

/* Return the input of that check for @key, which identifies a volume or host path on this node: the
 * cluster's UUID, whether the state says that the storage has held data, and whether it is
 * temporary. The result owns @key, which may be NULL. Loop thread. */
struct storage_use storage_use_of(struct daemon *d, char *key);

#endif
