/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage_marks - what other changes do to the marks of store/storage/storage_mark.h, and with
 * them.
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

/* @volume waits for a node that is gone, and becomes the directory @path on the node called @node.
 * If it has held data, that directory must have it. */
void storage_marks_follow(struct apply *apply, const struct volume *volume, const char *node,
                          const char *path);

/* Delete the marks of @key on all nodes; with NULL, all marks. */
void storage_marks_delete(struct apply *apply, const char *key);

/* True when a running task of @service reports that a directory was replaced under it. */
bool service_has_replaced_storage(struct apply *apply, const struct service *service);

#endif
