/* SPDX-License-Identifier: Apache-2.0 */
/*
 * refounding - turn the cluster state in an off-site backup into the state of a new
 * cluster (part of refound.h).
 *
 * Inside store/ only. This code runs while the old nodes and tasks are still in the state.
 *
 * To "refound" is to make the saved state of one cluster the first state of a new one. The
 * successor of an old node is the new node that takes its place. An item is one thing that was
 * backed up, such as a volume. A held restore of an item waits until the nodes of the new cluster
 * have joined.
 */
#ifndef WHERRY_STORE_APPLY_REFOUND_REFOUNDING_H
#define WHERRY_STORE_APPLY_REFOUND_REFOUNDING_H

#include "base/buf.h"
#include "store/apply/apply.h"
#include "store/apply/refound/refound.h"

/* A list of unique names, for use in a message. */
struct name_list {
    char **names;
    size_t names_n;
};

/* The working state of one call of refound_offsite(). */
struct refounding {
    struct apply *apply;
    const struct refound *refound;
    const struct refound_offsite *offsite;
    const struct node *nodes; /* of the old cluster */
    size_t nodes_n;
    /* The names of an old node and of its successor, if those differ. Otherwise both are NULL. */
    const char *renamed_from, *renamed_to;
    struct name_list unfinished; /* paths of the backups that the old cluster was still restoring */
    struct buf notes;            /* advice for the user, shown with the restore */
    struct disk_survey survey;   /* where the old cluster had its data, for surviving_data.h */
};

/* Adapt the restored state of the cluster @old, which had these @nodes, to the new cluster: keep
 * the backup target, plan the restores of data, update constraints, and write notes for the user.
 */
int refound_offsite(struct apply *apply, const struct refound *refound, const struct cluster *old,
                    const struct node *nodes, size_t nodes_n, struct err *err);

/* --- refounding.c
 * ------------------------------------------------------------------------ */

/* True when @name is in @list. */
bool name_list_has(const struct name_list *list, const char *name);

/* Add a copy of @name to @list, unless the list has it already. */
void name_list_add(struct name_list *list, const char *name);

/* Free the names, and leave @list empty. */
void name_list_release(struct name_list *list);

/* Unless @list is empty, append "@before: NAMES. @after" to r->notes. Frees the names. */
void refounding_note_names(struct refounding *r, struct name_list *list, const char *before,
                           const char *after);

/* Add a held restore of @backup from the item @source to @destination, unless @destination has a
 * restore already.
 * @fresh says that the destination has no data yet, so its tasks wait from the start. */
void refounding_add_restore(struct refounding *r, const struct refound_backup *backup,
                            enum offsite_kind kind, const char *source, const char *destination,
                            bool fresh);

/* Return the backup of @item, or NULL if it has none. */
const struct refound_backup *refounding_backup(const struct refounding *r, enum offsite_kind kind,
                                               const char *item);

/* --- restored_node_constraints.c
 * ---------------------------------------------------------------------- */

/* Set renamed_from and renamed_to if exactly one old node name is missing from the new cluster, and
 * exactly one node name is new. */
void refounding_match_nodes(struct refounding *r);

/* Return the name of the node that takes the place of the node @old, or NULL. Returns @old if the
 * names of the new nodes are not known. */
const char *refounding_successor(const struct refounding *r, const char *old);

/* Rewrite placement constraints that name old nodes so that they name the successors. Add a note
 * about the constraints that no node will meet. */
void refounding_move_constraints(struct refounding *r);

/* --- restored_cluster_data.c
 * --------------------------------------------------------------------------- */

/* Add a restore for all data that has a backup, and make tasks wait for data that has no backup. */
void refounding_plan_data(struct refounding *r);

#endif
