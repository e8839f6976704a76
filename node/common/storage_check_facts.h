/* SPDX-License-Identifier: Apache-2.0 */
/* storage_use - collects the facts from the cluster's state that a check of storage needs
 * (runtime/volume/data_loss_guard.h). */
#ifndef WHERRY_NODE_COMMON_STORAGE_CHECK_FACTS_H
#define WHERRY_NODE_COMMON_STORAGE_CHECK_FACTS_H

#include "runtime/volume/data_loss_guard.h"

struct daemon;

/* Describe a use of @key on this node as the cluster's current data. The result takes over @key,
 * which may be NULL. Loop thread. */
struct storage_use storage_use_of(struct daemon *d, char *key);

#endif
