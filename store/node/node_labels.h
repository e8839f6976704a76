/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_labels - merge a node's labels from two sources: its daemon's options, and an operator's
 * assignments.
 *
 * node.labels has the labels of both sources, and node.assigned has only the operator's. If both
 * sources set a key, the daemon's value wins. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_NODE_NODE_LABELS_H
#define WHERRY_STORE_NODE_NODE_LABELS_H

#include <stddef.h>

struct constraint;
struct err;
struct node;
struct pair;

#define NODE_LABEL_SITE "site"

enum {
    NODE_ASSIGNED_MAX = 128,
    NODE_LABEL_VALUE_MAX = 255,
};

/* Labels to set and keys to remove. The struct does not own these lists. */
struct label_edit {
    const struct pair *add;
    size_t add_n;
    char *const *remove;
    size_t remove_n;
};

/* Add the assigned labels of @from to @node. Before the call, @node must have only its daemon's
 * labels. */
void node_labels_keep_assigned(struct node *node, const struct node *from);

/* Replace the assigned labels of @node with the assigned labels of @from. */
void node_labels_assign(struct node *node, const struct node *from);

/* Change the assigned labels of @node. Removing a key that the node does not have is not an error.
 * Fails with ERR_INVALID if a label is invalid or reserved, or if there are too many. Fails with
 * ERR_CONFLICT if the daemon's options set one of the keys. On failure @node is unchanged. */
int node_labels_edit(struct node *node, const struct label_edit *edit, struct err *err);

/* Return the value of the label "site" of @node, or "" if it has none. The result is borrowed. */
const char *node_labels_site(const struct node *node);

/* Return true if both nodes have the same, non-empty label "site". */
bool node_labels_share_site(const struct node *a, const struct node *b);

/* Return true if @node meets the placement constraint @constraint. */
bool node_labels_match(const struct constraint *constraint, const struct node *node);

#endif
