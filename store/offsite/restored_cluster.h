/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restored_cluster - track the progress of a cluster that is being restored from an off-site
 * backup.
 *
 * One restore row of kind OFFSITE_STATE records it: its source is the old cluster's UUID, and its
 * note has a line for each thing that the user should know. Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_RESTORED_CLUSTER_H
#define WHERRY_STORE_OFFSITE_RESTORED_CLUSTER_H

#include "store/offsite/offsite.h"

struct buf;

/* Get that row. ERR_NOTFOUND: this cluster was not restored, or the row has been removed. */
int restored_cluster_find(struct store *store, struct offsite_restore *ret);

/* True until RESTORE_OP_RELEASE. No task is placed before that, so that they spread over all nodes.
 */
bool restored_cluster_holds_tasks(struct store *store);

/* True while the restore in @state, which is that row, waits for @node to report its data. */
bool restored_cluster_awaits(const struct offsite_restore *state, const struct node *node);

/* Return the names of all such nodes, with commas, or NULL. The caller frees them. */
char *restored_cluster_awaited(struct store *store, const struct offsite_restore *state);

/* Append @note to @out as a line, unless it has no names. */
void names_note_print(const struct names_note *note, struct buf *out);

/* True while an image is being restored, so that no node may have it although it is not lost. */
bool restored_cluster_lacks_images(struct store *store);

#endif
