/* SPDX-License-Identifier: Apache-2.0 */
/*
 * impact - what a change of a member would cost, in words for whoever is about to make it.
 *
 * As far as this member's copy of the state knows. Each function appends lines, each with its line
 * feed, and nothing when the change costs no more than it must.
 */
#ifndef WHERRY_NODE_PLAN_IMPACT_H
#define WHERRY_NODE_PLAN_IMPACT_H

#include <stdbool.h>

struct buf;
struct daemon;
struct node;
struct store;
struct volume;

/* When @node leaves the cluster for good: the voters that remain, the nodes that reach each other
 * only through it, and the data that it has (store/storage/cluster_data.h). */
void impact_of_loss(struct daemon *d, const struct node *node, struct buf *out);

/* The part of impact_of_loss() about the replicated @volume. */
void impact_on_copies(struct store *store, const struct volume *volume, const struct node *node,
                      struct buf *out);

/* When @node is drained: tasks that have nowhere else to go, or whose data cannot follow them. With
 * @live, the advice names the live move too. */
void impact_of_drain(struct daemon *d, const struct node *node, bool live, struct buf *out);

/* Append a line to @out for each task that a live drain of @node would restart without its memory.
 */
void impact_of_live_drain(struct daemon *d, const struct node *node, struct buf *out);

/* What is dangerous about the shape that the cluster has. */
void impact_of_shape(struct daemon *d, struct buf *out);

#endif
