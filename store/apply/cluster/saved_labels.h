/* SPDX-License-Identifier: Apache-2.0 */
/*
 * saved_labels - keep a node's assigned labels for the node that replaces it.
 *
 * "Assigned" labels are those that a user gave the node. Restoring a cluster from a backup deletes
 * all nodes, so their labels are kept in the cluster's row (its record in the store) until nodes of
 * the same names join. The labels of a node that is removed while it is down are kept in the same
 * way. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_CLUSTER_SAVED_LABELS_H
#define WHERRY_STORE_APPLY_CLUSTER_SAVED_LABELS_H

#include "store/apply/apply.h"

/* Keep the assigned labels of @node in @cluster for the next node called @name. */
void saved_labels_add(struct cluster *cluster, const char *name, const struct node *node);

/* Keep the assigned labels of @node for the next node of the same name, and write the cluster's
 * row. Does nothing below feature level 10 (the version of the stored state that all nodes
 * support). */
void saved_labels_keep(struct apply *apply, const struct node *node);

/*
 * Give @node, which is joining, the labels that were kept for its name, and remove them from the
 * cluster's row. The caller writes the row of @node.
 */
void saved_labels_return(struct apply *apply, struct node *node);

#endif
