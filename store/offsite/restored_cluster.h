/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restored_cluster - track the progress of a cluster that is being restored from an off-site
 * backup.
 *
 * One restore row (struct data_operation in offsite.h) of the kind OFFSITE_STATE records the
 * progress. The row's source is the old cluster's UUID, and its note has a line for each thing that
 * the user should know. Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_OFFSITE_RESTORED_CLUSTER_H
#define WHERRY_STORE_OFFSITE_RESTORED_CLUSTER_H

#include "store/offsite/offsite.h"

struct buf;

/* Get the OFFSITE_STATE restore row. Returns ERR_NOTFOUND if this cluster was not restored, or if
 * the row has been removed. */
int restored_cluster_find(struct store *store, struct data_operation *ret);

/* Return true until the restore is started with RESTORE_OP_RELEASE. No task is placed before that,
 * so that all nodes can join first and the tasks spread over them. */
bool restored_cluster_holds_tasks(struct store *store);

/* Return true while the restore waits for @node to report which data it still has. @state is the
 * row from restored_cluster_find(). */
bool restored_cluster_awaits(const struct data_operation *state, const struct node *node);

/* Return the comma-separated names of all nodes for which restored_cluster_awaits() is true, or
 * NULL if there are none. The caller frees the string. */
char *restored_cluster_awaited(struct store *store, const struct data_operation *state);

/* Append @note, a message for the user about a list of names, to @out as a line. Does nothing if
 * the list is empty. */
void names_note_print(const struct names_note *note, struct buf *out);

/* Return true while any image is being restored. During that time, an image that no node has is not
 * necessarily lost. */
bool restored_cluster_lacks_images(struct store *store);

#endif
