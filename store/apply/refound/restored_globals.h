/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restored_globals - handle the volumes of global services when a cluster is restored onto
 * nodes with new names.
 *
 * Each node has its own volumes of a global service, and only the user knows which new node is to
 * get the volumes of which old node. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_REFOUND_RESTORED_GLOBALS_H
#define WHERRY_STORE_APPLY_REFOUND_RESTORED_GLOBALS_H

#include "store/apply/apply.h"

/* Stop each global service that would start with an empty volume on one node, while a backup of
 * that volume waits for a node that has not joined. A note about each is added to @state, the
 * restore row of the cluster's state. */
void restored_globals_stop(struct apply *apply, struct data_operation *state);

/* Delete the restore that was waiting for an old node, if the new restore @row restores the same
 * data and so takes its place. */
void restored_globals_hand_over(struct apply *apply, const struct data_operation *row);

#endif
