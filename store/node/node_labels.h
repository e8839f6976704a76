/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_labels - merge a node's labels from two sources: its daemon's options, and an operator's
 * assignments.
 *
 * node.labels has both, node.assigned only the latter. Where both have a key, the daemon's wins.
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_NODE_NODE_LABELS_H
#define WHERRY_STORE_NODE_NODE_LABELS_H

#include <stdbool.h>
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

/* Labels to set and keys to remove. Borrowed. */
struct label_edit {
    const struct pair *add;
    size_t add_n;
    char *const *remove;
    size_t remove_n;
};

/* Add the assigned labels of @from to @node, whose labels are only its daemon's so far. */
void node_keep_assigned(struct node *node, const struct node *from);

/* Replace the assigned labels of @node by those of @from. */
void node_assign(struct node *node, const struct node *from);

/* Change the assigned labels of @node. Removing a key that it does not have is no error.
 * ERR_INVALID: a label is invalid or reserved, or there are too many. ERR_CONFLICT: the daemon's
 * options set that key. On failure @node is unchanged. */
int node_edit_labels(struct node *node, const struct label_edit *edit, struct err *err);

/* The value of the label "site"; "" if @node has none. Borrowed. */
const char *node_site(const struct node *node);

/* True when both nodes have a site, and it is the same. */
bool node_shares_site(const struct node *a, const struct node *b);

/* True when @node meets constraint @constraint. Pure. */
bool constraint_matches(const struct constraint *constraint, const struct node *node);

#endif
