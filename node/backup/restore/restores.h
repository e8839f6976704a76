/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restores - takes on the restores (store/offsite/offsite.h) whose destination is on this
 * node, and runs them.
 *
 * It is level-triggered: it reads from the cluster state what there is to do. Without an active
 * restore it uses no timer, thread or memory. Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORES_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORES_H

#include <stdint.h>

struct daemon;

/* Start, advance or end restores, because the @tables (a set of TABLE_BIT()) of the cluster state
 * have changed. Call this once with all bits set when the node starts. Do not call it on a witness
 * (a node that only votes). */
void restores_on_change(struct daemon *d, uint64_t tables);

#endif
