/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_labels - a member's labels: those of its daemon's options, and those an operator assigned.
 *
 * node.labels has both, node.assigned only the latter. Where both have a key, the daemon's wins.
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_NODE_LABELS_H
#define WHERRY_STORE_NODE_LABELS_H

struct node;

/* Add the assigned labels of @from to @node, whose labels are only its daemon's so far. */
void node_keep_assigned(struct node *node, const struct node *from);

/* Replace the assigned labels of @node by those of @from. */
void node_assign(struct node *node, const struct node *from);

#endif
