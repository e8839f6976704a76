/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_marks - maintain the marks that record which storage has held data on which node
 * (store/storage/storage_mark.h).
 *
 * Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_STORAGE_STORAGE_MARKS_H
#define WHERRY_STORE_APPLY_STORAGE_STORAGE_MARKS_H

#include "store/apply/apply.h"

/* Mark @key, which may be NULL, as having held data on the node called @node. */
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
