/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restores - takes on the restores (store/offsite/offsite.h) whose destination is on this node, and
 * runs them.
 *
 * It is level-triggered: the rows decide. Without an active restore it has no timer, thread or
 * memory. Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORES_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORES_H

#include <stdint.h>

struct daemon;

/* These tables changed (a set of TABLE_BIT()). Call it once with all bits at the start. Not for
 * a witness. */
void restores_on_change(struct daemon *d, uint64_t tables);

#endif
