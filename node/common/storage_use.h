/* SPDX-License-Identifier: Apache-2.0 */
/* storage_use - collects the facts from the cluster's state that a check of storage needs
 * (runtime/volume/identity.h). */
#ifndef WHERRY_NODE_COMMON_STORAGE_USE_H
#define WHERRY_NODE_COMMON_STORAGE_USE_H

#include "runtime/volume/identity.h"

struct daemon;

/* Describe a use of @key on this node as the cluster's current data. The result takes over @key,
 * which may be NULL. Loop thread. */
struct storage_use storage_use_of(struct daemon *d, char *key);

#endif
