/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_marks - maintain the marks that record which storage has held data on which node
 * (store/storage/storage_mark.h).
 *
 * Inside store/ only.
 *
 * A mark is a row with a node's name and a key, which is a volume's name or a host path
 * (storage_key()). It makes tasks wait if that data is missing, so that they do not start empty.
 * The home of a volume is the node that holds its data.
 */
#ifndef WHERRY_STORE_APPLY_STORAGE_STORAGE_MARKS_H
#define WHERRY_STORE_APPLY_STORAGE_STORAGE_MARKS_H

#include "store/apply/apply.h"

/* Record that the storage @key has held data on the node called @node. Does nothing if @key is NULL
 * or empty. */
void storage_marks_add(struct apply *apply, const char *node, const char *key);

/* @node is leaving the state. If its release kept no marks, assume that its volumes and the host
 * paths that its tasks could write to have held data. Call this while it still has its tasks. */
void storage_marks_assume(struct apply *apply, const struct node *node, int cluster_level);

/* Delete the mark of @volume on its home, which it is about to lose. */
void storage_marks_leave_home(struct apply *apply, const struct volume *volume);

/* @volume was waiting for a node that is gone, and now becomes the directory @path on the node
 * called @node. If the volume has held data, that directory must have the data. */
void storage_marks_follow(struct apply *apply, const struct volume *volume, const char *node,
                          const char *path);

/* Delete the marks of @key on all nodes; with NULL, all marks. */
void storage_marks_delete(struct apply *apply, const char *key);

/* True when a running task of @service reports that a directory was replaced under it. */
bool service_has_replaced_storage(struct apply *apply, const struct service *service);

#endif
