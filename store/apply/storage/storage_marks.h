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

/* If @node or the cluster ran a Wherry release that kept no marks, add marks for the node's volumes
 * and for the host paths that its tasks could write to. Call this when @node is being removed,
 * while it still has its tasks. */
void storage_marks_assume(struct apply *apply, const struct node *node, int cluster_level);

/* Delete the mark of @volume on its home node. Call this before the volume's home changes. */
void storage_marks_leave_home(struct apply *apply, const struct volume *volume);

/* If @volume has held data, add a mark for the directory @path on the node called @node. Call this
 * when a volume whose node is gone becomes that directory. */
void storage_marks_follow(struct apply *apply, const struct volume *volume, const char *node,
                          const char *path);

/* Delete the marks of @key on all nodes. If @key is NULL, all marks are deleted. */
void storage_marks_delete(struct apply *apply, const char *key);

/* True when a running task of @service reports that a directory that it mounts was replaced on the
 * host. */
bool service_has_replaced_storage(struct apply *apply, const struct service *service);

#endif
