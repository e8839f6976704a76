/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restored_globals - handle the volumes of global services when a cluster is restored onto nodes
 * with new names.
 *
 * Each node has its own volumes of a global service, and only the user knows which new node is to
 * get those of an old one. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_REFOUND_RESTORED_GLOBALS_H
#define WHERRY_STORE_APPLY_REFOUND_RESTORED_GLOBALS_H

#include "store/apply/apply.h"

/* Stop each service that would start empty on one node while a backup of that volume waits for
 * another that has not joined. Adds a note for each to @state, the restored state's row. */
void restored_globals_stop(struct apply *apply, struct offsite_restore *state);

/* The new restore @row takes the place of one that waits for an old node with the same data. */
void restored_globals_hand_over(struct apply *apply, const struct offsite_restore *row);

#endif
